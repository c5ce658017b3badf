//! Versions of the rules: the version in force, and the changes in each version.
//!
//! Upgrading the binary never changes a rule. The binary contains every version, and the ledger
//! itself records which version is in force. The same log therefore gives the same state on any
//! release: nodes agree during a rolling upgrade, and an old log replays exactly. The reasons are
//! in `docs/internals/decisions/0010-changing-a-rule.md`.
//!
//! # Changing a rule
//!
//! 1. **Rule.** Raise `RULES_KNOWN`. Add a constant here that names the change and its version, and
//!    compare the version in force with it where the rule is checked. Keep the old branch, because
//!    old log entries still need it. Every operation that takes money or allowances from an account
//!    needs a row in `outflow/table.rs`.
//! 2. **Wire.** Give a new command its version in its row of `node/src/operations/table.rs`. Give a
//!    new field or enum value its version in the list `LATER` in `since.rs`. A test reports
//!    anything that has no version. In a chunk of trades, older nodes silently ignore an unknown
//!    field, so the ledger must not use such a field before its version is in force. Likewise, the
//!    leader must not propose a new automatic command before its version is in force, or the
//!    command is rejected.
//! 3. **Records.** For a new or changed kind of record, also raise `MARK_FORMAT`
//!    (`node/src/storage/ledger/records.rs`). The new release must read the old form, and write the
//!    new form only under the new version. Otherwise digests would differ between releases.
//! 4. **Model and audit.** Implement the rule independently in the naive model, and add an
//!    injectable bug that shows that the model detects a violation. The model is in
//!    `chaos-tests/src/model`, or for cluster commands in `node/ledger/tests/ledger/cluster_model`.
//!    Its workload must sometimes activate the version. Implement the rule in the auditor
//!    (`client/audit`) too, and raise the auditor's own `RULES_KNOWN`. An auditor that encounters a
//!    later version says so, and gives no verdict.
//! 5. **Tests.** Compare the old and the new version in `node/ledger/tests/ledger/rules.rs` and
//!    `rules/`. They must differ only as the change intends. A log that spans the activation must
//!    give the same state no matter at which entry a node restarts.
//! 6. **Docs.** Add any new reason to `docs/reference/errors.md`, and a section for the version to
//!    `docs/operation/rules-versions.md`. Describe the effect on callers in
//!    `client/command-context/src/proposals/cluster/rules.rs`.
//!
//! To rehearse an upgrade, run `registry-node --rules-up-to N`. The node then behaves like a
//! release that knows only N versions.

use crate::calendar::{beijing_day_number, day_number};
use crate::cluster::ClusterCommand;
use crate::command::Command;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::rejection::{Reason, Rejection};
use crate::types::InstrumentCode;

/// The newest version of the rules that this release can apply. A node stops when it encounters a
/// later version, because its results would differ from those of the other nodes.
pub const RULES_KNOWN: u32 = 17;

/// The version of the rules with which every new registry starts.
pub const FIRST_RULES: u32 = 1;

/// Since version 2, an instrument's last usable day also applies to surrenders and carry-overs.
/// Before, it applied only to pledges.
const LAST_DAY_BINDS_EVERY_USE: u32 = 2;

/// Since version 3, a city that is rejoining the quorum can leave again, which cancels its return.
/// Before, it had to wait until the leader confirmed the return.
pub(crate) const REJOINING_CITY_CAN_LEAVE: u32 = 3;

/// Since version 3, a learner can be promoted to voter while its city is out of the quorum, unless
/// the city is rejoining. Before, it had to wait until the city was back.
pub(crate) const CITY_OUT_PROMOTES_LEARNERS: u32 = 3;

/// Since version 4, the closing prices of a disputed day stay disputed while the day is suspended.
/// Before, a suspension hid the dispute.
pub(crate) const DISPUTE_OUTLIVES_SUSPENSION: u32 = 4;

/// Since version 4, a provincial account that a court has frozen cannot allocate allowances.
pub(crate) const FREEZE_BINDS_PROVINCES: u32 = 4;

