//! The order of a day's steps, and the comparison of the books after each day.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use registry_audit::audit_node;
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::proto::{
    Consistency, GetPaymentInstructionsRequest, GetReconciliationRequest, Reversal,
};
use time::{Date, Duration, Weekday};

use super::bank::{Amounts, BANKS, Bank, Entry, Owner, Purpose};
use super::exchange::Exchange;
use super::fees::Fees;
use super::incidents::{Incident, Incidents};
use super::loans::Loans;
use super::registry::{DEFAULTER, FIRMS, FIRST_DATE, OPENING_TONNES, Registry};

pub(super) struct World {
    pub(super) registry: Registry,
    pub(super) incidents: Incidents,
    pub(super) today: Date,
    banks: BTreeMap<u32, Bank>,
    pub(super) exchange: Exchange,
    pub(super) loans: Loans,
    pub(super) fees: Fees,
    /// The number and the amount of a payment that reaches bank 102 only on the next trading day.
    pub(super) late_payment: Option<(String, i64)>,
    /// Whether the exchange has left today's steps to the ledger.
    pub(super) is_automatic: bool,
    /// A trade of an earlier day whose price nobody has checked yet.
    pub(super) unchecked: Option<(Date, super::exchange::Deal)>,
    /// The payments in suspense, each with the reference under which it is booked.
    pub(super) suspense: Vec<(Entry, String)>,
    /// For each bank, the withdrawal that its clerk confirmed by mistake, with the remedy.
    pub(super) unpaid_withdrawals: BTreeMap<u32, (u64, Reversal)>,
}

impl World {
    /// Runs a new market for a number of trading days, and audits it.
    pub(super) async fn run(incidents: Incidents, days: u64) -> Result<Incidents> {
        let tonnes =
            (1..=FIRMS).map(|account| (account, OPENING_TONNES)).chain([(DEFAULTER, 0)]).collect();
        let mut world = Box::new(Self {
            registry: Box::pin(Registry::start("outside-world")).await?,
            incidents,
            today: FIRST_DATE,
            unchecked: None,
            banks: BANKS.map(|id| (id, Bank::new(id))).into(),
            exchange: Exchange { tonnes, due: Amounts::default() },
            loans: Loans::default(),
            fees: Fees::default(),
            late_payment: None,
            is_automatic: false,
            suspense: Vec::new(),
            unpaid_withdrawals: BTreeMap::new(),
        });
        Box::pin(world.open_market()).await.context("opening the market")?;
        let mut previous = FIRST_DATE;
        for day in 1..=days {
            let date = world.today;
            Box::pin(world.run_day(previous))
                .await
                .with_context(|| format!("day {day}, {date}"))?;
            previous = date;
        }
        let audit = audit_node(world.registry.reads(), Consistency::Linearizable, None, |_, _| {});
        Box::pin(audit).await.context("the audit")?;
        Ok(world.incidents)
    }

    async fn open_market(&mut self) -> Result<()> {
        self.pay_in_opening_balances().await?;
        for bank in BANKS {
            self.import_statement(bank).await?;
        }
        self.pass_night().await?;
        Ok(self.open_day().await?)
    }

    /// Runs an open day, and opens the next day.
    async fn run_day(&mut self, previous: Date) -> Result<()> {
        let date = self.today;
        if let Some((number, fen)) = self.late_payment.take() {
            self.bank(BANKS[0]).enter(date, fen, Purpose::Settlement(number));
        }
        Box::pin(self.make_payments()).await.context("payments")?;
        self.repay_reserve().await.context("repaying the reserve")?;
        Box::pin(self.charge_fees(previous)).await.context("fees")?;
        self.correct_earlier_price().await.context("correcting a price")?;
        let deals = Box::pin(self.trade()).await.context("trading")?;
        // All later transactions belong to the next day's instructions.
        let due = std::mem::take(&mut self.exchange.due);
        self.answer_objections(deals).await.context("objections")?;
        self.open_repo().await.context("opening a repo")?;
        let is_left_open = self.incidents.occurs(Incident::FinalizationOmitted);
        if !is_left_open {
            if !self.is_automatic {
                self.finalize(date).await?;
            }
            self.pledge().await.context("pledging")?;
        }
        let executed = self.execute_instructions().await?;

        let (late, punctual): (Vec<u32>, _) =
            BANKS.iter().partition(|_| self.incidents.occurs(Incident::ImportDelayed));
        for bank in punctual {
            self.import_statement(bank).await?;
        }
        self.pass_night().await?;
        for bank in late {
            self.import_statement(bank).await?;
        }
        self.compare_books(date).await?;
        ensure!(executed == due, "the banks executed {executed:?}, but the firms agreed {due:?}");
        self.open_day().await.context("opening the next day")
    }

    /// Moves to the morning of the next trading day.
    async fn pass_night(&mut self) -> Result<()> {
        self.today += Duration::days(if self.today.weekday() == Weekday::Friday { 3 } else { 1 });
        self.registry.set_clock(self.today, 8)?;
        self.return_repos().await.context("returning repos")
    }

