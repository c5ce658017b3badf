//! Which version of the rules is in force, and what each version changed.
//!
//! A rule never changes with the program. The program has every version of it, and
//! the ledger's own record says which one stands, so that the log gives the same
//! state whoever applies it and whenever: members of different programs agree while
//! they are upgraded one after the other, and an old log is applied as it was.
//! Why so: docs/internals/decisions/0010-changing-a-rule.md.
//!
//! # Changing a rule
//!
//! 1. **Rule.** Raise `RULES_KNOWN`. Name the change and its version here; where the rule is
//!    checked, ask for it. The old branch stays, for old entries.
//!    Whatever takes money or allowances from an account needs a row in `outflow/table.rs`.
//! 2. **Wire.** A new command names its version in its row of `node/src/operations/table.rs`, a
//!    field or enum value in `LATER` of `since.rs`; a test names what has none. Nodes that do
//!    not know a field in a chunk of trades pass over it instead of stopping, so the ledger heeds
//!    it under its version only. Commands that a leader proposes by itself wait for their
//!    version too, or it asks in vain.
//! 3. **Records**, new or in another form: raise `MARK_FORMAT` as well
//!    (`node/src/storage/ledger_records.rs`). The new program reads the old form, and writes the
//!    new one only under the new version, or digests would differ between programs.
//! 4. **Model and audit.** The naive model (`chaos-tests/src/model`; for the cluster's commands
//!    `node/ledger/tests/ledger/cluster_model`) gets the rule, written anew, and a planted fault;
//!    its workload activates the version now and then. The auditor (`client/audit`) gets it too,
//!    with its own `RULES_KNOWN`: one that meets later rules says so instead of judging.
//! 5. **Tests.** Old and new side by side in `node/ledger/tests/ledger/rules.rs` and `rules/`:
//!    they differ where the change says, nowhere else; a log over the activation gives one state
//!    wherever a node begins.
//! 6. **Docs.** A new reason stands in `docs/reference/errors.md`; decision 10's table gets a line.
//!    `client/registryctl/src/commands/effect/rules.rs` says what changes for callers.
//!
//! `registry-node --rules-up-to N` rehearses an upgrade: the node behaves like a program that
//! knows N versions.

use crate::calendar::{beijing_day_number, day_number};
use crate::cluster::ClusterCommand;
use crate::command::Command;
use crate::entry::Request;
use crate::ledger::Ledger;
use crate::rejection::{Reason, Rejection};
use crate::types::InstrumentCode;

/// Newest version of the rules that this program applies. A node that meets a
/// later one stops: it would come to other answers than the others.
pub const RULES_KNOWN: u32 = 13;

/// What every registry begins with.
pub const FIRST_RULES: u32 = 1;

/// Since version 2 an instrument's last usable day binds surrenders and carry-overs;
/// before, it binds pledges only.
const LAST_DAY_BINDS_EVERY_USE: u32 = 2;

/// Since version 3 a city that is on its way back can leave again: the return is taken
/// back. Before, it waits until the leader confirms it.
pub(crate) const RETURN_CAN_BE_TAKEN_BACK: u32 = 3;

/// Since version 3 a learner of a city that is out can be promoted to voter, unless the city
/// is on its way back. Before, it waits until the city is in the quorum.
pub(crate) const CITY_OUT_PROMOTES_LEARNERS: u32 = 3;

/// Since version 4 the closes of a disputed day are in dispute while it is suspended, too.
/// Before, a suspension hides the dispute.
pub(crate) const DISPUTE_OUTLIVES_SUSPENSION: u32 = 4;

/// Since version 4 a province's account that a court froze allocates nothing.
pub(crate) const FREEZE_BINDS_PROVINCES: u32 = 4;

/// Since version 4 the time for top-ups begins anew when a suspended day is resumed,
/// unless it was over before. Before, it runs on although nothing can be delivered.
pub(crate) const TOPUPS_WAIT_FOR_THE_DAY: u32 = 4;

/// Since version 4 the open proposals of one maker leave room for those of others.
pub(crate) const ROOM_FOR_EVERY_MAKER: u32 = 4;

/// Since version 4 a repo does not open when its return fell due while it was on offer.
/// Before, the buyer can earn the interest without lending.
pub(crate) const REPO_OPENS_BEFORE_ITS_RETURN: u32 = 4;

