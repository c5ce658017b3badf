//! The stored form and the invariants of platforms, personal accounts and vouchers.

use super::state::{PersonAccount, Platform};
use super::{Grams, InclusiveAccountId, InclusiveReceipt, PlatformView, Voucher, VoucherStatus};
use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::{Stored, stored_struct};
use crate::invariants::BrokenInvariant;
use crate::ledger::Ledger;

stored_struct!(Platform: name, quota, credited, burned, accounts, last_batch);
stored_struct!(PlatformView: id, name, quota, credited, burned, accounts, last_batch);
stored_struct!(
    Voucher: id, account, platform, bank, grams, status, issued_at, expires_at, closed_at
);

/// The last batch ends the record, and is left out if it is 0. An account that was credited only
/// before version 16 of the rules therefore keeps its bytes.
impl Stored for PersonAccount {
    fn write(&self, writer: &mut Writer) {
        (self.platform, (self.owner, self.balance)).write(writer);
        if self.last_batch != 0 {
            self.last_batch.write(writer);
        }
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        let (platform, (owner, balance)) = Stored::read(reader)?;
        let last_batch = match reader.is_empty() {
            true => 0,
            false => known(Some(u32::read(reader)?).filter(|it| *it != 0), "batch")?,
        };
        Ok(Self { owner, balance, platform, last_batch })
    }
}

impl InclusiveReceipt {
    /// Encodes the receipt. Its first byte is 60, 61 or 62, the tags that `Receipt` reserves for
    /// these three variants.
    pub(crate) fn write(&self, writer: &mut Writer) {
        match self {
            Self::Opened { first, count } => {
                writer.u8(60);
                first.write(writer);
                count.write(writer);
            }
            Self::Platform(platform) => {
                writer.u8(61);
                platform.write(writer);
            }
            Self::Voucher(voucher) => {
                writer.u8(62);
                voucher.write(writer);
            }
        }
    }

    pub(crate) fn read(reader: &mut Reader<'_>, tag: u8) -> Result<Self, Problem> {
        match tag {
            60 => Ok(Self::Opened { first: Stored::read(reader)?, count: Stored::read(reader)? }),
            61 => Ok(Self::Platform(Stored::read(reader)?)),
            62 => Ok(Self::Voucher(Stored::read(reader)?)),
            _ => known(None, "receipt"),
        }
    }
}

impl Ledger {
    /// Checks that each platform's total credits equal its users' balances plus the credits
    /// exchanged for vouchers, and do not exceed its quota.
    pub(crate) fn check_inclusive(&self) -> Result<(), BrokenInvariant> {
        let inclusive = &self.inclusive.books;
        let broken = |problem: String| Err(BrokenInvariant(problem));
        let mut sums = vec![(0_u32, 0_i128, 0_i128); inclusive.platforms.len()];
        for (number, account) in inclusive.accounts.iter() {
            let id = InclusiveAccountId(number);
            if account.balance.0 < 0
                || inclusive.account_of(account.platform, account.owner) != Some(id)
            {
                return broken(format!("account {number} of a person is {account:?}"));
            }
            let place = inclusive.platforms.numbers().index_of(account.platform.0.into());
            let Some((accounts, held, _)) = place.and_then(|place| sums.get_mut(place)) else {
                return broken(format!("account {number} is of platform {}", account.platform.0));
            };
            *accounts = accounts.saturating_add(1);
            *held = held.saturating_add(account.balance.0.into());
        }
        let mut open: usize = 0;
        for (number, voucher) in inclusive.vouchers.numbers_after(0).zip(inclusive.vouchers.iter())
        {
            let of = inclusive.account(voucher.account).map(|account| account.platform);
            let is_open = voucher.status == VoucherStatus::Issued;
            let listed = inclusive.due().contains(&(voucher.expires_at, voucher.id));
            let sound = u64::from(voucher.id.0) == number
                && of == Some(voucher.platform)
                && voucher.grams.0 > 0
                && voucher.grams.0.checked_rem(Grams::PER_FEN) == Some(0)
                && self.all_banks().get(voucher.bank).is_some()
                && inclusive.is_indexed(&voucher)
                && is_open == listed
                && is_open == voucher.closed_at.is_none();
            if !sound {
                return broken(format!("voucher {number} is {voucher:?}"));
            }
            open = open.saturating_add(is_open.into());
            let place = inclusive.platforms.numbers().index_of(voucher.platform.0.into());
            if let Some((.., burned)) = place.and_then(|place| sums.get_mut(place)) {
                *burned = burned.saturating_add(voucher.grams.0.into());
            }
        }
        if open != inclusive.due().len() {
            return broken(format!("{open} vouchers are open, {} are due", inclusive.due().len()));
        }
        for ((_, platform), (accounts, held, burned)) in inclusive.platforms.iter().zip(sums) {
            let credited = i128::from(platform.credited.0);
            let sound = platform.accounts == accounts
                && i128::from(platform.burned.0) == burned
                && credited == held.saturating_add(burned)
                && platform.credited <= platform.quota;
            if !sound {
                return broken(format!(
                    "platform {platform:?}, {accounts} accounts hold {held} g, {burned} g burned"
                ));
            }
        }
        Ok(())
    }
}
