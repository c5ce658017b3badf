//! The honest parties: the exchange, two officers, the province, a court, banks, a clearing house
//! and two traders. They do what the coalition requests of them whenever the ledger lets them.

use registry_ledger::{
    AccountId, AuctionNotice, AuctionSide, Authority, BankId, Chunk, Command, ControlsCommand,
    Date, DayState, Fen, FreezeId, FreezeTarget, Hours, LockCommand, LockState, Pledge,
    PledgeCommand, PledgeFilter, PledgeId, PledgeState, Price, Quantity, RepoCommand, RepoState,
    Restricted, StatusFilter, SurrenderState, Trade, TradeKind, TradeNumber, WithdrawalFilter,
};

use super::Coalition;
use crate::coalitions::market::{
    BANKS, CLEARING_HOUSE, DEADLINE_DAY, EMISSIONS, FAIR_PRICE, FIRST, Market, OFFICERS, PUNCTUAL,
    TRADERS, YEAR,
};
use crate::compliance::{approve, record};
use crate::controls::{document, impose_with, pay_frozen_money, reverse_trade, set_pending_recall};
use crate::fixture::*;
use crate::holder::lift;
use crate::{auctions, cash};

impl Market {
    pub(super) fn run_day(&mut self) {
        let date = self.date();
        self.expire();
        self.coalition_and_others_act(1);
        self.act(OFFICER, open_day(date));
        if self.world.ledger.day(date).is_some() {
            self.trade_honestly();
            self.coalition_and_others_act(10);
            self.world.now.0 += 5 * HOUR_MS;
            self.settle();
        }
        self.coalition_and_others_act(3);
        self.authorities_review_the_punctual_firm();
        self.the_punctual_firm_applies();
    }

    /// Repos return one at a time first, so that each step has at most one exchange of assets.
    fn expire(&mut self) {
        let mut has_returned = true;
        while has_returned {
            let open = self.world.ledger.repos_after(None, Some(RepoState::Open), 0, usize::MAX);
            has_returned = open.iter().any(|it| {
                self.act(
                    EXCHANGE,
                    Command::Repo(RepoCommand::Return { repo: it.id, account: None }),
                )
            });
        }
        self.act("leader", Command::ExpireDue);
    }

    /// On some days nobody else trades, and the coalition alone sets the close. The traders then
    /// bring the close back to the fair price.
    fn trade_honestly(&mut self) {
        let close = self.balances.close;
        let price = FAIR_PRICE.clamp(close * 91 / 100, close * 109 / 100);
        if self.day == DEADLINE_DAY {
            self.stream(self.trade(PUNCTUAL, TRADERS[0], 20_000, price));
        } else if close != FAIR_PRICE || self.random.percent(50) {
            self.stream(self.trade(TRADERS[1], TRADERS[0], 90_000, price));
        }
    }

    fn settle(&mut self) {
        let date = self.date();
        assert!(self.act(EXCHANGE, self.world.manifest_of(date)));
        if self.day == DEADLINE_DAY && self.random.percent(30) {
            // The officers deliver this day at 01:00, after the deadline.
            self.the_punctual_firm_applies();
            self.world.now.0 += 10 * HOUR_MS;
        }
        assert!(self.act(OFFICER, Command::ClearDay(date)));
        let clearing_sha256 = self.world.ledger.clearing(date).unwrap().sha256;
        assert!(self.act(EXCHANGE, Command::ConfirmClearing { date, clearing_sha256 }));
        let mut from_sequence = 1;
        while self.world.ledger.day(date).unwrap().state == DayState::Confirmed {
            assert!(
                self.act("leader", Command::DeliverTrades { date, from_sequence, max_trades: 1 })
            );
            from_sequence += 1;
        }
        self.coalition_and_others_act(2);
        let deadline = self.world.ledger.day(date).unwrap().topup_deadline;
        self.world.now.0 = self.world.now.0.max(deadline.map_or(0, |it| it.0 + 1));
        for number in self.held_trades() {
            assert!(self.act(OFFICER, Command::FailHeld { date, numbers: vec![number] }));
        }
        assert!(self.act(OFFICER, Command::IssueStatements(date)));
        assert!(self.act(OFFICER, Command::FinalizeDay(date)));
        if self.random.percent(15) {
            self.uphold_an_objection(date);
        }
    }

    fn uphold_an_objection(&mut self, date: Date) {
        let account = self.random.pick(self.coalition.accounts());
        let mut trades = self.world.ledger.trades_after(date, None, 0, usize::MAX).unwrap();
        trades.retain(|it| [it.trade.buyer, it.trade.seller].contains(&account));
        let Some(disputed) = self.random.one_of(&trades) else { return };
        self.act_for(account, Command::RaiseObjection { date, account, text: document() });
        self.decide(reverse_trade(&date.to_string(), disputed.trade.number.0));
        self.act(OFFICER, Command::ResolveObjection { date, account, resolution: document() });
    }

