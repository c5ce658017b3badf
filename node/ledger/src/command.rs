//! Everything that can be asked of the ledger, what carries it out, and what needs a
//! checker.

use crate::cash::BankReference;
use crate::cluster::ClusterCommand;
use crate::compliance::{CarryOverCommand, ComplianceCommand, OffsetCommand, ProvinceCode};
use crate::control::Approval;
use crate::controls::ControlsCommand;
use crate::entry::{Chunk, Entry, Genesis, Manifest, OpeningBooks};
use crate::freeze::FreezeCommand;
use crate::holder::HolderCommand;
use crate::inclusive::InclusiveCommand;
use crate::ledger::Ledger;
use crate::lock::LockCommand;
use crate::parameters::Setting;
use crate::pledge::PledgeCommand;
use crate::proof::ProofCommand;
use crate::publication::EarlierTotals;
use crate::receipt::Receipt;
use crate::rejection::{Reason, Rejection};
use crate::repo::RepoCommand;
use crate::settlement::auction::AuctionNotice;
use crate::types::{
    AccountId, AccountKind, BankId, Date, Fen, FreePosition, InstrumentCode, Price, ProposalId,
    Quantity, Trade, TradeNumber,
};

/// Everything a client or a leader can ask of the ledger.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// First command of a cluster's life; everything else is refused before it.
    Genesis(Genesis),
    /// Opens the account of a legal entity.
    OpenAccount {
        /// Unified social credit code, as sent.
        uscc: String,
        /// Legal name, 1 to 200 bytes.
        name: String,
        kind: AccountKind,
    },
    /// Another name or credit code of an account's holder; needs a checker.
    ChangeAccount {
        account: AccountId,
        /// 1 to 200 bytes; none when it stays.
        name: Option<String>,
        /// As sent; none when it stays.
        uscc: Option<String>,
        /// Reference of the new licence, 1 to 200 bytes.
        document: String,
    },
    /// Opens many accounts with what each holds, all or none; needs a checker,
    /// as do issuance, suspension and resumption: see [`Command::Propose`].
    LoadAccounts {
        /// 1 to 8,192 accounts, in the order of their numbers.
        books: Vec<OpeningBooks>,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Moves allowances between the two free positions of one account (划转).
    MoveHolding {
        account: AccountId,
        instrument: InstrumentCode,
        /// The other position receives.
        from: FreePosition,
        /// How much, > 0.
        quantity: Quantity,
    },
    /// Admits a settlement bank.
    OpenBank {
        /// Its interbank category code.
        bank: BankId,
        /// 1 to 200 bytes.
        name: String,
    },
    /// Credits money that arrived at a bank for an account.
    Deposit {
        account: AccountId,
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
    },
    /// Books a payment, or moves what it brought, under the reference of its bank: see
    /// [`Command::Deposit`], [`Command::DepositToSuspense`], [`Command::FundReserve`],
    /// [`Command::AllocateSuspense`] and [`Command::ReturnSuspense`].
    Payment {
        /// One reference is booked once at one bank.
        reference: BankReference,
        /// What is done with the money.
        booking: Box<Command>,
    },
    /// Makes an instrument known.
    RegisterInstrument {
        instrument: InstrumentCode,
        /// Base of the first day's price limits, > 0.
        reference_price: Price,
    },
    /// Creates units in an account's registered position.
    Issue {
        /// Who receives.
        account: AccountId,
        instrument: InstrumentCode,
        /// How much, > 0.
        quantity: Quantity,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Replaces the list of holidays (at most 400).
    SetHolidays(Vec<Date>),
    /// Opens a settlement day.
    OpenDay {
        date: Date,
        /// Time for top-ups after delivery, ms, > 0.
        topup_window_ms: i64,
    },
    /// Takes the next chunk of the day's trades, all or none.
    SubmitTrades(Chunk),
    /// Closes the day's stream.
    SubmitManifest {
        date: Date,
        /// What the exchange sent.
        manifest: Manifest,
    },
    /// Computes what every entity and bank owes.
    ClearDay(Date),
    /// The exchange's view of the clearing.
    ConfirmClearing {
        date: Date,
        /// Its own hash of the clearing.
        clearing_sha256: [u8; 32],
    },
    /// While disputed: replaces or voids one trade.
    AmendTrade {
        date: Date,
        number: TradeNumber,
        /// `None` voids it; otherwise the same number with other content.
        replacement: Option<Trade>,
        /// 1 to 200 bytes.
        reason: String,
    },
    /// Delivers the next trades in the order of acceptance.
    DeliverTrades {
        date: Date,
        /// First trade, from 1; never beyond the day's cursor.
        from_sequence: u64,
        /// At most so many.
        max_trades: u32,
    },
    /// Tries held trades again.
    RetryHeld {
        date: Date,
        /// Which trades, 1 to 1,000.
        numbers: Vec<TradeNumber>,
    },
    /// Ends held trades after the deadline.
    FailHeld {
        date: Date,
        /// Which trades, 1 to 1,000.
        numbers: Vec<TradeNumber>,
    },
    /// Statements were sent to the day's entities.
    IssueStatements(Date),
    /// An entity objects to its statement in writing.
    RaiseObjection {
        date: Date,
        account: AccountId,
        /// 1 to 1,000 bytes.
        text: String,
    },
    /// The registry answers an objection.
    ResolveObjection {
        date: Date,
        account: AccountId,
        /// 1 to 1,000 bytes.
        resolution: String,
    },
    /// Makes the day final.
    FinalizeDay(Date),
    /// Stops a day.
    SuspendDay(Date),
    /// Ends a suspension.
    ResumeDay(Date),
    /// One trade of an open day, delivered at once or refused.
    SettleTrade { date: Date, trade: Trade },
    /// Asks for a command that needs a checker.
    Propose {
        /// The command in the bytes of the wire, 1 byte to 1 MiB.
        content: Vec<u8>,
        /// How long it may be approved, ms, 1 to 30 days.
        time_to_live_ms: i64,
    },
    /// The checker's yes: carries out what was proposed.
    Approve(Approval),
    /// The checker's no.
    Decline {
        proposal: ProposalId,
        /// 1 to 200 bytes.
        reason: String,
    },
    /// The maker takes a proposal back.
    WithdrawProposal(ProposalId),
    /// Ends what has had its time; proposed by a leader itself.
    ExpireDue,
    /// Sets money of an account aside until the bank has paid it out.
    RequestWithdrawal {
        account: AccountId,
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
    },
    /// The bank has paid a withdrawal out.
    ConfirmWithdrawal {
        /// The bank that was asked.
        bank: BankId,
        withdrawal: u64,
    },
    /// The bank does not pay a withdrawal out.
    RejectWithdrawal {
        /// The bank that was asked.
        bank: BankId,
        withdrawal: u64,
        /// 1 to 200 bytes.
        reason: String,
    },
    /// Takes a fee from an account.
    ChargeFee {
        account: AccountId,
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
        /// Reference of the tariff or the bill, 1 to 200 bytes.
        document: String,
    },
    /// Takes in money whose owner is not known.
    DepositToSuspense {
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
        /// What the bank says of the payment, 1 to 200 bytes.
        reference: String,
    },
    /// Gives money in suspense to its owner.
    AllocateSuspense {
        bank: BankId,
        account: AccountId,
        /// How much, > 0.
        amount: Fen,
        /// Reference of the finding, 1 to 200 bytes.
        document: String,
    },
    /// Sends money in suspense back where it came from.
    ReturnSuspense {
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Fills the settlement risk reserve of a bank up.
    FundReserve {
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// Delivers a trade that is held for cash with the reserve's money.
    UseReserve {
        date: Date,
        number: TradeNumber,
        /// Reference of the decision, 1 to 200 bytes.
        document: String,
    },
    /// An account pays back what the reserve paid for it.
    RepayReserve {
        account: AccountId,
        bank: BankId,
        /// How much, > 0.
        amount: Fen,
    },
    /// About pledges.
    Pledge(PledgeCommand),
    /// About the cluster that keeps this ledger.
    Cluster(ClusterCommand),
    /// About freezes by courts; needs a checker.
    Freeze(FreezeCommand),
    /// Until when an instrument can meet obligations; `None` when that is open.
    SetUsableUntil {
        instrument: InstrumentCode,
        /// The last day.
        usable_until: Option<Date>,
    },
    /// A bank says what it holds.
    ReportBalance {
        bank: BankId,
        /// At the end of which day.
        as_of: Date,
        /// How much, >= 0.
        balance: Fen,
    },
    /// What is asked for around a year's obligations.
    Compliance(ComplianceCommand),
    /// About the inclusive-platform instrument.
    Inclusive(InclusiveCommand),
    /// Gives a parameter a value from a day on; needs a checker.
    SetParameter {
        setting: Setting,
        /// `None` for today, or the first later day that is not decided yet.
        valid_from: Option<Date>,
        /// Reference of the authority's notice, 1 to 200 bytes.
        document: String,
    },
    /// About repos.
    Repo(RepoCommand),
    /// About an account's life; needs a checker.
    Holder(HolderCommand),
    /// About certified reductions that another registry keeps.
    Offset(OffsetCommand),
    /// About a carry-over by application.
    CarryOver(CarryOverCommand),
    /// About tonnes locked for a clearing house.
    Lock(LockCommand),
    /// Enters an auction's notice; an authority's needs a checker.
    AnnounceAuction {
        notice: Box<AuctionNotice>,
        /// The authority that sells, if one does.
        province: Option<ProvinceCode>,
    },
    /// Gives an instrument that returns after a gap the base of its limits; needs a checker.
    SetPreviousClose { date: Date, instrument: InstrumentCode, price: Price, document: String },
    /// Enters what was traded before the first day; needs a checker.
    SetEarlierTotals(Box<EarlierTotals>),
    /// A firm lets a bank see its emissions until a day, or no longer.
    SetConsent { account: AccountId, bank: BankId, until: Option<Date> },
    /// A seller gives back what the reserve delivered for it.
    ReturnTonnes { account: AccountId, instrument: InstrumentCode, quantity: Quantity },
    /// Takes the fees for an account's trades up to a final day.
    ChargeTradingFees { account: AccountId, bank: BankId, through: Date },
    /// Pays fees, or money of the reserve, out of the market; needs a checker.
    PayOut { bank: BankId, from_reserve: bool, amount: Fen, document: String },
    /// About checkpoints, certificates and participants' signatures.
    Proof(ProofCommand),
    /// A correction, or an order of two officers; needs a checker.
    Controls(ControlsCommand),
}

impl Command {
    /// Whether it takes effect by an approval alone. Nothing on the wire leads to
    /// such a command but [`Command::Propose`], and an approval carries out no other.
    ///
    /// The node's table of operations says it too, but the ledger cannot know that table and
    /// must refuse by itself. A test of the node holds the two against each other.
    #[must_use]
    pub fn needs_checker(&self) -> bool {
        if let Self::Pledge(command) = self {
            return command.needs_checker();
        }
        if let Self::Cluster(command) = self {
            return command.needs_checker();
        }
        if let Self::Inclusive(command) = self {
            return command.needs_checker();
        }
        matches!(
            self,
            Self::LoadAccounts { .. }
                | Self::ChangeAccount { .. }
                | Self::SetParameter { .. }
                | Self::Issue { .. }
                | Self::UseReserve { .. }
                | Self::SuspendDay(_)
                | Self::ResumeDay(_)
                | Self::Freeze(_)
                | Self::Holder(_)
                | Self::AnnounceAuction { province: Some(_), .. }
                | Self::SetPreviousClose { .. }
                | Self::SetEarlierTotals(_)
                | Self::PayOut { .. }
                | Self::Controls(_)
        ) || matches!(self, Self::CarryOver(command) if command.needs_checker())
            || matches!(self, Self::Compliance(command) if command.needs_checker())
            || matches!(self, Self::Proof(command) if command.needs_checker())
    }
}

impl Ledger {
    /// Carries out the entry's command, or the one that it approves.
    pub(crate) fn carry_out(
        &mut self,
        entry: &Entry,
        command: &Command,
    ) -> Result<Receipt, Rejection> {
        self.attribute_events(entry);
        if let Command::Genesis(genesis) = command {
            return self.found(genesis);
        }
        if self.genesis.is_none() {
            return Err(Rejection::new(
                Reason::NotBootstrapped,
                "",
                "the cluster has no genesis yet; bootstrap it first",
            ));
        }
        self.carry_out_within_limits(entry, command)
    }

    /// Hands a command to its rule.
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
                self.propose(&entry.actor, content, *time_to_live_ms)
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
            Command::Pledge(command) => self.carry_out_pledge(entry, command),
            Command::Freeze(command) => self.carry_out_freeze(command),
            Command::SetUsableUntil { instrument, usable_until } => {
                self.set_usable_until(*instrument, *usable_until)
            }
            Command::ReportBalance { bank, as_of, balance } => {
                self.report_balance(&entry.actor, *bank, *as_of, *balance)
            }
            Command::Compliance(command) => self.carry_out_compliance(command),
            Command::Inclusive(command) => self.carry_out_inclusive(command),
            Command::Repo(command) => self.carry_out_repo(command),
            Command::Holder(command) => self.carry_out_holder(entry, command),
            Command::Cluster(command) => self.carry_out_cluster(command),
            Command::Offset(command) => self.carry_out_offset(command),
            Command::CarryOver(command) => self.carry_out_carry_over(command),
            Command::Lock(command) => self.carry_out_lock(command),
            Command::Proof(command) => self.carry_out_proof(entry, command),
            Command::Controls(command) => self.carry_out_controls(entry, command),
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
