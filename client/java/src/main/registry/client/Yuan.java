package registry.client;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/**
 * Converts money and prices between {@link BigDecimal} and the decimal strings of the messages.
 * Nothing is ever rounded. An amount must be a whole number of fen (0.01 yuan) that fits a long.
 */
public final class Yuan {
  private static final Pattern DECIMAL = Pattern.compile("-?[0-9]{1,19}(\\.[0-9]{1,2})?");

  private Yuan() {}

  /**
   * Parses an amount such as {@code "43.06"}. The result has two decimals.
   *
   * @throws IllegalArgumentException if the text is not an amount. An empty field is not 0: the
   *     node leaves a field empty when it withholds the amount or does not have it.
   */
  public static BigDecimal parse(String yuan) {
    if (!DECIMAL.matcher(yuan).matches()) {
      throw new IllegalArgumentException(
          "\"" + yuan + "\" is not an amount in yuan with at most two decimals, such as 43.06");
    }
    return ofFen(toFen(new BigDecimal(yuan)));
  }

  /**
   * Formats an amount for a request, with two decimals.
   *
   * @throws IllegalArgumentException if the amount has a fraction of a fen, or is too large
   */
  public static String format(BigDecimal yuan) {
    return ofFen(toFen(yuan)).toPlainString();
  }

  /** Converts fen to yuan. For example, 4306 gives 43.06. */
  public static BigDecimal ofFen(long fen) {
    return BigDecimal.valueOf(fen, 2);
  }

  /**
   * Converts yuan to fen.
   *
   * @throws IllegalArgumentException if the amount has a fraction of a fen, or is too large
   */
  public static long toFen(BigDecimal yuan) {
    try {
      return yuan.scaleByPowerOfTen(2).longValueExact();
    } catch (ArithmeticException inexact) {
      throw new IllegalArgumentException(
          yuan + " yuan has more than two decimals or is too large, and is not rounded", inexact);
    }
  }
}
