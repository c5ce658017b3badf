//! Two banks keep their own books of 500 loans, which are repaid, extended, assigned, frozen and
//! enforced while the price falls and recovers.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use registry_audit::audit_node;
use registry_chaos_tests::market::{Market, open_day, payment, set_parameter};
use registry_chaos_tests::model::Rng;
use registry_chaos_tests::pledging::{self, Close, DAY_MS};
use registry_client::BankClient;
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{self, Amendment, Consistency, PledgeStatus, Trade};
use time::{Date, Duration, Weekday};

use super::bank::{BANKS, bank_of};
use super::registry::{DOCUMENT, FIRST_DATE, Registry, TRADERS, ensure_refused};

const DAYS: i64 = 25;
const LOANS_PER_DAY: i64 = 20;
/// This account buys everything that is sold, and borrows nothing.
const BUYER: u64 = TRADERS + 1;

/// A loan as its bank has booked it. Only the version is copied from the registry.
#[derive(Clone, Copy, Debug)]
struct Loan {
    id: u64,
    version: u32,
    firm: u64,
    bank: u32,
    debt_fen: i64,
    tonnes: i64,
    maturity: Date,
    freeze: Option<u64>,
}

struct Books {
    registry: Registry,
    rng: Rng,
    today: Date,
    price_fen: i64,
    open: BTreeMap<u64, Loan>,
    proceeds_fen: BTreeMap<u32, i64>,
    trades: Vec<Trade>,
    occurred: BTreeSet<&'static str>,
}

#[tokio::test]
async fn the_banks_loan_books_agree_with_the_registry_after_every_day() -> Result<()> {
    let seed = super::setting("WORLD_SEED")?.unwrap_or(1);
    let mut books = Box::new(Books {
        registry: Box::pin(Registry::start("outside-world-loans")).await?,
        rng: Rng::new(seed),
        today: FIRST_DATE,
        price_fen: 4_300,
        open: BTreeMap::new(),
        proceeds_fen: BANKS.map(|bank| (bank, 0)).into(),
        trades: Vec::new(),
        occurred: BTreeSet::new(),
    });
    set_parameter(&books.registry.officers, proto::ParameterName::MarginVolume, "1").await?;
    let money = payment("opening", BUYER, "90000000");
    let money = proto::DepositRequest { bank_id: bank_of(BUYER), ..money };
    books.registry.banks[&bank_of(BUYER)].deposit(money).await?;
    for day in 0..DAYS {
        Box::pin(books.run_day(day)).await.with_context(|| format!("seed {seed}, day {day}"))?;
    }
    let all = [
        "agreed sale",
        "assignment",
        "cure",
        "default",
        "extension",
        "freeze",
        "release",
        "repayment",
    ];
    assert_eq!(books.occurred, all.into());
    let audit = audit_node(books.registry.reads(), Consistency::Linearizable, None, |_, _| {});
    Box::pin(audit).await.context("the audit")?;
    Ok(())
}

impl Books {
    async fn run_day(&mut self, day: i64) -> Result<()> {
        self.today += Duration::days(if self.today.weekday() == Weekday::Friday { 3 } else { 1 });
        let date = self.today.to_string();
        self.registry.set_clock(self.today, 15)?;
        self.registry.officer().open_day(open_day(&date)).await?;
        let permille = if day % 8 < 5 { self.rng.between(940, 1_000) } else { 1_050 };
        self.price_fen = self.price_fen * permille / 1_000;
        for mut loan in std::mem::take(&mut self.open).into_values() {
            Box::pin(self.manage(&mut loan)).await.with_context(|| format!("{loan:?}"))?;
            self.open.extend((loan.tonnes > 0).then_some((loan.id, loan)));
        }
        self.trade(1, bank_of(1), 1)?;
        self.registry.exchange.settle_day(&date, &std::mem::take(&mut self.trades)).await?;
        for _ in 0..LOANS_PER_DAY {
            Box::pin(self.lend()).await?;
        }
        Box::pin(self.compare()).await
    }

    fn bank(&self, loan: &Loan) -> &BankClient {
        &self.registry.banks[&loan.bank]
    }

    fn trade(&mut self, seller_account: u64, seller_bank: u32, tonnes: i64) -> Result<Trade> {
        let number = 1 + self.rng.below(1 << 40);
        let any = Market::of_firms(TRADERS).trades(&self.today.to_string(), number, 1)?.remove(0);
        let trade = Trade {
            buyer_account: BUYER,
            buyer_bank: bank_of(BUYER),
            seller_account,
            seller_bank,
            quantity_tco2e: tonnes,
            price_yuan: format_fen(self.price_fen),
            ..any
        };
        self.trades.push(trade.clone());
        Ok(trade)
    }