/// Since version 4, the top-up window restarts when a suspended day is resumed, unless it had
/// already ended. Before, it kept running although nothing could be delivered.
pub(crate) const TOPUP_WINDOW_RESTARTS_ON_RESUME: u32 = 4;

/// Since version 4, each maker has its own limit on open proposals, so that one maker cannot block
/// the others.
pub(crate) const PER_MAKER_PROPOSAL_LIMITS: u32 = 4;

/// Since version 4, a repo cannot open if its return leg fell due while the offer awaited
/// acceptance. Before, the buyer could earn the interest without lending.
pub(crate) const REPO_OPENS_BEFORE_ITS_RETURN: u32 = 4;

/// Since version 4, a pledge cannot be accepted or activated after its loan's maturity. Before,
/// maturity was checked only for the offer.
pub(crate) const MATURITY_ENDS_OFFERS: u32 = 4;

/// Since version 4, the period whose net sales determine a carry-over limit cannot include a day
/// that can still be opened. Before, trades added to such a day could change the net sales after
/// the carry-over.
pub(crate) const CARRY_OVER_EXCLUDES_OPENABLE_DAYS: u32 = 4;

/// Since version 5, a retry is recognized by the values of its fields. Before, it had to be written
/// identically, so `1000` and `1000.00` under one request id counted as different requests.
const REPEATS_COMPARE_BY_VALUE: u32 = 5;

/// Since version 5, a payment is booked only once per bank reference. Before, references were
/// ignored.
pub(crate) const PAYMENTS_HAVE_REFERENCES: u32 = 5;

/// Since version 5, every event ends with an unpredictable salt. The first salted event is the one
/// that activates the version.
pub(crate) const SALTED_EVENTS: u32 = 5;

/// Version 7 introduced dated parameters and the rules that use them:
///
/// - Parameters name the vintages that can be surrendered for a year.
/// - A pre-allocation has a limit.
/// - Another holder can surrender on a firm's behalf.
///
/// Before, every parameter had its default value, and the vintages for each year were fixed.
pub const DATED_PARAMETERS: u32 = 7;

/// Version 8 introduced the account lifecycle:
///
/// - Accounts can be restricted and closed.
/// - Natural persons can have accounts.
/// - A firm has representatives, each with limits.
/// - A firm's province decides on its merger or division.
///
/// Before, any of a firm's TLS certificates, or a single officer, could commit all of the firm's
/// assets.
pub const ACCOUNT_LIFECYCLE: u32 = 8;

/// Since version 8, a pledge under enforcement can be paid off or released. Before, only a sale of
/// the collateral could end it.
///
/// Also, the command that starts enforcement is accepted even if the pledge has changed since it
/// was proposed.
pub(crate) const ENFORCEMENT_CAN_END: u32 = 8;

/// Version 9 introduced several unrelated features:
///
/// - auctions, offsets from the CCER registry, carry-over by application, locks and consents
/// - the registry's cover of a party's shortfall at settlement
/// - safeguards against losing allowances or money without warning, which
///   `docs/internals/decisions/0004-settlement-day.md` lists
pub const RULES_V9: u32 = 9;

/// Since version 10, the ledger writes fewer records. Opening a day does not rewrite account
/// balances, and several short responses of one log entry are packed into one record.
///
/// From outside, the only visible change is that the digests have different values.
pub const COMPACT_RECORD_UPDATES: u32 = 10;

/// Since version 11, the ledger has signing policies for log checkpoints, proof certificates, and
/// participants' keys and signatures.
pub const PROOFS: u32 = 11;

/// Since version 12, fees, repayments to the reserve and the return leg of a repo cannot take
/// assets that undelivered trades need.
pub(crate) const TRADES_BIND_EVERY_PAYMENT: u32 = 12;

/// Since version 12, an account restriction blocks two more things:
///
/// - using the account's allowances to cover a shortfall at settlement
/// - the acceptance of an offer that the account made before it was restricted
pub(crate) const RESTRICTIONS_BIND_EVERY_STEP: u32 = 12;

/// Since version 12, a provincial account sells only in its own auctions.
pub(crate) const AUTHORITIES_SELL_BY_AUCTION: u32 = 12;

