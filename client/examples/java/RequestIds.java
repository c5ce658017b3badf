import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Persists each request id before it is used, so that a restarted program retries its writes
 * instead of booking them again.
 */
final class RequestIds {
  private final Path path;
  private final Map<String, String> ids = new LinkedHashMap<>();

  RequestIds(Path path) throws IOException {
    this.path = path;
    if (Files.exists(path)) {
      for (String line : Files.readAllLines(path)) {
        String[] parts = line.split(" ");
        ids.put(parts[0], parts[1]);
      }
    }
  }

  String of(String what) throws IOException {
    if (!ids.containsKey(what)) {
      ids.put(what, UUID.randomUUID().toString());
      write();
    }
    return ids.get(what);
  }

  void forget(String what) throws IOException {
    ids.remove(what);
    write();
  }

  private void write() throws IOException {
    keep(
        path,
        ids.entrySet().stream()
            .map(id -> id.getKey() + " " + id.getValue() + "\n")
            .collect(Collectors.joining()));
  }

  /** Replaces a file atomically. A power failure leaves the old or the new content. */
  static void keep(Path path, String text) throws IOException {
    Path file = path.toAbsolutePath();
    Path written = file.resolveSibling(file.getFileName() + ".new");
    try (FileChannel channel =
        FileChannel.open(
            written,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8)));
      channel.force(true);
    }
    Files.move(written, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    try (FileChannel folder = FileChannel.open(file.getParent(), StandardOpenOption.READ)) {
      folder.force(true);
    }
  }
}