    async fn lend(&mut self) -> Result<()> {
        let (firm, tonnes) = (1 + self.rng.below(TRADERS), self.rng.between(40, 200));
        let (bank, maturity) =
            (bank_of(firm), self.today + Duration::days(self.rng.between(2, 14)));
        let close = Close { date: self.today.to_string(), price_fen: self.price_fen };
        let mut offer = pledging::offer(firm, bank, tonnes, &close);
        let terms = offer.terms.get_or_insert_default();
        (terms.maturity_date, terms.cure_period_ms) = (maturity.to_string(), DAY_MS);
        let debt_fen = parse_fen(&terms.principal_yuan)?;
        let (client, lender) = (self.registry.firm(firm), &self.registry.banks[&bank]);
        let step = pledging::pledge(&client, lender, &self.registry.officers, offer).await?;
        let (id, version) = (step.pledge_id, step.version);
        self.open
            .insert(id, Loan { id, version, firm, bank, debt_fen, tonnes, maturity, freeze: None });
        Ok(())
    }

    /// Lets at most one thing happen to a loan today.
    async fn manage(&mut self, loan: &mut Loan) -> Result<()> {
        let seen = proto::PledgeRequest {
            pledge_id: loan.id,
            version: loan.version,
            ..Default::default()
        };
        let document = DOCUMENT.to_owned();
        let event = match (loan.freeze.take(), self.rng.below(24)) {
            (Some(freeze_id), _) => {
                ensure_refused(self.bank(loan).release_whole_pledge(seen).await, "COURT_STAY")?;
                let lifting = proto::FreezeLifting { freeze_id, document };
                return self.registry.decide(Command::FreezeLifting(lifting)).await;
            }
            _ if loan.maturity + Duration::days(2) <= self.today => self.enforce(loan).await?,
            (_, 0 | 1) => {
                let fen = self.rng.between(1, loan.debt_fen / 2);
                let document = format!("receipt {}", seen.version);
                let repayment = proto::Repayment { amount_yuan: format_fen(fen), document };
                self.bank(loan).amend_pledge(request(loan, Step::Repayment(repayment))).await?;
                loan.debt_fen -= fen;
                "repayment"
            }
            (_, 2 | 3) => {
                loan.maturity = self.today + Duration::days(5);
                let maturity_date = loan.maturity.to_string();
                self.agree(loan, Amendment { maturity_date, ..Default::default() }).await?;
                "extension"
            }
            (_, 4) => self.assign(loan).await?,
            (_, 5) => {
                let sale_tco2e =
                    self.rng.between(1, (loan.debt_fen / self.price_fen).clamp(1, loan.tonnes));
                let sale_lowest_price_yuan = format_fen(self.price_fen);
                self.agree(
                    loan,
                    Amendment { sale_tco2e, sale_lowest_price_yuan, ..Default::default() },
                )
                .await?;
                self.sell(loan, sale_tco2e).await?;
                "agreed sale"
            }
            (_, 6) => {
                let target = Some(proto::FreezeTarget { target: Some(Target::PledgeId(loan.id)) });
                let document = format!("order {} of {}", loan.id, self.today);
                let order = proto::FreezeOrder {
                    target,
                    court: "court".into(),
                    document,
                    ..Default::default()
                };
                let reply =
                    self.registry.officers.carry_out("", Command::FreezeOrder(order)).await?;
                let Some(proto::approve_reply::Result::Freeze(step)) = reply.result else {
                    anyhow::bail!("no freeze");
                };
                loan.freeze = Some(step.freeze_id);
                "freeze"
            }
            (_, roll) if roll == 7 || (roll < 20 && loan.maturity <= self.today) => {
                self.bank(loan).release_whole_pledge(seen).await?;
                loan.tonnes = 0;
                "release"
            }
            _ => return Ok(()),
        };
        self.occurred.insert(event);
        Ok(())
    }

    async fn agree(&self, loan: &mut Loan, amendment: Amendment) -> Result<()> {
        let step = Step::Amendment(Amendment { document: DOCUMENT.into(), ..amendment });
        let proposed = self.registry.firm(loan.firm).amend_pledge(request(loan, step)).await?;
        loan.version = proposed.pledge.unwrap_or_default().version;
        self.bank(loan).amend_pledge(request(loan, Step::Acceptance(true))).await?;
        Ok(())
    }

