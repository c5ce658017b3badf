//! Converts the events of the topic `cash` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    CashEvent;

    CoverSecured {
        date: date, trade_number: trade, account_id: account, bank_id: bank, repay_by_date: repay_by
    };
    SecurityReleased { account_id: account, bank_id: bank };
    SecurityTaken { account_id: account, bank_id: bank, claim_yuan: claim, document: document };
    ProceedsLocked {
        date: date, trade_number: trade, account_id: account, bank_id: bank, instrument: instrument,
        repay_by_date: repay_by
    };
    ProceedsUnlocked { account_id: account, bank_id: bank, instrument: instrument };
    LockedProceedsTaken {
        account_id: account, bank_id: bank, instrument: instrument, owed_tco2e: owed,
        document: document
    };
    BankOpened { bank_id: bank, name: name };
    Deposited {};
    WithdrawalRequested { withdrawal_id: withdrawal };
    WithdrawalConfirmed { withdrawal_id: withdrawal };
    WithdrawalRejected { withdrawal_id: withdrawal, reason: reason };
    FeeCharged { document: document };
    SuspenseDeposited { reference: reference };
    SuspenseAllocated { document: document };
    SuspenseReturned { document: document };
    ReserveFunded { document: document };
    ReserveUsed { date: date, trade_number: trade, claim_yuan: claim, document: document };
    ReserveRepaid { claim_yuan: claim };
    BalanceReported { bank_id: bank, as_of_date: as_of, balance_yuan: balance };
    PaymentReferenced { bank_id: bank, bank_reference: reference };
    PaymentDated { bank_id: bank, bank_date: date, bank_account: account, amount_yuan: amount };
    SettlementAccountSet { bank_id: bank, bank_account: account };
    InstructionConfirmed {
        bank_id: bank, date: date, trade_number: trade, amount_yuan: amount,
        bank_reference: reference, bank_date: bank_date
    };
    PaymentMatched {
        bank_id: bank, booking_event: event, account_id: account, amount_yuan: amount,
        booked_reference: booked_reference, bank_reference: reference, bank_date: bank_date
    };
    PaidOut { document: document };
    TradingFeesCharged { account_id: account, through_date: through, fee_yuan: fee };
    WithdrawalReopened { withdrawal_id: withdrawal, account_id: account, bank_id: bank };
    TradingFeesAdjusted { account_id: account, amount_yuan: amount };
}

readers! {
    CashEvent for reader;

    true =>
        Deposited {} WithdrawalRequested { withdrawal } WithdrawalConfirmed { withdrawal }
        WithdrawalRejected { withdrawal reason } FeeCharged { document }
        WithdrawalReopened { withdrawal account bank } SuspenseAllocated { document }
        ReserveUsed { date trade claim document } ReserveRepaid { claim }
        TradingFeesCharged { account through fee } TradingFeesAdjusted { account amount };
    !reader.is_firm() =>
        BankOpened { bank name } SuspenseDeposited { reference } PaidOut { document }
        SuspenseReturned { document } ReserveFunded { document }
        BalanceReported { bank as_of balance } PaymentReferenced { bank reference }
        PaymentDated { bank date account amount } SettlementAccountSet { bank account }
        PaymentMatched { bank event account amount booked_reference reference bank_date }
        InstructionConfirmed { bank date trade amount reference bank_date };
    reader.holds(account) || reader.is_bank(bank) =>
        CoverSecured { date trade account bank repay_by } SecurityReleased { account bank }
        SecurityTaken { account bank claim document }
        ProceedsLocked { date trade account bank instrument repay_by }
        ProceedsUnlocked { account bank instrument };
    reader.holds(account) => LockedProceedsTaken { account bank instrument owed document };
}
