//! The assignment of accounts to provinces.

use super::{Compliance, ComplianceEvent, ProvinceCode, messages, record};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, AccountKind};
use crate::base::validation::text;
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::account::Account;

impl Ledger {
    pub(crate) fn assign_province(
        &mut self,
        account: AccountId,
        province: ProvinceCode,
        document: &str,
    ) -> Result<Receipt, Rejection> {
        const FIELD: &str = "account_id";
        let kind = self.known_account(account, FIELD)?.kind;
        text::check_line(document, "document")?;
        let own = self.compliance.books.own_accounts.get(&province).copied();
        match kind {
            AccountKind::Emitter => {}
            AccountKind::Province if own.is_none_or(|own| own == account) => {}
            AccountKind::Province => {
                let message = messages::province_taken(province, own.map_or(0, |own| own.0));
                return Err(Rejection::new(Reason::ProvinceTaken, "province", message));
            }
            AccountKind::Person => {
                let message = messages::not_an_emitter(account.0);
                return Err(Rejection::new(Reason::AccountKind, FIELD, message));
            }
            AccountKind::Institution => {
                let message = messages::institution_has_no_province(account.0);
                return Err(Rejection::new(Reason::AccountKind, FIELD, message));
            }
        }

        if let Some(former) = self.province_of(account).filter(|former| *former != province)
            && !self.replays(OldRule::UndatedReports)
        {
            self.put(record::FormerProvince(account, former.code().into()), self.next_event());
        }
        let marked = self.mark(record::Province(account));
        self.compliance.books.open(&marked).put_province(account, province, kind);
        let document = document.to_owned();
        self.record(ComplianceEvent::ProvinceAssigned { account, province, document }, Vec::new());
        Ok(Receipt::Done)
    }

    pub(crate) fn known_account(&self, id: AccountId, field: &str) -> Result<&Account, Rejection> {
        self.known_balances(id, field)?;
        self.account_at(id).ok_or_else(|| {
            Rejection::new(Reason::UnknownAccount, field, messages::unknown_account(id.0))
        })
    }

    pub(super) fn own_account(&self, province: ProvinceCode) -> Result<AccountId, Rejection> {
        self.compliance.books.own_accounts.get(&province).copied().ok_or_else(|| {
            let message = messages::province_without_account(province);
            Rejection::new(Reason::ProvinceMissing, "province", message)
        })
    }

    /// Returns the province of an account, and rejects an account that has none.
    pub(super) fn known_province_of(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<ProvinceCode, Rejection> {
        self.known_account(account, field)?;
        self.compliance.books.provinces.get(&account).copied().ok_or_else(|| {
            let message = messages::province_missing(account.0);
            Rejection::new(Reason::ProvinceMissing, field, message)
        })
    }

    /// Returns the province of an emitter's account, and rejects any other kind of account.
    pub(crate) fn province_of_firm(
        &self,
        account: AccountId,
        field: &str,
    ) -> Result<ProvinceCode, Rejection> {
        if self.known_account(account, field)?.kind != AccountKind::Emitter {
            let message = messages::not_an_emitter(account.0);
            return Err(Rejection::new(Reason::AccountKind, field, message));
        }
        self.known_province_of(account, field)
    }

    /// Checks that the firm belongs to `province`.
    pub(super) fn check_own_firm(
        &self,
        province: ProvinceCode,
        account: AccountId,
    ) -> Result<(), Rejection> {
        let of = self.province_of_firm(account, "account_id")?;
        same_province(account, of, province)
    }
}

pub(super) fn same_province(
    account: AccountId,
    of: ProvinceCode,
    asking: ProvinceCode,
) -> Result<(), Rejection> {
    if of == asking {
        return Ok(());
    }
    let message = messages::other_province(account.0, of, asking);
    Err(Rejection::new(Reason::OtherProvince, "province", message))
}

impl Compliance {
    /// Records an account's province and updates the indexes.
    pub(super) fn put_province(
        &mut self,
        account: AccountId,
        province: ProvinceCode,
        kind: AccountKind,
    ) {
        let before = self.provinces.get(&account).copied();
        self.change_obligations(account, &self.obligation_years(), |all| {
            all.provinces.insert(account, province);
        });
        if kind == AccountKind::Province {
            if let Some(before) = before {
                self.own_accounts.remove(&before);
            }
            self.own_accounts.insert(province, account);
            return;
        }
        if let Some(firms) = before.and_then(|before| self.firms.get_mut(&before)) {
            firms.remove(&account);
        }
        self.firms.entry(province).or_default().insert(account);
    }
}