    pub(super) fn held_trades(&self) -> Vec<TradeNumber> {
        let date = self.world.ledger.last_day().unwrap().date;
        let held = self.world.ledger.trades_after(date, Some(StatusFilter::Held), 0, 1_000);
        held.unwrap_or_default().iter().map(|record| record.trade.number).collect()
    }

    /// A listed trade or a block trade, as its size demands.
    pub(super) fn trade(
        &self,
        buyer: AccountId,
        seller: AccountId,
        tonnes: i64,
        price: i64,
    ) -> Trade {
        let kind = if tonnes < 100_000 { TradeKind::Listed } else { TradeKind::Block };
        let (quantity, price, traded_at) = (Quantity(tonnes), Price(price), self.world.now);
        Trade { kind, buyer, seller, quantity, price, traded_at, ..trade(self.world.log_index) }
    }

    fn stream(&mut self, trade: Trade) {
        let date = self.date();
        let Some(day) = self.world.ledger.day(date) else { return };
        let chunk = Chunk { date, number: day.chunk_count + 1, trades: vec![trade] };
        self.act(EXCHANGE, Command::SubmitTrades(chunk));
    }

    fn announce_an_auction(&mut self, applicant: AccountId, side: AuctionSide) {
        let notice = AuctionNotice {
            date: self.date(),
            side,
            applicant,
            quantity: Quantity(10_000_000),
            lowest: Price(1),
            highest: None,
            hours: Hours::parse("09:00-15:00").unwrap(),
            ..auctions::notice()
        };
        self.act(EXCHANGE, auctions::announce(notice));
    }

    /// The exchange passes on what two parties have agreed, without checking their balances.
    pub(super) fn exchange_reports(&mut self, trade: Trade) {
        let date = self.date();
        if trade.kind == TradeKind::Auction {
            self.announce_an_auction(trade.seller, AuctionSide::Sell);
        }
        if self.random.percent(20) {
            self.act(EXCHANGE, Command::SettleTrade { date, trade });
        } else {
            self.stream(trade);
        }
    }

    fn coalition_and_others_act(&mut self, rounds: usize) {
        for _ in 0..rounds {
            self.coalition_acts();
            if self.random.percent(50) {
                self.an_honest_party_acts();
            }
            if self.coalition == Coalition::FirmAndInsurer && self.random.percent(60) {
                self.an_honest_party_uses_a_product();
            }
        }
    }

    fn an_honest_party_acts(&mut self) {
        let (account, bank) =
            (self.random.pick(self.coalition.accounts()), self.random.pick(&BANKS));
        let (banker, document) = (format!("bank/{}", bank.0), self.new_reference());
        match self.random.below(23) {
            0..=4 => self.advance_a_pledge(),
            5..=7 => self.advance_a_lock(),
            8 | 9 => self.impose_or_lift_a_restriction(account),
            10 => {
                let standing = self.claims.freezes.get(&account).copied();
                if standing.is_some() || self.random.percent(40) {
                    self.decide(standing.map_or_else(|| freeze(account), crate::freeze::lift));
                }
            }
            11 => {
                let open = self.world.ledger.withdrawals_after(WithdrawalFilter::default(), 0, 9);
                for it in open {
                    self.act(&format!("bank/{}", it.bank.0), cash::confirm(it.bank, it.number));
                }
            }
            12 | 13 => {
                let deposit = Command::Deposit { account, bank, amount: Fen(500_000_000) };
                self.act(&banker, payment(&document, deposit));
            }
            14 => {
                let amount = Fen(self.balances.available(account, bank).min(100_000));
                self.decide(order_of_officers(cash::fee(account, bank, amount)));
            }
            15 => {
                let (instrument, quantity) = (cea(), Quantity(1_000));
                let recall = registry_ledger::ComplianceCommand::Recall {
                    account,
                    instrument,
                    quantity,
                    document,
                };
                self.decide(Command::Compliance(recall));
            }
            16 | 17 => {
                let taking = ControlsCommand::TakeSecurity { account, bank, document };
                self.act_jointly(OFFICERS, Command::Controls(taking));
            }
            18 => {
                self.act("province/42", record(account, YEAR, EMISSIONS));
            }
            19 => {
                let taking = ControlsCommand::TakeLockedProceeds {
                    account,
                    bank,
                    instrument: cea(),
                    document,
                };
                self.act_jointly(OFFICERS, Command::Controls(taking));
            }
            20 => self.a_court_acts(account, bank),
            21 => {
                let tonnes = self.random.pick(&[0, 0, 1_000]);
                self.decide(set_pending_recall(account, tonnes));
            }
            _ => {
                let waiting = self.world.ledger.surrenders_waiting(account, 1);
                let pending = waiting.first().filter(|it| it.state == SurrenderState::Pending);
                if let Some(number) = pending.map(|it| it.number) {
                    self.act("province/42", approve(hubei(), number));
                }
            }
        }
    }

