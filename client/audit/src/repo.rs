//! Audits repos: each leg must match the contract, and settle once and on time.

use registry_proto::registry as wire;
use registry_wording::text;

use super::finding::{CheckResult, Violation, same};
use super::journal::bytes::{DecodeError, Reader, Wire};
use super::journal::code::{
    CashPart, CashPot, Date, Instrument, PositionPart, RepoState, Shortage,
};
use super::journal::event::{Event, EventKind, topic_events};
use super::journal::posting::Posting;
use crate::finding::label;
use crate::numbering::{Numbered, follows};
use registry_core::amount::format_fen;

topic_events! {
    /// A seller offered a repo.
    130 RepoProposed (Repo, since 1, None, Alone) {
        repo: u64, terms: RepoTerms, expires_at_ms: i64,
    }
    /// The buyer accepted, and the opening leg was delivered.
    131 RepoOpened (Repo, since 1, Fixed, Alone) { repo: u64, seller: u64, buyer: u64, }
    /// A party declined a repo before its opening.
    132 RepoDeclined (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: String,
    }
    /// The return leg was delivered.
    133 RepoReturned (Repo, since 1, Fixed, Alone) { repo: u64, seller: u64, buyer: u64, }
    /// The return leg fell due and could not be delivered.
    134 RepoReturnMissed (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: Shortage,
    }
    /// A repo failed, because its grace period ended without the return leg.
    135 RepoFailed (Repo, since 1, None, Alone) {
        repo: u64, seller: u64, buyer: u64, reason: Shortage,
    }
    /// A repo offer expired without a response from the buyer.
    136 RepoExpired (Repo, since 1, None, Alone) { repo: u64, seller: u64, buyer: u64, }
}

const DAY_MS: i64 = 86_400_000;
/// Beijing is eight hours ahead of UTC.
const BEIJING_MS: i64 = 8 * 3_600_000;

/// The terms of a repo, with the fields in the order in which events encode them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RepoTerms {
    /// The account that sells in the opening leg and buys back in the return leg.
    pub seller: u64,
    /// The account that buys in the opening leg and sells back in the return leg.
    pub buyer: u64,
    /// The seller's settlement bank for both legs.
    pub seller_bank: u64,
    /// The buyer's settlement bank for both legs.
    pub buyer_bank: u64,
    /// The instrument that is sold and bought back.
    pub instrument: Instrument,
    /// The quantity of each leg.
    pub tonnes: i64,
    /// Fen per tonne of the opening leg.
    pub opening_price_fen: i64,
    /// Fen per tonne of the return leg.
    pub return_price_fen: i64,
    /// The return date. The return leg is due from the start of this day.
    pub return_date: Date,
    /// Grace period after the start of the return date, during which the return leg can still
    /// settle.
    pub grace_ms: i64,
}

super::journal::bytes::wire_struct!(RepoTerms:
    seller, buyer, seller_bank, buyer_bank, instrument, tonnes, opening_price_fen,
    return_price_fen, return_date, grace_ms);

/// All repos.
#[derive(Clone, Debug, Default)]
pub(crate) struct Repos(Numbered<RepoBooks>);

impl Wire for Repos {
    fn read(from: &mut Reader<'_>) -> Result<Self, DecodeError> {
        from.read().map(Self)
    }
    fn put(&self, to: &mut Vec<u8>) {
        self.0.put(to);
    }
}

#[derive(Clone, Copy, Debug)]
struct RepoBooks {
    terms: RepoTerms,
    mark: RepoState,
    proposed_at_ms: i64,
    expires_at_ms: i64,
    opened_at_ms: i64,
    shortage: Option<Shortage>,
    closed_at_ms: i64,
}

super::state::stored_books::kept!(
    RepoBooks: terms, mark, proposed_at_ms, expires_at_ms, opened_at_ms, shortage, closed_at_ms
);

impl RepoTerms {
    fn due_at_ms(&self) -> i64 {
        self.return_date.days() * DAY_MS - BEIJING_MS
    }

    fn deadline_ms(&self) -> i64 {
        self.due_at_ms().saturating_add(self.grace_ms)
    }

    fn opening_fen(&self) -> Option<i64> {
        self.opening_price_fen.checked_mul(self.tonnes)
    }