/// Since version 12, an officer can decline an offer of collateral. A firm therefore cannot use an
/// open offer to shield its allowances from a recall.
pub(crate) const OFFICERS_DECLINE_OFFERS: u32 = 12;

/// Since version 12, the parameter `controls` exists, together with the stricter procedures that it
/// switches on and the commands that correct mistakes.
pub const FINANCIAL_CONTROLS: u32 = 12;

/// Since version 12, a bank's report is compared with the books at the end of the report's date.
pub(crate) const BALANCES_HAVE_DATES: u32 = 12;

/// Since version 12, the payments of repo legs appear in the banks' payment instructions.
pub(crate) const REPO_LEGS_IN_PAYMENT_INSTRUCTIONS: u32 = 12;

/// Since version 12, a firm gets a grace period after its emissions are corrected upwards or its
/// surrender application is declined. It can also surrender allowances on the day that it bought
/// them.
pub(crate) const FIRMS_STAY_PUNCTUAL: u32 = 12;

/// Since version 12, a date is rejected as a parameter's value if it contradicts another parameter
/// or the calendar.
pub(crate) const PARAMETERS_ARE_PLAUSIBLE: u32 = 12;

/// Since version 12, an impossible state causes a rejection or stops the node. Before, the command
/// continued regardless.
pub(crate) const FAULTS_ARE_REPORTED: u32 = 12;

/// Since version 12, the references of offsets are normalized for comparison, like bank references.
pub(crate) const OFFSET_REFERENCES_ARE_COMPARED: u32 = 12;

/// Since version 13, a freeze can name an amount of money, expire, and queue after other freezes.
pub const FREEZES_HAVE_TERMS: u32 = 13;

/// Since version 13, a bank gets an event when a freeze affects an open withdrawal.
pub(crate) const BANKS_LEARN_OF_FREEZES: u32 = 13;

/// Since version 13, two officers can reverse a settled trade after an objection.
pub(crate) const TRADES_CAN_BE_REVERSED: u32 = 13;

/// Since version 13, officers can record a pending recall for allowances that cannot be recalled
/// yet. It blocks the account's outflows until it is collected.
pub(crate) const RECALLS_CAN_BE_PENDING: u32 = 13;

/// Since version 13, three more delays outside a firm's control do not make its surrender late:
///
/// - Its purchase is delivered late.
/// - Its province declines a surrender that another holder made on its behalf.
/// - Its province surrenders a withheld allocation after the deadline.
pub(crate) const DELAYS_ARE_EXCUSED: u32 = 13;

/// Since version 13, a document cannot be used for a new issuance until every earlier issuance
/// under it has been reversed.
pub(crate) const EVERY_ISSUANCE_USES_ITS_DOCUMENT: u32 = 13;

/// Since version 13, the rejection of a repo's leg does not reveal a party's balances.
pub(crate) const REPO_REJECTIONS_ARE_DISCREET: u32 = 13;

/// Since version 13, `strict` locks a seller's proceeds from allowances that it borrowed from the
/// reserve.
pub(crate) const SELLERS_GIVE_SECURITY: u32 = 13;

/// Since version 13, `strict` prevents an immediately settled trade from taking assets that
/// undelivered trades need.
pub(crate) const TRADES_BIND_IMMEDIATE_TRADES: u32 = 13;

/// Since version 13, `strict` sets a minimum price for the sale of a defaulted pledge's collateral.
pub(crate) const ENFORCEMENT_HAS_LOWEST_PRICE: u32 = 13;

/// Since version 13, `strict` requires two officers to decline a pledge that the bank accepted.
pub(crate) const TWO_OFFICERS_DECLINE_ACCEPTED_PLEDGES: u32 = 13;

/// Since version 13, `strict` rejects an import of accounts that includes cash balances.
pub(crate) const IMPORTS_BRING_NO_MONEY: u32 = 13;

/// Since version 14, the exchange can reserve allowances and money for orders, and other outflows
/// must leave the reserved amounts in the account.
pub const ORDERS_CAN_RESERVE: u32 = 14;

/// Version 15 introduced compliance files, deductions, installations with their declarations and
/// factors, certificates of intensity, undertakings to pledge, and insurers of pledges.
pub const YEAR_FROM_FILES: u32 = 15;

