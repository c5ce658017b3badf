package registry.client;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Stores one feed's position across restarts. The file has the event's number. The files with the
 * added suffixes {@code .cluster-id} and {@code .history} identify the journal. Only one reader may
 * use a file.
 */
public final class PositionFile {
  private final Path eventFile;
  private final Path clusterFile;
  private final Path historyFile;
  private FeedPosition saved;

  /** Names the file, which need not exist yet. Its folder must exist. */
  public PositionFile(Path file) {
    eventFile = file.toAbsolutePath();
    clusterFile = DurableFiles.withSuffix(eventFile, ".cluster-id");
    historyFile = DurableFiles.withSuffix(eventFile, ".history");
  }

  /**
   * Returns the saved position, or the start of the journal if nothing was saved.
   *
   * @throws SetupException if the file is damaged or cannot be read
   */
  public synchronized FeedPosition load() {
    try {
      String clusterId = read(clusterFile, "");
      // A person resets the check of the journal by deleting the file of the cluster id.
      String history = clusterId.isEmpty() ? "" : read(historyFile, "");
      return new FeedPosition(clusterId, Long.parseLong(read(eventFile, "0")), history);
    } catch (IOException | IllegalArgumentException error) {
      throw new SetupException(
          "cannot read the feed's position in " + eventFile + ": " + error, error);
    }
  }

  private static String read(Path file, String ifMissing) throws IOException {
    try {
      String text = new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
      return text.replace("\uFEFF", "").trim();
    } catch (NoSuchFileException missing) {
      return ifMissing;
    }
  }

  /**
   * Saves a position durably.
   *
   * @throws SetupException if the file cannot be written
   */
  public synchronized void save(FeedPosition position) {
    if (position.equals(saved)) {
      return;
    }
    try {
      // The number comes last, so that a crash never leaves a number without its journal.
      if (saved == null || !saved.history().equals(position.history())) {
        DurableFiles.replace(historyFile, position.history());
      }
      if (saved == null || !saved.clusterId().equals(position.clusterId())) {
        DurableFiles.replace(clusterFile, position.clusterId());
      }
      DurableFiles.replace(eventFile, Long.toString(position.event()));
      saved = position;
    } catch (IOException error) {
      throw new SetupException(
          "cannot save the feed's position in " + eventFile + ": " + error, error);
    }
  }
}
