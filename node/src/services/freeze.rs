//! The events of court freezes. `PledgeService` lists the freezes, and `ControlService` orders them.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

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

readers! {
    FreezeEvent for reader;

    reader.holds(account) =>
        Frozen { freeze target account court document stayed }
        FreezeLifted { freeze account document stayed }
        FreezeExpired { freeze account stayed }
        FreezeExpirySet { freeze account expires_on document }
        FreezeQueued { freeze account quantity amount };
    true =>
        FreezeAdvanced { freeze account }
        FreezeExecuted { freeze account document document_sha256 }
        FrozenMoneyPaid { freeze account payee document document_sha256 }
        WithdrawalHeld { withdrawal account bank }
        WithdrawalResumed { withdrawal account bank };
}
