//! The order of a day's steps, and the comparison of the books after each day.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use registry_client::amount::{format_fen, parse_signed_fen};
use registry_client::journal::audit_node;
use registry_client::proto::{
    Consistency, GetPaymentInstructionsRequest, GetReconciliationRequest, Reversal,
};
use time::{Date, Duration, Weekday};

use super::bank::{Amounts, BANKS, Bank, Entry, Owner, Purpose};
use super::exchange::Exchange;
use super::incidents::{Incident, Incidents};
use super::loans::Loans;
use super::registry::{FIRMS, FIRST_DATE, OPENING_TONNES, Registry, ensure_refused};

pub(super) struct World {
    pub(super) registry: Registry,
    pub(super) incidents: Incidents,
    pub(super) today: Date,
    banks: BTreeMap<u32, Bank>,
    pub(super) exchange: Exchange,
    pub(super) loans: Loans,
    /// The payments in suspense, each with the reference under which it is booked.
    pub(super) suspense: Vec<(Entry, String)>,
    /// For each bank, the withdrawal that its clerk confirmed by mistake, with the remedy.
    pub(super) unpaid_withdrawals: BTreeMap<u32, (u64, Reversal)>,
}

impl World {
    /// Runs a new market for a number of trading days, and audits it.
    pub(super) async fn run(incidents: Incidents, days: u64) -> Result<Incidents> {
        let tonnes = (1..=FIRMS).map(|account| (account, OPENING_TONNES)).collect();
        let mut world = Box::new(Self {
            registry: Box::pin(Registry::start()).await?,
            incidents,
            today: FIRST_DATE,
            banks: BANKS.map(|id| (id, Bank::new(id))).into(),
            exchange: Exchange { tonnes, due: Amounts::default() },
            loans: Loans::default(),
            suspense: Vec::new(),
            unpaid_withdrawals: BTreeMap::new(),
        });
        Box::pin(world.open_market()).await.context("opening the market")?;
        for day in 1..=days {
            let date = world.today;
            Box::pin(world.run_day()).await.with_context(|| format!("day {day}, {date}"))?;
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
    async fn run_day(&mut self) -> Result<()> {
        let date = self.today;
        Box::pin(self.make_payments()).await.context("payments")?;
        self.repay_reserve().await.context("repaying the reserve")?;
        let deals = Box::pin(self.trade()).await.context("trading")?;
        // All later transactions belong to the next day's instructions.
        let due = std::mem::take(&mut self.exchange.due);
        self.answer_objections(deals).await.context("objections")?;
        self.open_repo().await.context("opening a repo")?;
        let is_left_open = self.incidents.occurs(Incident::FinalizationOmitted);
        if !is_left_open {
            self.finalize(date).await?;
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
        if is_left_open {
            ensure_refused(self.open_day().await, "PREVIOUS_DAY_UNRESOLVED")?;
            self.finalize(date).await?;
        }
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
            let fen = parse_signed_fen(&instructions.totals.interbank_yuan)?;
            total_fen += fen;
            if fen >= 3 && self.incidents.occurs(Incident::SettlementPaidInParts) {
                bank.enter(self.today, fen / 3, Purpose::SettlementPart);
                bank.enter(self.today, fen - fen / 3, Purpose::SettlementPart);
            } else if fen != 0 {
                bank.enter(self.today, fen, Purpose::Settlement);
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
            ensure!(
                held == *expected,
                "bank {id} holds {held}, but the registry expects {expected}"
            );
            ensure!(ours.difference_yuan == "0.00", "a false difference: {ours:?}");
            outside.add_all(&bank.sub_ledgers);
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
