//! The ledger's commands and their dispatch.

mod facts;
pub(crate) mod messages;

use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, AccountKind, BankId, Date, Fen, FreePosition, InstrumentCode, Price, ProposalId,
    Quantity, Trade, TradeNumber,
};
use crate::entry::{Chunk, Entry, Genesis, Manifest, OpeningBooks};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::cash::{BankEntry, BankReference, Confirmation};
use crate::topics::cluster::ClusterCommand;
use crate::topics::compliance::{
    CarryOverCommand, ComplianceCommand, FileCommand, OffsetCommand, ProvinceCode,
};
use crate::topics::controls::ControlsCommand;
use crate::topics::controls::maker_checker::Approval;
use crate::topics::emissions::EmissionsCommand;
use crate::topics::freeze::FreezeCommand;
use crate::topics::holder::HolderCommand;
use crate::topics::inclusive::InclusiveCommand;
use crate::topics::lock::LockCommand;
use crate::topics::parameters::Setting;
use crate::topics::pledge::{DisclosureCommand, PledgeCommand, PledgeProductCommand};
use crate::topics::pre_trade::PreTradeCommand;
use crate::topics::proof::ProofCommand;
use crate::topics::query::publication::EarlierTotals;
use crate::topics::repo::RepoCommand;
use crate::topics::roster::RosterCommand;
use crate::topics::settlement::auction::AuctionNotice;