    /// A court freezes or queues for a third of an asset until tonight, or has frozen money paid.
    fn a_court_acts(&mut self, account: AccountId, bank: BankId) {
        let (it, ledger) = (*self.balances.of(account), &self.world.ledger);
        let frozen = ledger.freezes_after(Some(account), FreezeId(0));
        let frozen = frozen.map(|it| (it.id.0, ledger.frozen_money(it.id).0)).find(|it| it.1 > 0);
        let targets = [
            FreezeTarget::Money { account, bank, amount: Fen(it.money() / 3) },
            FreezeTarget::Tonnes {
                account,
                instrument: cea(),
                quantity: Quantity(it.tonnes() / 3),
            },
        ];
        let command = match frozen {
            Some((freeze, fen)) if self.random.percent(50) => pay_frozen_money(freeze, fen / 2),
            _ => impose_with(self.random.pick(&targets), true, Some(&self.date().to_string())),
        };
        self.decide(command);
    }

    fn impose_or_lift_a_restriction(&mut self, account: AccountId) {
        use Restricted::{All, Cash, Trading, Units};
        let holder = self.world.ledger.holder(account);
        let command = match holder.and_then(|holder| holder.restrictions.first()) {
            Some(restriction) => lift(account, restriction.number, Authority::Registry),
            None => restrict(account, self.random.pick(&[Units, Units, Cash, Trading, All])),
        };
        self.decide(command);
    }

    pub(super) fn some_open_pledge(&mut self) -> Option<Pledge> {
        let filter = PledgeFilter { open_only: true, ..PledgeFilter::default() };
        let open = self.world.ledger.pledges_after(filter, PledgeId(0), usize::MAX);
        self.random.one_of(&open)
    }

    pub(super) fn advance_a_pledge(&mut self) {
        let Some(it) = self.some_open_pledge() else { return };
        let (pledge, version) = (it.id, it.version);
        match it.state {
            PledgeState::Proposed => {
                let accept = PledgeCommand::Accept { pledge, version };
                self.act(&format!("bank/{}", it.pledgee.0), Command::Pledge(accept));
            }
            PledgeState::Accepted => {
                let filing_reference = self.new_reference();
                let activate = PledgeCommand::Activate { pledge, version, filing_reference };
                self.act_jointly(OFFICERS, Command::Pledge(activate));
            }
            PledgeState::Defaulted => {
                let enforce = PledgeCommand::Enforce { pledge, version, document: document() };
                self.act_jointly(OFFICERS, Command::Pledge(enforce));
            }
            PledgeState::Enforcing => {
                let price = self.balances.close * self.random.pick(&[91, 100]) / 100;
                let tonnes = ((it.claim.0 - it.proceeds.0) / price + 1).min(it.quantity.0);
                let buyer = self.random.pick(&[FIRST, TRADERS[0]]);
                let sale = self.trade(buyer, it.pledgor, tonnes.min(90_000), price);
                let mut trade = Trade { seller_bank: it.pledgee, ..sale };
                if buyer == FIRST && self.random.percent(30) {
                    // The coalition's firm is the only bidder.
                    let price = Price(self.random.pick(&[1, self.balances.close * 7 / 10 + 1]));
                    trade = Trade { kind: TradeKind::Auction, price, ..trade };
                    self.announce_an_auction(buyer, AuctionSide::Buy);
                }
                let sell = PledgeCommand::Sell { pledge, date: self.date(), trade };
                self.act(EXCHANGE, Command::Pledge(sell));
            }
            _ => {}
        }
    }

    fn advance_a_lock(&mut self) {
        let mut open = self.world.ledger.locks_after(None, 0, usize::MAX);
        open.retain(|lock| lock.state != LockState::Ended);
        let Some(it) = self.random.one_of(&open) else { return };
        let (house, lock, quantity) = (CLEARING_HOUSE, it.number, it.quantity);
        let command = match it.state {
            LockState::Offered => LockCommand::Accept { house, lock },
            _ if self.random.percent(70) => LockCommand::Release { house, lock, quantity },
            _ => LockCommand::Take { house, lock, quantity, to: TRADERS[0], document: document() },
        };
        self.decide_as("clearing/6", Command::Lock(command));
    }
}
