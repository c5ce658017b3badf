package registry.client;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertNotEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.BeforeClass;
import org.junit.Test;
import registry.client.proof.Claim;
import registry.client.proof.Policy;
import registry.client.proof.ProofCertificate;
import registry.client.proof.ProofException;
import registry.v1.Emissions.InstallationClass;
import registry.v1.PledgeOuterClass.PledgeStatus;

/** Compares the verifier with the verdicts that were recorded from {@code registryctl verify}. */
public final class ProofTest {
  private static final Path VECTORS =
      Path.of("client/browser/verifier/tests/vectors.json");

  /** Java refuses this vector's unreduced public key, which no key generator produces. */
  private static final String UNREDUCED_KEY = "keys of small order";

  /** registryctl names the other kinds of file that it knows. Here they are simply malformed. */
  private static final Set<String> OTHER_DOCUMENTS = Set.of("checkpoint", "node-signed");

  private static final Duration ANY_AGE = Duration.ofDays(36_500);
  private static final Map<String, JsonObject> BY_NAME = new HashMap<>();
  private static final Map<String, String> POLICIES = new HashMap<>();
  private static JsonObject recorded;

  @BeforeClass
  public static void readVectors() throws IOException, ProofException {
    recorded = JsonParser.parseString(Files.readString(VECTORS)).getAsJsonObject();
    for (JsonElement policy : recorded.getAsJsonArray("policies")) {
      POLICIES.put(text(policy, "name"), text(policy, "text"));
      assertEquals(text(policy, "sha256"), Policy.parse(text(policy, "text")).sha256());
    }
    recorded
        .getAsJsonArray("vectors")
        .forEach(it -> BY_NAME.put(text(it, "name"), it.getAsJsonObject()));
  }

  private static String text(JsonElement object, String key) {
    return object.getAsJsonObject().get(key).getAsString();
  }

  private static byte[] file(String name) {
    return Base64.getDecoder().decode(text(BY_NAME.get(name), "file"));
  }

  private static ProofCertificate verify(String name) throws ProofException {
    return ProofCertificate.verify(file(name), policy(name), ANY_AGE);
  }

  private static Policy policy(String name) throws ProofException {
    return Policy.parse(POLICIES.get(text(BY_NAME.get(name), "policy")));
  }

  @Test
  public void everyVectorGetsTheRecordedVerdict() {
    assertTrue(BY_NAME.size() >= 70);
    List<String> differences = new ArrayList<>();
    BY_NAME.forEach(
        (name, vector) -> {
          String expected = vector.has("cause") ? text(vector, "cause") : "genuine";
          boolean expires = vector.has("expires") && vector.get("expires").getAsBoolean();
          expected = expires ? "too-old" : expected;
          expected = OTHER_DOCUMENTS.contains(expected) ? "malformed" : expected;
          expected = name.equals(UNREDUCED_KEY) ? "bad-signature" : expected;
          String verdict = "genuine";
          try {
            ProofCertificate.verify(file(name), policy(name));
          } catch (ProofException refused) {
            verdict = refused.reason().name().toLowerCase(Locale.ROOT).replace('_', '-');
          }
          if (!verdict.equals(expected)) {
            differences.add(name + ": " + verdict + " instead of " + expected);
          }
        });
    assertEquals(List.of(), differences);
  }

  @Test
  public void onlyTheRecordedChangesOfOneCharacterAreHarmless() throws ProofException {
    String genuine = new String(file("pledge"), StandardCharsets.UTF_8);
    Policy policy = Policy.parse(POLICIES.get("registry"));
    for (JsonElement change : recorded.getAsJsonArray("harmless_changes")) {
      String other = change.getAsJsonArray().get(0).getAsString();
      List<Integer> harmless = new ArrayList<>();
      for (int at = 0; at < genuine.length(); at++) {
        if (isGenuine(genuine.substring(0, at) + other + genuine.substring(at + 1), policy)) {
          harmless.add(at);
        }
      }
      assertEquals(change.getAsJsonArray().get(1).toString(), harmless.toString().replace(" ", ""));
    }
  }

  private static boolean isGenuine(String text, Policy policy) {
    try {
      ProofCertificate.verify(text.getBytes(StandardCharsets.UTF_8), policy, ANY_AGE);
      return true;
    } catch (ProofException refused) {
      return false;
    }
  }

