//! The industry sectors of a firm. They determine how much it may be pre-allocated and the base
//! quantity that it may carry over.

use super::{ComplianceEvent, Sector, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;

impl Ledger {
    /// Returns a firm's sectors, sorted. The list is empty if no sectors are recorded for the firm.
    #[must_use]
    pub fn sectors_of(&self, account: AccountId) -> &[Sector] {
        self.compliance.sectors.get(&account).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn set_sectors(
        &mut self,
        account: AccountId,
        sectors: &[Sector],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        if self.known_account(account, "account_id")?.kind != AccountKind::Emitter {
            let message = messages::not_an_emitter(account.0);
            return Err(Rejection::new(Reason::AccountKind, "account_id", message));
        }
        if sectors.is_empty() {
            return Err(Rejection::new(
                Reason::FieldMissing,
                "sectors",
                messages::sectors_missing(),
            ));
        }
        text::check_line(document, "document")?;

        let mut sectors = sectors.to_vec();
        sectors.sort_unstable();
        sectors.dedup();
        self.put(record::Sectors(account), sectors.clone());
        let what = ComplianceEvent::SectorsSet { account, sectors, document: document.to_owned() };
        Ok(self.record_decision(what, Vec::new()))
    }
}
