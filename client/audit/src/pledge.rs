//! The auditor's records of pledges, and the checks that all events about pledges share.

mod amendments;
mod collateral;
mod disclosure;
pub(crate) mod events;
mod insurers;
mod payment;
mod prices;
mod sales;
mod transitions;
mod undertakings;

use std::collections::BTreeMap;

use registry_wording::text;

use self::amendments::Amendments;
use self::insurers::Insurer;
pub(crate) use self::insurers::Waiver;
pub(crate) use self::sales::Sale;
use self::undertakings::Undertaking;
use super::books::Books;
use super::controls::awaited::Awaited;
use super::finding::{CheckResult, Violation, same};
use super::journal::code::{Date, FreePart, Instrument, PositionPart};
use super::journal::event::{Event, EventKind};
use super::journal::posting::Posting;
use super::journal::terms::{OtherTonnes, PledgeDraft, PledgeParties, PledgeTerms};
use super::journal::trade::TradeLine;
use super::state::stored_books::{kept, kept_variants};
use crate::finding::label;
use crate::numbering::Numbered;

const DAY_MS: i64 = 86_400_000;
/// The states of a pledge that is in force, and not in default.
const RUNNING: [Stage; 2] = [Stage::Active, Stage::MarginCall];

/// The state of a pledge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Proposed,
    Accepted,
    Active,
    MarginCall,
    Defaulted,
    Enforcing,
    Disposed,
    Released,
    Declined,
    Expired,
}

kept_variants!(
    Stage: Proposed, Accepted, Active, MarginCall, Defaulted, Enforcing, Disposed, Released,
    Declined, Expired
);

/// A pledge, as derived from its events.
#[derive(Clone, Debug)]
pub(crate) struct Pledge {
    pub(crate) parties: PledgeParties,
    pub(crate) instrument: Instrument,
    pub(crate) tonnes: i64,
    pub(crate) agreed_tonnes: i64,
    pub(crate) from: FreePart,
    pub(crate) terms: PledgeTerms,
    pub(crate) stage: Stage,
    /// The pledge's version number, which starts at 1 and increases with every change to the
    /// pledge.
    pub(crate) version: u32,
    pub(crate) expires_at_ms: i64,
    pub(crate) filing_reference: String,
    pub(crate) activated_log_index: u64,
    /// `None` before the activation.
    pub(crate) activated_at_ms: Option<i64>,
    pub(crate) cure_deadline_ms: Option<i64>,
    /// Number of court freezes that block the pledge.
    pub(crate) stays: u64,
    pub(crate) claim_fen: i64,
    pub(crate) proceeds_fen: i64,
    pub(crate) other: Option<OtherTonnes>,
    pub(crate) amendments: Amendments,
}

kept!(
    Pledge: parties, instrument, tonnes, agreed_tonnes, from, terms, stage, version, expires_at_ms,
    filing_reference, activated_log_index, cure_deadline_ms, stays, claim_fen, proceeds_fen, other,
    activated_at_ms, amendments
);

/// All pledges.
#[derive(Clone, Debug, Default)]
pub(crate) struct Pledges {
    pub(crate) all: Numbered<Pledge>,
    /// The numbers of each pledgor's pledges.
    pub(crate) by_pledgor: BTreeMap<u64, Vec<u64>>,
    /// The pledged quantity by account and instrument. It includes offered collateral and security
    /// for debts to the reserve.
    held: BTreeMap<(u64, Instrument), i64>,
    pub(crate) usable_until: BTreeMap<Instrument, Date>,
    /// The open undertakings to pledge, by account and number.
    undertakings: BTreeMap<(u64, u64), Undertaking>,
    /// The insurer of each insured pledge.
    insurers: BTreeMap<u64, Insurer>,
    /// The sales of collateral since version 16 of the rules, by day and trade number.
    sales: BTreeMap<(Date, u64), Sale>,
    /// The last day of each search consent, by account and bank. `None` after a withdrawal.
    search_consents: BTreeMap<(u64, u64), Option<Date>>,
    /// The trade and the quantity of the sale whose proceeds this log entry is about to pay.
    unpaid_sale: Option<((Date, u64), i64)>,
    /// Each bank's latest draft for a firm, by account and bank.
    drafts: BTreeMap<(u64, u64), PledgeDraft>,
    /// The maximum secured amount of the draft that this log entry has just accepted.
    pub(crate) drafted_ceiling_fen: Option<i64>,
    /// The contract quantity that each agreed sale removed, by day and trade number.
    agreed_sales: BTreeMap<(Date, u64), i64>,
    /// The trade of the sale or of the reversal that this log entry is booking.
    current_sale: Option<(Date, u64)>,
}