  @Test
  public void claimsHaveTheRecordedFacts() throws ProofException {
    Claim.Holder firm = new Claim.Holder(3768, "91310000MA1K00001X", "沪江电力有限公司");
    ProofCertificate pledge = verify("pledge");
    assertEquals(
        new Claim.Pledge(
            17,
            4,
            PledgeStatus.PLEDGE_STATUS_ACTIVE,
            tonnes(120_000),
            firm,
            102,
            "工商银行",
            "0734216800",
            1,
            57),
        pledge.claim());
    assertEquals(Instant.parse("2021-12-16T08:01:00Z"), pledge.certifiedAt());
    assertEquals(List.of(6L, 61L), List.of(pledge.event(), pledge.logIndex()));
    assertEquals(
        List.of("sh-1", "sh-2", "wh-1", "wh-3"),
        pledge.cosigners().stream().map(ProofCertificate.Cosigner::name).toList());
    List<Claim.Allowances> surrendered =
        List.of(tonnes(820_000), new Claim.Allowances("CCER", 30_000));
    assertEquals(
        new Claim.Compliance(firm, 2021, 850_000, surrendered, 850_000),
        verify("compliance").claim());
    Claim.Surrender surrender = (Claim.Surrender) verify("surrender").claim();
    assertEquals(
        new Claim.Surrender(firm, 9, 2020, tonnes(820_000), surrender.decidedAt()), surrender);
    Claim.Cancellation cancellation = (Claim.Cancellation) verify("cancellation").claim();
    assertEquals(
        new Claim.Cancellation(
            firm,
            1204,
            tonnes(7_000),
            "武汉马拉松",
            cancellation.reason(),
            Instant.parse("2021-12-15T08:01:00Z")),
        cancellation);
    assertEquals(
        new Claim.Statement(
            firm,
            LocalDate.of(2020, 2, 29),
            LocalDate.of(2021, 12, 16),
            0,
            5,
            12_345,
            List.of(new Claim.GoodsMovement("CEA-2021", -5, 123_456_789, 0, 123_456_784)),
            List.of(cash(102), cash(308))),
        verify("statement").claim());
  }

  @Test
  public void datedPledgesAndSearchesHaveTheRecordedFacts() throws ProofException {
    Claim.Pledge pledge = (Claim.Pledge) verify("dated pledge").claim();
    assertEquals(Optional.of(Instant.parse("2021-12-15T08:01:00Z")), pledge.activatedAt());
    assertEquals("示例登记机构", pledge.issuer());
    Claim.Pledge assigned = (Claim.Pledge) verify("assigned pledge").claim();
    assertEquals("工商银行", assigned.amendments().orElseThrow().formerPledgees().get(0).name());
    assertEquals(Optional.empty(), ((Claim.Pledge) verify("dated offer").claim()).activatedAt());
    Claim.Encumbrances search = (Claim.Encumbrances) verify("search with every claim").claim();
    assertEquals(
        "[CEA-2021, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16]",
        List.copyOf(search.report().getInstruments(0).getAllFields().values()).toString());
  }

  @Test
  public void intensitiesHaveTheRecordedFigures() throws ProofException {
    Claim.Holder firm = new Claim.Holder(3768, "91310000MA1K00001X", "沪江电力有限公司");
    BigDecimal before = new BigDecimal("0.826100");
    BigDecimal after = new BigDecimal("0.800000");
    Claim.ClassIntensity coal =
        new Claim.ClassIntensity(
            InstallationClass.INSTALLATION_CLASS_COAL_LARGE,
            new Claim.IntensityFigures(after, true, 0, 0),
            Optional.of(new Claim.IntensityFigures(before, true, 0, 0)),
            Optional.of(new BigDecimal("0.789400")));
    assertEquals(
        new Claim.Intensity(firm, 2026, 1, 12, 2025, List.of(coal)),
        verify("verified intensity").claim());
    assertEquals(
        new Claim.ClassIntensity(
            InstallationClass.INSTALLATION_CLASS_CLINKER,
            new Claim.IntensityFigures(new BigDecimal("0.815800"), false, 2, 1),
            Optional.empty(),
            Optional.empty()),
        ((Claim.Intensity) verify("declared intensities").claim()).classes().get(4));
    LocalDate start = LocalDate.of(2026, 3, 1);
    assertEquals(
        new Claim.Measure(
            firm, 5120, "1号机组", "汽轮机通流改造", "ZL202410123456.7", start, 2025, 2026, before, after),
        verify("measure").claim());
  }

  private static Claim.Allowances tonnes(long tonnes) {
    return new Claim.Allowances("CEA-2021", tonnes);
  }

  private static Claim.CashMovement cash(int bank) {
    return new Claim.CashMovement(
        bank,
        Yuan.parse("-0.05"),
        Yuan.parse("1234567.89"),
        Yuan.parse("0"),
        Yuan.parse("1234567.84"));
  }

  @Test
  public void pledgeIsInForceWhenRegistryctlCallsItRecognised() throws ProofException {
    for (String name : BY_NAME.keySet().stream().filter(it -> it.startsWith("pledge")).toList()) {
      String facts = BY_NAME.get(name).getAsJsonObject("en").get("facts").toString();
      Claim.Pledge pledge = (Claim.Pledge) verify(name).claim();
      assertTrue(name, facts.contains("[\"recognised\",\"" + (pledge.isInForce() ? "yes" : "no")));
      assertTrue(
          name,
          facts.contains("[\"status\",\"" + pledge.status().name().replace("PLEDGE_STATUS_", "")));
    }
  }

  @Test
  public void policyThatWouldCountASignerTwiceOrNeedNoSignerIsRefused() {
    String valid = POLICIES.get("registry");
    String witness =
        valid.lines().filter(line -> line.startsWith("witness")).findFirst().orElseThrow();
    for (String invalid :
        List.of(
            valid.replace("quorum registry", "quorum none"),
            valid.replace("quorum registry", ""),
            valid.replace("2 sh-1 sh-2", "2 sh-1 sh-1"),
            valid.replace("2 wh-1", "2 sh-1"),
            valid.replace("2 sh-1", "0 sh-1"),
            valid + witness.replace("witness sh-1", "witness again"),
            valid + "quorum wuhan")) {
      assertNotEquals(valid, invalid);
      assertThrows(invalid, ProofException.class, () -> Policy.parse(invalid));
    }
  }
}
