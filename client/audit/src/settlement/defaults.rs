//! Audits defaults: how a held trade is covered after its deadline, and that it fails only if it
//! cannot be covered.

use std::collections::{BTreeMap, BTreeSet};

use registry_wording::text;

use crate::auditor::Auditor;
use crate::books::Books;
use crate::cluster::{ORDERED_CLAIMS, OUTFLOWS_GATED, RULES_V9};
use crate::compliance::goods::passed;
use crate::controls::CreditTerms;
use crate::controls::actors::{by_officer_or, principal};
use crate::controls::awaited::{Awaited, approval_of};
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{
    CashPot, Date, Instrument, ParameterName as Name, PositionPart, RestrictionScope, TradeStatus,
    beijing_days,
};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;
use crate::journal::trade::TradeLine;
use crate::parameters::Source;
use crate::postings::check_net_postings;
use crate::settlement::day::State;

/// The text in an event's `document` field when the reserve pays for a defaulting buyer
/// automatically, without maker-checker.
const BY_DEFAULT: &str = "default";

/// The rules, at one moment, for held trades whose buyer or seller has defaulted.
pub(crate) struct DefaultTerms {
    seller_has_time: bool,
    buyer_has_time: bool,
    seller_cover: Vec<Source>,
    buyer_cover: Vec<Source>,
    /// The sellers whose `registered` allowances may not be taken to deliver a trade, because of a
    /// restriction or, before version 16 of the rules, a pending recall.
    restricted_sellers: BTreeSet<u64>,
    /// The tonnes that sellers must keep for their pending recalls.
    recalls: BTreeMap<(u64, Instrument), i64>,
    /// The account that holds the reserve's allowances. `None` if it is frozen, restricted or
    /// closed.
    reserve_account: Option<u64>,
    must_cover: bool,
    /// The limits on the reserve's credit. `None` under `basic`.
    credit: Option<CreditTerms>,
}

/// The outcome for a held trade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Waits,
    Fails,
    /// The trade can be delivered, using these tonnes and fen to cover the parties' shortfalls.
    /// Both amounts are zero if neither party is short.
    Covered {
        tonnes: Drawn,
        fen: Drawn,
    },
}

/// The tonnes or fen drawn to cover a default: `own` from the seller's allowances or the registry's
/// fees, and `reserve` from the reserve.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Drawn {
    own: i64,
    reserve: i64,
}

/// The trade that the previous event left held for cash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct JustHeld {
    log_index: u64,
    actor: String,
    trade: u64,
}

impl JustHeld {
    fn of(event: &Event, trade: u64) -> Self {
        Self { log_index: event.log_index, actor: event.actor.clone(), trade }
    }
}

impl Drawn {
    /// Draws a shortfall from `sources` in order, exhausting each before the next. Returns `None`
    /// if they are not enough.
    fn of(mut lacks: i64, sources: &[Source], has: Self) -> Option<Self> {
        let mut drawn = Self::default();
        for source in sources {
            let (gives, has) = match source {
                Source::Own => (&mut drawn.own, has.own),
                Source::Reserve => (&mut drawn.reserve, has.reserve),
            };
            *gives = has.min(lacks);
            lacks -= *gives;
        }
        (lacks == 0).then_some(drawn)
    }
}

