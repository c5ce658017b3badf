//! Tracks the cluster's state from events: the city that is out of the quorum, the recovery epoch
//! and the rules version in force.

use registry_wording::text;

use super::finding::{CheckResult, Violation, same};
use super::journal::code::ClusterChange;
use super::journal::event::{Event, EventKind, topic_events};
use super::numbering::IdOffset;
use super::state::stored_books::kept;

topic_events! {
    /// The registry was bootstrapped.
    25 Founded (Cluster, since 1, None, Alone) { cluster_id: String, layout: String, }
    /// The cluster changed.
    140 ClusterChanged (Cluster, since 1, None, Depends) {
        change: ClusterChange, node_id: u64, city: String, recovery_epoch: u64, note: String,
    }
    /// The registry was restored from another cluster's backup.
    141 Restored (Cluster, since 1, None, Alone) {
        source_cluster_id: String, source_recovery_epoch: u64, log_index: u64, term: u64,
        state_digest: [u8; 32], root_sha256: [u8; 32], cluster_id: String,
    }
}

/// Returns the version of the rules that an event activates. The journal's format stores the number
/// in the note, and [`Cluster::take`] checks it.
pub(crate) fn activated_version(what: &EventKind) -> Option<u32> {
    let EventKind::ClusterChanged { change: ClusterChange::RulesActivated, note, .. } = what else {
        return None;
    };
    note.split([' ', ':']).nth(1)?.parse().ok()
}

/// Returns whether this kind of cluster change needs a checker's approval.
pub(crate) fn needs_approval(change: ClusterChange) -> bool {
    match change {
        ClusterChange::CityLeft
        | ClusterChange::CityReturning
        | ClusterChange::RecoveryRightMoved
        | ClusterChange::OverrideIssued
        | ClusterChange::RulesActivated => true,
        ClusterChange::NodeAdmitted
        | ClusterChange::NodeSeated
        | ClusterChange::NodeRetired
        | ClusterChange::NodeMoved
        | ClusterChange::VotersConfirmed
        | ClusterChange::CityPreferred
        | ClusterChange::Recovered => false,
    }
}

/// Newest rules version that this auditor supports.
pub(crate) const RULES_KNOWN: u32 = 17;

/// First rules version without modes. The optional controls always apply, a bank's staff need a
/// colleague, a registered key must be used, and a future year has no emissions.
pub(crate) const NO_MODES: u32 = 17;
/// First rules version in which the ledger settles a day by itself, a trade can be corrected
/// without a dispute or an objection, and the payments between banks have numbers.
pub(crate) const AUTOMATIC_DAYS: u32 = 17;

/// First rules version in which a search report's deadline includes the firm's grace period.
pub(crate) const GRACE_IN_SEARCHES: u32 = 17;

/// First rules version with dated parameters, per-year eligible vintages, a limit on
/// pre-allocation, and surrender by others on a firm's behalf.
pub(crate) const DATED_PARAMETERS: u32 = 7;

/// First rules version with the account lifecycle: representatives, limits, restrictions and
/// closure.
///
/// It also adds accounts for natural persons, published mergers, and enforcement that ends without
/// a sale.
pub(crate) const ACCOUNT_LIFECYCLE: u32 = 8;

/// First rules version with offsets, auctions, cover of defaults, trading fees, carry-over by
/// application, locks and consents.
pub(crate) const RULES_V9: u32 = 9;
/// First rules version in which restrictions and undelivered trades block more kinds of outflow
/// from an account, and officers can decline offers of collateral.
pub(crate) const OUTFLOWS_GATED: u32 = 12;

/// First rules version with the `controls` parameter, corrections of mistakes, dated bank reports
/// and grace periods for firms.
pub(crate) const FINANCIAL_CONTROLS: u32 = 12;

/// First rules version in which a freeze can hold money, queue and expire, and banks are notified
/// when a freeze holds an open withdrawal.
pub(crate) const FREEZES_HAVE_TERMS: u32 = 13;
/// First rules version in which trades can be reversed and a recall can stay pending.
///
/// From this version on, a document that authorizes issuances can be used again only after all of
/// those issuances are reversed.
pub(crate) const FURTHER_CORRECTIONS: u32 = 13;
/// First rules version in which delays caused by officers or provinces do not count against a firm.
pub(crate) const DELAYS_ARE_EXCUSED: u32 = 13;
/// First rules version with these additional checks under strict controls:
///
/// - Allowances lent by the reserve require security.
/// - Immediately settled trades, enforcement sales and imports are restricted.
/// - An officer needs a checker to decline an accepted pledge.
pub(crate) const FURTHER_CONTROLS: u32 = 13;