/// A command that a client or the leader submits to the ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Bootstraps the cluster. Every other command is rejected until this one is applied.
    Genesis(Genesis),
    /// Opens the account of a legal entity.
    OpenAccount {
        /// The unified social credit code, exactly as the client sent it.
        uscc: String,
        /// Legal name, 1 to 200 bytes.
        name: String,
        kind: AccountKind,
    },
    /// Changes the name or credit code of an account's holder. Needs a checker.
    ChangeAccount {
        account: AccountId,
        /// The new name, 1 to 200 bytes, or `None` to keep the current name.
        name: Option<String>,
        /// The new credit code, exactly as the client sent it, or `None` to keep the current code.
        uscc: Option<String>,
        /// Reference of the holder's new business licence, 1 to 200 bytes.
        document: String,
    },
    /// Atomically opens many accounts with their opening balances. Needs a checker: see
    /// [`Command::Propose`].
    LoadAccounts {
        /// 1 to 8,192 accounts. They are numbered in this order.
        books: Vec<OpeningBooks>,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Moves allowances between an account's registered position and its trading position (划转).
    MoveHolding {
        account: AccountId,
        instrument: InstrumentCode,
        /// The position that the allowances leave. If it is the registered position, they move to
        /// the trading position, and vice versa.
        from: FreePosition,
        /// The quantity, greater than 0.
        quantity: Quantity,
    },
    /// Admits a settlement bank.
    OpenBank {
        /// The bank's three-digit interbank code.
        bank: BankId,
        /// The bank's name, 1 to 200 bytes.
        name: String,
    },
    /// Credits money that arrived at a bank for an account.
    Deposit {
        account: AccountId,
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
    },
    /// Books a payment, or moves it out of suspense, under the reference that its bank gave it.
    ///
    /// It wraps [`Command::Deposit`], [`Command::DepositToSuspense`], [`Command::FundReserve`],
    /// [`Command::AllocateSuspense`] or [`Command::ReturnSuspense`].
    Payment {
        /// The bank's reference. Each reference can be booked only once per bank.
        reference: BankReference,
        /// The command that books or moves the money.
        booking: Box<Command>,
    },
    /// Books money that entered or left a bank, with the bank's own date.
    ///
    /// It wraps [`Command::ConfirmWithdrawal`], or a booking of incoming money with or without its
    /// [`Command::Payment`].
    Dated {
        /// Where the bank's books have the payment.
        at_bank: BankEntry,
        /// The command that books the money.
        booking: Box<Command>,
    },
    /// Registers an instrument.
    RegisterInstrument {
        instrument: InstrumentCode,
        /// The price from which the first day's price limits are computed, greater than 0.
        reference_price: Price,
    },
    /// Issues allowances into an account's registered position.
    Issue {
        /// The receiving account.
        account: AccountId,
        instrument: InstrumentCode,
        /// The quantity, greater than 0.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Replaces the list of holidays (at most 400).
    SetHolidays(Vec<Date>),
    /// Opens a settlement day.
    OpenDay {
        date: Date,
        /// The time allowed for top-ups after delivery, in milliseconds, greater than 0.
        topup_window_ms: i64,
    },
    /// Atomically accepts the next chunk of the day's trades.
    SubmitTrades(Chunk),
    /// Ends the submission of a day's trades, and compares them with the exchange's manifest.
    SubmitManifest {
        date: Date,
        /// The exchange's summary of the trades that it sent.
        manifest: Manifest,
    },
    /// Computes the net obligations of every account and bank.
    ClearDay(Date),
    /// Compares the exchange's clearing result with the registry's.
    ConfirmClearing {
        date: Date,
        /// The hash of the clearing as the exchange computed it.
        clearing_sha256: [u8; 32],
    },
    /// Replaces or voids one trade of a disputed day.
    AmendTrade {
        date: Date,
        number: TradeNumber,
        /// The new content, which must have the same trade number. `None` voids the trade.
        replacement: Option<Trade>,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Delivers the next trades in the order of acceptance.
    DeliverTrades {
        date: Date,
        /// The sequence number of the first trade to deliver, counted from 1. It must not skip a
        /// trade that has not been processed yet.
        from_sequence: u64,
        /// The maximum number of trades to deliver.
        max_trades: u32,
    },
    /// Retries the delivery of held trades.
    RetryHeld {
        date: Date,
        /// The numbers of 1 to 1,000 trades.
        numbers: Vec<TradeNumber>,
    },
    /// Marks held trades as failed after the top-up deadline.
    FailHeld {
        date: Date,
        /// The numbers of 1 to 1,000 trades.
        numbers: Vec<TradeNumber>,
    },
    /// Records that the day's statements were sent to its participants.
    IssueStatements(Date),
    /// Records an account holder's written objection to its statement.
    RaiseObjection {
        date: Date,
        account: AccountId,
        /// The objection, 1 to 1,000 bytes.
        text: String,
    },
    /// Records the registry's resolution of an objection.
    ResolveObjection {
        date: Date,
        account: AccountId,
        /// The resolution, 1 to 1,000 bytes.
        resolution: String,
    },
    /// Finalizes the settlement day, after which its trades and their statuses cannot change.
    FinalizeDay(Date),
    /// Suspends a settlement day.
    SuspendDay(Date),
    /// Resumes a suspended settlement day.
    ResumeDay(Date),
    /// Settles one trade of an open day immediately, or rejects it.
    SettleTrade { date: Date, trade: Trade },
    /// Proposes a command that needs a checker.
    Propose {
        /// The command in its wire encoding, 1 byte to 1 MiB.
        content: Vec<u8>,
        /// How long the proposal can be approved, in milliseconds. From 1 ms to 30 days.
        time_to_live_ms: i64,
    },
    /// The checker approves a proposal, which executes its command.
    Approve(Approval),
    /// The checker declines a proposal.
    Decline {
        proposal: ProposalId,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// The maker withdraws a proposal.
    WithdrawProposal(ProposalId),
    /// Processes deadlines that have passed, such as those of proposals and offers. The leader
    /// proposes it automatically.
    ExpireDue,
    /// Requests a withdrawal, and reserves the money until the bank has paid it out.
    RequestWithdrawal {
        account: AccountId,
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
    },
    /// The bank confirms that it has paid out a withdrawal.
    ConfirmWithdrawal {
        /// The bank at which the withdrawal was requested.
        bank: BankId,
        withdrawal: u64,
    },
    /// The bank refuses to pay out a withdrawal.
    RejectWithdrawal {
        /// The bank at which the withdrawal was requested.
        bank: BankId,
        withdrawal: u64,
        /// The reason, 1 to 200 bytes.
        reason: String,
    },
    /// Charges an account a fee.
    ChargeFee {
        account: AccountId,
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
        /// Reference of the tariff or the bill, 1 to 200 bytes.
        document: String,
    },
    /// Books money whose owner is unknown into suspense.
    DepositToSuspense {
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
        /// The bank's description of the payment, 1 to 200 bytes.
        reference: String,
    },
    /// Allocates money in suspense to its owner.
    AllocateSuspense {
        bank: BankId,
        account: AccountId,
        /// The amount, greater than 0.
        amount: Fen,
        /// Reference of the document that identifies the money's owner, 1 to 200 bytes.
        document: String,
    },
    /// Returns money in suspense to its sender.
    ReturnSuspense {
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Adds money to the settlement risk reserve at a bank.
    FundReserve {
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Uses the reserve's money to deliver a trade that is held because the buyer is short of cash.
    UseReserve {
        date: Date,
        number: TradeNumber,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// An account repays money that the reserve paid on its behalf.
    RepayReserve {
        account: AccountId,
        bank: BankId,
        /// The amount, greater than 0.
        amount: Fen,
    },
    /// A pledge command.
    Pledge(PledgeCommand),
    /// A command that changes the cluster topology.
    Cluster(ClusterCommand),
    /// A court freeze command. Needs a checker.
    Freeze(FreezeCommand),
    /// Sets the last day on which an instrument can be used for compliance obligations.
    SetUsableUntil {
        instrument: InstrumentCode,
        /// The last usable day, or `None` for no limit.
        usable_until: Option<Date>,
    },
    /// A bank reports the balance that it holds.
    ReportBalance {
        bank: BankId,
        /// The date of the balance. The bank held this amount at the end of that day.
        as_of: Date,
        /// The balance, 0 or more.
        balance: Fen,
    },
    /// A command about a compliance year's obligations.
    Compliance(ComplianceCommand),
    /// A command about personal carbon credits (碳普惠), which platforms record for individuals.
    Inclusive(InclusiveCommand),
    /// Sets a parameter's value from a given day. Needs a checker.
    SetParameter {
        setting: Setting,
        /// The first day on which the value applies. `None` means the earliest day for which the
        /// parameter can still be changed, which is today or later.
        valid_from: Option<Date>,
        /// Reference of the authority's notice, 1 to 200 bytes.
        document: String,
    },
    /// A repo command.
    Repo(RepoCommand),
    /// A command that changes an account's status or settings, such as restricting or closing it.
    /// Needs a checker.
    Holder(HolderCommand),
    /// A command about offsets (certified reductions) that are held in another registry.
    Offset(OffsetCommand),
    /// A command about a carry-over application.
    CarryOver(CarryOverCommand),
    /// A command about allowances that are locked for a clearing house.
    Lock(LockCommand),
    /// Records the notice of an auction. A provincial authority's auction needs a checker.
    AnnounceAuction {
        notice: Box<AuctionNotice>,
        /// The selling province, if the seller is a provincial authority.
        province: Option<ProvinceCode>,
    },
    /// Sets the previous close, from which the price limits are computed, for an instrument that
    /// resumes trading after a break. Needs a checker.
    SetPreviousClose { date: Date, instrument: InstrumentCode, price: Price, document: String },
    /// Records the trading totals from before the first settlement day. Needs a checker.
    SetEarlierTotals(Box<EarlierTotals>),
    /// A firm allows a bank to see its emissions until a date, or withdraws that consent.
    SetConsent { account: AccountId, bank: BankId, until: Option<Date> },
    /// A seller returns allowances that the reserve delivered on its behalf.
    ReturnTonnes { account: AccountId, instrument: InstrumentCode, quantity: Quantity },
    /// Charges an account's trading fees for all settlement days up to and including `through`.
    /// Those days must be finalized.
    ChargeTradingFees { account: AccountId, bank: BankId, through: Date },
    /// Pays collected fees, or money from the reserve, out of the market. Needs a checker.
    PayOut { bank: BankId, from_reserve: bool, amount: Fen, document: String },
    /// A command about log checkpoints, proof certificates or participants' signatures.
    Proof(ProofCommand),
    /// A financial-control command, such as the correction of a wrong booking. Needs a checker.
    Controls(ControlsCommand),
    /// A command that reserves or releases assets for orders at the exchange.
    PreTrade(PreTradeCommand),
    /// A command about a compliance file.
    File(FileCommand),
    /// A command about emission figures.
    Emissions(EmissionsCommand),
    /// A command about an undertaking to pledge, or about the insurer of a pledge.
    PledgeProduct(PledgeProductCommand),
    /// A command that lets a bank read a firm's encumbrances or a pledge.
    Disclosure(DisclosureCommand),
    /// A command about the persons who act for a participant.
    Roster(RosterCommand),
    /// Opens the next trading day at the exchange's request.
    OpenNextDay(Date),
    /// Confirms a day's clearing, and leaves the day's remaining steps to the ledger.
    SettleDay { date: Date, clearing_sha256: [u8; 32] },
    /// Records that a bank has made or received a payment between banks.
    ConfirmInstruction(Confirmation),
    /// Records that a bank statement lists a payment that was booked by hand.
    MatchPayment(crate::topics::cash::PaymentMatch),
    /// Registers or replaces a bank's settlement account.
    SetSettlementAccount { bank: BankId, account: String },
}

impl Ledger {
    /// Executes `command`, which is either the log entry's own command or the proposed command that
    /// the entry approves.
    pub(crate) fn execute_command(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        self.attribute_events(entry);
        if let Command::Genesis(genesis) = command {
            return self.found(genesis);
        }
        if self.genesis().is_none() {
            return Err(Rejection::new(Reason::NotBootstrapped, "", messages::not_bootstrapped()));
        }
        self.execute_within_limits(entry, command)
    }

    /// Calls the handler of a command.
    pub(crate) fn dispatch(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        match command {
            Command::Genesis(genesis) => self.found(genesis),
            Command::OpenAccount { uscc, name, kind } => self.open_account(uscc, name, *kind),
            Command::ChangeAccount { account, name, uscc, document } => {
                self.change_account(*account, name.as_deref(), uscc.as_deref(), document)
            }
            Command::LoadAccounts { books, document } => self.load_accounts(books, document),
            Command::MoveHolding { account, instrument, from, quantity } => {
                self.move_holding(*account, *instrument, *from, *quantity)
            }
            Command::OpenBank { bank, name } => self.open_bank(*bank, name),
            Command::Deposit { account, bank, amount } => self.deposit(*account, *bank, *amount),
            Command::Payment { reference, booking } => self.book_payment(entry, reference, booking),
            Command::Dated { at_bank, booking } => {
                self.book_with_bank_date(entry, at_bank, booking)
            }
            Command::RegisterInstrument { instrument, reference_price } => {
                self.register_instrument(*instrument, *reference_price)
            }
            Command::Issue { account, instrument, quantity, document } => {
                self.issue(*account, *instrument, *quantity, document)
            }
            Command::SetParameter { setting, valid_from, document } => {
                self.set_parameter(setting, *valid_from, document)
            }
            Command::SetHolidays(dates) => self.set_holidays(dates),
            Command::OpenDay { date, topup_window_ms } => self.open_day(*date, *topup_window_ms),
            Command::OpenNextDay(date) => self.open_next_day(*date),
            Command::SettleDay { date, clearing_sha256 } => self.settle_day(*date, clearing_sha256),
            Command::ConfirmInstruction(confirmation) => self.confirm_instruction(confirmation),
            Command::MatchPayment(of) => self.match_payment(of),
            Command::SetSettlementAccount { bank, account } => {
                self.set_settlement_account(*bank, account)
            }
            Command::SubmitTrades(chunk) => self.submit_trades(chunk),
            Command::SubmitManifest { date, manifest } => self.submit_manifest(*date, manifest),
            Command::ClearDay(date) => self.clear_day(*date),
            Command::ConfirmClearing { date, clearing_sha256 } => {
                self.confirm_clearing(*date, clearing_sha256)
            }
            Command::AmendTrade { date, number, replacement, reason } => {
                self.amend_trade(*date, *number, replacement.as_ref(), reason)
            }
            Command::DeliverTrades { date, from_sequence, max_trades } => {
                self.deliver_trades(*date, *from_sequence, *max_trades)
            }
            Command::RetryHeld { date, numbers } => self.retry_held(*date, numbers),
            Command::FailHeld { date, numbers } => self.fail_held(*date, numbers),
            Command::IssueStatements(date) => self.issue_statements(*date),
            Command::RaiseObjection { date, account, text } => {
                self.raise_objection(*date, *account, text)
            }
            Command::ResolveObjection { date, account, resolution } => {
                self.resolve_objection(*date, *account, resolution)
            }
            Command::FinalizeDay(date) => self.finalize_day(*date),
            Command::SuspendDay(date) => self.suspend_day(*date),
            Command::ResumeDay(date) => self.resume_day(*date),
            Command::SettleTrade { date, trade } => {
                self.settle_trade(*date, trade, entry.log_index)
            }
            Command::Propose { content, time_to_live_ms } => {
                self.propose(entry, content, *time_to_live_ms)
            }
            Command::Approve(approval) => self.approve(entry, approval),
            Command::Decline { proposal, reason } => self.decline(&entry.actor, *proposal, reason),
            Command::WithdrawProposal(proposal) => self.withdraw_proposal(&entry.actor, *proposal),
            Command::ExpireDue => self.expire_due(),
            Command::RequestWithdrawal { account, bank, amount } => {
                self.request_withdrawal(*account, *bank, *amount)
            }
            Command::ConfirmWithdrawal { bank, withdrawal } => {
                self.confirm_withdrawal(*bank, *withdrawal)
            }
            Command::RejectWithdrawal { bank, withdrawal, reason } => {
                self.reject_withdrawal(*bank, *withdrawal, reason)
            }
            Command::ChargeFee { account, bank, amount, document } => {
                self.charge_fee(*account, *bank, *amount, document)
            }
            Command::DepositToSuspense { bank, amount, reference } => {
                self.deposit_to_suspense(*bank, *amount, reference)
            }
            Command::AllocateSuspense { bank, account, amount, document } => {
                self.allocate_suspense(*bank, *account, *amount, document)
            }
            Command::ReturnSuspense { bank, amount, document } => {
                self.return_suspense(*bank, *amount, document)
            }
            Command::FundReserve { bank, amount, document } => {
                self.fund_reserve(*bank, *amount, document)
            }
            Command::UseReserve { date, number, document } => {
                self.use_reserve(*date, *number, document)
            }
            Command::RepayReserve { account, bank, amount } => {
                self.repay_reserve(*account, *bank, *amount)
            }
            Command::Pledge(command) => self.execute_pledge_command(entry, command),
            Command::Freeze(command) => self.execute_freeze_command(command),
            Command::SetUsableUntil { instrument, usable_until } => {
                self.set_usable_until(*instrument, *usable_until)
            }
            Command::ReportBalance { bank, as_of, balance } => {
                self.report_balance(&entry.actor, *bank, *as_of, *balance)
            }
            Command::Compliance(command) => self.execute_compliance_command(command),
            Command::Inclusive(command) => self.execute_inclusive_command(command),
            Command::Repo(command) => self.execute_repo_command(command),
            Command::Holder(command) => self.execute_holder_command(entry, command),
            Command::Cluster(command) => self.execute_cluster_command(command),
            Command::Offset(command) => self.execute_offset_command(command),
            Command::CarryOver(command) => self.execute_carry_over_command(command),
            Command::Lock(command) => self.execute_lock_command(command),
            Command::Proof(command) => self.execute_proof_command(entry, command),
            Command::Controls(command) => self.execute_controls_command(entry, command),
            Command::PreTrade(command) => self.execute_pre_trade_command(command),
            Command::File(command) => self.execute_file_command(&entry.actor, command),
            Command::Emissions(command) => self.execute_emissions_command(command),
            Command::Disclosure(command) => self.execute_disclosure_command(&entry.actor, command),
            Command::Roster(command) => self.execute_roster_command(&entry.actor, command),
            Command::PledgeProduct(command) => {
                self.execute_pledge_product_command(&entry.actor, command)
            }
            Command::AnnounceAuction { notice, province } => {
                self.announce_auction(notice, *province)
            }
            Command::SetPreviousClose { date, instrument, price, document } => {
                self.set_previous_close(*date, *instrument, *price, document)
            }
            Command::SetEarlierTotals(totals) => self.set_earlier_totals(totals),
            Command::SetConsent { account, bank, until } => {
                self.set_consent(*account, *bank, *until)
            }
            Command::ReturnTonnes { account, instrument, quantity } => {
                self.return_tonnes(*account, *instrument, *quantity)
            }
            Command::ChargeTradingFees { account, bank, through } => {
                self.charge_trading_fees(*account, *bank, *through)
            }
            Command::PayOut { bank, from_reserve, amount, document } => {
                self.pay_out(*bank, *from_reserve, *amount, document)
            }
        }
    }
}
