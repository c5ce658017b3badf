package registry.client;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDate;

/** A SHA-256 hash over values in the big-endian encodings of docs/formats.md. */
final class Digest {
  private final MessageDigest sha256;

  Digest() {
    try {
      sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException missing) {
      throw new IllegalStateException("every Java platform must provide SHA-256", missing);
    }
  }

  /** Starts the hash of one of a day's documents, such as {@code registry.v1.trades}. */
  static Digest ofDay(String purpose, LocalDate date) {
    return new Digest()
        .bytes((purpose + "\0").getBytes(StandardCharsets.US_ASCII))
        .int32(date.getYear() * 10_000 + date.getMonthValue() * 100 + date.getDayOfMonth());
  }

  Digest bytes(byte... bytes) {
    sha256.update(bytes);
    return this;
  }

  Digest int32(int value) {
    return bytes(ByteBuffer.allocate(Integer.BYTES).putInt(value).array());
  }

  Digest int64(long value) {
    return bytes(ByteBuffer.allocate(Long.BYTES).putLong(value).array());
  }

  ByteString finish() {
    return ByteString.copyFrom(sha256.digest());
  }
}
