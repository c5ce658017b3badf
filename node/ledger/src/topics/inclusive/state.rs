//! The ledger's state of personal carbon credits. It takes about 40 bytes of memory per account.

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hasher as _};

use hashbrown::HashTable;

use super::queries::VoucherFilter;
use super::record;
use super::types::{
    Grams, InclusiveAccountId, OwnerId, PlatformId, PlatformView, Voucher, VoucherId, VoucherStatus,
};
use crate::base::collections::number_index::NumberIndex;
use crate::base::collections::numbered::Numbered;
use crate::base::encoding::codec::Problem;
use crate::base::types::{BankId, LedgerTime};
use crate::records::RecordKey;
use crate::store::{Entries, Evictable, TYPICAL_RECORD_BYTES, Table, evicts_ended_entries};

/// A person's account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PersonAccount {
    pub(crate) owner: OwnerId,
    pub(crate) balance: Grams,
    pub(crate) platform: PlatformId,
    /// The latest stored batch that credited the account, or 0 if there is none.
    pub(crate) last_batch: u32,
}

const _: () = assert!(size_of::<PersonAccount>() == 32);

/// A carbon inclusion platform.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Platform {
    pub(crate) name: String,
    pub(crate) quota: Grams,
    pub(crate) credited: Grams,
    pub(crate) burned: Grams,
    pub(crate) accounts: u32,
    pub(crate) last_batch: u64,
}

/// All platforms, personal accounts and vouchers, with their indexes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Inclusive {
    pub(crate) accounts: Numbered<PersonAccount>,
    pub(crate) platforms: Numbered<Platform>,
    pub(crate) vouchers: Entries<Voucher>,
    /// Index of account numbers by platform and user's pseudonym.
    by_owner: HashTable<u32>,
    /// Index of open vouchers by expiry time.
    due: BTreeSet<(LedgerTime, VoucherId)>,
    /// Index of all vouchers by bank, platform and status.
    by_class: NumberIndex<VoucherClass>,
}

/// The fields by which vouchers can be filtered.
type VoucherClass = (BankId, PlatformId, VoucherStatus);

impl Voucher {
    fn class(&self) -> VoucherClass {
        (self.bank, self.platform, self.status)
    }
}

impl Evictable for Voucher {
    fn key(number: u64) -> Vec<u8> {
        let id = VoucherId(u32::try_from(number).unwrap_or(u32::MAX));
        RecordKey::from(record::Voucher(id)).to_bytes()
    }

    fn number(&self) -> u64 {
        self.id.0.into()
    }

    fn has_ended(&self) -> bool {
        self.status != VoucherStatus::Issued
    }
}

impl Inclusive {
    pub(crate) fn platform_ids(&self) -> impl Iterator<Item = PlatformId> + use<> {
        self.platforms.numbers_after(0).filter_map(|number| number.try_into().ok().map(PlatformId))
    }

    pub(crate) fn account(&self, id: InclusiveAccountId) -> Option<&PersonAccount> {
        self.accounts.get(id.0)
    }

    /// Returns a voucher with any status. An ended voucher may have to be read from the disk.
    pub(crate) fn voucher(&self, id: VoucherId) -> Option<Voucher> {
        self.vouchers.get(id.0.into()).map(Cow::into_owned)
    }

    pub(crate) fn platform(&self, id: PlatformId) -> Option<&Platform> {
        self.platforms.get(id.0.into())
    }

    /// Finds a platform by name. A linear search suffices, because there are few platforms.
    pub(crate) fn platform_named(&self, name: &str) -> Option<PlatformId> {
        self.platform_ids().find(|id| self.platform(*id).is_some_and(|it| it.name == name))
    }

    pub(crate) fn view(&self, id: PlatformId) -> Option<PlatformView> {
        let platform = self.platform(id)?;
        Some(PlatformView {
            id,
            name: platform.name.clone(),
            quota: platform.quota,
            credited: platform.credited,
            burned: platform.burned,
            accounts: platform.accounts,
            last_batch: platform.last_batch,
        })
    }

    /// Returns the personal account of a platform's user.
    pub(crate) fn account_of(
        &self,
        platform: PlatformId,
        owner: OwnerId,
    ) -> Option<InclusiveAccountId> {
        let is_it = |number: &u32| key_of(&self.accounts, *number) == Some((platform, owner));
        self.by_owner.find(hash((platform, owner)), is_it).copied().map(InclusiveAccountId)
    }

    /// Returns the open vouchers, ordered by expiry time.
    pub(crate) fn due(&self) -> &BTreeSet<(LedgerTime, VoucherId)> {
        &self.due
    }

    /// Returns whether the index lists a voucher under its bank, platform and status.
    pub(super) fn is_indexed(&self, voucher: &Voucher) -> bool {
        self.by_class.contains(voucher.class(), voucher.number())
    }

    /// Iterates over the numbers of the matching vouchers after `after`, in order.
    pub(super) fn matching(&self, filter: VoucherFilter, after: u32) -> impl Iterator<Item = u64> {
        let (first, last) = filter.bank.map_or((BankId(0), BankId(u16::MAX)), |bank| (bank, bank));
        let first = (first, PlatformId(0), VoucherStatus::Issued);
        let last = (last, PlatformId(u16::MAX), VoucherStatus::Expired);
        let classes = self.by_class.keys(first..=last).filter(move |(_, platform, status)| {
            filter.platform.is_none_or(|wanted| wanted == *platform)
                && filter.status.is_none_or(|wanted| wanted == *status)
        });
        self.by_class.after(classes, after.into())
    }
}