    pub(super) fn bank(&mut self, id: u32) -> &mut Bank {
        self.banks.get_mut(&id).expect("one of the two banks")
    }

    /// Returns an owner's money in the outside books, including payments that are still due.
    pub(super) fn money_of(&self, owner: Owner) -> i64 {
        self.banks[&owner.bank()].sub_ledgers.of(owner) + self.exchange.due.of(owner)
    }

    /// Has the banks execute today's instructions, and returns the changes of their sub-ledgers.
    async fn execute_instructions(&mut self) -> Result<Amounts> {
        let (mut executed, mut total_fen) = (Amounts::default(), 0);
        for (&bank_id, bank) in &mut self.banks {
            let date = self.today.to_string();
            let request = GetPaymentInstructionsRequest { date, bank_id, ..Default::default() };
            let instructions =
                self.registry.banks[&bank_id].reads().payment_instructions(request).await?;
            executed.add_all(&bank.execute(&instructions)?);
            for instruction in instructions.totals.instructions {
                let (number, fen) =
                    (instruction.instruction_number, parse_signed_fen(&instruction.amount_yuan)?);
                total_fen += fen;
                let can_be_late = fen > 0 && bank_id == BANKS[0] && self.late_payment.is_none();
                if can_be_late && self.incidents.occurs(Incident::SettlementPaidLate) {
                    self.late_payment = Some((number, fen));
                } else if fen >= 3 && self.incidents.occurs(Incident::SettlementPaidInParts) {
                    bank.enter(self.today, fen / 3, Purpose::SettlementPart(None));
                    bank.enter(
                        self.today,
                        fen - fen / 3,
                        Purpose::SettlementPart(Some((number, fen))),
                    );
                } else {
                    bank.enter(self.today, fen, Purpose::Settlement(number));
                }
            }
        }
        ensure!(total_fen == 0, "the banks received {total_fen} fen more than they paid");
        Ok(executed)
    }

    async fn compare_books(&self, date: Date) -> Result<()> {
        let reads = self.registry.reads();
        let reply = reads.get_reconciliation(GetReconciliationRequest::default()).await?;
        let (mut inside, mut outside) = (Amounts::default(), self.exchange.due.clone());
        for (&id, bank) in &self.banks {
            let ours =
                reply.banks.iter().find(|of| of.bank_id == id).context("a bank is missing")?;
            let (held, expected) = (format_fen(bank.balance_fen), &ours.expected_as_reported_yuan);
            let is_reported =
                ours.reported_as_of_date == date.to_string() && ours.reported_yuan == held;
            ensure!(is_reported, "the closing balance {held} is not reported: {ours:?}");
            let late_fen =
                self.late_payment.as_ref().filter(|_| id == BANKS[0]).map_or(0, |it| it.1);
            ensure!(
                format_fen(bank.balance_fen + late_fen) == *expected,
                "bank {id} holds {held} and awaits {late_fen} fen, but the registry expects {expected}"
            );
            ensure!(ours.difference_yuan == format_fen(-late_fen), "a false difference: {ours:?}");
            ensure!(ours.open_instructions.len() == usize::from(late_fen > 0), "{ours:?}");
            outside.add_all(&bank.sub_ledgers);
            inside.add(Owner::Fees(id), parse_signed_fen(&ours.fees_yuan)?);
            inside.add(Owner::Reserve(id), parse_signed_fen(&ours.reserve_yuan)?);
            inside.add(Owner::Proceeds(id), parse_signed_fen(&ours.proceeds_yuan)?);
            inside.add(Owner::Suspense(id), parse_signed_fen(&ours.suspense_yuan)?);
        }
        let (mut tonnes, mut debts) = (BTreeMap::new(), Vec::new());
        for account in reads.all_accounts(Consistency::Linearizable).await? {
            let owner = Owner::Firm(account.account_id);
            for cash in &account.cash {
                ensure!(
                    cash.bank_id == owner.bank() && cash.pending_out_yuan == "0.00",
                    "{account:?}"
                );
                inside.add(owner, parse_signed_fen(&cash.available_yuan)?);
            }
            let held: i64 = account.holdings.iter().map(|holding| holding.total_tco2e).sum();
            tonnes.insert(account.account_id, held);
        }
        for claim in &reply.claims {
            debts.push((claim.account_id, parse_signed_fen(&claim.claim_yuan)?));
        }
        ensure!(
            inside == outside,
            "the sub-ledgers differ:\nregistry {inside:?}\nbanks    {outside:?}"
        );
        let (traded, owed) = (&self.exchange.tonnes, self.loans.reserve_debt);
        ensure!(tonnes == *traded, "the registry has {tonnes:?} t, the exchange {traded:?} t");
        ensure!(debts == owed.as_slice(), "the reserve claims {debts:?}, but has lent {owed:?}");
        Ok(())
    }
}
