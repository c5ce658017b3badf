package registry.client;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;

/** File operations whose effect survives a power failure. */
final class DurableFiles {
  private DurableFiles() {}

  /** Replaces a file atomically, so that a crash leaves the old or the new content. */
  static void replace(Path file, String text) throws IOException {
    Path written = withSuffix(file, ".new");
    try (FileOutputStream output = new FileOutputStream(written.toFile())) {
      output.write(text.getBytes(StandardCharsets.UTF_8));
      output.getFD().sync();
    }
    Files.move(written, file, StandardCopyOption.ATOMIC_MOVE);
    syncFolderOf(file);
  }

  /** Persists a file's name. Java cannot open a folder on Windows, where NTFS journals names. */
  static void syncFolderOf(Path file) throws IOException {
    if (System.getProperty("os.name").startsWith("Windows")) {
      return;
    }
    try (FileChannel folder = FileChannel.open(file.getParent(), StandardOpenOption.READ)) {
      folder.force(true);
    }
  }

  static Path withSuffix(Path file, String suffix) {
    return file.resolveSibling(file.getFileName() + suffix);
  }
}
