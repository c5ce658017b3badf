package registry.client.proof;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Recovers a proof certificate's lines from a file that was mailed or saved again. This leniency is
 * safe, because the signatures are verified afterwards.
 */
final class CertificateText {
  static final String SIGNATURE_PREFIX = "— ";

  private static final Pattern MARGINS =
      Pattern.compile("^[>\\p{IsWhite_Space}]+|(?<!\\p{IsWhite_Space})\\p{IsWhite_Space}+\\z");
  private static final Pattern BASE64_DIGITS = Pattern.compile("[A-Za-z0-9+/=]+");

  /** An encoding or a keyboard may have altered the dash that begins a signature. */
  private static final Pattern ALTERED_DASH =
      Pattern.compile("^[—–―－?\uFFFD-]* \\p{IsWhite_Space}*");

  private CertificateText() {}

  /** Returns the lines that are not empty, without quotation marks, and rejoins wrapped lines. */
  static List<String> lines(byte[] file) {
    List<String> lines = new ArrayList<>();
    StringBuilder current = new StringBuilder();
    int words = 0;
    for (String quoted : decode(file).replace('\u00A0', ' ').split("[\r\n]")) {
      String line = MARGINS.matcher(quoted).replaceAll("");
      if (line.isEmpty()) {
        continue;
      }
      String joint =
          words > 0 && BASE64_DIGITS.matcher(line).matches() ? joint(current, words, line) : null;
      if (joint != null) {
        current.append(joint).append(line);
        words += joint.length();
        continue;
      }
      if (words > 0) {
        lines.add(current.toString());
      }
      String repaired = ALTERED_DASH.matcher(line).replaceFirst(SIGNATURE_PREFIX);
      current = new StringBuilder(repaired);
      words = repaired.split(" ", -1).length;
    }
    if (words > 0) {
      lines.add(current.toString());
    }
    return lines;
  }

  /** Returns what joins wrapped digits to the previous line, or null if that line is complete. */
  private static String joint(StringBuilder previous, int words, String digits) {
    boolean isSignature = previous.charAt(0) == '—';
    if ("extra".contentEquals(previous) || (isSignature && words == 2)) {
      return " ";
    }
    if (words == 2
        && "extra ".contentEquals(previous.subSequence(0, Math.min(6, previous.length())))) {
      return "";
    }
    boolean isPadded = previous.charAt(previous.length() - 1) == '=';
    return isSignature && words == 3 && (!isPadded || digits.equals("=")) ? "" : null;
  }

  private static String decode(byte[] file) {
    // Both byte order marks of UTF-16 begin with a byte that UTF-8 never uses.
    if (file.length > 1 && (file[0] & 0xfe) == 0xfe) {
      return new String(file, StandardCharsets.UTF_16);
    }
    try {
      String text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(file)).toString();
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (CharacterCodingException notUtf8) {
      // Java's decoder can swallow the byte after an invalid byte, such as the space after a dash
      // in Windows-1252. The invalid byte is therefore replaced first.
      byte[] repaired = file.clone();
      for (int at = 0; at + 1 < repaired.length; at++) {
        boolean isLineStart = at == 0 || repaired[at - 1] == '\n';
        if (isLineStart && repaired[at] < 0 && repaired[at + 1] == ' ') {
          repaired[at] = '?';
        }
      }
      return new String(repaired, Charset.forName("GB18030"));
    }
  }
}