/// Since version 16, two officers can set ledger time back after a wrong clock has advanced it.
pub const TIME_CAN_BE_SET_BACK: u32 = 16;

/// Since version 16, a stored rejection has the id and the arguments of its message. Before, it had
/// the English sentence, which could therefore never be corrected.
pub(crate) const MESSAGES_HAVE_IDS: u32 = 16;

/// Since version 16, a disputed day accepts further chunks. Before, a trade that the exchange had
/// omitted could never settle.
pub(crate) const DISPUTED_DAYS_ACCEPT_TRADES: u32 = 16;

/// Since version 16, the parameter `short-bank-hold` exists.
pub(crate) const SHORT_BANKS_HOLD_WITHDRAWALS: u32 = 16;

/// Since version 16, a closed account cannot object to a statement. Before, its objection kept the
/// next day from opening.
pub(crate) const CLOSED_ACCOUNTS_CANNOT_OBJECT: u32 = 16;

/// Since version 16, a provincial account can neither pledge nor lock allowances. Before, a lender
/// or a clearing house could take them without an auction.
pub(crate) const AUTHORITIES_GIVE_NO_COLLATERAL: u32 = 16;

/// Since version 16, a carry-over's cut-off date cannot be set to a day after its deadline.
pub(crate) const CUT_OFF_PRECEDES_DEADLINE: u32 = 16;

/// Since version 16, every booking of money at a bank can be reversed. A reversal also restores the
/// debts, security, pledges and fees that the booking or the trade changed.
pub const REVERSALS_ARE_COMPLETE: u32 = 16;

/// Since version 16, payment instructions follow the postings, and a payment between banks counts in
/// their balances only once it is in their instructions.
pub(crate) const INSTRUCTIONS_FOLLOW_POSTINGS: u32 = 16;

/// Since version 16, failed trades do not move the price that limits repos and the reserve's loans.
pub(crate) const CREDIT_USES_DELIVERED_PRICES: u32 = 16;

/// Since version 16, a province sets allowances aside for each of its auctions.
pub(crate) const EACH_AUCTION_HAS_ALLOWANCES: u32 = 16;

/// Since version 16, a closure declines the repo offers and the requests for help that other firms
/// have sent to the account. Before, any firm could prevent the closure.
pub(crate) const CLOSURE_DECLINES_OFFERS: u32 = 16;

/// Since version 16, the collateral that remains after a default must cover the claim, instead of
/// the principal.
pub(crate) const REMAINDER_COVERS_CLAIM: u32 = 16;

/// Since version 16, a proof certificate is reused for each caller separately.
pub(crate) const CERTIFICATES_ARE_REUSED_PER_CALLER: u32 = 16;

/// Since version 16, no firm counts as late while the next trading day before its deadline has not
/// been opened for settlement.
pub(crate) const UNOPENED_DAYS_ARE_AWAITED: u32 = 16;

/// Since version 16, a firm gets a grace period for allowances that are allocated after its due date.
pub(crate) const LATE_ALLOCATIONS_ARE_EXCUSED: u32 = 16;

/// Since version 16, only a late firm has arrears, and the ledger keeps the former delays and
/// provinces that reports about earlier dates need.
pub(crate) const REPORTS_ARE_DATED: u32 = 16;

/// Since version 16, a correction of emissions belongs to the firm's current province.
pub(crate) const CORRECTIONS_FOLLOW_THE_FIRM: u32 = 16;

/// Since version 16, a freeze queues behind other freezes before it stays a pledge.
pub(crate) const FREEZES_QUEUE_BEFORE_STAYING: u32 = 16;

/// Since version 16, a recall also takes allowances from a frozen account's `trading` position.
pub(crate) const RECALLS_REACH_FROZEN_ACCOUNTS: u32 = 16;

/// Since version 16, a pending recall blocks only the quantity that is to be recalled.
pub(crate) const RECALLS_BLOCK_THEIR_QUANTITY: u32 = 16;

/// Since version 16, the parameter `extra-controls` exists.
pub(crate) const EXTRA_CONTROLS: u32 = 16;

