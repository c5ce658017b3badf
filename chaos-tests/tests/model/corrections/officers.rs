//! The steps with which officers correct a booking, on a copy of the ledger.

use registry_chaos_tests::model::Model;
use registry_ledger::calendar::beijing_date;
use registry_ledger::journal::Event;
use registry_ledger::{
    AccountId, Approval, BankReference, BookingDetails, Command, ComplianceCommand,
    ControlsCommand, Date, DayState, Entry, Fen, InstrumentCode, Ledger, LedgerTime, MarketReceipt,
    ParameterName, Quantity, Receipt, Rejection, Reversible, Scope, Setting, StatusFilter,
    Succession, Trade, TradeNumber, TransferCause,
};

/// Longer than every top-up window and every party's own deadline.
const DEFAULT_DELAY_MS: i64 = 8 * 24 * 3_600_000;
/// More than the fees of any account in the workload.
const FEE_DEPOSIT: Fen = Fen(1_000_000_000_000_000);

fn document() -> String {
    "correction notice".to_owned()
}

pub(super) struct Officers {
    pub(super) ledger: Ledger,
    /// The mistaken entry. The corrections follow it in the log.
    entry: Entry,
}

impl Officers {
    pub(super) fn after(entry: &Entry, ledger: &Ledger) -> Self {
        let entry = Entry { request: None, command: Command::ExpireDue, ..entry.clone() };
        Self { ledger: ledger.clone(), entry }
    }

    fn send_as(&mut self, actor: &str, command: Command) -> Result<Receipt, Rejection> {
        self.entry.log_index += 1;
        (self.entry.actor, self.entry.command) = (actor.to_owned(), command);
        self.ledger.apply(&self.entry).outcome
    }

    fn send(&mut self, command: Command) -> Result<Receipt, Rejection> {
        self.send_as("registry/maker", command)
    }

    /// One officer proposes a command, and another officer approves it.
    pub(super) fn decide(&mut self, command: Command) -> Result<Receipt, Rejection> {
        let content = document().into_bytes();
        let propose = Command::Propose { content: content.clone(), time_to_live_ms: 1_000 };
        let Receipt::Proposed { proposal, content_sha256, .. } = self.send(propose)? else {
            panic!("a proposal has another receipt")
        };
        let content = Some((content, Box::new(command)));
        self.send_as(
            "registry/checker",
            Command::Approve(Approval { proposal, content_sha256, content }),
        )
    }

    /// Reverses the bookings among a command's events, with the figures that a node reads there.
    pub(super) fn reverse_bookings(&mut self, events: &[Event]) -> Result<(), Rejection> {
        for (place, booking) in events.iter().enumerate() {
            let Some(original) = Reversible::of(booking) else { continue };
            let (event, details) =
                (booking.ordinal, Box::new(BookingDetails::of(&events[place..])));
            let reversal =
                ControlsCommand::Reverse { event, original, details, document: document() };
            self.decide(Command::Controls(reversal))?;
        }
        Ok(())
    }

    /// Settles the rest of a day and issues its statements, because only then can a party object.
    /// Returns the receipts of the steps that may have settled trades.
    pub(super) fn finish_day(
        &mut self,
        date: Date,
        model: &Model,
    ) -> Result<Vec<Receipt>, Rejection> {
        if self.ledger.day(date).unwrap().state == DayState::Open {
            self.send(Command::SubmitManifest { date, manifest: model.manifest(date) })?;
            self.send(Command::ClearDay(date))?;
            let clearing_sha256 = self.ledger.clearing(date).unwrap().sha256;
            self.send(Command::ConfirmClearing { date, clearing_sha256 })?;
        }
        let mut receipts = vec![self.send(Command::DeliverTrades {
            date,
            from_sequence: 1,
            max_trades: 8_192,
        })?];
        let held = self.ledger.trades_after(date, Some(StatusFilter::Held), 0, usize::MAX).unwrap();
        if !held.is_empty() {
            self.await_defaults()?;
            let numbers = held.iter().map(|it| it.trade.number).collect();
            receipts.push(self.send(Command::FailHeld { date, numbers })?);
        }
        self.send(Command::IssueStatements(date))?;
        Ok(receipts)
    }

    /// Waits until every held trade can end. A planned change of the reserve's account is
    /// overridden, because lent allowances return to the account that is named at that time.
    /// Sellers keep their registered allowances, which a restored pledge may need.
    fn await_defaults(&mut self) -> Result<(), Rejection> {
        let (now, name) = (self.ledger.ledger_time(), ParameterName::ReserveAccount);
        let reserve =
            self.ledger.parameter(name, Scope::All, beijing_date(now).unwrap()).to_string();
        self.entry.proposed_at = LedgerTime(now.0 + DEFAULT_DELAY_MS);
        let later = beijing_date(self.entry.proposed_at).unwrap();
        for (name, value) in [
            (ParameterName::MustCover, "off"),
            (ParameterName::SellerCover, "reserve"),
            (name, &reserve),
        ] {
            if self.ledger.parameter(name, Scope::All, later).to_string() != value {
                let setting = Setting::parse(name, Scope::All, value).unwrap();
                self.decide(Command::SetParameter {
                    setting,
                    valid_from: None,
                    document: document(),
                })?;
            }
        }
        Ok(())
    }

    /// Finalizes a day, and reverses its trades after their buyers' objections, the last trade first.
    pub(super) fn reverse_trades(
        &mut self,
        date: Date,
        numbers: &[TradeNumber],
    ) -> Result<(), Rejection> {
        self.send(Command::FinalizeDay(date))?;
        let mut objectors = Vec::new();
        for number in numbers.iter().rev().copied() {
            let Trade { buyer: account, .. } = self.ledger.trade(date, number).unwrap().trade;
            if !objectors.contains(&account) {
                self.send(Command::RaiseObjection { date, account, text: document() })?;
                objectors.push(account);
            }
            let reversal = ControlsCommand::ReverseTrade { date, number, document: document() };
            self.decide(Command::Controls(reversal))?;
        }
        Ok(())
    }

    /// Measures an account's debt of trading fees by charging them. No query shows this debt.
    pub(super) fn charge_fees(
        &mut self,
        account: AccountId,
        through: Date,
    ) -> Result<Fen, Rejection> {
        let bank = self.ledger.banks()[0].id;
        let reference = BankReference::parse(&format!("fees of {}", account.0))?;
        let booking = Box::new(Command::Deposit { account, bank, amount: FEE_DEPOSIT });
        self.send_as(&format!("bank/{}", bank.0), Command::Payment { reference, booking })?;
        let receipt = self.send(Command::ChargeTradingFees { account, bank, through })?;
        if let Receipt::Market(receipt) = &receipt
            && let MarketReceipt::FeesCharged { fee, .. } = **receipt
        {
            return Ok(fee);
        }
        panic!("a charge of fees has the receipt {receipt:?}")
    }

    pub(super) fn transfer(
        &mut self,
        from: AccountId,
        to: AccountId,
        part: (InstrumentCode, Quantity),
    ) -> Result<Receipt, Rejection> {
        self.decide(Command::Compliance(ComplianceCommand::Transfer {
            cause: TransferCause::Court,
            from,
            to,
            part: Some(part),
            document: document(),
            document_sha256: [1; 32],
            succession: Succession::default(),
        }))
    }
}
