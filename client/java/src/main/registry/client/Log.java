package registry.client;

import java.util.function.Supplier;
import java.util.logging.Logger;

/** The library's logger, {@code registry.client}. */
final class Log {
  private static final Logger LOGGER = Logger.getLogger("registry.client");

  private Log() {}

  static void debug(Supplier<String> message) {
    LOGGER.fine(message);
  }

  static void warning(String message) {
    LOGGER.warning(message);
  }
}