impl DefaultTerms {
    fn outcome(&self, trade: &TradeLine, books: &Books) -> Outcome {
        if books.is_frozen(trade.seller) || books.is_frozen(trade.buyer) {
            return Outcome::Fails;
        }
        let trading = books.tonnes(trade.seller, trade.instrument, PositionPart::Trading);
        let (tonnes, fen) =
            (trade.tonnes.saturating_sub(trading).max(0), books.shortfall(trade).max(0));
        if (tonnes > 0 && self.seller_has_time) || (fen > 0 && self.buyer_has_time) {
            return Outcome::Waits;
        }
        let registered =
            |account| books.tonnes(account, trade.instrument, PositionPart::Registered);
        let keeper = self.reserve_account.filter(|keeper| *keeper != trade.seller);
        let is_restricted = self.restricted_sellers.contains(&trade.seller);
        let kept = self.recalls.get(&(trade.seller, trade.instrument)).unwrap_or(&0);
        let own = if is_restricted { 0 } else { (registered(trade.seller) - kept).max(0) };
        let has = Drawn { own, reserve: keeper.map_or(0, registered) };
        let Some(tonnes) = Drawn::of(tonnes, &self.seller_cover, has) else {
            return Outcome::Fails;
        };
        if self.credit.as_ref().is_some_and(|terms| !terms.allow(trade, tonnes.reserve, fen)) {
            return Outcome::Fails;
        }

        let pot = |pot| books.banks.get(&trade.buyer_bank.into()).map_or(0, |bank| bank.pot(pot));
        let has = Drawn { own: pot(CashPot::Fees), reserve: pot(CashPot::Reserve) };
        match Drawn::of(fen, &self.buyer_cover, has) {
            Some(fen) => Outcome::Covered { tonnes, fen },
            None if self.must_cover => Outcome::Waits,
            None => Outcome::Fails,
        }
    }

    /// Checks a trade that stays held or fails after the top-up window. A party must still be
    /// short. The event's reason must be either a current shortfall or the reason why the trade was
    /// first held.
    pub(crate) fn check_undelivered(
        &self,
        trade: &TradeLine,
        (before, mark): (TradeStatus, TradeStatus),
        books: &Books,
    ) -> CheckResult {
        let what = label!("held trade {}", trade.number);
        let Some(short) = books.short_leg(trade) else {
            return Err(Violation::new(what, "delivery, because neither party is short", mark));
        };
        let cash = (books.shortfall(trade) > 0).then_some(TradeStatus::HeldForCash);
        let mut reasons = [before, short].into_iter().chain(cash);
        if !reasons.any(|held| held == mark || held.failed() == Some(mark)) {
            return Err(Violation::new(what, text!("{short}, or failed for that reason"), mark));
        }
        match self.outcome(trade, books) {
            Outcome::Waits if mark.is_failed() => Err(Violation::new(what, "still held", mark)),
            Outcome::Covered { .. } if mark.is_failed() => {
                Err(Violation::new(what, "covered", mark))
            }
            _ => Ok(()),
        }
    }
}

impl Auditor {
    /// Returns the rules for defaulted trades. Returns `None` before version 9 of the rules, or
    /// before the top-up window has ended.
    fn default_terms(&self, now_ms: i64) -> Option<DefaultTerms> {
        let day = self.day.as_ref().filter(|_| self.cluster.rules_version() >= RULES_V9)?;
        let waited_ms = now_ms.saturating_sub(day.overdue_since_ms(now_ms)?);
        let (parameters, today) = (&self.parameters, beijing_days(now_ms));
        let restrictions_bind = self.cluster.rules_version() >= OUTFLOWS_GATED;
        let gives = |keeper: &u64| {
            let is_free =
                self.holders.check_free(*keeper, &[RestrictionScope::Units], i64::MAX).is_ok();
            !self.books.is_frozen(*keeper)
                && !self.holders.is_closed(*keeper)
                && (is_free || !restrictions_bind)
        };
        let mut restricted_sellers = BTreeSet::new();
        if self.cluster.rules_version() < ORDERED_CLAIMS {
            restricted_sellers.extend(self.compliance.recall_debtors());
        }
        if restrictions_bind {
            restricted_sellers.extend(self.holders.restricted_sellers());
        }
        Some(DefaultTerms {
            seller_has_time: waited_ms <= parameters.deadline_ms(Name::SellerDeadline, day.date),
            buyer_has_time: waited_ms <= parameters.deadline_ms(Name::BuyerDeadline, day.date),
            seller_cover: parameters.cover(Name::SellerCover, today),
            buyer_cover: parameters.cover(Name::BuyerCover, today),
            restricted_sellers,
            recalls: self.compliance.pending_recalls().collect(),
            reserve_account: parameters.reserve_account(today).filter(gives),
            must_cover: parameters.must_cover(today),
            credit: self.credit_terms(today),
        })
    }

