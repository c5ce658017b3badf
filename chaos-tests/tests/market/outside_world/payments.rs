//! Money that enters or leaves the market: deposits, withdrawals and suspense.

use anyhow::Result;
use registry_client::ClientError;
use registry_client::amount::format_fen;
use registry_client::proto::officer_order::Order;
use registry_client::proto::{
    AllocateSuspenseRequest, BankEntry, ConfirmWithdrawalRequest, DepositRequest,
    DepositToSuspenseRequest, FundReserveRequest, RejectWithdrawalRequest,
    RequestWithdrawalRequest, ReturnSuspenseRequest, ReversalKind, TakeProceedsRequest,
};
use time::Date;

use super::bank::{BANKS, Entry, Owner, Purpose, bank_of};
use super::incidents::Incident;
use super::registry::{DOCUMENT, TRADERS, ensure_refused};
use super::world::World;

const OPENING_FEN: i64 = 1_000_000_000;
/// The factor between yuan and 万元.
pub(super) const MISTYPED_FACTOR: i64 = 10_000;

/// Returns another trader at the same bank.
fn mistyped(account: u64) -> u64 {
    (account + 1) % TRADERS + 1
}

impl World {
    pub(super) async fn pay_in_opening_balances(&mut self) -> Result<()> {
        for account in 1..=TRADERS {
            self.pay(Owner::Firm(account), OPENING_FEN, Purpose::Deposit);
        }
        for bank_id in BANKS {
            let entry = self.pay(Owner::Reserve(bank_id), OPENING_FEN, Purpose::BookedByHand);
            let request = FundReserveRequest {
                bank_id,
                amount_yuan: format_fen(entry.fen),
                document: DOCUMENT.into(),
                bank_reference: entry.booking_reference(),
                ..Default::default()
            };
            self.registry.banks[&bank_id].fund_reserve(request).await?;
        }
        Ok(())
    }

    pub(super) async fn make_payments(&mut self) -> Result<()> {
        for bank in BANKS {
            self.receive_deposit(bank).await?;
            if self.incidents.occurs(Incident::PayerNamesNoAccount) {
                self.receive_anonymous_payment(bank).await?;
            }
            self.withdraw(bank).await?;
            self.take_proceeds(bank).await?;
        }
        for (entry, reference) in std::mem::take(&mut self.suspense) {
            Box::pin(self.clear_suspense(&entry, reference)).await?;
        }
        Ok(())
    }

    /// Makes a payment at the owner's bank, without telling the registry.
    fn pay(&mut self, owner: Owner, fen: i64, purpose: Purpose) -> Entry {
        let (today, bank) = (self.today, self.bank(owner.bank()));
        bank.sub_ledgers.add(owner, fen);
        let entry = bank.enter(today, fen, purpose);
        if let Owner::Firm(account) = owner {
            entry.account = Some(account);
        }
        entry.clone()
    }

    fn any_amount(&mut self) -> i64 {
        self.incidents.rng.between(100, 10_000_000)
    }

    fn any_trader(&mut self, bank: u32) -> u64 {
        let odd = 1 + 2 * self.incidents.rng.below(TRADERS / 2);
        odd + u64::from(bank_of(odd) != bank)
    }

    /// Pays in money that a firm needs before the statement arrives, and books it by hand.
    pub(super) async fn top_up(&mut self, account: u64, fen: i64) -> Result<Entry> {
        let entry = self.pay(Owner::Firm(account), fen, Purpose::BookedByHand);
        self.book_by_hand(&entry).await?;
        Ok(entry)
    }

