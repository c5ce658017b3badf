//! Decodes commands for settlement banks and cash.

use registry_ledger::{
    BankEntry, BankId, BankReference, Command, Confirmation, Fen, InstructionNumber, PaymentMatch,
    Reason, Rejection, TradeNumber, amount,
};
use registry_proto::registry::{
    self, AllocateSuspenseRequest, ChargeFeeRequest, ChargeTradingFeesRequest,
    ConfirmWithdrawalRequest, DepositRequest, DepositToSuspenseRequest, FundReserveRequest,
    OpenBankRequest, Payout, RejectWithdrawalRequest, RepayReserveRequest, ReportBalanceRequest,
    RequestWithdrawalRequest, ReserveUse, ReturnSuspenseRequest, ReturnTonnesRequest,
};

use super::{fields, messages};

pub(crate) fn open_bank(message: &OpenBankRequest) -> Result<Command, Rejection> {
    const FIELD: &str = "bank_id";
    if message.bank_id == 0 {
        return fields::missing(FIELD);
    }
    let bank = u16::try_from(message.bank_id)
        .ok()
        .filter(|id| (100..=999).contains(id))
        .map(BankId)
        .ok_or_else(|| {
            let message = messages::bank_id_out_of_range(message.bank_id);
            Rejection::new(Reason::OutOfRange, FIELD, message)
        })?;
    Ok(Command::OpenBank { bank, name: fields::text(&message.name, "name", fields::LINE_BYTES)? })
}

pub(crate) fn set_settlement_account(
    message: &registry::SetSettlementAccountRequest,
) -> Result<Command, Rejection> {
    Ok(Command::SetSettlementAccount {
        bank: fields::bank(message.bank_id, "bank_id")?,
        account: fields::line(&message.bank_account, "bank_account")?,
    })
}

pub(crate) fn deposit(message: &DepositRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    #[cfg(feature = "planted")]
    let amount = match crate::planted::is(crate::planted::Bug::SmallAmountsRaised) {
        true => amount.max(registry_ledger::Fen(100)),
        false => amount,
    };
    let account = fields::account(message.account_id, "account_id")?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let deposit = of_payment(&message.bank_reference, Command::Deposit { account, bank, amount })?;
    dated(message.bank_entry.as_ref(), bank, deposit)
}

pub(crate) fn request_withdrawal(message: &RequestWithdrawalRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    Ok(Command::RequestWithdrawal {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        amount,
    })
}

pub(crate) fn confirm_withdrawal(message: &ConfirmWithdrawalRequest) -> Result<Command, Rejection> {
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let withdrawal = fields::number(message.withdrawal_id, "withdrawal_id")?;
    dated(message.bank_entry.as_ref(), bank, Command::ConfirmWithdrawal { bank, withdrawal })
}

pub(crate) fn match_payment(message: &registry::MatchPaymentRequest) -> Result<Command, Rejection> {
    Ok(Command::MatchPayment(PaymentMatch {
        bank: fields::bank(message.bank_id, "bank_id")?,
        booked_reference: BankReference::parse_field(
            &message.booked_reference,
            "booked_reference",
        )?,
        amount: positive(&message.amount_yuan)?,
        reference: BankReference::parse(&message.bank_reference)?,
        bank_date: fields::date(&message.bank_date, "bank_date")?,
    }))
}

pub(crate) fn confirm_instruction(
    message: &registry::ConfirmInstructionRequest,
) -> Result<Command, Rejection> {
    let Some(number) = InstructionNumber::parse(&message.instruction_number) else {
        let message = messages::invalid_instruction_number();
        return Err(Rejection::new(Reason::Malformed, "instruction_number", message));
    };
    Ok(Command::ConfirmInstruction(Confirmation {
        bank: fields::bank(message.bank_id, "bank_id")?,
        number,
        amount: amount::parse_yuan(&message.amount_yuan, "amount_yuan")?,
        reference: BankReference::parse(&message.bank_reference)?,
        bank_date: fields::date(&message.bank_date, "bank_date")?,
    }))
}

pub(crate) fn reject_withdrawal(message: &RejectWithdrawalRequest) -> Result<Command, Rejection> {
    Ok(Command::RejectWithdrawal {
        bank: fields::bank(message.bank_id, "bank_id")?,
        withdrawal: fields::number(message.withdrawal_id, "withdrawal_id")?,
        reason: fields::line(&message.reason, "reason")?,
    })
}