    /// Checks that a held trade can be covered now. Returns the trade, and the tonnes and money to
    /// draw.
    fn coverable(
        &mut self,
        event: &Event,
        date: Date,
        number: u64,
    ) -> CheckResult<(TradeLine, Drawn, Drawn)> {
        let day = self.day(date)?;
        day.must_be(&[State::Delivered])?;
        let trade = day.trade(number)?;
        let is_held = day.trades(TradeStatus::is_held).any(|held| held.number == number);
        same(label!("whether trade {number} is held"), true, is_held)?;
        let what = label!("cover for the shortfall of trade {number}");
        match self
            .default_terms(event.ledger_time_ms)
            .map(|terms| terms.outcome(&trade, &self.books))
        {
            Some(Outcome::Covered { tonnes, fen }) => Ok((trade, tonnes, fen)),
            Some(Outcome::Fails) => {
                Err(Violation::new(what, "no cover, because the trade must fail", "a cover"))
            }
            Some(Outcome::Waits) | None => Err(Violation::new(
                what,
                "no cover yet, because the trade must stay held",
                "a cover",
            )),
        }
    }

    /// Audits an event that retries held trades or marks them as failed. Returns the number of
    /// trades delivered, and the event that must follow.
    pub(crate) fn try_held(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
    ) -> CheckResult<(u64, Option<Awaited>)> {
        let EventKind::HeldTradesTried { date, results } = &event.what else {
            return Ok((0, None));
        };
        let terms = self.default_terms(event.ledger_time_ms);
        let (day, books) = self.day_and_books(*date)?;
        let delivered = day.try_held(results, event.ledger_time_ms, books, terms.as_ref())?;
        if let Some((trade, TradeStatus::HeldForCash)) = results.last() {
            self.just_held = Some(JustHeld::of(event, *trade));
        }
        // Once allowances have been drawn to cover the seller's shortfall, the trade must be
        // delivered in the same log entry.
        match (awaited, &results[..]) {
            (Some(Awaited::Covered { trade }), [(_, TradeStatus::HeldForCash)]) => {
                Ok((delivered, Some(Awaited::Lending { trade: *trade, topped_up: false })))
            }
            (Some(Awaited::Covered { trade }), [(_, mark), ..]) => {
                same(
                    label!("status of trade {trade} after its shortfall is covered"),
                    TradeStatus::Delivered,
                    *mark,
                )?;
                Ok((delivered, None))
            }
            _ => Ok((delivered, None)),
        }
    }

    pub(crate) fn cover_tonnes(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let EventKind::TonnesCovered { date, trade: number, seller, instrument, owed } = event.what
        else {
            return Ok(Vec::new());
        };
        let (trade, tonnes, _) = self.coverable(event, date, number)?;
        same(label!("seller of trade {number}"), trade.seller, seller)?;
        same(label!("instrument of trade {number}"), trade.instrument, instrument)?;
        same(
            label!("whether the seller of trade {number} is short of allowances"),
            true,
            tonnes != Drawn::default(),
        )?;
        let keeper = self.parameters.reserve_account(beijing_days(event.ledger_time_ms));
        let from = |account, tonnes| {
            passed(
                instrument,
                (account, PositionPart::Registered),
                (seller, PositionPart::Trading),
                tonnes,
            )
        };
        let drawn = [from(seller, tonnes.own), from(keeper.unwrap_or(seller), tonnes.reserve)];
        check_net_postings(event, drawn.as_flattened())?;
        let expected = self.dues.tonnes_owed(seller, instrument).saturating_add(tonnes.reserve);
        same(
            label!("quantity of {instrument} that account {seller} owes the reserve"),
            expected,
            owed,
        )?;
        self.dues.owe_tonnes(seller, instrument, owed);
        let mut follows = vec![Awaited::Covered { trade: number }];
        follows.extend(self.lock_after_cover(event, date, &trade, tonnes.reserve)?);
        Ok(follows)
    }