    fn return_fen(&self) -> Option<i64> {
        self.return_price_fen.checked_mul(self.tonnes)
    }

    /// Returns the postings of the opening or return leg, in the required order.
    fn leg(&self, opening: bool) -> Vec<Posting> {
        let (seller, buyer) = ((self.seller, self.seller_bank), (self.buyer, self.buyer_bank));
        let (giver, taker, fen) = match opening {
            true => (seller, buyer, self.opening_fen()),
            false => (buyer, seller, self.return_fen()),
        };
        // Overflow was ruled out when the repo was proposed.
        let fen = fen.unwrap_or_default();
        let (instrument, part) = (self.instrument, PositionPart::Trading);
        let goods = |account, tonnes| Posting::Goods { account, instrument, part, tonnes };
        let cash =
            |account, bank, fen| Posting::Cash { account, bank, part: CashPart::Available, fen };
        let interbank = |bank, fen| Posting::CashPot { bank, pot: CashPot::Interbank, fen };
        let mut lines = vec![
            goods(giver.0, -self.tonnes),
            goods(taker.0, self.tonnes),
            cash(taker.0, taker.1, -fen),
            cash(giver.0, giver.1, fen),
        ];
        if giver.1 != taker.1 {
            lines.extend([interbank(taker.1, fen), interbank(giver.1, -fen)]);
        }
        lines
    }
}

