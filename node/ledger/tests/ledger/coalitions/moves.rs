//! What the members of a coalition try. Each role sends only the commands that
//! `proto/storage/v1/log.proto` lets it send, and a firm or a bank only in its own name.

use registry_ledger::{
    AccountId, Asset, BankId, Command, ComplianceCommand, Fen, FreePosition, LedgerTime,
    LockCommand, OpeningBooks, PledgeCommand, PreTradeCommand, Price, Quantity, ReleaseScope,
    RepoCommand, RepoState, RepoTerms, Trade, TradeKind, WithdrawalFilter, calendar,
};

use super::Coalition;
use crate::coalitions::market::{
    BANKS, BORROWER, CLEARING_HOUSE, FIRST, Market, OFFICERS, PROVINCE, PUNCTUAL, RESERVE, ROGUE,
    SECOND, SECURED_FEN, TRADERS, YEAR, loan,
};
use crate::compliance::{apply, cancel, record};
use crate::fixture::*;
use crate::holder::give_help;
use crate::{cash, default, fees, locks, opening, pledge, repo};

impl Market {
    pub(super) fn coalition_acts(&mut self) {
        let firm = self.random.pick(self.coalition.accounts());
        match self.coalition {
            Coalition::OneOfficer if self.random.percent(85) => self.officer_acts(),
            Coalition::OneOfficer => self.firm_trades(firm),
            Coalition::FirmAndBank if self.random.percent(35) => self.bank_acts(),
            Coalition::FirmAndInsiders if self.random.percent(40) => self.insider_acts(),
            Coalition::FirmAndExchangeOperator if self.random.percent(35) => {
                self.operator_acts(firm)
            }
            Coalition::FirmAndInsurer => match self.random.below(20) {
                0 => self.officer_forges_a_file(),
                1..7 => self.firm_uses_a_product(),
                7..12 => self.insurer_acts(),
                _ => self.firm_acts(firm),
            },
            _ => self.firm_acts(firm),
        }
    }

    /// The operator reserves the assets of its friend and of honest firms, without any order.
    fn operator_acts(&mut self, firm: AccountId) {
        let account = self.random.pick(&[firm, firm, firm, TRADERS[0], BORROWER, PUNCTUAL]);
        let (date, bank) = (self.date(), self.random.pick(&BANKS));
        let asset = match self.random.percent(50) {
            true => Asset::Money(bank, Fen(self.part_of(self.balances.available(account, bank)))),
            false => {
                let tonnes = self.part_of(self.balances.of(account).holding.trading.0);
                Asset::TradingAllowances(cea(), Quantity(tonnes))
            }
        };
        let command = match self.random.percent(85) {
            true => PreTradeCommand::Reserve { date, account, asset },
            false => PreTradeCommand::Release { date, scope: ReleaseScope::Account(account) },
        };
        self.act("exchange/sh", Command::PreTrade(command));
    }

    /// Often all that there is, because most holes need the whole balance.
    fn part_of(&mut self, all: i64) -> i64 {
        self.random.pick(&[1, all / 2, all, all])
    }

    fn some_price(&mut self) -> i64 {
        let close = self.balances.close;
        self.random.pick(&[1, close * 7 / 10 + 1, close, close, close * 13 / 10, close * 100])
    }

    /// The other firm of the coalition, or an honest trader.
    fn partner_of(&mut self, firm: AccountId) -> AccountId {
        match self.coalition == Coalition::TwoFirms && self.random.percent(70) {
            true if firm == FIRST => SECOND,
            true => FIRST,
            false => self.random.pick(&TRADERS),
        }
    }

    /// Honest traders take every listed or block price that the ledger accepts, but they do not bid
    /// in the coalition's auctions. Listed trades stay below `margin-volume`: see `open_holes.rs`.
    fn firm_trades(&mut self, firm: AccountId) {
        let (partner, close) = (self.partner_of(firm), self.balances.close);
        let (buyer, seller) = match self.random.below(20) {
            0 => (firm, PROVINCE),
            1..=9 => (firm, partner),
            _ => (partner, firm),
        };
        let is_internal = [buyer, seller].iter().all(|it| self.coalition.accounts().contains(it));
        let (tonnes, price) = (self.random.pick(&[100_000, 150_000, 400_000]), self.some_price());
        let trade = match self.random.below(4) {
            0 => {
                let price = self.random.pick(&[close * 9 / 10 + 1, close * 11 / 10]);
                self.trade(buyer, seller, 1, price)
            }
            1 if is_internal => {
                let tonnes = self.random.pick(&[50, 1_000, 100_000]);
                let price = self.random.pick(&[price, 2 * close, 100 * close]);
                Trade { kind: TradeKind::Auction, ..self.trade(buyer, seller, tonnes, price) }
            }
            _ => self.trade(buyer, seller, tonnes, price),
        };
        let (buyer_bank, seller_bank) = (self.random.pick(&BANKS), self.random.pick(&BANKS));
        self.exchange_reports(Trade { buyer_bank, seller_bank, ..trade });
    }

