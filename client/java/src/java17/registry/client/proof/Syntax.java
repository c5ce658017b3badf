package registry.client.proof;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.regex.Pattern;

/** The values that the C2SP text formats share. Every value has exactly one valid spelling. */
final class Syntax {
  private static final Pattern KEY_NAME = Pattern.compile("[^\\p{IsWhite_Space}\\p{Cc}+]+");
  private static final int HASH_BYTES = 32;

  private Syntax() {}

  static void require(boolean isValid, String problem) throws ProofException {
    if (!isValid) {
      throw malformed(problem);
    }
  }

  static ProofException malformed(String problem) {
    return new ProofException(ProofException.Reason.MALFORMED, problem);
  }

  static boolean isKeyName(String name) {
    return KEY_NAME.matcher(name).matches();
  }

  /** Parses an unsigned number of 64 bits. */
  static long number(String text, String what) throws ProofException {
    try {
      long number = Long.parseUnsignedLong(text);
      require(Long.toUnsignedString(number).equals(text), what + " is damaged");
      return number;
    } catch (NumberFormatException invalid) {
      throw malformed(what + " is damaged");
    }
  }

  static byte[] base64(String text, String what) throws ProofException {
    try {
      byte[] bytes = Base64.getDecoder().decode(text);
      require(Base64.getEncoder().encodeToString(bytes).equals(text), what + " is damaged");
      return bytes;
    } catch (IllegalArgumentException invalid) {
      throw malformed(what + " is damaged");
    }
  }

  static byte[] hash(String text, String what) throws ProofException {
    byte[] hash = base64(text, what);
    require(hash.length == HASH_BYTES, what + " is damaged");
    return hash;
  }

  static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static byte[] sha256(byte[]... parts) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      for (byte[] part : parts) {
        digest.update(part);
      }
      return digest.digest();
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java platform must provide SHA-256", missing);
    }
  }
}