/// First rules version with compliance files, deductions, declarations of emissions, certificates
/// of intensity, undertakings to pledge, and insurers of pledges.
pub(crate) const COMPLIANCE_FILES: u32 = 15;
/// From this version of the rules, an older file cannot undo a newer decision, and installations'
/// figures count only while they add up to the firm's verified emissions.
pub(crate) const FIGURES_FOLLOW_THEIR_SOURCE: u32 = 16;
/// The rules version from which a disputed day accepts further chunks of trades.
pub(crate) const DISPUTED_DAYS_ACCEPT_TRADES: u32 = 16;
/// The rules version that introduced the parameter `short-bank-hold`.
pub(crate) const SHORT_BANK_HOLD: u32 = 16;
/// The rules version from which a carry-over's cut-off date cannot be after its deadline.
pub(crate) const CUT_OFF_PRECEDES_DEADLINE: u32 = 16;
/// The rules version from which a closed account cannot object to a statement.
pub(crate) const CLOSED_ACCOUNTS_CANNOT_OBJECT: u32 = 16;
/// The rules version from which a provincial account can neither pledge nor lock allowances.
pub(crate) const AUTHORITIES_GIVE_NO_COLLATERAL: u32 = 16;
/// The rules version from which every booking of money can be reversed, and from which a reversal
/// also restores fees, debts, securities and pledges.
pub(crate) const COMPLETE_REVERSALS: u32 = 16;
/// The staff of banks and provinces have their own identities, and banks have orders.
pub(crate) const NAMED_STAFF: u32 = 16;
/// The rules version from which a bank's dated balance has only instructed interbank amounts.
pub(crate) const INSTRUCTED_PAYMENTS: u32 = 16;
/// The rules version that introduced reservations.
pub(crate) const RESERVATIONS: u32 = 14;
/// The rules version that introduced order ids and the parameter `sale-proceeds`.
pub(crate) const NAMED_ORDERS: u32 = 16;
/// The rules version that introduced the parameter `extra-controls`.
pub(crate) const EXTRA_CONTROLS: u32 = 16;
/// The rules version that introduced the parameter `private-pledges`.
pub(crate) const PRIVATE_PLEDGES: u32 = 16;
/// First rules version in which a freeze queues before it stays a pledge, a recall reaches a frozen
/// account's tradable allowances, and a pending recall blocks only its own quantity.
pub(crate) const ORDERED_CLAIMS: u32 = 16;

/// First rules version in which a city that is rejoining the quorum can leave it again.
const REJOINING_CITY_CAN_LEAVE: u32 = 3;

/// First rules version in which a learner can be promoted to voter while its city is out of the
/// quorum. Promotion is still refused while that city is rejoining.
const CITY_OUT_PROMOTES_LEARNERS: u32 = 3;

/// First rules version in which each event has a salt: random bytes that prevent guessing the event
/// from its hash.
const SALTED_EVENTS: u32 = 5;

/// A city that is out of the quorum.
#[derive(Clone, Debug)]
struct Out {
    city: String,
    /// Whether the city is rejoining. It counts towards the quorum again once the voters are
    /// confirmed.
    returning: bool,
}

kept!(Out: city, returning);

/// The cluster's state according to the events so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cluster {
    /// Number of rules activations. Each one puts the next version in force.
    activations: u32,
    recovery_epoch: u64,
    /// The city that is out of the quorum, if any.
    out: Option<Out>,
    /// The ids of all nodes added so far.
    admitted: Vec<u64>,
    /// The cluster id stated in the `Founded` event.
    cluster_id: String,
    /// After a restore, the id of the new cluster. The next event must be `Founded` with this id.
    to_be_founded: Option<String>,
    pub(crate) ids: IdOffset,
}

kept!(Cluster: activations, recovery_epoch, out, admitted, cluster_id, to_be_founded, ids);

impl Cluster {
    /// Checks that a `Founded` event appears as the first event and directly after a restore, and
    /// nowhere else.
    pub(crate) fn check_founding(&self, event: &Event) -> CheckResult {
        let must = event.number == 1 || self.to_be_founded.is_some();
        let founded = matches!(event.what, EventKind::Founded { .. });
        same("whether the event bootstraps the registry", must, founded)
    }

    pub(crate) fn id(&self) -> &str {
        &self.cluster_id
    }

    pub(crate) fn found(&mut self, cluster_id: &str) -> CheckResult {
        if let Some(awaited) = self.to_be_founded.take() {
            same("id of the cluster that is bootstrapped", awaited.as_str(), cluster_id)?;
        }
        cluster_id.clone_into(&mut self.cluster_id);
        Ok(())
    }

