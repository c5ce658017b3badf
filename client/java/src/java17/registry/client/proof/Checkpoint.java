package registry.client.proof;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * A log checkpoint whose signatures are not verified yet (c2sp.org/tlog-checkpoint).
 *
 * @param text the three lines that are signed
 */
record Checkpoint(
    String text, String origin, long size, byte[] root, List<SignatureLine> signatures) {
  private static final int SIGNATURES_LIMIT = 100;

  record SignatureLine(String name, int keyId, byte[] bytes) {
    static SignatureLine parse(String line) throws ProofException {
      String what = "a signature line of the log checkpoint";
      String[] words = line.split(" ", -1);
      Syntax.require(
          words.length == 3 && words[0].equals("—") && Syntax.isKeyName(words[1]),
          what + " is damaged");
      byte[] bytes = Syntax.base64(words[2], what);
      Syntax.require(bytes.length > Integer.BYTES, what + " is damaged");
      return new SignatureLine(
          words[1],
          ByteBuffer.wrap(bytes).getInt(),
          Arrays.copyOfRange(bytes, Integer.BYTES, bytes.length));
    }
  }

  static Checkpoint parse(List<String> body, List<String> signatureLines) throws ProofException {
    String origin = body.get(0);
    Syntax.require(origin.chars().noneMatch(Character::isISOControl), "the log's name is damaged");
    Syntax.require(
        signatureLines.size() <= SIGNATURES_LIMIT,
        "the log checkpoint has more than 100 signatures");
    List<SignatureLine> signatures = new ArrayList<>();
    for (String line : signatureLines) {
      signatures.add(SignatureLine.parse(line));
    }
    return new Checkpoint(
        String.join("\n", body) + "\n",
        origin,
        Syntax.number(body.get(1), "the size of the log checkpoint"),
        Syntax.hash(body.get(2), "the root of the log checkpoint"),
        signatures);
  }

  /** Checks an inclusion proof (RFC 6962), whose hashes lead from the leaf up to the root. */
  boolean includes(byte[] event, long index, List<byte[]> path) {
    if (Long.compareUnsigned(index, size) >= 0) {
      return false;
    }
    byte[] leaf = Syntax.sha256(new byte[] {0}, event);
    return Arrays.equals(root, rootAbove(leaf, index, size, path));
  }

  /** Returns null if the proof's length is impossible for this leaf. */
  private static byte[] rootAbove(byte[] leaf, long index, long size, List<byte[]> path) {
    if (size == 1 || path.isEmpty()) {
      return size == 1 && path.isEmpty() ? leaf : null;
    }
    byte[] sibling = path.get(path.size() - 1);
    List<byte[]> below = path.subList(0, path.size() - 1);
    long leftSize = Long.highestOneBit(size - 1);
    boolean isLeft = Long.compareUnsigned(index, leftSize) < 0;
    byte[] child =
        isLeft
            ? rootAbove(leaf, index, leftSize, below)
            : rootAbove(leaf, index - leftSize, size - leftSize, below);
    if (child == null) {
      return null;
    }
    return Syntax.sha256(new byte[] {1}, isLeft ? child : sibling, isLeft ? sibling : child);
  }
}
