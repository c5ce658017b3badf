//! The cluster that keeps the ledger, as far as the events tell of it: which city
//! is out, which recovery epoch and which rules are in force.

use super::code::ClusterChange;
use super::event::{Event, EventKind};
use super::finding::{Checked, Wrong, same};
use super::kept::kept;

/// Whether the change takes effect by a checker's approval.
pub(crate) fn needed_for(change: ClusterChange) -> bool {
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

/// Newest version of the ledger's rules that this audit knows.
pub(crate) const RULES_KNOWN: u32 = 13;

/// Since this version parameters are dated rows, a year takes the vintages that they name,
/// a pre-allocation has a limit, and others surrender for a firm.
pub(crate) const DATED_PARAMETERS: u32 = 7;

/// Since this version an account has representatives, limits, restrictions and an end, persons
/// have accounts, mergers are published, and an enforcement can end without a sale.
pub(crate) const ACCOUNTS_LIVE: u32 = 8;

/// Since this version there are offsets, auctions, a default that is covered, trading fees,
/// carry-over by application, locks and consents.
pub(crate) const WHOLE_MARKET: u32 = 9;
/// Since this version there are policies, certificates and participants' signatures.
pub(crate) const PROOFS: u32 = 11;

/// Since this version, claims on an account block more outflows, and officers can decline offers
/// of collateral.
pub(crate) const OUTFLOWS_GATED: u32 = 12;

/// Since this version, the parameter `controls` exists, mistakes can be corrected, a bank's report
/// has a date, and a firm has periods of grace.
pub(crate) const FINANCIAL_CONTROLS: u32 = 12;

/// Since this version, a freeze can hold money, queue and expire, and banks learn that a freeze
/// holds an open withdrawal.
pub(crate) const FREEZES_HAVE_TERMS: u32 = 13;
/// Since this version, trades can be reversed, recalls can be pending, and every issuance that is
/// not reversed keeps its document in use.
pub(crate) const FURTHER_CORRECTIONS: u32 = 13;
/// Since this version, delays that officers or provinces cause do not count against a firm.
pub(crate) const DELAYS_ARE_EXCUSED: u32 = 13;
/// Since this version, `strict` secures debts of allowances, and restricts immediate trades,
/// enforced sales, imports and an officer's refusal of a pledge.
pub(crate) const FURTHER_CONTROLS: u32 = 13;

/// Since this version of the rules a city that is on its way back can leave again.
const RETURN_CAN_BE_TAKEN_BACK: u32 = 3;

/// Since this version a node gets a seat of a city that is out, unless that is on its
/// way back.
const CITY_OUT_PROMOTES_LEARNERS: u32 = 3;

/// Since this version events have a salt.
const SALTED_EVENTS: u32 = 5;

/// A city that is out of the quorum.
#[derive(Clone, Debug)]
struct Out {
    city: String,
    /// It counts again once the voters are confirmed.
    returning: bool,
}

kept!(Out: city, returning);

/// What the events say so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cluster {
    /// Activations of rules; each puts the next version in force.
    activations: u32,
    recovery_epoch: u64,
    /// Set while a city is out of the quorum.
    out: Option<Out>,
    /// Every node added so far.
    admitted: Vec<u64>,
    /// As it was founded.
    cluster_id: String,
    /// The cluster that must be founded next, on a restored registry.
    to_be_founded: Option<String>,
}

kept!(Cluster: activations, recovery_epoch, out, admitted, cluster_id, to_be_founded);

impl Cluster {
    /// That a cluster is founded where one must be, and nowhere else.
    pub(crate) fn check_founding(&self, event: &Event) -> Checked {
        let must = event.number == 1 || self.to_be_founded.is_some();
        let founded = matches!(event.what, EventKind::Founded { .. });
        same("whether the event founds the registry", must, founded)
    }

    pub(crate) fn id(&self) -> &str {
        &self.cluster_id
    }

    pub(crate) fn found(&mut self, cluster_id: &str) -> Checked {
        if let Some(awaited) = self.to_be_founded.take() {
            same("cluster that is founded", awaited.as_str(), cluster_id)?;
        }
        cluster_id.clone_into(&mut self.cluster_id);
        Ok(())
    }

    /// A restored registry begins anew with what is said of its cluster; the rules
    /// stay in force.
    pub(crate) fn restore(&mut self, source: (&str, u64), cluster_id: &str) -> Checked {
        same("cluster that was copied", self.cluster_id.as_str(), source.0)?;
        same("recovery epoch", self.recovery_epoch, source.1)?;
        if cluster_id == source.0 {
            return Err(Wrong::new("cluster to be founded", "another one", cluster_id));
        }
        let (to_be_founded, activations) = (Some(cluster_id.to_owned()), self.activations);
        *self = Self { to_be_founded, activations, ..Self::default() };
        Ok(())
    }

    /// Version of the rules in force; every registry begins with the first.
    pub(crate) fn rules_version(&self) -> u32 {
        1 + self.activations
    }

    /// That the event can be guessed by nobody since the rules say so; the one that puts
    /// them in force goes by them itself.
    pub(crate) fn check_salt(&self, event: &Event) -> Checked {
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

    fn check_leave(&self, city: &str) -> Checked {
        let is_returning = self.out.as_ref().is_some_and(|out| out.returning && out.city == city);
        if is_returning && self.rules_version() >= RETURN_CAN_BE_TAKEN_BACK {
            return Ok(());
        }
        same("city that is out", "none", self.city_out())
    }

    fn check_promotion(&self, city: &str) -> Checked {
        let Some(out) = self.out.as_ref().filter(|out| out.city == city) else { return Ok(()) };
        if !out.returning && self.rules_version() >= CITY_OUT_PROMOTES_LEARNERS {
            return Ok(());
        }
        Err(Wrong::new("city of the node", "one that seats nodes", city))
    }

    pub(crate) fn take(&mut self, event: &Event) -> Checked {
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
                same("city that is out", city.as_str(), self.city_out())?;
                same("city that is on its way back", "none", self.city_returning())?;
                self.out = Some(Out { city: city.clone(), returning: true });
            }
            ClusterChange::VotersConfirmed => {
                let back = if city.is_empty() { "none" } else { city.as_str() };
                same("city that is on its way back", back, self.city_returning())?;
                self.out.take_if(|out| out.returning);
            }
            ClusterChange::NodeSeated => self.check_promotion(city)?,
            ClusterChange::Recovered => {
                self.out = Some(Out { city: city.clone(), returning: false });
            }
            ClusterChange::NodeAdmitted => {
                if self.admitted.contains(node_id) {
                    return Err(Wrong::new("node", "one never admitted before", node_id));
                }
                self.admitted.push(*node_id);
            }
            ClusterChange::RulesActivated => {
                let next = self.rules_version() + 1;
                let told = note.split_once(':').map_or("none", |(version, _)| version);
                same("rules put in force", format!("version {next}").as_str(), told)?;
                if next > RULES_KNOWN {
                    let known = format!("at most {RULES_KNOWN}: audit with a later version");
                    return Err(Wrong::new("rules that this audit knows", known, next));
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
