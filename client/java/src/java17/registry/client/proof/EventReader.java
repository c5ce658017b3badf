package registry.client.proof;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import registry.client.Yuan;
import registry.v1.Emissions.InstallationClass;
import registry.v1.Encumbrance.ComingSurrender;
import registry.v1.Encumbrance.EncumbranceReport;
import registry.v1.Encumbrance.InstrumentEncumbrances;
import registry.v1.PledgeOuterClass.PledgeStatus;

/** Decodes an event that certifies a fact, as docs/formats.md defines it. */
final class EventReader {
  private static final int SALTED_FORMAT = 2;
  private static final int SALT_BYTES = 16;
  private static final int INSTRUMENT_BYTES = 8;
  private static final int FIGURE_DECIMALS = 6;

  /** The states of a pledge, in the order of their codes from 1. */
  private static final List<PledgeStatus> PLEDGE_STATES =
      List.of(
          PledgeStatus.PLEDGE_STATUS_PROPOSED,
          PledgeStatus.PLEDGE_STATUS_ACCEPTED,
          PledgeStatus.PLEDGE_STATUS_ACTIVE,
          PledgeStatus.PLEDGE_STATUS_MARGIN_CALL,
          PledgeStatus.PLEDGE_STATUS_DEFAULTED,
          PledgeStatus.PLEDGE_STATUS_ENFORCING,
          PledgeStatus.PLEDGE_STATUS_DISPOSED,
          PledgeStatus.PLEDGE_STATUS_RELEASED,
          PledgeStatus.PLEDGE_STATUS_DECLINED,
          PledgeStatus.PLEDGE_STATUS_EXPIRED);

  /** The classes of installation, in the order of their codes from 1. */
  private static final List<InstallationClass> CLASSES =
      List.of(
          InstallationClass.INSTALLATION_CLASS_COAL_LARGE,
          InstallationClass.INSTALLATION_CLASS_COAL_SMALL,
          InstallationClass.INSTALLATION_CLASS_COAL_UNCONVENTIONAL,
          InstallationClass.INSTALLATION_CLASS_GAS,
          InstallationClass.INSTALLATION_CLASS_CLINKER,
          InstallationClass.INSTALLATION_CLASS_STEELWORKS,
          InstallationClass.INSTALLATION_CLASS_SINTERING,
          InstallationClass.INSTALLATION_CLASS_IRONMAKING,
          InstallationClass.INSTALLATION_CLASS_POTLINE);

  /** The valid codes of a posting's position, for each of the posting's tags from 1. */
  private static final List<Set<Integer>> POSTING_CODES =
      List.of(
          Set.of(1, 2, 3, 4, 5, 6),
          Set.of(1, 10, 11, 12, 13),
          Set.of(1, 2),
          Set.of(1, 2, 3, 4, 5, 6, 7));

  record Event(long number, long logIndex, Instant time, Claim claim) {}

  private interface Item<T> {
    T read() throws ProofException;
  }

  private final ByteBuffer bytes;

  private EventReader(byte[] event) {
    bytes = ByteBuffer.wrap(event);
  }

  static Event read(byte[] event, long expectedNumber) throws ProofException {
    EventReader reader = new EventReader(event);
    require(reader.u8() == SALTED_FORMAT && reader.unsigned() == expectedNumber);
    long logIndex = reader.unsigned();
    Instant time = reader.time();
    reader.string(); // The actor.
    Claim claim = reader.claim();
    reader.list(reader::postingAmount);
    require(reader.bytes.remaining() == SALT_BYTES);
    return new Event(expectedNumber, logIndex, time, claim);
  }