pub(crate) fn charge_fee(message: &ChargeFeeRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    Ok(Command::ChargeFee {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        amount,
        document: fields::line(&message.document, "document")?,
    })
}

pub(crate) fn deposit_to_suspense(
    message: &DepositToSuspenseRequest,
) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let reference = fields::line(&message.reference, "reference")?;
    let deposit = Command::DepositToSuspense { bank, amount, reference };
    dated(message.bank_entry.as_ref(), bank, of_payment(&message.bank_reference, deposit)?)
}

pub(crate) fn allocate_suspense(message: &AllocateSuspenseRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let account = fields::account(message.account_id, "account_id")?;
    let document = fields::line(&message.document, "document")?;
    let allocation = Command::AllocateSuspense { bank, account, amount, document };
    of_payment(&message.bank_reference, allocation)
}

pub(crate) fn return_suspense(message: &ReturnSuspenseRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let document = fields::line(&message.document, "document")?;
    of_payment(&message.bank_reference, Command::ReturnSuspense { bank, amount, document })
}

pub(crate) fn fund_reserve(message: &FundReserveRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let document = fields::line(&message.document, "document")?;
    let funding = Command::FundReserve { bank, amount, document };
    dated(message.bank_entry.as_ref(), bank, of_payment(&message.bank_reference, funding)?)
}

pub(crate) fn reserve_use(message: &ReserveUse) -> Result<Command, Rejection> {
    Ok(Command::UseReserve {
        date: fields::date(&message.date, "date")?,
        number: TradeNumber(fields::number(message.trade_number, "trade_number")?),
        document: fields::line(&message.document, "document")?,
    })
}

pub(crate) fn repay_reserve(message: &RepayReserveRequest) -> Result<Command, Rejection> {
    let amount = positive(&message.amount_yuan)?;
    Ok(Command::RepayReserve {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        amount,
    })
}

pub(crate) fn report_balance(message: &ReportBalanceRequest) -> Result<Command, Rejection> {
    const BALANCE: &str = "balance_yuan";
    let balance = amount::parse_yuan(&message.balance_yuan, BALANCE)?;
    if balance.0 < 0 {
        let message = messages::figure_negative(BALANCE, &message.balance_yuan);
        return Err(Rejection::new(Reason::OutOfRange, BALANCE, message));
    }
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let as_of = fields::date(&message.as_of_date, "as_of_date")?;
    Ok(Command::ReportBalance { bank, as_of, balance })
}

/// Attaches the bank's payment reference to the `booking` command, if the request has a reference.
fn of_payment(reference: &str, booking: Command) -> Result<Command, Rejection> {
    if reference.is_empty() {
        return Ok(booking);
    }
    let reference = BankReference::parse(reference)?;
    Ok(Command::Payment { reference, booking: Box::new(booking) })
}

/// Attaches the bank's own date and account to the `booking` command, if the request has them.
fn dated(
    entry: Option<&registry::BankEntry>,
    bank: BankId,
    booking: Command,
) -> Result<Command, Rejection> {
    let Some(entry) = entry else { return Ok(booking) };
    let date = fields::date(&entry.date, "bank_entry.date")?;
    let account = match entry.account.as_str() {
        "" => String::new(),
        account => fields::line(account, "bank_entry.account")?,
    };
    Ok(Command::Dated { at_bank: BankEntry { bank, date, account }, booking: Box::new(booking) })
}

/// Parses `amount_yuan`, which must be greater than zero.
pub(super) fn positive(text: &str) -> Result<Fen, Rejection> {
    const FIELD: &str = "amount_yuan";
    let amount = amount::parse_yuan(text, FIELD)?;
    if amount.0 <= 0 {
        return fields::not_positive(FIELD, text);
    }
    Ok(amount)
}

pub(crate) fn charge_trading_fees(
    message: &ChargeTradingFeesRequest,
) -> Result<Command, Rejection> {
    Ok(Command::ChargeTradingFees {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        through: fields::date(&message.through_date, "through_date")?,
    })
}

pub(crate) fn return_tonnes(message: &ReturnTonnesRequest) -> Result<Command, Rejection> {
    Ok(Command::ReturnTonnes {
        account: fields::account(message.account_id, "account_id")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
    })
}

pub(crate) fn payout(order: &Payout) -> Result<Command, Rejection> {
    Ok(Command::PayOut {
        bank: fields::bank(order.bank_id, "bank_id")?,
        from_reserve: order.from_reserve,
        amount: positive(&order.amount_yuan)?,
        document: fields::line(&order.document, "document")?,
    })
}
