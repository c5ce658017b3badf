package registry.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads PEM files, also after a Windows editor has saved them. */
final class PemFiles {
  private PemFiles() {}

  static byte[] bytes(Path file) {
    try {
      return Files.readAllBytes(file);
    } catch (IOException error) {
      throw new SetupException("cannot read " + file + ": " + error, error);
    }
  }

  static String text(Path file) {
    byte[] bytes = bytes(file);
    // Both byte order marks of UTF-16 begin with a byte that UTF-8 never uses.
    boolean isUtf16 = bytes.length > 1 && (bytes[0] & 0xfe) == 0xfe;
    return new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
  }

  /** Returns the content of every section with this label. The text must have at least one. */
  static List<byte[]> sections(Path file, String text, String label) {
    Pattern section =
        Pattern.compile("-----BEGIN " + label + "-----([^-]*)-----END " + label + "-----");
    List<byte[]> found = new ArrayList<>();
    try {
      for (Matcher matcher = section.matcher(text); matcher.find(); ) {
        found.add(Base64.getMimeDecoder().decode(matcher.group(1)));
      }
    } catch (IllegalArgumentException damaged) {
      throw new SetupException(file + " has a damaged PEM section " + label, damaged);
    }
    if (found.isEmpty()) {
      String advice =
          label.equals("PRIVATE KEY")
              ? ": the key must be unencrypted PKCS #8, which `openssl pkey` writes"
              : "";
      throw new SetupException(file + " has no PEM section " + label + advice);
    }
    return found;
  }

  static byte[] encode(String label, List<byte[]> sections) {
    StringBuilder text = new StringBuilder();
    for (byte[] section : sections) {
      String digits = Base64.getMimeEncoder().encodeToString(section);
      text.append("-----BEGIN " + label + "-----\n" + digits + "\n-----END " + label + "-----\n");
    }
    return text.toString().getBytes(StandardCharsets.US_ASCII);
  }
}