impl Repos {
    /// Audits an event about a repo.
    ///
    /// - `principal` is the party in whose name the actor acts.
    /// - If `return_ahead` is set, a repo may not open if its return fell due while it was on
    ///   offer.
    /// - `short_of` returns the shortage that currently prevents a leg, if any.
    pub(crate) fn take(
        &mut self,
        event: &Event,
        principal: &str,
        return_ahead: bool,
        short_of: impl Fn(&[Posting]) -> Option<Shortage>,
    ) -> CheckResult {
        let now = event.ledger_time_ms;
        match &event.what {
            EventKind::RepoProposed { repo, terms, expires_at_ms } => {
                follows("number of a new repo", self.0.last_number(), *repo)?;
                check_terms(terms, now)?;
                by_firm(principal, &[terms.seller])?;
                same("whether the offer expires after it is made", true, *expires_at_ms > now)?;
                self.0.push(
                    *repo,
                    RepoBooks {
                        terms: *terms,
                        mark: RepoState::Proposed,
                        proposed_at_ms: now,
                        expires_at_ms: *expires_at_ms,
                        opened_at_ms: 0,
                        shortage: None,
                        closed_at_ms: 0,
                    },
                );
                Ok(())
            }
            EventKind::RepoOpened { repo, seller, buyer } => {
                let books = self.in_state(*repo, RepoState::Proposed, (*seller, *buyer))?;
                by_firm(principal, &[*buyer])?;
                same(
                    label!("whether repo {repo} is accepted before the offer expires"),
                    true,
                    now < books.expires_at_ms,
                )?;
                let in_time = now < books.terms.deadline_ms();
                same(
                    label!("whether repo {repo} is accepted before the deadline for its return"),
                    true,
                    in_time,
                )?;
                let due_at_ms = books.terms.due_at_ms();
                let fell_due = books.proposed_at_ms < due_at_ms && due_at_ms <= now;
                let too_late = return_ahead && fell_due;
                same(
                    label!(
                        "whether the return of repo {repo} fell due before the offer was accepted"
                    ),
                    false,
                    too_late,
                )?;
                let leg = books.terms.leg(true);
                same_postings(*repo, &leg, event)?;
                must_be_covered(*repo, short_of(&leg))?;
                (books.mark, books.opened_at_ms) = (RepoState::Open, now);
                Ok(())
            }
            EventKind::RepoDeclined { repo, seller, buyer, .. } => {
                let books = self.in_state(*repo, RepoState::Proposed, (*seller, *buyer))?;
                by_firm(principal, &[*seller, *buyer])?;
                books.close(RepoState::Declined, now);
                Ok(())
            }
            EventKind::RepoExpired { repo, seller, buyer } => {
                let books = self.in_state(*repo, RepoState::Proposed, (*seller, *buyer))?;
                same(
                    label!("whether the offer of repo {repo} has reached its expiry time"),
                    true,
                    now >= books.expires_at_ms,
                )?;
                books.close(RepoState::Expired, now);
                Ok(())
            }
            EventKind::RepoReturned { repo, seller, buyer } => {
                let books = self.in_state(*repo, RepoState::Open, (*seller, *buyer))?;
                same(
                    label!("whether the return of repo {repo} is due"),
                    true,
                    now >= books.terms.due_at_ms(),
                )?;
                let leg = books.terms.leg(false);
                same_postings(*repo, &leg, event)?;
                must_be_covered(*repo, short_of(&leg))?;
                books.close(RepoState::Returned, now);
                Ok(())
            }
            EventKind::RepoReturnMissed { repo, seller, buyer, reason } => {
                let books = self.in_state(*repo, RepoState::Open, (*seller, *buyer))?;
                same(
                    label!("whether the return of repo {repo} is due"),
                    true,
                    now >= books.terms.due_at_ms(),
                )?;
                same(
                    label!("whether a missed return of repo {repo} was already recorded"),
                    false,
                    books.shortage.is_some(),
                )?;
                must_be_short(*repo, *reason, short_of(&books.terms.leg(false)))?;
                books.shortage = Some(*reason);
                Ok(())
            }
            EventKind::RepoFailed { repo, seller, buyer, reason } => {
                let books = self.in_state(*repo, RepoState::Open, (*seller, *buyer))?;
                let over = now >= books.terms.deadline_ms();
                same(label!("whether the grace period of repo {repo} has ended"), true, over)?;
                must_be_short(*repo, *reason, short_of(&books.terms.leg(false)))?;
                books.shortage = Some(*reason);
                books.close(RepoState::Failed, now);
                Ok(())
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn terms(&self, repo: u64) -> Option<&RepoTerms> {
        Some(&self.0.find(repo)?.terms)
    }

    /// Returns the tonnes that `buyer` bought under repos and had not returned by the end of the
    /// day `last`.
    ///
    /// Only vintages earlier than `before` count. A repo that had failed by then counts only if it
    /// opened on or after the day `first`.
    pub(crate) fn held_by(&self, buyer: u64, before: u64, (first, last): (Date, Date)) -> i128 {
        let end_ms = last.midnight_ms() + DAY_MS;
        let is_held = |repo: &&RepoBooks| {
            let is_unreturned = match repo.mark {
                RepoState::Open => true,
                RepoState::Failed if repo.opened_at_ms >= first.midnight_ms() => true,
                RepoState::Returned | RepoState::Failed => repo.closed_at_ms >= end_ms,
                RepoState::Proposed | RepoState::Declined | RepoState::Expired => false,
            };
            is_unreturned
                && repo.opened_at_ms < end_ms
                && repo.terms.buyer == buyer
                && repo.terms.instrument.vintage().is_some_and(|vintage| vintage < before)
        };
        self.0.iter().filter(is_held).map(|repo| i128::from(repo.terms.tonnes)).sum()
    }

    /// Returns whether the account is a party to an offered or open repo.
    pub(crate) fn has_running(&self, account: u64) -> bool {
        self.0.iter().any(|RepoBooks { terms, mark, .. }| {
            [terms.seller, terms.buyer].contains(&account)
                && matches!(mark, RepoState::Proposed | RepoState::Open)
        })
    }

    /// Returns the repo, after checking that it has these parties and is in the state `mark`.
    fn in_state(
        &mut self,
        repo: u64,
        mark: RepoState,
        parties: (u64, u64),
    ) -> CheckResult<&mut RepoBooks> {
        let books = self.0.find_mut(repo);
        let books = books.ok_or_else(|| Violation::new("repo", "an existing repo", repo))?;
        same(label!("state of repo {repo}"), mark, books.mark)?;
        let of = (books.terms.seller, books.terms.buyer);
        same(label!("parties of repo {repo}"), format!("{of:?}"), format!("{parties:?}"))?;
        Ok(books)
    }

    /// Compares the next page of a node's repos with the books. `compared` is the number of the
    /// last repo on earlier pages. Returns the number of the last repo on this page.
    pub(crate) fn compare(&self, compared: u64, found: &[wire::Repo]) -> CheckResult<u64> {
        let mut id = compared;
        for repo in found {
            id = self.0.number_after(id);
            same("next repo on the node", id, repo.repo_id)?;
            let Some(books) = self.0.find(id) else {
                return Err(Violation::new("number of repos on the node", self.0.len(), id));
            };
            let (expected, found) = (format!("{:?}", books.listed(id)), format!("{repo:?}"));
            same(label!("repo {id}"), expected, found)?;
        }
        Ok(id)
    }

    /// Checks, after the last page, that no repo is missing.
    pub(crate) fn all(&self, compared: u64) -> CheckResult {
        same("number of repos on the node", self.0.len(), self.0.count_through(compared))
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.len() as u64
    }

    /// Returns the terms of the repos whose return leg is still to come.
    pub(crate) fn open_terms(&self) -> impl Iterator<Item = &RepoTerms> {
        self.0.iter().filter(|repo| repo.mark == RepoState::Open).map(|repo| &repo.terms)
    }
}

impl RepoBooks {
    fn close(&mut self, mark: RepoState, now: i64) {
        (self.mark, self.closed_at_ms) = (mark, now);
    }

    /// Converts the repo to the form in which a node lists it.
    fn listed(&self, repo_id: u64) -> wire::Repo {
        let terms = &self.terms;
        let bank = |bank: u64| u32::try_from(bank).unwrap_or(u32::MAX);
        wire::Repo {
            repo_id,
            terms: Some(wire::RepoTerms {
                seller_account: terms.seller,
                buyer_account: terms.buyer,
                seller_bank: bank(terms.seller_bank),
                buyer_bank: bank(terms.buyer_bank),
                instrument: terms.instrument.to_string(),
                quantity_tco2e: terms.tonnes,
                opening_price_yuan: format_fen(terms.opening_price_fen),
                return_price_yuan: format_fen(terms.return_price_fen),
                return_date: terms.return_date.to_string(),
                grace_ms: terms.grace_ms,
            }),
            state: self.mark as i32 + 1,
            proposed_at_ms: self.proposed_at_ms,
            expires_at_ms: self.expires_at_ms,
            opened_at_ms: self.opened_at_ms,
            return_due_at_ms: terms.due_at_ms(),
            return_deadline_ms: terms.deadline_ms(),
            shortage: self.shortage.map(|shortage| shortage.to_string()).unwrap_or_default(),
            closed_at_ms: self.closed_at_ms,
        }
    }
}

fn check_terms(terms: &RepoTerms, now: i64) -> CheckResult {
    same("whether seller and buyer differ", true, terms.seller != terms.buyer)?;
    let positive = terms.tonnes > 0
        && terms.opening_fen().is_some_and(|fen| fen > 0)
        && terms.return_fen().is_some_and(|fen| fen > 0);
    same(
        "whether the repo's quantity and amounts are positive and fit in 64 bits",
        true,
        positive,
    )?;
    same(
        "whether the deadline for the repo's return is in the future",
        true,
        now < terms.deadline_ms(),
    )
}

fn by_firm(principal: &str, firms: &[u64]) -> CheckResult {
    let allowed: Vec<String> = firms.iter().map(|firm| format!("firm/{firm}")).collect();
    match allowed.iter().any(|firm| firm == principal) {
        true => Ok(()),
        false => Err(Violation::new("actor", crate::finding::one_of(&allowed), principal)),
    }
}

fn same_postings(repo: u64, expected: &[Posting], event: &Event) -> CheckResult {
    let (expected, found) = (format!("{expected:?}"), format!("{:?}", event.postings));
    same(label!("postings of repo {repo}"), expected, found)
}

fn must_be_covered(repo: u64, short_of: Option<Shortage>) -> CheckResult {
    match short_of {
        None => Ok(()),
        Some(short) => Err(Violation::new(
            text!("delivery of repo {repo}"),
            "enough allowances and money for delivery",
            short,
        )),
    }
}

fn must_be_short(repo: u64, said: Shortage, is: Option<Shortage>) -> CheckResult {
    let is = is.map_or("nothing".to_owned(), |short| short.to_string());
    same(label!("reason why repo {repo} cannot be returned"), is, said.to_string())
}