/// Since version 4 a pledge is neither accepted nor recognised after its loan's maturity.
/// Before, maturity binds the offer only.
pub(crate) const MATURITY_ENDS_OFFERS: u32 = 4;

/// Since version 4 a carry-over counts no days that can still be opened. Before, trades
/// of such a day change what was sold.
pub(crate) const SALES_CANNOT_CHANGE: u32 = 4;

/// Since version 5 a repeated request is known by its values. Before, it has to be written
/// as it was: `1000` and `1000.00` under one id are two requests.
const REPEATS_COMPARE_BY_VALUE: u32 = 5;

/// Since version 5 a payment is booked once under its bank's reference. Before, references
/// are not looked at.
pub(crate) const PAYMENTS_HAVE_REFERENCES: u32 = 5;

/// Since version 5 an event ends with bytes that nobody can guess, from the one on that
/// puts the version in force.
pub(crate) const SALTED_EVENTS: u32 = 5;

/// Since version 6 an account's name and credit code change. Before, no log has such an entry.
pub(crate) const HOLDERS_CHANGE: u32 = 6;

/// Since version 7 parameters have dated rows, a year takes the vintages that they name, a
/// pre-allocation has a limit, and others may surrender for a firm. Before, every parameter has
/// its default, and a year takes the vintages of its era.
pub const MARKET_RULES: u32 = 7;

/// Since version 8 accounts are restricted and closed, persons may have one, a firm has
/// representatives and limits for each, and its province decides on its merger or division.
/// Before, any certificate of a firm, or one officer, commits all that it has.
pub const ACCOUNTS_LIVE: u32 = 8;

/// Since version 8 a pledge that is being enforced can be paid for or released, and its
/// enforcement may name any version that was seen. Before, it ends by sale only.
pub(crate) const ENFORCEMENT_CAN_END: u32 = 8;

/// Since version 9 there are auctions, offsets of another registry, carry-over by application,
/// locks and consents; the registry covers a default; and what decision 4 lists is decided for
/// whoever would lose tonnes or money without a warning.
pub const REAL_MARKET: u32 = 9;

/// Since version 10 opening a day changes no account's record, and the short answers of an entry
/// share records. Only digests tell.
pub const FEWER_RECORDS_CHANGE: u32 = 10;

/// Since version 11 the ledger has a policy for its checkpoints, certificates, and participants'
/// keys and signatures.
pub const PROOFS: u32 = 11;

/// Since version 12, fees, repayments to the reserve and the return leg of a repo cannot take what
/// undelivered trades need.
pub(crate) const TRADES_BIND_EVERY_PAYMENT: u32 = 12;

/// Since version 12, a restriction also blocks the cover of a default, and the acceptance of an
/// offer that was made before the restriction.
pub(crate) const RESTRICTIONS_BIND_EVERY_STEP: u32 = 12;

/// Since version 12, a provincial account sells only in its own auctions.
pub(crate) const AUTHORITIES_SELL_BY_AUCTION: u32 = 12;

/// Since version 12, an officer can decline an offer of collateral, so that the offer cannot
/// shield allowances from a recall.
pub(crate) const OFFICERS_DECLINE_OFFERS: u32 = 12;

/// Since version 12, the parameter `controls` exists, together with the stricter procedures that it
/// switches on and the commands that correct mistakes.
pub const FINANCIAL_CONTROLS: u32 = 12;

/// Since version 12, a bank's report is compared with the books at the end of the report's date.
pub(crate) const BALANCES_HAVE_DATES: u32 = 12;

/// Since version 12, the payments of repo legs appear in the banks' payment instructions.
pub(crate) const REPOS_ARE_INSTRUCTED: u32 = 12;

/// Since version 12, corrected emissions and declined applications do not make a punctual firm
/// late, and allowances that were bought today can be surrendered.
pub(crate) const FIRMS_STAY_PUNCTUAL: u32 = 12;

/// Since version 12, dates that contradict each other or the calendar are rejected as parameters.
pub(crate) const PARAMETERS_ARE_PLAUSIBLE: u32 = 12;

/// A state that the rules exclude causes a rejection or stops the node. Before, it was skipped.
pub(crate) const FAULTS_ARE_REPORTED: u32 = 12;

/// The references of offsets are compared in the way that bank references are.
pub(crate) const OFFSET_REFERENCES_ARE_COMPARED: u32 = 12;

