//! Audits a firm's consent that lets a bank see its obligations, its emission intensity or its
//! encumbrances. Only the firm can give it, and only for a limited time.

use crate::books::Books;
use crate::controls::actors::by_firm;
use crate::finding::{CheckResult, between, label, same};
use crate::journal::code::beijing_days;
use crate::journal::event::{Event, EventKind};

const MAX_DAYS_AHEAD: i64 = 1_096;

pub(crate) fn check_consent(event: &Event, books: &Books) -> CheckResult {
    let (EventKind::ConsentSet { account, bank, until }
    | EventKind::SearchConsentSet { account, bank, until }
    | EventKind::IntensityConsentSet { account, bank, until }) = event.what
    else {
        return Ok(());
    };
    books.account(account)?;
    by_firm(event, account)?;
    same(label!("whether bank {bank} was admitted"), true, books.banks.contains_key(&bank))?;
    let ahead = until.map_or(0, |until| until.days() - beijing_days(event.ledger_time_ms));
    between("number of days until the consent expires", (0, MAX_DAYS_AHEAD), ahead)
}
