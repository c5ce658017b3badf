//! The events of court freezes. `PledgeService` lists the freezes, and `ControlService` orders them.

use crate::services::encode::events::events;

events! {
    FreezeEvent;

    FreezeExpirySet {
        freeze_id: freeze, account_id: account, expires_on_date: expires_on, document: document
    };
    FreezeQueued {
        freeze_id: freeze, account_id: account, queued_tco2e: quantity, queued_yuan: amount
    };
    FreezeAdvanced { freeze_id: freeze, account_id: account };
    FreezeExpired { freeze_id: freeze, account_id: account, stayed: stayed };
    FrozenMoneyPaid {
        freeze_id: freeze, account_id: account, payee: payee, document: document,
        document_sha256: document_sha256
    };
    WithdrawalHeld { withdrawal_id: withdrawal, account_id: account, bank_id: bank };
    WithdrawalResumed { withdrawal_id: withdrawal, account_id: account, bank_id: bank };
    Frozen {
        freeze_id: freeze, account_id: account, what: target, court: court, document: document,
        stayed: stayed
    };
    FreezeLifted { freeze_id: freeze, account_id: account, document: document, stayed: stayed };
    FreezeExecuted {
        freeze_id: freeze, account_id: account, document: document, document_sha256: document_sha256
    };
}