  /**
   * Only the kind gives an event its meaning, because other events contain text that users wrote.
   */
  private Claim claim() throws ProofException {
    return switch (u8()) {
      case 150 -> new Claim.NextPolicy(string());
      case 151 -> pledge(false, false);
      case 153 ->
          new Claim.Compliance(holder(), unsigned(), signed(), list(this::allowances), signed());
      case 154 ->
          new Claim.Cancellation(holder(), unsigned(), allowances(), string(), string(), time());
      case 155 -> new Claim.Surrender(holder(), unsigned(), unsigned(), allowances(), time());
      case 156 ->
          new Claim.Statement(
              holder(),
              date(),
              date(),
              unsigned(),
              unsigned(),
              unsigned(),
              list(this::goods),
              list(this::cash));
      case 216 ->
          new Claim.Intensity(
              holder(), unsigned(), count(), count(), unsigned(), list(this::classIntensity));
      case 218 ->
          new Claim.Measure(
              holder(),
              unsigned(),
              string(),
              string(),
              string(),
              date(),
              unsigned(),
              unsigned(),
              figure(),
              figure());
      case 239 -> new Claim.Encumbrances(report());
      case 247 -> pledge(true, false);
      case 169 -> pledge(true, true);
      default -> throw notACertificate();
    };
  }

  private Claim pledge(boolean isDated, boolean isAmended) throws ProofException {
    long id = unsigned();
    long account = unsigned();
    long bank = unsigned();
    long version = unsigned();
    int state = u8();
    require(version >>> Integer.SIZE == 0 && state >= 1 && state <= PLEDGE_STATES.size());
    Claim.Allowances collateral = allowances();
    long stays = unsigned();
    String filing = string();
    long activated = unsigned();
    Claim.Holder pledgor = new Claim.Holder(account, string(), string());
    return new Claim.Pledge(
        id,
        version,
        PLEDGE_STATES.get(state - 1),
        collateral,
        pledgor,
        bank,
        string(),
        filing,
        stays,
        activated,
        isDated ? Optional.of(time()).filter(at -> !at.equals(Instant.EPOCH)) : Optional.empty(),
        isDated ? string() : "",
        isAmended ? Optional.of(amendments()) : Optional.empty());
  }

  private Claim.Amendments amendments() throws ProofException {
    long count = unsigned();
    require(count >>> Integer.SIZE == 0);
    return new Claim.Amendments(
        count, time(), list(() -> new Claim.FormerPledgee(string(), time())));
  }

  private EncumbranceReport report() throws ProofException {
    return EncumbranceReport.newBuilder()
        .setAccountId(unsigned())
        .setUscc(string())
        .setName(string())
        .setIssuer(string())
        .setAccountFrozen(flag())
        .setAccountRestricted(flag())
        .setOwesReserve(flag())
        .addAllInstruments(list(this::encumbrances))
        .addAllSurrenders(list(this::comingSurrender))
        .build();
  }

  private InstrumentEncumbrances encumbrances() throws ProofException {
    return InstrumentEncumbrances.newBuilder()
        .setInstrument(instrument())
        .setHeldTco2E(signed())
        .setFreeTco2E(signed())
        .setPledgedTco2E(signed())
        .setOfferedTco2E(signed())
        .setReserveSecurityTco2E(signed())
        .setFrozenTco2E(signed())
        .setStayedTco2E(signed())
        .setQueuedTco2E(signed())
        .setLockedTco2E(signed())
        .setSetAsideTco2E(signed())
        .setCommittedTco2E(signed())
        .setBoughtTodayTco2E(signed())
        .setRepoBoughtTco2E(signed())
        .setRepoSoldTco2E(signed())
        .setUndertakenTco2E(signed())
        .setRecalledTco2E(signed())
        .build();
  }

  private ComingSurrender comingSurrender() throws ProofException {
    return ComingSurrender.newBuilder()
        .setYear((int) count())
        .setVerifiedTco2E(signed())
        .setShortfallTco2E(signed())
        .setDeadlineDate(date().toString())
        .build();
  }

  private Claim.Holder holder() throws ProofException {
    return new Claim.Holder(unsigned(), string(), string());
  }

  private Claim.Allowances allowances() throws ProofException {
    return new Claim.Allowances(instrument(), signed());
  }

  private Claim.GoodsMovement goods() throws ProofException {
    return new Claim.GoodsMovement(instrument(), signed(), signed(), signed(), signed());
  }

