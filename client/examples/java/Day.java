import java.io.IOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.OffsetDateTime;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeKind;

/** A day's trades, with the hashes that docs/formats.md defines. */
record Day(String date, List<Trade> trades) {
  private static final int TRADE_BYTES = 65;

  static List<Trade> read(Path file) throws IOException {
    List<String> lines = Files.readAllLines(file);
    // Excel starts the file with a byte order mark.
    List<String> columns = List.of(lines.get(0).replace("\uFEFF", "").split(","));
    return lines.stream()
        .skip(1)
        .map(
            line -> {
              Map<String, String> row = new HashMap<>();
              String[] cells = line.split(",");
              for (int column = 0; column < cells.length; column++) {
                row.put(columns.get(column), cells[column]);
              }
              return trade(row);
            })
        .toList();
  }

  private static Trade trade(Map<String, String> row) {
    return Trade.newBuilder()
        .setTradeNumber(Long.parseLong(row.get("trade_number")))
        .setKind(
            switch (row.get("kind")) {
              case "listed" -> TradeKind.TRADE_KIND_LISTED;
              case "block" -> TradeKind.TRADE_KIND_BLOCK;
              case "auction" -> TradeKind.TRADE_KIND_AUCTION;
              default -> throw new IllegalArgumentException("kind " + row.get("kind"));
            })
        .setInstrument(row.get("instrument"))
        .setBuyerAccount(Long.parseLong(row.get("buyer_account")))
        .setSellerAccount(Long.parseLong(row.get("seller_account")))
        .setBuyerBank(Integer.parseInt(row.get("buyer_bank")))
        .setSellerBank(Integer.parseInt(row.get("seller_bank")))
        .setQuantityTco2E(Long.parseLong(row.get("quantity_tco2e")))
        .setPriceYuan(row.get("price_yuan"))
        .setTradedAtMs(OffsetDateTime.parse(row.get("traded_at")).toInstant().toEpochMilli())
        .build();
  }

  /** Returns the exact amount in fen, or throws. A double could not represent every amount. */
  static long amountFen(Trade trade) {
    return Math.multiplyExact(priceFen(trade), trade.getQuantityTco2E());
  }

  private static long priceFen(Trade trade) {
    return new BigDecimal(trade.getPriceYuan()).movePointRight(2).longValueExact();
  }

  byte[] tradesSha256() {
    MessageDigest sha256 = begin("registry.v1.trades\0");
    for (Trade trade : trades) {
      sha256.update(
          ByteBuffer.allocate(TRADE_BYTES)
              .putLong(trade.getTradeNumber())
              .put((byte) trade.getKindValue())
              .put(instrument(trade))
              .putLong(trade.getBuyerAccount())
              .putLong(trade.getSellerAccount())
              .putInt(trade.getBuyerBank())
              .putInt(trade.getSellerBank())
              .putLong(trade.getQuantityTco2E())
              .putLong(priceFen(trade))
              .putLong(trade.getTradedAtMs())
              .array());
    }
    return sha256.digest();
  }

  byte[] clearingSha256() {
    // The keys are big-endian, so sorting their bytes gives the required order.
    TreeMap<byte[], long[]> banks = new TreeMap<>(Arrays::compareUnsigned);
    TreeMap<byte[], long[]> tonnes = new TreeMap<>(Arrays::compareUnsigned);
    TreeMap<byte[], long[]> money = new TreeMap<>(Arrays::compareUnsigned);
    for (Trade trade : trades) {
      long amount = amountFen(trade);
      long quantity = trade.getQuantityTco2E();
      add(banks, number(trade.getSellerBank()), amount, 0);
      add(banks, number(trade.getBuyerBank()), 0, amount);
      add(tonnes, key(trade.getBuyerAccount(), instrument(trade)), quantity);
      add(tonnes, key(trade.getSellerAccount(), instrument(trade)), -quantity);
      add(money, key(trade.getSellerAccount(), number(trade.getSellerBank())), amount);
      add(money, key(trade.getBuyerAccount(), number(trade.getBuyerBank())), -amount);
    }
    MessageDigest sha256 = begin("registry.v1.clearing\0");
    for (var lines : List.of(banks, tonnes, money)) {
      sha256.update(number(lines.size()));
      lines.forEach(
          (key, sums) -> {
            sha256.update(key);
            for (long sum : sums) {
              sha256.update(ByteBuffer.allocate(Long.BYTES).putLong(sum).array());
            }
          });
    }
    return sha256.digest();
  }

  private static void add(TreeMap<byte[], long[]> lines, byte[] key, long... numbers) {
    long[] sums = lines.computeIfAbsent(key, absent -> new long[numbers.length]);
    for (int at = 0; at < sums.length; at++) {
      sums[at] = Math.addExact(sums[at], numbers[at]);
    }
  }

  private MessageDigest begin(String prefix) {
    try {
      MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
      sha256.update(prefix.getBytes(StandardCharsets.US_ASCII));
      sha256.update(number(Integer.parseInt(date.replace("-", ""))));
      return sha256;
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static byte[] instrument(Trade trade) {
    return Arrays.copyOf(trade.getInstrument().getBytes(StandardCharsets.US_ASCII), 8);
  }

  private static byte[] key(long account, byte[] rest) {
    return ByteBuffer.allocate(Long.BYTES + rest.length).putLong(account).put(rest).array();
  }

  private static byte[] number(int value) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(value).array();
  }
}