kept!(
    Pledges: all, by_pledgor, held, usable_until, undertakings, insurers, sales, search_consents,
    drafts, agreed_sales; without unpaid_sale, drafted_ceiling_fen, current_sale
);

impl Pledge {
    /// Returns whether the pledge is proposed or accepted, but not yet active.
    pub(crate) fn is_offer(&self) -> bool {
        matches!(self.stage, Stage::Proposed | Stage::Accepted)
    }

    pub(crate) fn is_active(&self) -> bool {
        matches!(
            self.stage,
            Stage::Active | Stage::MarginCall | Stage::Defaulted | Stage::Enforcing
        )
    }

    /// Returns the unpaid claim or, without a default, the outstanding principal.
    pub(crate) fn due_fen(&self) -> i64 {
        if self.claim_fen > 0 {
            self.claim_fen - self.proceeds_fen
        } else {
            self.terms.principal_fen
        }
    }

    /// Returns whether the collateral's value at `close_fen` is below the warning line. That line
    /// is the quantity agreed in the contract times the warning price. From version 17 of the
    /// rules, the line is at least the principal.
    fn needs_more(&self, close_fen: i64, books: &Books) -> bool {
        let worth = i128::from(self.tonnes) * i128::from(close_fen);
        if books.rules_version >= crate::cluster::NO_MODES
            && worth < i128::from(self.terms.principal_fen)
        {
            return true;
        }
        worth < i128::from(self.agreed_tonnes) * i128::from(self.terms.warning_price_fen)
    }

    fn covered_by(&self, tonnes: i64, price_fen: i64) -> bool {
        covers(&self.terms, self.terms.principal_fen, tonnes, price_fen)
    }

    /// Returns the time from which the pledgee can declare a default because the loan is overdue:
    /// the end of the maturity date plus the cure period.
    pub(crate) fn matured_ms(&self) -> i64 {
        self.terms.maturity.midnight_ms() + DAY_MS + self.terms.cure_period_ms
    }

    /// Returns the time from which a default may be declared.
    fn cure_ends_ms(&self) -> i64 {
        let matured = self.matured_ms();
        self.cure_deadline_ms.map_or(matured, |deadline| deadline.min(matured))
    }

    fn moved(&self, from: PositionPart, to: PositionPart, tonnes: i64) -> Vec<Posting> {
        moved(self.parties.pledgor, self.instrument, (from, to), tonnes)
    }
}

fn covers(terms: &PledgeTerms, debt_fen: i64, tonnes: i64, price_fen: i64) -> bool {
    let value = i128::from(tonnes) * i128::from(price_fen);
    let share = value.saturating_mul(terms.loan_to_value_bp.into());
    i128::from(debt_fen) * 10_000 <= share
}

/// Returns the postings that move tonnes between two parts of an account's holding.
pub(crate) fn moved(
    account: u64,
    instrument: Instrument,
    (from, to): (PositionPart, PositionPart),
    tonnes: i64,
) -> Vec<Posting> {
    if tonnes == 0 {
        return Vec::new();
    }
    let line = |part, tonnes| Posting::Goods { account, instrument, part, tonnes };
    vec![line(from, -tonnes), line(to, tonnes)]
}

/// Checks that `holds` is true. `what` must begin with "whether", because the finding reads
/// "whether ...: expected true, found false".
fn holds(what: &str, holds: bool) -> CheckResult {
    same(what, true, holds)
}

pub(crate) fn must_post(event: &Event, expected: &[Posting]) -> CheckResult {
    match event.postings == expected {
        true => Ok(()),
        false => {
            let found = format!("{:?}", event.postings);
            Err(Violation::new("postings", format!("{expected:?}"), found))
        }
    }
}

impl Pledges {
    pub(crate) fn get(&self, pledge: u64) -> CheckResult<&Pledge> {
        let known = || Violation::new("pledge", "an existing pledge", pledge);
        self.all.find(pledge).ok_or_else(known)
    }