  private Claim.CashMovement cash() throws ProofException {
    return new Claim.CashMovement(
        unsigned(),
        Yuan.ofFen(signed()),
        Yuan.ofFen(signed()),
        Yuan.ofFen(signed()),
        Yuan.ofFen(signed()));
  }

  private Claim.ClassIntensity classIntensity() throws ProofException {
    int code = u8();
    require(code >= 1 && code <= CLASSES.size());
    return new Claim.ClassIntensity(
        CLASSES.get(code - 1), intensity(), optional(this::intensity), optional(this::figure));
  }

  private Claim.IntensityFigures intensity() throws ProofException {
    return new Claim.IntensityFigures(figure(), flag(), count(), count());
  }

  /** Tags 1 and 3 name an account. Tags 1 and 2 name an instrument, and the other tags a bank. */
  private long postingAmount() throws ProofException {
    int tag = u8();
    require(tag >= 1 && tag <= POSTING_CODES.size());
    if (tag == 1 || tag == 3) {
      unsigned();
    }
    if (tag <= 2) {
      instrument();
    } else {
      unsigned();
    }
    require(POSTING_CODES.get(tag - 1).contains(u8()));
    return signed();
  }

  private ByteBuffer take(long count) throws ProofException {
    require(count >= 0 && count <= bytes.remaining());
    ByteBuffer taken = bytes.slice(bytes.position(), (int) count);
    bytes.position(bytes.position() + (int) count);
    return taken;
  }

  private int u8() throws ProofException {
    return Byte.toUnsignedInt(take(1).get());
  }

  /** Reads a varint, which must have as few bytes as possible and fit 64 bits. */
  private long unsigned() throws ProofException {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      int next = u8();
      require((next > 0 || shift == 0) && (shift < 63 || next == 1));
      value |= (long) (next & 0x7f) << shift;
      if (next < 0x80) {
        return value;
      }
    }
  }

  private long signed() throws ProofException {
    long zigzag = unsigned();
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }

  /** Reads a varint that must fit 32 bits. */
  private long count() throws ProofException {
    long value = unsigned();
    require(value >>> Integer.SIZE == 0);
    return value;
  }

  private BigDecimal figure() throws ProofException {
    return BigDecimal.valueOf(signed(), FIGURE_DECIMALS);
  }

  private boolean flag() throws ProofException {
    int value = u8();
    require(value <= 1);
    return value == 1;
  }

  private <T> Optional<T> optional(Item<T> item) throws ProofException {
    return flag() ? Optional.of(item.read()) : Optional.empty();
  }

  private Instant time() throws ProofException {
    return Instant.ofEpochMilli(signed());
  }

  private String string() throws ProofException {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(take(unsigned())).toString();
    } catch (CharacterCodingException invalid) {
      throw notACertificate();
    }
  }

  private String instrument() throws ProofException {
    String padded = StandardCharsets.ISO_8859_1.decode(take(INSTRUMENT_BYTES)).toString();
    require(padded.matches("[!-~]+\\x00*"));
    return padded.replace("\0", "");
  }

  private LocalDate date() throws ProofException {
    int digits = take(Integer.BYTES).getInt();
    require(digits >= 0 && digits <= 9999_12_31);
    try {
      return LocalDate.of(digits / 10_000, digits / 100 % 100, digits % 100);
    } catch (DateTimeException invalid) {
      throw notACertificate();
    }
  }

  private <T> List<T> list(Item<T> item) throws ProofException {
    List<T> items = new ArrayList<>();
    for (long left = unsigned(); left != 0; left--) {
      items.add(item.read());
    }
    return List.copyOf(items);
  }

  private static void require(boolean isValid) throws ProofException {
    if (!isValid) {
      throw notACertificate();
    }
  }

  private static ProofException notACertificate() {
    return new ProofException(
        ProofException.Reason.NOT_A_CERTIFICATE,
        "the event is in the log, but does not certify a fact that this release knows");
  }
}
