//! Alarm about a settlement bank that holds less money than the registry's books require.

use registry_ledger::{Fen, Ledger};

use super::{Alarm, Code, messages};

/// Returns an alarm for each bank whose latest report is below the books on the report's date.
pub(super) fn of(ledger: &Ledger) -> Vec<Alarm> {
    let short = ledger.banks().into_iter().filter_map(|bank| {
        let missing = Fen(0).checked_sub(bank.difference()?).filter(|missing| missing.0 > 0)?;
        let date = bank.reported?.as_of;
        Some(Alarm::new(Code::BankShort, messages::bank_short(bank.id.0, missing, date)))
    });
    short.collect()
}