    /// Resets the cluster's state after a restore. The rules version stays in force.
    pub(crate) fn restore(&mut self, source: (&str, u64), cluster_id: &str) -> CheckResult {
        same("id of the cluster whose backup was restored", self.cluster_id.as_str(), source.0)?;
        same("recovery epoch", self.recovery_epoch, source.1)?;
        if cluster_id == source.0 {
            return Err(Violation::new(
                "id of the restored cluster",
                "an id different from the source cluster's",
                cluster_id,
            ));
        }
        let (to_be_founded, activations) = (Some(cluster_id.to_owned()), self.activations);
        *self = Self { to_be_founded, activations, ids: self.ids, ..Self::default() };
        Ok(())
    }

    /// Returns the rules version in force. Every registry starts at version 1.
    pub(crate) fn rules_version(&self) -> u32 {
        1 + self.activations
    }

    /// Checks that the event has a salt if and only if the rules in force require a salt. The event
    /// that activates those rules must already have a salt.
    pub(crate) fn check_salt(&self, event: &Event) -> CheckResult {
        let activates = matches!(
            event.what,
            EventKind::ClusterChanged { change: ClusterChange::RulesActivated, .. }
        );
        let must = self.rules_version() + u32::from(activates) >= SALTED_EVENTS;
        same("whether the event has a salt", must, event.salt.is_some())
    }

    fn city_out(&self) -> &str {
        self.out.as_ref().map_or("none", |out| &out.city)
    }

    fn city_returning(&self) -> &str {
        self.out.as_ref().filter(|out| out.returning).map_or("none", |out| &out.city)
    }

    fn check_leave(&self, city: &str) -> CheckResult {
        let is_returning = self.out.as_ref().is_some_and(|out| out.returning && out.city == city);
        if is_returning && self.rules_version() >= REJOINING_CITY_CAN_LEAVE {
            return Ok(());
        }
        same("city that is out of the quorum", "none", self.city_out())
    }

    fn check_promotion(&self, city: &str) -> CheckResult {
        let Some(out) = self.out.as_ref().filter(|out| out.city == city) else { return Ok(()) };
        if !out.returning && self.rules_version() >= CITY_OUT_PROMOTES_LEARNERS {
            return Ok(());
        }
        Err(Violation::new("city of the node", "a city whose nodes can become voters", city))
    }

    pub(crate) fn take(&mut self, event: &Event) -> CheckResult {
        let EventKind::ClusterChanged { change, node_id, city, recovery_epoch, note } = &event.what
        else {
            return Ok(());
        };
        let raised = u64::from(*change == ClusterChange::Recovered);
        same("recovery epoch", self.recovery_epoch + raised, *recovery_epoch)?;
        match change {
            ClusterChange::CityLeft => {
                self.check_leave(city)?;
                self.out = Some(Out { city: city.clone(), returning: false });
            }
            ClusterChange::CityReturning => {
                same("city that is out of the quorum", city.as_str(), self.city_out())?;
                same("city that is rejoining the quorum", "none", self.city_returning())?;
                self.out = Some(Out { city: city.clone(), returning: true });
            }
            ClusterChange::VotersConfirmed => {
                let back = if city.is_empty() { "none" } else { city.as_str() };
                same("city that is rejoining the quorum", back, self.city_returning())?;
                self.out.take_if(|out| out.returning);
            }
            ClusterChange::NodeSeated => self.check_promotion(city)?,
            ClusterChange::Recovered => {
                self.out = Some(Out { city: city.clone(), returning: false });
            }
            ClusterChange::NodeAdmitted => {
                if self.admitted.contains(node_id) {
                    return Err(Violation::new(
                        "node",
                        "a node that was never added before",
                        node_id,
                    ));
                }
                self.admitted.push(*node_id);
            }
            ClusterChange::RulesActivated => {
                let next = self.rules_version() + 1;
                let told = note.split_once(':').map_or("none", |(version, _)| version);
                same(
                    "version of the rules that is activated",
                    text!("version {next}").as_str(),
                    told,
                )?;
                if next > RULES_KNOWN {
                    let known =
                        text!("at most {RULES_KNOWN} (use a newer release to audit this journal)");
                    return Err(Violation::new(
                        "rules version, compared with the newest that this audit supports",
                        known,
                        next,
                    ));
                }
                self.activations += 1;
            }
            ClusterChange::NodeRetired
            | ClusterChange::NodeMoved
            | ClusterChange::CityPreferred
            | ClusterChange::RecoveryRightMoved
            | ClusterChange::OverrideIssued => {}
        }
        self.recovery_epoch = *recovery_epoch;
        Ok(())
    }
}