    pub(crate) fn top_up_reserve(
        &mut self,
        event: &Event,
        just_held: Option<&JustHeld>,
    ) -> CheckResult<Option<Awaited>> {
        let EventKind::ReserveToppedUp { date, trade: number } = event.what else {
            return Ok(None);
        };
        let is_in_default = just_held == Some(&JustHeld::of(event, number));
        same(
            label!(
                "whether the previous event held trade {number} because its buyer is short of money"
            ),
            true,
            is_in_default,
        )?;
        let (trade, _, fen) = self.coverable(event, date, number)?;
        let line =
            Posting::CashPot { bank: trade.buyer_bank.into(), pot: CashPot::Reserve, fen: fen.own };
        match event.postings.contains(&line) {
            true => Ok(Some(Awaited::Lending { trade: number, topped_up: true })),
            false => Err(Violation::new(
                "fees that are moved into the reserve",
                format!("{line:?}"),
                format!("{:?}", event.postings),
            )),
        }
    }

    /// Audits the reserve's payment for a buyer, and delivers the trade.
    ///
    /// Returns the events that must follow. Strict controls require security, and a payment that is
    /// not automatic requires an approval.
    pub(crate) fn use_reserve(
        &mut self,
        event: &Event,
        awaited: Option<&Awaited>,
        just_held: Option<&JustHeld>,
    ) -> CheckResult<Vec<Awaited>> {
        let EventKind::ReserveUsed { date, trade, document, .. } = &event.what else {
            return Ok(Vec::new());
        };
        let rules_version = self.cluster.rules_version();
        let is_in_default = rules_version >= RULES_V9
            && document == BY_DEFAULT
            && (awaited.is_some() || just_held == Some(&JustHeld::of(event, *trade)));
        if awaited.is_some() {
            same("document of the reserve's automatic payment", BY_DEFAULT, document)?;
        }
        if is_in_default && !matches!(awaited, Some(Awaited::Lending { topped_up: true, .. })) {
            let (.., fen) = self.coverable(event, *date, *trade)?;
            same("fees that must first be moved into the reserve, in fen", fen.own, 0)?;
        }
        let covered = self.day(*date)?.trade(*trade)?;
        let security = self.check_credit(event, &covered)?;
        self.dues.lend(event, &covered, self.books.shortfall(&covered))?;
        self.books.post_all(&event.postings)?;
        let (day, books) = self.day_and_books(*date)?;
        day.cover(*trade, books)?;
        let approval = approval_of(&event.what, rules_version).filter(|_| !is_in_default);
        Ok(security.into_iter().chain(approval).collect())
    }

    pub(crate) fn return_tonnes(&mut self, event: &Event) -> CheckResult<Vec<Awaited>> {
        let EventKind::TonnesReturned { account, instrument, owed } = event.what else {
            return Ok(Vec::new());
        };
        by_officer_or(principal(event, RULES_V9), &[account])?;
        self.books.must_not_be_frozen(account)?;
        let before = self.dues.tonnes_owed(account, instrument);
        between(
            label!("quantity of {instrument} that account {account} still owes the reserve"),
            (0, before - 1),
            owed,
        )?;
        let keeper = self.parameters.reserve_account(beijing_days(event.ledger_time_ms));
        let keeper = keeper.ok_or_else(|| {
            Violation::new(
                "account that holds the reserve's allowances",
                "a configured account",
                "none",
            )
        })?;
        let part = PositionPart::Registered;
        check_net_postings(
            event,
            &passed(instrument, (account, part), (keeper, part), before - owed),
        )?;
        self.dues.owe_tonnes(account, instrument, owed);
        Ok(self.unlocks_if_repaid(account, instrument))
    }
}