    pub(crate) fn get_mut(&mut self, pledge: u64) -> CheckResult<&mut Pledge> {
        self.get(pledge)?;
        let place = self.all.index_of(pledge).unwrap_or(usize::MAX);
        Ok(&mut self.all[place])
    }

    /// Returns the pledge, after checking that it has these parties and is in one of `stages`.
    fn in_stage(&mut self, parties: &PledgeParties, stages: &[Stage]) -> CheckResult<&mut Pledge> {
        let pledge = self.get_mut(parties.pledge)?;
        let what = label!("pledge {}", parties.pledge);
        if pledge.parties != *parties {
            let (is, said) = (format!("{:?}", pledge.parties), format!("{parties:?}"));
            return Err(Violation::new(text!("parties of {what}"), is, said));
        }
        match stages.contains(&pledge.stage) {
            true => Ok(pledge),
            false => {
                let (needed, is) = (format!("{stages:?}"), format!("{:?}", pledge.stage));
                Err(Violation::new(text!("state of {what}"), needed, is))
            }
        }
    }

    /// Checks the trade of an announced sale of `tonnes`, and returns the proceeds that the pledgee
    /// must receive.
    pub(crate) fn sold(
        &self,
        (parties, tonnes): (&PledgeParties, i64),
        trade: &TradeLine,
    ) -> CheckResult<Awaited> {
        let pledge = self.get(parties.pledge)?;
        same("seller of the pledged allowances", parties.pledgor, trade.seller)?;
        same(
            "bank that receives the proceeds of the sale",
            parties.pledgee,
            trade.seller_bank.into(),
        )?;
        same("instrument of the enforcement sale", pledge.instrument, trade.instrument)?;
        same("quantity of the enforcement sale", tonnes, trade.tonnes)?;
        let is_agreed_price =
            pledge.amendments.sale.is_none_or(|(_, fen, _)| trade.price_fen >= fen);
        holds("whether the sale keeps to the parties' agreement", is_agreed_price)?;
        let due = pledge.due_fen();
        let one_less = i128::from(trade.tonnes - 1) * i128::from(trade.price_fen);
        let needed = trade.tonnes == 1 || one_less < i128::from(due);
        holds("whether the sale is no larger than needed to pay the claim", needed)?;
        let fen = trade.amount_fen().unwrap_or(i64::MAX).min(due);
        let disposed = fen == due || pledge.tonnes == 0;
        Ok(Awaited::Proceeds { pledge: parties.pledge, fen, disposed })
    }

    pub(crate) fn hold(&mut self, account: u64, instrument: Instrument, tonnes: i64) {
        let held = self.held.entry((account, instrument)).or_default();
        *held = held.saturating_add(tonnes);
    }

    /// Checks, after booking, that each changed pledged position equals the total held by pledges,
    /// offers and securities.
    pub(crate) fn check_held(&self, event: &Event, books: &Books) -> CheckResult {
        event.postings.iter().try_for_each(|posting| match *posting {
            Posting::Goods { account, instrument, part: PositionPart::Pledged, .. } => {
                let held = self.held.get(&(account, instrument)).copied().unwrap_or_default();
                let is = books.tonnes(account, instrument, PositionPart::Pledged);
                same(label!("quantity of {instrument} pledged by account {account}"), held, is)
            }
            _ => Ok(()),
        })
    }
}

/// Returns whether the event is the offer that an undertaking became. The leader makes such an
/// offer, and the firm's daily limits already covered the undertaking.
pub(crate) fn is_undertaken_offer(event: &Event, awaited: Option<&Awaited>) -> bool {
    matches!(
        (&event.what, awaited),
        (EventKind::PledgeProposed { .. }, Some(Awaited::Consequence { .. }))
    )
}

fn is_party(principal: &str, parties: &PledgeParties) -> bool {
    principal == format!("firm/{}", parties.pledgor)
        || principal == format!("bank/{}", parties.pledgee)
}

fn unfrozen(books: &Books, account: u64) -> CheckResult {
    same(label!("whether account {account} is frozen"), false, books.is_frozen(account))
}

fn check_not_stayed(pledge: &Pledge) -> CheckResult {
    same(
        label!("number of court freezes that block pledge {}", pledge.parties.pledge),
        0,
        pledge.stays,
    )
}