    async fn receive_deposit(&mut self, bank: u32) -> Result<()> {
        let (account, fen) = (self.any_trader(bank), self.any_amount());
        let owner = Owner::Firm(account);
        if self.incidents.occurs(Incident::ReferenceInvented) {
            let mut entry = self.pay(owner, fen, Purpose::BookedUnderInventedReference);
            entry.reference.push_str("-2");
            self.book_by_hand(&entry).await?;
        } else if self.incidents.occurs(Incident::DepositAccountMistyped) {
            self.mistype((owner, fen), (Owner::Firm(mistyped(account)), fen)).await?;
        } else if self.incidents.occurs(Incident::DepositAmountMistyped) {
            self.mistype((owner, fen), (owner, fen * MISTYPED_FACTOR)).await?;
        } else if self.incidents.occurs(Incident::DepositRepeated) {
            let entry = self.top_up(account, fen).await?;
            ensure_refused(self.book_by_hand(&entry).await, "PAYMENT_BOOKED")?;
        } else {
            self.pay(owner, fen, Purpose::Deposit);
        }
        Ok(())
    }

    async fn receive_anonymous_payment(&mut self, bank: u32) -> Result<()> {
        let (owner, fen) = (Owner::Suspense(bank), self.any_amount());
        if self.incidents.occurs(Incident::SuspenseAmountMistyped) {
            return self.mistype((owner, fen), (owner, fen * MISTYPED_FACTOR)).await;
        }
        self.pay(owner, fen, Purpose::Anonymous);
        Ok(())
    }

    /// Receives a payment, and books it with another owner or amount. The import must notice that.
    async fn mistype(
        &mut self,
        (owner, fen): (Owner, i64),
        (typed_owner, typed_fen): (Owner, i64),
    ) -> Result<()> {
        let (kind, account) = match typed_owner {
            Owner::Firm(account) => (ReversalKind::Deposit, Some(account)),
            _ => (ReversalKind::SuspenseDeposit, None),
        };
        let reversal = self.registry.reversal_of_next(kind, typed_owner, typed_fen).await?;
        let mut entry = self.pay(owner, fen, Purpose::Mistyped(reversal));
        (entry.account, entry.fen) = (account, typed_fen);
        Ok(self.book_by_hand(&entry).await?)
    }

    /// A clerk states the bank's date only for an earlier day.
    fn bank_entry(&self, date: Date) -> Option<BankEntry> {
        (date < self.today).then(|| BankEntry { date: date.to_string(), ..Default::default() })
    }

    pub(super) async fn book_by_hand(&self, entry: &Entry) -> Result<(), ClientError> {
        let (bank_id, amount_yuan) = (entry.bank, format_fen(entry.fen));
        let (bank_reference, bank_entry) = (entry.booking_reference(), self.bank_entry(entry.date));
        let (bank, request_id) = (&self.registry.banks[&bank_id], String::new());
        if let Some(account_id) = entry.account {
            let request = DepositRequest {
                request_id,
                account_id,
                bank_id,
                amount_yuan,
                bank_reference,
                bank_entry,
            };
            return bank.deposit(request).await.map(drop);
        }
        let reference = "unknown payer".into();
        let request = DepositToSuspenseRequest {
            request_id,
            bank_id,
            amount_yuan,
            reference,
            bank_reference,
            bank_entry,
        };
        bank.deposit_to_suspense(request).await.map(drop)
    }

    async fn withdraw(&mut self, bank_id: u32) -> Result<()> {
        let (account_id, fen) = (self.any_trader(bank_id), self.any_amount());
        let (owner, amount_yuan) = (Owner::Firm(account_id), format_fen(fen));
        let request =
            RequestWithdrawalRequest { account_id, bank_id, amount_yuan, ..Default::default() };
        let reply = self.registry.firm(account_id).request_withdrawal(request).await;
        // Yesterday's report lacked the payment that has only just arrived.
        if self.bank(bank_id).entries.iter().any(|it| matches!(it.purpose, Purpose::Settlement(_)))
        {
            return ensure_refused(reply, "BANK_SHORT");
        }
        let withdrawal_id = reply?.withdrawal.unwrap_or_default().withdrawal_id;
        if self.incidents.occurs(Incident::ConfirmationOmitted) {
            self.pay(owner, -fen, Purpose::UnconfirmedWithdrawal(withdrawal_id));
        } else if self.incidents.occurs(Incident::WithdrawalWronglyConfirmed) {
            let reversal =
                self.registry.reversal_of_next(ReversalKind::Withdrawal, owner, fen).await?;
            self.confirm_withdrawal(bank_id, withdrawal_id, self.today).await?;
            self.unpaid_withdrawals.insert(bank_id, (withdrawal_id, reversal));
        } else {
            self.pay(owner, -fen, Purpose::Payout);
            self.confirm_withdrawal(bank_id, withdrawal_id, self.today).await?;
        }
        Ok(())
    }

