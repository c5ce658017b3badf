//! The list of emitters. A row opens a missing account, assigns it to the province, and registers
//! its installations and its key for declarations.

use std::collections::BTreeSet;

use super::{FileHeader, FirmRow, RowResult};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind};
use crate::base::validation::text::comparable;
use crate::ledger::Ledger;
use crate::topics::compliance::{Sector, messages};
use crate::topics::emissions::{INSTALLATIONS_LIMIT, Installation};

impl Ledger {
    pub(super) fn check_emitter(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        known: Option<AccountId>,
    ) -> Result<RowResult, Rejection> {
        let Some(account) = known else {
            merged(&[], &row.installations)?;
            self.is_new_key(row, None)?;
            return Ok(RowResult { changes: true, ..RowResult::default() });
        };
        let holder = self.known_account(account, "uscc")?;
        // The message does not name the holder, because the account may not be the province's.
        if holder.kind != AccountKind::Emitter || comparable(&holder.name) != comparable(&row.name)
        {
            let message = messages::credit_code_of_other_account(&row.uscc);
            return Err(Rejection::new(Reason::AccountExists, "name", message));
        }
        let is_assigned = self.province_of(account).is_some();
        if is_assigned {
            self.check_own_firm(header.province, account)?;
        }
        let current = self.installations_of(account);
        let installations = merged(current, &row.installations)?;
        let changes = self.is_new_key(row, Some(account))?
            || !is_assigned
            || installations != current
            || self.sectors_with(account, &installations) != self.sectors_of(account);
        Ok(RowResult::of(account, changes))
    }

    pub(super) fn open_emitter(&mut self, row: &FirmRow) -> Result<AccountId, Rejection> {
        self.open_account(&row.uscc, &row.name, AccountKind::Emitter)?;
        Ok(AccountId(self.last_account()))
    }

    pub(super) fn apply_emitter(
        &mut self,
        header: &FileHeader,
        row: &FirmRow,
        account: AccountId,
    ) -> Result<(), Rejection> {
        if self.province_of(account).is_none() {
            self.assign_province(account, header.province, &header.document)?;
        }
        let installations = merged(self.installations_of(account), &row.installations)?;
        let sectors = self.sectors_with(account, &installations);
        self.set_installations(account, installations);
        if sectors != self.sectors_of(account) {
            self.set_sectors(account, &sectors, &header.document)?;
        }
        if let Some(key) = row.signing_key
            && self.is_new_key(row, Some(account))?
        {
            self.register_key(&key_holder(row, account), key, &header.document)?;
        }
        Ok(())
    }

    /// Returns a firm's recorded sectors together with the sectors of its installations.
    fn sectors_with(&self, account: AccountId, installations: &[Installation]) -> Vec<Sector> {
        let of_installations = installations.iter().map(|it| it.class.sector());
        let all: BTreeSet<_> =
            of_installations.chain(self.sectors_of(account).iter().copied()).collect();
        all.into_iter().collect()
    }

    /// Returns whether the row has a key that is not registered yet. Rejects a key that is revoked,
    /// or that belongs to somebody else.
    fn is_new_key(&self, row: &FirmRow, account: Option<AccountId>) -> Result<bool, Rejection> {
        let Some(known) = row.signing_key.and_then(|key| self.registered_key(&key)) else {
            return Ok(row.signing_key.is_some());
        };
        if known.revoked_event.is_none()
            && account.is_some_and(|it| known.holder == key_holder(row, it))
        {
            return Ok(false);
        }
        let message = messages::signing_key_unusable();
        Err(Rejection::new(Reason::KeyUsed, "signing_key", message))
    }
}

fn key_holder(row: &FirmRow, account: AccountId) -> String {
    match row.representative.as_str() {
        "" => format!("firm/{}", account.0),
        representative => format!("firm/{}-{representative}", account.0),
    }
}

/// Adds or changes the `listed` installations. An installation keeps the spelling under which it was
/// first registered, because declarations refer to it by name.
fn merged(
    current: &[Installation],
    listed: &[Installation],
) -> Result<Vec<Installation>, Rejection> {
    let mut all = current.to_vec();
    let names: Vec<String> = current.iter().map(|it| comparable(&it.name)).collect();
    let mut seen = BTreeSet::new();
    for installation in listed {
        installation.check()?;
        let name = comparable(&installation.name);
        match all.iter_mut().zip(&names).find(|(_, known)| **known == name) {
            Some((known, _)) => *known = Installation { name: known.name.clone(), ..*installation },
            None => all.push(installation.clone()),
        }
        if !seen.insert(name) {
            let message = messages::installation_repeated(&installation.name);
            return Err(Rejection::new(Reason::Malformed, "installation", message));
        }
    }
    if all.len() > INSTALLATIONS_LIMIT {
        let message = messages::too_many_installations(INSTALLATIONS_LIMIT);
        return Err(Rejection::new(Reason::TooLong, "installation", message));
    }
    Ok(all)
}