    async fn assign(&self, loan: &mut Loan) -> Result<&'static str> {
        let assignee_bank = BANKS[usize::from(loan.bank == BANKS[0])];
        self.agree(loan, Amendment { assignee_bank, ..Default::default() }).await?;
        loan.bank = assignee_bank;
        self.bank(loan).amend_pledge(request(loan, Step::Acceptance(true))).await?;
        let (pledge_id, version, document) = (loan.id, loan.version, DOCUMENT.into());
        let confirmation = proto::AmendmentConfirmation { pledge_id, version, document };
        self.registry.decide(Command::AmendmentConfirmation(confirmation)).await?;
        Ok("assignment")
    }

    async fn enforce(&mut self, loan: &mut Loan) -> Result<&'static str> {
        let request = proto::DeclareDefaultRequest {
            pledge_id: loan.id,
            version: loan.version,
            claim_yuan: format_fen(loan.debt_fen),
            evidence_sha256: vec![1; 32].into(),
            ..Default::default()
        };
        let version =
            self.bank(loan).declare_default(request).await?.pledge.unwrap_or_default().version;
        let order =
            proto::PledgeEnforcement { pledge_id: loan.id, version, document: DOCUMENT.into() };
        self.registry.decide(Command::PledgeEnforcement(order)).await?;
        self.sell(loan, ((loan.debt_fen - 1) / self.price_fen + 1).min(loan.tonnes)).await?;
        Ok("default")
    }

    async fn sell(&mut self, loan: &mut Loan, tonnes: i64) -> Result<()> {
        let (date, trade) =
            (self.today.to_string(), Some(self.trade(loan.firm, loan.bank, tonnes)?));
        let request =
            proto::SellPledgedRequest { pledge_id: loan.id, date, trade, ..Default::default() };
        self.registry.exchange.sell_pledged(request).await?;
        let share_fen = (tonnes * self.price_fen).min(loan.debt_fen);
        *self.proceeds_fen.entry(loan.bank).or_default() += share_fen;
        loan.debt_fen -= share_fen;
        loan.tonnes = if loan.debt_fen == 0 { 0 } else { loan.tonnes - tonnes };
        Ok(())
    }

    /// Compares each bank's books with its own list, and lets firms meet their margin calls.
    async fn compare(&mut self) -> Result<()> {
        for bank in BANKS {
            let reads = self.registry.banks[&bank].reads().clone();
            let banks = reads.list_banks(proto::ListBanksRequest::default()).await?.banks;
            let own = banks.iter().find(|it| it.bank_id == bank).context("the bank")?;
            ensure!(own.proceeds_yuan == format_fen(self.proceeds_fen[&bank]), "{own:?}");
            let request = proto::ListPledgesRequest {
                pledgee_bank: bank,
                open_only: true,
                page_size: 1_000,
                ..Default::default()
            };
            let listed = reads.list_pledges(request).await?.pledges;
            ensure!(listed.len() == self.open.values().filter(|it| it.bank == bank).count());
            for found in listed {
                let context = format!("{found:?}");
                let (pledge, value) =
                    (found.pledge.unwrap_or_default(), found.value.unwrap_or_default());
                Box::pin(self.compare_loan(&pledge, value)).await.context(context)?;
            }
        }
        Ok(())
    }

    async fn compare_loan(
        &mut self,
        pledge: &proto::Pledge,
        value: proto::PledgeValue,
    ) -> Result<()> {
        let loan = self.open.get_mut(&pledge.pledge_id).context("the bank has no such loan")?;
        let booked = (loan.bank, loan.debt_fen, loan.tonnes);
        ensure!(
            booked == (pledge.pledgee_bank, parse_fen(&value.debt_yuan)?, pledge.quantity_tco2e),
            "{loan:?}"
        );
        loan.version = pledge.version;
        let is_called = pledge.status() == PledgeStatus::MarginCall;
        ensure!(is_called || loan.tonnes * self.price_fen >= loan.debt_fen, "no margin call");
        if is_called && loan.freeze.is_none() && self.rng.chance(50) {
            let request = proto::AddToPledgeRequest {
                pledge_id: loan.id,
                version: loan.version,
                from: proto::Position::Trading.into(),
                quantity_tco2e: value.cover.context("no cover")?.cure_tco2e,
                ..Default::default()
            };
            loan.tonnes += request.quantity_tco2e;
            let step = self
                .registry
                .firm(loan.firm)
                .add_to_pledge(request)
                .await?
                .pledge
                .unwrap_or_default();
            ensure!(step.status() == PledgeStatus::Active, "the call did not end");
            loan.version = step.version;
            self.occurred.insert("cure");
        }
        Ok(())
    }
}

fn request(loan: &Loan, step: Step) -> proto::AmendPledgeRequest {
    let (pledge_id, version, step) = (loan.id, loan.version, Some(step));
    proto::AmendPledgeRequest { pledge_id, version, step, ..Default::default() }
}
