package registry.client;

import java.util.function.Supplier;

/** The library's logger, {@code registry.client}. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("registry.client");

  private Log() {}

  static void debug(Supplier<String> message) {
    LOGGER.log(System.Logger.Level.DEBUG, message);
  }

  static void warning(String message) {
    LOGGER.log(System.Logger.Level.WARNING, message);
  }
}
