package registry.client.proof;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import registry.v1.Emissions.InstallationClass;
import registry.v1.Encumbrance.EncumbranceReport;
import registry.v1.PledgeOuterClass.PledgeStatus;

/**
 * The fact that a proof certificate states. Names and reasons are text that users wrote, so escape
 * them before you display them. Quantities are tonnes.
 */
public sealed interface Claim {
  /** The holder of an account. {@code uscc} is its unified social credit code. */
  record Holder(long accountId, String uscc, String name) {}

  /** A quantity of one instrument. */
  record Allowances(String instrument, long tonnes) {}

  /** An earlier lender, and the time at which it assigned the pledge. */
  record FormerPledgee(String name, Instant assignedAt) {}

  /** The amendments of a pledge. {@code count} includes repayments. */
  record Amendments(long count, Instant latestAt, List<FormerPledgee> formerPledgees) {}

  /**
   * The state of a pledge. {@code stays} is the number of court freezes that block the collateral.
   * {@code activatedLogIndex} is 0 if the pledge has not been activated. {@code activatedAt} and
   * {@code issuer} are empty if the certificate does not state them.
   */
  record Pledge(
      long pledgeId,
      long version,
      PledgeStatus status,
      Allowances collateral,
      Holder pledgor,
      long pledgeeBank,
      String pledgeeName,
      String filingReference,
      long stays,
      long activatedLogIndex,
      Optional<Instant> activatedAt,
      String issuer,
      Optional<Amendments> amendments)
      implements Claim {
    /** Creates a claim without an effective time or an issuing body. */
    public Pledge(
        long pledgeId,
        long version,
        PledgeStatus status,
        Allowances collateral,
        Holder pledgor,
        long pledgeeBank,
        String pledgeeName,
        String filingReference,
        long stays,
        long activatedLogIndex) {
      this(
          pledgeId,
          version,
          status,
          collateral,
          pledgor,
          pledgeeBank,
          pledgeeName,
          filingReference,
          stays,
          activatedLogIndex,
          Optional.empty(),
          "",
          Optional.empty());
    }

    /** Returns whether the pledge was in force. A released pledge has a valid certificate too. */
    public boolean isInForce() {
      return switch (status) {
        case PLEDGE_STATUS_ACTIVE,
            PLEDGE_STATUS_MARGIN_CALL,
            PLEDGE_STATUS_DEFAULTED,
            PLEDGE_STATUS_ENFORCING ->
            true;
        default -> false;
      };
    }
  }

  /** A firm fulfilled its obligation for a year. It was late if {@code inTimeTonnes} is too low. */
  record Compliance(
      Holder holder,
      long year,
      long verifiedTonnes,
      List<Allowances> surrendered,
      long inTimeTonnes)
      implements Claim {}

  /** The report of a search: a firm's allowances and all claims on them. */
  record Encumbrances(EncumbranceReport report) implements Claim {}

  /** A voluntary cancellation. */
  record Cancellation(
      Holder holder,
      long cancellationId,
      Allowances cancelled,
      String beneficiary,
      String reason,
      Instant cancelledAt)
      implements Claim {}

  /** An approved surrender. */
  record Surrender(
      Holder holder, long surrenderId, long year, Allowances surrendered, Instant decidedAt)
      implements Claim {}

  /** An account's totals for a period. Both dates are inclusive. */
  record Statement(
      Holder holder,
      LocalDate from,
      LocalDate to,
      long afterEvent,
      long throughEvent,
      long entryCount,
      List<GoodsMovement> goods,
      List<CashMovement> cash)
      implements Claim {}

  /** A statement's totals for one instrument, in tonnes. */
  record GoodsMovement(String instrument, long opening, long added, long removed, long closing) {}

  /** A statement's totals at one bank, in yuan. */
  record CashMovement(
      long bankId, BigDecimal opening, BigDecimal added, BigDecimal removed, BigDecimal closing) {}

  /** A firm's emission intensity in some months of a year. Both months are inclusive. */
  record Intensity(
      Holder holder,
      long year,
      long firstMonth,
      long lastMonth,
      long baseYear,
      List<ClassIntensity> classes)
      implements Claim {}

  /** The intensity of a firm's installations of one class. */
  record ClassIntensity(
      InstallationClass installationClass,
      IntensityFigures inPeriod,
      Optional<IntensityFigures> inBaseYear,
      Optional<BigDecimal> benchmark) {}

  /**
   * Tonnes emitted per MWh for a generating unit, and otherwise per tonne of the product. If {@code
   * isVerified} is false, the figures are the firm's own declarations.
   */
  record IntensityFigures(
      BigDecimal value, boolean isVerified, long missingMonths, long flaggedMonths) {}

  /**
   * An installation's verified intensity before and after a reduction measure. The certificate does
   * not prove that the measure caused the change.
   */
  record Measure(
      Holder holder,
      long measureId,
      String installation,
      String description,
      String patent,
      LocalDate start,
      long baseYear,
      long year,
      BigDecimal baseIntensity,
      BigDecimal intensity)
      implements Claim {}

  /**
   * The keys of the trusted policy have signed this later policy. Review it before you adopt it.
   */
  record NextPolicy(String text) implements Claim {}
}
