//! Alarm about a settlement bank that holds less money than the registry's books require.

use registry_ledger::amount::format_yuan;
use registry_ledger::{Fen, Ledger};

use super::{Alarm, Code};

/// Returns an alarm for each bank whose latest report is below the books on the report's date.
pub(super) fn of(ledger: &Ledger) -> Vec<Alarm> {
    let short = ledger.banks().into_iter().filter_map(|bank| {
        let missing = Fen(0).checked_sub(bank.difference()?).filter(|missing| missing.0 > 0)?;
        let (bank, date, yuan) = (bank.id.0, bank.reported?.as_of, format_yuan(missing));
        let text = format!(
            "bank {bank} reported {yuan} yuan less than the registry's books for {date}: \
             withdrawals at that bank may not be covered"
        );
        Some(Alarm::new(Code::BankShort, text))
    });
    short.collect()
}
