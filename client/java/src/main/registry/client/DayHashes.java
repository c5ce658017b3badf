package registry.client;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import registry.v1.Settlement.SubmitManifestRequest;
import registry.v1.Settlement.Trade;

/** Computes the totals and hashes of a {@link TradingDay}. */
final class DayHashes {
  private static final int INSTRUMENT_BYTES = 8;

  /** The keys are big-endian, so sorting their bytes gives the required order. */
  private static final Comparator<byte[]> ORDER =
      Comparator.comparing(ByteString::copyFrom, ByteString.unsignedLexicographicalComparator());

  private DayHashes() {}

  static SubmitManifestRequest manifest(LocalDate date, List<Trade> trades) {
    Digest digest = Digest.ofDay("registry.v1.trades", date);
    long tonnes = 0;
    long fen = 0;
    for (Trade trade : trades) {
      tonnes = Math.addExact(tonnes, trade.getQuantityTco2E());
      fen = Math.addExact(fen, amountFen(trade));
      digest
          .int64(trade.getTradeNumber())
          .bytes((byte) trade.getKindValue())
          .bytes(instrument(trade))
          .int64(trade.getBuyerAccount())
          .int64(trade.getSellerAccount())
          .int32(trade.getBuyerBank())
          .int32(trade.getSellerBank())
          .int64(trade.getQuantityTco2E())
          .int64(priceFen(trade))
          .int64(trade.getTradedAtMs());
    }
    return SubmitManifestRequest.newBuilder()
        .setDate(date.toString())
        .setTradeCount(trades.size())
        .setQuantityTco2E(tonnes)
        .setAmountYuan(Yuan.ofFen(fen).toPlainString())
        .setTradesSha256(digest.finish())
        .build();
  }

  static ByteString clearingSha256(LocalDate date, List<Trade> trades) {
    Map<byte[], long[]> banks = new TreeMap<>(ORDER);
    Map<byte[], long[]> tonnes = new TreeMap<>(ORDER);
    Map<byte[], long[]> money = new TreeMap<>(ORDER);
    for (Trade trade : trades) {
      long amount = amountFen(trade);
      long quantity = trade.getQuantityTco2E();
      add(banks, bank(trade.getSellerBank()), amount, 0);
      add(banks, bank(trade.getBuyerBank()), 0, amount);
      add(tonnes, key(trade.getBuyerAccount(), instrument(trade)), quantity);
      add(tonnes, key(trade.getSellerAccount(), instrument(trade)), -quantity);
      add(money, key(trade.getSellerAccount(), bank(trade.getSellerBank())), amount);
      add(money, key(trade.getBuyerAccount(), bank(trade.getBuyerBank())), -amount);
    }
    Digest digest = Digest.ofDay("registry.v1.clearing", date);
    for (Map<byte[], long[]> lines : Arrays.asList(banks, tonnes, money)) {
      digest.int32(lines.size());
      lines.forEach((key, sums) -> Arrays.stream(sums).forEach(digest.bytes(key)::int64));
    }
    return digest.finish();
  }

  private static long priceFen(Trade trade) {
    return Yuan.toFen(Yuan.parse(trade.getPriceYuan()));
  }

  private static long amountFen(Trade trade) {
    return Math.multiplyExact(priceFen(trade), trade.getQuantityTco2E());
  }

  private static void add(Map<byte[], long[]> lines, byte[] key, long... amounts) {
    long[] sums = lines.computeIfAbsent(key, absent -> new long[amounts.length]);
    Arrays.setAll(sums, column -> Math.addExact(sums[column], amounts[column]));
  }

  private static byte[] instrument(Trade trade) {
    byte[] code = trade.getInstrument().getBytes(StandardCharsets.UTF_8);
    if (code.length > INSTRUMENT_BYTES) {
      throw new IllegalArgumentException(
          "the instrument of trade " + trade.getTradeNumber() + " is longer than 8 bytes");
    }
    return Arrays.copyOf(code, INSTRUMENT_BYTES);
  }

  private static byte[] key(long account, byte[] rest) {
    return ByteBuffer.allocate(Long.BYTES + rest.length).putLong(account).put(rest).array();
  }

  private static byte[] bank(int id) {
    return ByteBuffer.allocate(Integer.BYTES).putInt(id).array();
  }
}