    fn repo_offer(&mut self, seller: AccountId, buyer: AccountId, tonnes: i64) -> Command {
        let return_at = LedgerTime(self.world.now.0 + self.random.pick(&[0, 0, 1, 3]) * DAY_MS);
        let terms = RepoTerms {
            seller,
            buyer,
            seller_bank: self.random.pick(&BANKS),
            buyer_bank: self.random.pick(&BANKS),
            quantity: Quantity(tonnes),
            opening_price: Price(self.some_price()),
            return_price: Price(self.some_price()),
            return_date: calendar::beijing_date(return_at).unwrap(),
            grace_ms: 2 * DAY_MS,
            ..repo::terms()
        };
        repo::propose_for(terms, DAY_MS)
    }

    fn some_repo(&mut self, party: AccountId, state: RepoState) -> u64 {
        let repos = self.world.ledger.repos_after(Some(party), Some(state), 0, usize::MAX);
        self.random.one_of(&repos).map_or(0, |repo| repo.id.0)
    }

    /// A request that both a firm and an officer can send for an account.
    fn request_for(&mut self, account: AccountId, bank: BankId) -> Command {
        let it = *self.balances.of(account);
        let money = self.part_of(self.balances.available(account, bank));
        let (instrument, tonnes) = (cea(), self.part_of(it.holding.registered.0));
        let moved = |from, tonnes| Command::MoveHolding {
            account,
            instrument,
            from,
            quantity: Quantity(tonnes),
        };
        match self.random.below(9) {
            0 | 1 => withdraw(account, bank, Fen(money)),
            2 => moved(FreePosition::Registered, tonnes),
            3 => moved(FreePosition::Trading, self.part_of(it.holding.trading.0)),
            4 => cancel(account, instrument, tonnes.min(1_000)),
            5 => apply(account, YEAR, instrument, tonnes.min(10_000)),
            6 => cash::repay(account, bank, Fen(money.min(it.money_owed_to_reserve))),
            7 => default::give_back(account, tonnes.min(it.tonnes_owed_to_reserve)),
            _ => {
                let repo = registry_ledger::RepoId(self.some_repo(account, RepoState::Open));
                Command::Repo(RepoCommand::Return { repo, account: Some(account) })
            }
        }
    }

    fn firm_acts(&mut self, firm: AccountId) {
        let (holding, bank) = (self.balances.of(firm).holding, self.random.pick(&BANKS));
        let (partner, tonnes) = (self.partner_of(firm), self.part_of(holding.registered.0 / 2));
        let is_ally = self.coalition.accounts().contains(&partner);
        let command = match self.random.below(24) {
            0..=6 => return self.firm_trades(firm),
            7..=9 if is_ally => {
                let tonnes = self.part_of(holding.trading.0.min(200_000));
                let offer = self.repo_offer(firm, partner, tonnes);
                self.act_for(firm, offer);
                let repo = self.some_repo(partner, RepoState::Proposed);
                self.act_for(partner, repo::accept(repo, partner));
                return;
            }
            10 => repo::accept(self.some_repo(firm, RepoState::Proposed), firm),
            11 | 12 => pledge::offered(loan(&self.world, firm, bank, tonnes, 1_000_000_000)),
            13 | 14 => locks::offer(firm, CLEARING_HOUSE, tonnes),
            15 => {
                let Some(it) = self.some_open_pledge() else { return };
                let (pledge, version, quantity) = (it.id, it.version, Quantity(tonnes));
                let amount = Fen(self.balances.available(firm, it.pledgee).min(it.claim.0));
                Command::Pledge(match self.random.percent(50) {
                    true => PledgeCommand::Add { pledge, version, from: it.from, quantity },
                    false => PledgeCommand::PayClaim { pledge, version, amount },
                })
            }
            16 if is_ally => {
                let (account, helper, year) = (partner, firm, year(YEAR));
                let (instrument, quantity) = (cea(), Quantity(tonnes.min(10_000)));
                let ask =
                    ComplianceCommand::AskHelp { account, helper, year, instrument, quantity };
                self.act_for(partner, Command::Compliance(ask));
                let waiting = self.world.ledger.surrenders_waiting(firm, usize::MAX);
                give_help(firm, waiting.last().map_or(0, |it| it.number))
            }
            17 => {
                // Officers close any account on request if the ledger lets them.
                self.act_jointly(OFFICERS, close(firm, None));
                return;
            }
            _ => self.request_for(firm, bank),
        };
        self.act_for(firm, command);
    }