    pub(super) async fn confirm_withdrawal(
        &self,
        bank_id: u32,
        withdrawal_id: u64,
        date: Date,
    ) -> Result<()> {
        let bank_entry = self.bank_entry(date);
        let request =
            ConfirmWithdrawalRequest { bank_id, withdrawal_id, bank_entry, ..Default::default() };
        self.registry.banks[&bank_id].confirm_withdrawal(request).await?;
        Ok(())
    }

    /// Reverses the confirmation of a withdrawal that the bank never paid, and rejects it.
    pub(super) async fn reject_unpaid_withdrawal(&mut self, bank_id: u32) -> Result<()> {
        let Some((withdrawal_id, reversal)) = self.unpaid_withdrawals.remove(&bank_id) else {
            return Ok(());
        };
        self.registry.reverse(reversal).await?;
        let reason = "the payee's account is closed".into();
        let request =
            RejectWithdrawalRequest { bank_id, withdrawal_id, reason, ..Default::default() };
        self.registry.banks[&bank_id].reject_withdrawal(request).await?;
        Ok(())
    }

    async fn take_proceeds(&mut self, bank_id: u32) -> Result<()> {
        let fen = self.money_of(Owner::Proceeds(bank_id));
        if fen > 0 {
            let request =
                TakeProceedsRequest { bank_id, amount_yuan: format_fen(fen), ..Default::default() };
            self.registry.banks[&bank_id].take_proceeds(request).await?;
            self.pay(Owner::Proceeds(bank_id), -fen, Purpose::Payout);
        }
        Ok(())
    }

    /// Returns a payment in suspense to its sender, or allocates it to its owner.
    async fn clear_suspense(&mut self, entry: &Entry, bank_reference: String) -> Result<()> {
        let (bank_id, fen) = (entry.bank, entry.fen);
        let (request_id, amount_yuan, document) = (String::new(), format_fen(fen), DOCUMENT.into());
        if self.incidents.occurs(Incident::SuspenseReturned) {
            self.pay(Owner::Suspense(bank_id), -fen, Purpose::Payout);
            let request = ReturnSuspenseRequest {
                request_id,
                bank_id,
                amount_yuan,
                document,
                bank_reference,
            };
            return Ok(self.registry.officers.order(Order::SuspenseReturn(request)).await?);
        }
        let account_id = self.any_trader(bank_id);
        let request = AllocateSuspenseRequest {
            request_id,
            bank_id,
            account_id,
            amount_yuan,
            document,
            bank_reference,
        };
        if self.incidents.occurs(Incident::AllocationMistyped) {
            let account_id = mistyped(account_id);
            let wrong = AllocateSuspenseRequest { account_id, ..request.clone() };
            let kind = ReversalKind::SuspenseAllocation;
            let reversal =
                self.registry.reversal_of_next(kind, Owner::Firm(account_id), fen).await?;
            self.registry.officers.order(Order::SuspenseAllocation(wrong)).await?;
            self.registry.reverse(reversal).await?;
        }
        self.bank(bank_id).sub_ledgers.transfer(
            Owner::Suspense(bank_id),
            Owner::Firm(account_id),
            fen,
        );
        Ok(self.registry.officers.order(Order::SuspenseAllocation(request)).await?)
    }
}
