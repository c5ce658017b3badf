package registry.client;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLockInterruptionException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file that stores each write's request id before the write is sent. A restarted program then
 * repeats its writes under the same ids, instead of booking them again.
 *
 * <p>A <em>key</em> is your own name for one write, such as {@code deposit/20260105-0017}. It has 1
 * to 200 characters without spaces. Threads and processes on one machine may share the file.
 *
 * <p>If the file loses an id that this object has read, every call throws {@link SetupException}.
 *
 * <p>A request id belongs to the caller's TLS identity. If another identity repeats a key, the
 * ledger executes the write again.
 */
public final class RequestIds {
  private static final Pattern VALID_KEY = Pattern.compile("(?!#)[^\\p{Z}\\p{C}]{1,200}");
  private static final Pattern LINE = Pattern.compile("(?!#)(\\S+) ([A-Za-z0-9._:-]{1,64})\r?");
  private static final Pattern DATED_ID = Pattern.compile("t([0-9]{1,12})-[0-9a-f]{32}");

  /** The ledger forgets an id after 30 days. One day less allows for a wrong clock. */
  private static final Duration ID_LIFETIME = Duration.ofDays(29);

  /** A random id of at least 32 characters, unless it is only the beginning of a dated id. */
  private static final Pattern COMPLETE_ID = Pattern.compile("(?!t[0-9]+-[0-9a-f]{0,31}$).{32,}");

  private static final String LOST =
      "the file was moved, deleted or rewritten while it was in use. Restore it: without its "
          + "request ids, a repeated write is booked twice";

  /** A file lock belongs to the whole process, so the threads must take turns first. */
  private static final Object PROCESS_LOCK = new Object();

  /** A request id. It is new if no earlier call can have used it. */
  static final class Id {
    private final String value;
    private final boolean isNew;

    Id(String value, boolean isNew) {
      this.value = value;
      this.isNew = isNew;
    }

    String value() {
      return value;
    }

    boolean isNew() {
      return isNew;
    }
  }

  private interface FileAction<T> {
    T run(RandomAccessFile file) throws IOException;
  }

  private final Path path;
  private final Map<String, String> ids = new HashMap<>();

  /** The length of the file's part that {@link #ids} reflects, and the last line of that part. */
  private long readLength;

  private byte[] lastLine = new byte[0];
  private int lineCount;

  /** Whether the file is known to be durable up to {@link #readLength}. */
  private boolean isSynced = true;

  /**
   * Names a file in which a key keeps its id until you call {@link #renew}. Repeating a write under
   * its key then always returns the first outcome, even if that was a rejection.
   *
   * <p>The file is created when the first id is stored. Its folder must exist.
   */
  public RequestIds(Path file) {
    this.path = file.toAbsolutePath();
    // Read the ids now, to notice if the file is lost before its first use.
    if (Files.exists(path)) {
      try {
        withFile(opened -> null);
      } catch (SetupException error) {
        // The first use reports this error.
      }
    }
  }

  /** Does the same as {@link #RequestIds(Path)}. */
  public static RequestIds permanent(Path file) {
    return new RequestIds(file);
  }

  /**
   * Gives the key of a rejected write a new id, so that you can send the write again.
   *
   * <p>Returns false and keeps the id, unless the rejection proves that this id was never applied.
   * If two processes report the same rejection, the id changes only once.
   */
  public boolean renew(RejectedException rejection) {
    String rejected = rejection.requestId();
    Optional<String> key;
    synchronized (PROCESS_LOCK) {
      key = ids.keySet().stream().filter(it -> ids.get(it).equals(rejected)).findAny();
    }
    return rejection.needsNewRequestId() && key.isPresent() && replace(key.get(), rejected);
  }

  /**
   * Returns the request id for a key. If the key has no id yet, stores a new id durably first.
   *
   * @throws SetupException if the file is damaged or cannot be written, or if the key's id is more
   *     than 29 days old
   */
  public String idOf(String key) {
    return acquire(key).value();
  }

  Id acquire(String key) {
    Id id = update(key, stored -> stored == null);
    Matcher dated = DATED_ID.matcher(id.value());
    if (dated.matches()
        && Instant.ofEpochSecond(Long.parseLong(dated.group(1)))
            .plus(ID_LIFETIME)
            .isBefore(Instant.now())) {
      throw new SetupException(
          String.format(
              "the request id %s of %s is more than 29 days old, so the ledger could execute it "
                  + "again. Check in the journal whether it was booked. Use a new key only if it "
                  + "was not booked",
              id.value(), key));
    }
    return id;
  }

