package registry.client.proof;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.Signature;
import java.security.spec.X509EncodedKeySpec;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.OptionalLong;

/**
 * An Ed25519 key of a policy (c2sp.org/signed-note and c2sp.org/tlog-cosignature).
 *
 * @param publicKey the key in hexadecimal digits
 */
record NamedKey(String name, int id, byte kind, String publicKey) {
  static final byte LOG = 1;
  static final byte COSIGNER = 4;

  /** The bytes that precede an Ed25519 key in the encoding that Java reads (RFC 8410). */
  private static final String X509_PREFIX = "302a300506032b6570032100";

  private static final int KEY_BYTES = 32;
  private static final int SIGNATURE_BYTES = 64;

  static NamedKey parse(String text, byte kind) throws ProofException {
    String[] parts = text.split("\\+", 3);
    Syntax.require(parts.length == 3 && Syntax.isKeyName(parts[0]), "the key is damaged");
    byte[] bytes = Syntax.base64(parts[2], "the key");
    Syntax.require(
        bytes.length == 1 + KEY_BYTES && bytes[0] == kind, "the key is of the wrong kind");
    int id = ByteBuffer.wrap(Syntax.sha256(Syntax.utf8(parts[0] + "\n"), bytes)).getInt();
    Syntax.require(HexFormat.of().toHexDigits(id).equals(parts[1]), "the key is damaged");
    return new NamedKey(parts[0], id, kind, HexFormat.of().formatHex(bytes, 1, bytes.length));
  }

  /**
   * Returns when this key signed, in Unix seconds (0 for a log's key). The result is empty if no
   * signature names this key.
   */
  OptionalLong signedAt(Checkpoint checkpoint) throws ProofException {
    for (Checkpoint.SignatureLine line : checkpoint.signatures()) {
      if (line.name().equals(name) && line.keyId() == id) {
        return OptionalLong.of(verify(checkpoint.text(), line.bytes()));
      }
    }
    return OptionalLong.empty();
  }

  private long verify(String text, byte[] bytes) throws ProofException {
    int timeBytes = kind == LOG ? 0 : Long.BYTES;
    if (bytes.length == timeBytes + SIGNATURE_BYTES) {
      long seconds = kind == LOG ? 0 : ByteBuffer.wrap(bytes).getLong();
      String prefix =
          kind == LOG ? "" : "cosignature/v1\ntime " + Long.toUnsignedString(seconds) + "\n";
      if (verifies(
          Syntax.utf8(prefix + text), Arrays.copyOfRange(bytes, timeBytes, bytes.length))) {
        return seconds;
      }
    }
    throw new ProofException(
        ProofException.Reason.BAD_SIGNATURE,
        "the signature of " + name + " does not match: the text was changed");
  }

  private boolean verifies(byte[] message, byte[] signature) {
    try {
      X509EncodedKeySpec key =
          new X509EncodedKeySpec(HexFormat.of().parseHex(X509_PREFIX + publicKey));
      Signature verifier = Signature.getInstance("Ed25519");
      verifier.initVerify(KeyFactory.getInstance("Ed25519").generatePublic(key));
      verifier.update(message);
      return verifier.verify(signature);
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("this Java installation has no Ed25519", missing);
    } catch (GeneralSecurityException notOnTheCurve) {
      return false;
    }
  }
}