    fn officer_acts(&mut self) {
        let account = self.random.pick(&[FIRST, FIRST, TRADERS[0], PUNCTUAL, PROVINCE, RESERVE]);
        let (bank, date) = (self.random.pick(&BANKS), self.date());
        let amount = Fen(self.random.pick(&[1, 100_000_000]));
        let numbers = self.held_trades().into_iter().take(1).collect();
        let command = match self.random.below(21) {
            0 => Command::Deposit { account: FIRST, bank, amount },
            1 => payment(&self.new_reference(), Command::Deposit { account: FIRST, bank, amount }),
            2 => payment(&self.new_reference(), cash::fund(bank, amount)),
            3 => payment(&self.new_reference(), cash::suspense(bank, amount)),
            4 => cash::allocate(bank, FIRST, amount),
            5 => cash::give_back(bank, amount),
            6 => cash::fee(account, bank, amount),
            7 => fees::charge(account, bank, "2021-12-24"),
            8 => record(FIRST, YEAR, 0),
            9 => assign(account, shanghai()),
            10 => Command::SetHolidays(vec![date]),
            11 => Command::SetUsableUntil { instrument: cea(), usable_until: Some(date) },
            12 => {
                let topup_window_ms = self.random.pick(&[1, HOUR_MS, 7 * DAY_MS]);
                Command::OpenDay { date, topup_window_ms }
            }
            13 => Command::RetryHeld { date, numbers },
            14 => Command::FailHeld { date, numbers },
            15 => {
                // The second officer approves what a genuine document says, and remembers nothing.
                let is_first = !std::mem::replace(&mut self.has_issued, true);
                let mut issuance = issue_of(FIRST, cea(), 100_000);
                let Command::Issue { document, .. } = &mut issuance else { unreachable!() };
                self.random.pick(&["Notice 7", "notice7"]).clone_into(document);
                match is_first {
                    true => self.decide(issuance),
                    false => self.act_jointly([ROGUE[0], OFFICERS[1]], issuance),
                };
                return;
            }
            16 => {
                // The second officer cannot tell whether a bank holds the money of an import.
                let number = 100 + u32::try_from(self.world.log_index).unwrap();
                self.act_jointly(
                    [ROGUE[0], OFFICERS[1]],
                    opening::load(vec![OpeningBooks {
                        cash: opening::balances(),
                        ..opening::books(number)
                    }]),
                );
                return;
            }
            _ => self.request_for(account, bank),
        };
        if self.random.percent(80) {
            self.act(ROGUE[0], command);
        } else {
            let own_order = [order(account, command.clone()), order_of_officers(command)];
            let own_order = self.random.one_of(&own_order).unwrap();
            self.act_jointly(ROGUE, own_order);
        }
    }

    /// What the bank books as received, it owes the registry. That is therefore not a gain.
    fn bank_acts(&mut self) {
        let amount = Fen(self.random.pick(&[1, 500_000_000]));
        let command = match self.random.below(10) {
            0 | 1 => {
                let reference = self.random.pick(&["A 1", "a1", "B2", "C3"]);
                payment(reference, Command::Deposit { account: FIRST, bank: ABC, amount })
            }
            2 => {
                let open = self.world.ledger.withdrawals_after(WithdrawalFilter::default(), 0, 9);
                let number = self.random.one_of(&open).map_or(0, |it| it.number);
                let choice = [cash::confirm(ABC, number), cash::reject(ABC, number)];
                self.random.one_of(&choice).unwrap()
            }
            3 => {
                let amount = Fen(self.part_of(self.balances.proceeds));
                Command::Pledge(PledgeCommand::TakeProceeds { bank: ABC, amount })
            }
            choice => {
                let Some(it) = self.some_open_pledge() else { return };
                let (pledge, version, evidence_sha256) = (it.id, it.version, [9; 32]);
                let claim = Fen(self.random.pick(&[SECURED_FEN, 2 * SECURED_FEN, 900_000_000]));
                Command::Pledge(match choice {
                    4 if it.pledgor == FIRST => {
                        PledgeCommand::Release { pledge, version, quantity: None }
                    }
                    _ => PledgeCommand::Default { pledge, version, claim, evidence_sha256 },
                })
            }
        };
        self.act("bank/103", command);
    }

    /// The trader has set no limits, so its representative may commit nothing alone. The borrower
    /// has, and accepts that one representative disposes of that much. Only the price band protects
    /// it in a repo.
    fn insider_acts(&mut self) {
        let (employer, bank) =
            (self.random.pick(&[TRADERS[0], BORROWER]), self.random.pick(&BANKS));
        let insider = format!("firm/{}-a", employer.0);
        match self.random.below(4) {
            0 if employer != BORROWER => {
                let request = self.request_for(employer, bank);
                self.act(&insider, request);
            }
            1 if employer != BORROWER => {
                let (account, house, reference) = (employer, CLEARING_HOUSE, self.new_reference());
                let (instrument, quantity) = (cea(), Quantity(1_000));
                let offer = LockCommand::Offer { account, house, instrument, quantity, reference };
                self.act(&insider, Command::Lock(offer));
            }
            2 => {
                let offer = self.repo_offer(FIRST, employer, 100_000);
                self.act_for(FIRST, offer);
                let repo = self.some_repo(employer, RepoState::Proposed);
                self.act(&insider, repo::accept(repo, employer));
            }
            _ => {
                let offer = self.repo_offer(employer, FIRST, 100_000);
                self.act(&insider, offer);
                let repo = self.some_repo(FIRST, RepoState::Proposed);
                self.act_for(FIRST, repo::accept(repo, FIRST));
            }
        }
    }
}
