package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import java.math.BigDecimal;
import java.time.LocalDate;
import java.util.HexFormat;
import java.util.List;
import org.junit.Test;
import registry.v1.Settlement.SubmitManifestRequest;
import registry.v1.Settlement.Trade;
import registry.v1.Settlement.TradeKind;

public final class AmountsTest {
  @Test
  public void amountsAreExact() {
    assertEquals("1000.00", Yuan.format(new BigDecimal("1E+3")));
    assertEquals("-0.05", Yuan.format(new BigDecimal("-0.0500")));
    assertEquals(new BigDecimal("43.10"), Yuan.parse("43.1"));
    assertEquals(Long.MAX_VALUE, Yuan.toFen(Yuan.parse("92233720368547758.07")));
  }

  @Test
  public void nothingIsRoundedOrGuessed() {
    for (String text : List.of("", "1.005", "1e3", "1,000", " 1", "１", "92233720368547758.08")) {
      assertThrows(text, IllegalArgumentException.class, () -> Yuan.parse(text));
    }
    assertThrows(IllegalArgumentException.class, () -> Yuan.format(new BigDecimal(43.06)));
  }

  @Test
  public void dayHasTheHashesOfTheDocumentedExample() {
    Trade.Builder trade =
        Trade.newBuilder()
            .setKind(TradeKind.TRADE_KIND_LISTED)
            .setInstrument("CEA-2020")
            .setBuyerAccount(2)
            .setBuyerBank(102)
            .setSellerAccount(1)
            .setSellerBank(103)
            .setQuantityTco2E(100)
            .setPriceYuan("43.06")
            .setTradedAtMs(1_639_620_000_000L);
    TradingDay day =
        new TradingDay(
            LocalDate.of(2021, 12, 16),
            List.of(trade.setTradeNumber(1).build(), trade.setTradeNumber(2).build()));
    SubmitManifestRequest manifest = day.manifest();
    assertEquals("8612.00", manifest.getAmountYuan());
    assertEquals(
        "f2fd5bed170d12d816d426b42a7af8ff47d0ad960fba9f86397ef2597e2c7136",
        HexFormat.of().formatHex(manifest.getTradesSha256().toByteArray()));
    assertEquals(
        "1e7ad8c983e7f68a808787460030da1f0aea8441f7d0293a75440260d2a51157",
        HexFormat.of().formatHex(day.clearingSha256().toByteArray()));
  }
}