  /**
   * Gives a key a new id, after the ledger has stored a rejection under the old id. Does nothing if
   * another process has replaced that id already, because the newer id may be in use.
   */
  boolean replace(String key, String rejectedId) {
    return update(key, rejectedId::equals).isNew();
  }

  private Id update(String key, Predicate<String> needsNewId) {
    if (!VALID_KEY.matcher(key).matches()) {
      throw new IllegalArgumentException(
          "the key \""
              + key
              + "\" must have 1 to 200 characters, without spaces, control characters "
              + "or a leading #");
    }
    return withFile(
        file -> {
          boolean isNew = needsNewId.test(ids.get(key));
          if (isNew) {
            // An incomplete last line was never confirmed, so no write has used its id.
            file.setLength(readLength);
            file.seek(readLength);
            file.write((key + " " + newId() + "\n").getBytes(StandardCharsets.UTF_8));
            readNewLines(file);
          }
          // Another process may have crashed after it wrote a line and before it synced the file.
          if (!isSynced) {
            file.getFD().sync();
            DurableFiles.syncFolderOf(path);
            isSynced = true;
          }
          return new Id(ids.get(key), isNew);
        });
  }

  /** Locks the file, reads its new lines, and then runs the action. */
  private <T> T withFile(FileAction<T> action) {
    synchronized (PROCESS_LOCK) {
      try (FileChannel lock = openLockFile()) {
        lock.lock(0, 1, false);
        // A new, empty file would hide from an operator that the file is gone.
        if (!ids.isEmpty() && Files.notExists(path)) {
          throw new IOException(LOST);
        }
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
          readNewLines(file);
          return action.run(file);
        }
      } catch (FileLockInterruptionException | ClosedByInterruptException interrupt) {
        throw new SetupException(
            "the thread was interrupted while it used " + path + ". Repeat the write with its key",
            interrupt);
      } catch (IOException error) {
        throw new SetupException("cannot use the request ids in " + path + ": " + error, error);
      }
    }
  }

  private static String newId() {
    return "t"
        + Instant.now().getEpochSecond()
        + "-"
        + UUID.randomUUID().toString().replace("-", "");
  }

  private FileChannel openLockFile() throws IOException {
    // Two names of one file must lead to the same lock.
    Path real = Files.exists(path) ? path.toRealPath() : path;
    return FileChannel.open(
        DurableFiles.withSuffix(real, ".lock"),
        StandardOpenOption.CREATE,
        StandardOpenOption.WRITE);
  }

  /** Reads the complete lines that were added since the last call. A failure changes nothing. */
  private void readNewLines(RandomAccessFile file) throws IOException {
    long length = file.length();
    boolean isRewritten =
        length < readLength
            || !Arrays.equals(lastLine, read(file, readLength - lastLine.length, readLength));
    long from = isRewritten ? 0 : readLength;
    int number = isRewritten ? 0 : lineCount;
    Map<String, String> lost = isRewritten ? new HashMap<>(ids) : new HashMap<>();
    Map<String, String> found = new HashMap<>();
    byte[] added = read(file, from, length);
    byte[] line = lastLine;
    int start = 0;
    for (int end = 0; end < added.length; end++) {
      if (added[end] == '\n') {
        Matcher fields =
            parse(new String(added, start, end - start, StandardCharsets.UTF_8), ++number);
        found.put(fields.group(1), fields.group(2));
        lost.remove(fields.group(1), fields.group(2));
        line = Arrays.copyOfRange(added, start, end + 1);
        start = end + 1;
      }
    }
    // An editor may have removed only the last line feed. That line's id may be in use.
    Matcher rest =
        LINE.matcher(new String(added, start, added.length - start, StandardCharsets.UTF_8));
    if (rest.matches() && COMPLETE_ID.matcher(rest.group(2)).matches()) {
      file.seek(length);
      file.write('\n');
      readNewLines(file);
      return;
    }
    if (!lost.isEmpty()) {
      throw new IOException(LOST);
    }
    ids.putAll(found);
    readLength = from + start;
    lastLine = line;
    lineCount = number;
    isSynced &= start == 0;
  }

  private static Matcher parse(String line, int number) throws IOException {
    Matcher fields = LINE.matcher(line.replace("\uFEFF", ""));
    if (!fields.matches()) {
      throw new IOException(
          "line "
              + number
              + " is damaged, or a newer release wrote it. Do not delete the file, "
              + "because a write that gets a new id can be booked twice");
    }
    return fields;
  }

  private static byte[] read(RandomAccessFile file, long from, long to) throws IOException {
    byte[] bytes = new byte[Math.toIntExact(to - from)];
    file.seek(from);
    file.readFully(bytes);
    return bytes;
  }
}