/// Each new personal account gets the next number. Accounts are never removed.
impl Table<record::InclusiveAccount> for Inclusive {
    type Value = PersonAccount;
    const EXPECTED_BYTES: usize = TYPICAL_RECORD_BYTES / 2;

    fn get(
        &self,
        record::InclusiveAccount(id): record::InclusiveAccount,
    ) -> Option<&PersonAccount> {
        self.account(id)
    }

    fn put(
        &mut self,
        record::InclusiveAccount(id): record::InclusiveAccount,
        account: PersonAccount,
    ) {
        self.accounts.push(id.0, account);
        let accounts = &self.accounts;
        let rehash = |number: &u32| key_of(accounts, *number).map_or(0, hash);
        let key = (account.platform, account.owner);
        self.by_owner.insert_unique(hash(key), id.0, rehash);
    }

    fn keys(&self) -> impl Iterator<Item = record::InclusiveAccount> {
        let numbers = self.accounts.numbers_after(0);
        numbers.map(|number| record::InclusiveAccount(InclusiveAccountId(number)))
    }

    fn change(
        &mut self,
        record::InclusiveAccount(id): record::InclusiveAccount,
        change: impl FnOnce(&mut PersonAccount),
    ) {
        if let Some(account) = self.accounts.get_mut(id.0) {
            change(account);
        }
    }

    fn load(
        &mut self,
        key: record::InclusiveAccount,
        account: PersonAccount,
    ) -> Result<(), Problem> {
        self.accounts.numbers().check_next(key.0.0.into(), "account")?;
        if let Some(other) = self.account_of(account.platform, account.owner) {
            return Err(crate::diagnostic!("its person already has account {}", other.0));
        }
        self.put(key, account);
        Ok(())
    }
}

impl Table<record::Voucher> for Inclusive {
    type Value = Voucher;

    evicts_ended_entries!(vouchers, record::Voucher, |key| key.0.0.into());

    fn get(&self, record::Voucher(id): record::Voucher) -> Option<&Voucher> {
        self.vouchers.get_open(id.0.into())
    }

    fn fetch(&self, record::Voucher(id): record::Voucher) -> Option<Cow<'_, Voucher>> {
        self.vouchers.get(id.0.into())
    }

    /// Adds the voucher with the next number, or updates an existing voucher.
    fn put(&mut self, record::Voucher(id): record::Voucher, voucher: Voucher) {
        if let Some(before) = self.vouchers.put(voucher) {
            self.due.remove(&(before.expires_at, id));
            self.by_class.remove(before.class(), before.number());
        }
        self.by_class.insert(voucher.class(), voucher.number());
        if voucher.status == VoucherStatus::Issued {
            self.due.insert((voucher.expires_at, id));
        }
    }

    fn keys(&self) -> impl Iterator<Item = record::Voucher> {
        let numbers = self.vouchers.numbers_after(0).filter_map(|number| number.try_into().ok());
        numbers.map(|number| record::Voucher(VoucherId(number)))
    }

    fn load(&mut self, key: record::Voucher, voucher: Voucher) -> Result<(), Problem> {
        self.vouchers.numbers().check_next(key.0.0.into(), "voucher")?;
        if voucher.id != key.0 {
            return Err(crate::diagnostic!("is voucher {}", voucher.id.0));
        }
        self.put(key, voucher);
        Ok(())
    }
}

impl Table<record::InclusivePlatform> for Inclusive {
    type Value = Platform;

    fn get(&self, record::InclusivePlatform(id): record::InclusivePlatform) -> Option<&Platform> {
        self.platform(id)
    }

    /// Admits the platform with the next number.
    fn put(&mut self, key: record::InclusivePlatform, platform: Platform) {
        self.platforms.push(key.0.0.into(), platform);
    }

    fn keys(&self) -> impl Iterator<Item = record::InclusivePlatform> {
        self.platform_ids().map(record::InclusivePlatform)
    }

    fn change(
        &mut self,
        record::InclusivePlatform(id): record::InclusivePlatform,
        change: impl FnOnce(&mut Platform),
    ) {
        if let Some(platform) = self.platforms.get_mut(id.0.into()) {
            change(platform);
        }
    }

    fn load(&mut self, key: record::InclusivePlatform, platform: Platform) -> Result<(), Problem> {
        self.platforms.numbers().check_next(key.0.0.into(), "platform")?;
        self.put(key, platform);
        Ok(())
    }
}

fn key_of(accounts: &Numbered<PersonAccount>, number: u32) -> Option<(PlatformId, OwnerId)> {
    let account = accounts.get(number)?;
    Some((account.platform, account.owner))
}

/// Hashes a platform and pseudonym without a random seed, so the result is the same on every node.
/// Nothing depends on the table's iteration order.
fn hash((platform, owner): (PlatformId, OwnerId)) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(&owner.0);
    hasher.write_u16(platform.0);
    hasher.finish()
}
