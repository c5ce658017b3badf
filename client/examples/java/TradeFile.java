import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeKind;

/** Reads trades from a CSV file with the English columns of {@code registryctl day submit}. */
final class TradeFile {
  private TradeFile() {}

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
}