/// Since version 16, the staff of banks and provinces can act under their own names, and a bank can
/// require a second person.
pub const NAMED_STAFF: u32 = 16;

/// Since version 16, a bank can search a firm's encumbrances, and pledges have verification codes.
pub(crate) const ENCUMBRANCES_CAN_BE_SEARCHED: u32 = 16;

/// Since version 16, each firm has a stored entitlement to each vintage. Before, single commands
/// ignored a final allocation, and an imported or inherited advance was paid again.
pub(crate) const ENTITLEMENTS_ARE_STORED: u32 = 16;

/// Since version 16, an older compliance file cannot undo a newer decision, and nothing is computed
/// from figures that a correction has superseded.
pub(crate) const FIGURES_FOLLOW_THEIR_SOURCE: u32 = 16;

/// Since version 16, a word for "none" is not a reason for an exemption.
pub(crate) const EXEMPTIONS_NEED_A_REASON: u32 = 16;

/// Since version 16, the ledger keeps the outcomes of closed proposals.
pub(crate) const OUTCOMES_ARE_KEPT: u32 = 16;

/// Since version 16, the ledger lists the persons of each participant, can suspend a person, and
/// stores the TLS certificate with which a proposal was made.
pub const PERSONS_ARE_LISTED: u32 = 16;

/// Since version 16, finalizing a day adds its trading fees to each account's accrued fee.
pub(crate) const FEES_ARE_ACCRUED: u32 = 16;

/// Since version 16, the ledger stores the lines of each batch of inclusive credits.
pub(crate) const CREDIT_LINES_ARE_KEPT: u32 = 16;

/// Since version 16, a jump of ledger time delays the expiry of stored responses.
pub(crate) const JUMPS_DELAY_EXPIRY: u32 = 16;

/// Since version 17, the rules have no modes:
///
/// - The controls that were parameters always apply, and two defaults have changed
///   (`replay/optional_controls.rs`).
/// - A bank's named staff need a colleague to give up security.
/// - An identity that has a signing key must sign.
/// - Emissions cannot be recorded for a future year.
/// - A request that affects all of a holding must say so.
pub const SAFE_BY_DEFAULT: u32 = 17;

impl Ledger {
    /// Returns whether `strict` controls are in force and the rules version is at least `version`.
    pub(crate) fn is_strict_since(&self, version: u32) -> bool {
        self.rules_version() >= version && self.is_strict()
    }

    /// Returns the fingerprint under which a request's response is stored.
    pub(crate) fn fingerprint_of(&self, request: &Request) -> [u8; 32] {
        let by_value = self.rules_version() >= REPEATS_COMPARE_BY_VALUE;
        *request.canonical.as_deref().filter(|_| by_value).unwrap_or(&request.fingerprint)
    }

    /// Rejects an instrument whose last usable day has ended in Beijing. The check applies from
    /// version 2 of the rules.
    pub(crate) fn check_still_usable(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Rejection> {
        if self.rules_version() < LAST_DAY_BINDS_EVERY_USE {
            return Ok(());
        }
        let today = beijing_day_number(self.now());
        match self.usable_until(instrument).filter(|until| day_number(*until) < today) {
            None => Ok(()),
            Some(until) => {
                let message = messages::vintage_expired(instrument, until);
                Err(Rejection::new(Reason::VintageExpiring, field, message))
            }
        }
    }
}

impl Command {
    /// Returns the version of the rules that this command, or the command that it approves, would
    /// activate.
    #[must_use]
    pub fn rules_to_activate(&self) -> Option<u32> {
        if let Self::Approve(approval) = self {
            return approval.content.as_ref()?.1.rules_to_activate();
        }
        let Self::Cluster(ClusterCommand::ActivateRules { rules_version, .. }) = self else {
            return None;
        };
        Some(*rules_version)
    }
}

pub(crate) mod messages {
    crate::messages! {
        "rules";
        later_rules_needed(version: Integer) =
            "this operation needs version {version} of the rules; two officers must activate that \
             version first";
        vintage_expired(instrument: Instrument, until: Day) =
            "{instrument} could be used until {until}, which has passed in Beijing; use a later \
             vintage";
    }
}