/// Since version 13, a freeze can name an amount of money, expire, and queue behind other freezes.
pub const FREEZES_HAVE_TERMS: u32 = 13;

/// Since version 13, a bank gets an event when a freeze meets an open withdrawal.
pub(crate) const BANKS_LEARN_OF_FREEZES: u32 = 13;

/// Since version 13, two officers can reverse a settled trade after an objection.
pub(crate) const TRADES_CAN_BE_REVERSED: u32 = 13;

/// Since version 13, a recall that cannot be executed yet is a claim on the account.
pub(crate) const RECALLS_CAN_BE_PENDING: u32 = 13;

/// Since version 13, a late delivery, a province's refusal of help and a late entrusted surrender
/// do not make a firm late.
pub(crate) const DELAYS_ARE_EXCUSED: u32 = 13;

/// Since version 13, a document stays in use while any issuance under it has not been reversed.
pub(crate) const EVERY_ISSUANCE_USES_ITS_DOCUMENT: u32 = 13;

/// Since version 13, the rejection of a repo's leg does not state what a party holds.
pub(crate) const REPO_REJECTIONS_ARE_DISCREET: u32 = 13;

/// Since version 13, `strict` locks the proceeds of allowances that the reserve has lent.
pub(crate) const SELLERS_GIVE_SECURITY: u32 = 13;

/// Since version 13, `strict` keeps an immediately settled trade from taking what undelivered
/// trades need.
pub(crate) const TRADES_BIND_IMMEDIATE_TRADES: u32 = 13;

/// Since version 13, `strict` gives the sale of enforced collateral a lowest price.
pub(crate) const ENFORCEMENT_HAS_LOWEST_PRICE: u32 = 13;

/// Since version 13, `strict` requires two officers to decline a pledge that the bank accepted.
pub(crate) const TWO_OFFICERS_DECLINE_ACCEPTED_PLEDGES: u32 = 13;

/// Since version 13, `strict` rejects imported accounts that bring money.
pub(crate) const IMPORTS_BRING_NO_MONEY: u32 = 13;

impl Ledger {
    /// Version of the rules in force; those of a restored registry stay.
    #[must_use]
    pub fn rules_version(&self) -> u32 {
        match (&*self.topology, &*self.restoration) {
            (Some(topology), _) => topology.rules_version,
            (None, Some(restoration)) => restoration.rules_version,
            (None, None) => FIRST_RULES,
        }
    }

    /// For what is not there before version 7.
    ///
    /// # Errors
    /// `RULES_VERSION`.
    pub fn require_market_rules(&self) -> Result<(), Rejection> {
        self.require_rules(MARKET_RULES)
    }

    pub(crate) fn require_rules(&self, version: u32) -> Result<(), Rejection> {
        if self.rules_version() >= version {
            return Ok(());
        }
        let message =
            format!("this needs version {version} of the rules; have two officers put it in force");
        Err(Rejection::new(Reason::RulesVersion, "rules_version", message))
    }

    /// Whether a stricter procedure that came with `version` applies now.
    pub(crate) fn is_strict_since(&self, version: u32) -> bool {
        self.rules_version() >= version && self.is_strict()
    }

    /// What a request is remembered by.
    pub(crate) fn fingerprint_of(&self, request: &Request) -> [u8; 32] {
        let by_value = self.rules_version() >= REPEATS_COMPARE_BY_VALUE;
        *request.canonical.as_deref().filter(|_| by_value).unwrap_or(&request.fingerprint)
    }

    /// Refuses an instrument whose last usable day is over in Beijing, where the
    /// rules in force know of that.
    pub(crate) fn check_still_usable(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Rejection> {
        if self.rules_version() < LAST_DAY_BINDS_EVERY_USE {
            return Ok(());
        }
        let today = beijing_day_number(self.now());
        match self.usable_until.get(&instrument).filter(|until| day_number(**until) < today) {
            None => Ok(()),
            Some(until) => {
                let message = format!(
                    "{instrument} could be used until {until}, which is over in Beijing; use a \
                     later vintage"
                );
                Err(Rejection::new(Reason::VintageExpiring, field, message))
            }
        }
    }
}

impl Command {
    /// The version of the rules that this puts in force, or that an approval does, if
    /// it is accepted.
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
