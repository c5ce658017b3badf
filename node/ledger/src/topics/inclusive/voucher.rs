//! Vouchers: personal carbon credits that are permanently exchanged for a reduction of loan
//! interest at one bank.

use super::{
    Grams, InclusiveEvent, InclusiveReceipt, OwnerId, VOUCHER_LIFE_LIMIT_MS, Voucher, VoucherId,
    VoucherStatus, messages, positive_grams, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{BankId, LedgerTime};
use crate::base::validation::span;
use crate::ledger::Ledger;
use crate::topics::cluster::Series;
use crate::topics::holder::account::overflow;

/// Maximum number of vouchers that expire in one log entry, which bounds the entry's work.
const EXPIRED_PER_ENTRY: usize = 1_000;

impl Ledger {
    pub(super) fn issue_voucher(
        &mut self,
        platform: &str,
        owner: OwnerId,
        bank: BankId,
        grams: Grams,
        valid_for_ms: i64,
    ) -> Result<InclusiveReceipt, Rejection> {
        const FIELD: &str = "quantity_grams";
        let platform = self.known_platform(platform)?;
        let account = self.known_inclusive_account(platform, owner)?;
        self.known_bank(bank, "bank_id")?;
        positive_grams(grams, FIELD)?;
        check_whole_fen(grams)?;
        span::check(valid_for_ms, VOUCHER_LIFE_LIMIT_MS, "valid_for_ms")?;
        let before =
            self.inclusive.books.account(account).map_or(Grams(0), |account| account.balance);
        if before < grams {
            let message = messages::grams_short(before.0, grams.0);
            return Err(Rejection::new(Reason::InsufficientGrams, FIELD, message));
        }
        let balance = before.checked_sub(grams).ok_or_else(|| overflow(FIELD))?;
        let burned = self.inclusive.books.view(platform).and_then(|p| p.burned.checked_add(grams));
        let burned = burned.ok_or_else(|| overflow(FIELD))?;
        let next = u32::try_from(self.next_number(Series::Voucher)).ok();
        let id = VoucherId(next.ok_or_else(|| overflow(FIELD))?);
        let expires_at = LedgerTime(self.now().0.saturating_add(valid_for_ms));
        let voucher = Voucher {
            id,
            account,
            platform,
            bank,
            grams,
            status: VoucherStatus::Issued,
            issued_at: self.now(),
            expires_at,
            closed_at: None,
        };

        self.change(record::InclusiveAccount(account), |account| account.balance = balance);
        self.change(record::InclusivePlatform(platform), |platform| platform.burned = burned);
        self.put(record::Voucher(id), voucher);
        let amount = voucher.amount();
        self.record(
            InclusiveEvent::VoucherIssued {
                voucher: id,
                account,
                platform,
                bank,
                grams,
                amount,
                expires_at,
            },
            Vec::new(),
        );
        Ok(InclusiveReceipt::Voucher(voucher))
    }

    pub(super) fn redeem_voucher(
        &mut self,
        bank: BankId,
        id: VoucherId,
    ) -> Result<InclusiveReceipt, Rejection> {
        const FIELD: &str = "voucher_id";
        self.known_bank(bank, "bank_id")?;
        let refuse = |reason, message| Err(Rejection::new(reason, FIELD, message));
        let own = self.inclusive.books.voucher(id).filter(|voucher| voucher.bank == bank);
        let Some(voucher) = own else {
            let message = messages::unknown_voucher(bank.0, id.0);
            return refuse(Reason::UnknownVoucher, message);
        };
        let over = voucher.expires_at <= self.now();
        match voucher.status {
            VoucherStatus::Issued if !over => {}
            VoucherStatus::Redeemed => {
                let message = messages::voucher_redeemed(id.0);
                return refuse(Reason::VoucherRedeemed, message);
            }
            VoucherStatus::Issued | VoucherStatus::Expired => {
                let message = messages::voucher_expired(id.0, voucher.expires_at.0);
                return refuse(Reason::VoucherExpired, message);
            }
        }

        let (status, closed_at) = (VoucherStatus::Redeemed, Some(self.now()));
        let voucher = Voucher { status, closed_at, ..voucher };
        self.put(record::Voucher(id), voucher);
        self.record(InclusiveEvent::VoucherRedeemed { voucher: id, bank }, Vec::new());
        Ok(InclusiveReceipt::Voucher(voucher))
    }

    /// Expires the vouchers that are due, and records one event for all of them.
    pub(crate) fn expire_vouchers(&mut self) {
        let now = self.now();
        let due = self.inclusive.books.due().iter().take_while(|(at, _)| *at <= now);
        let vouchers: Vec<_> = due.map(|(_, id)| *id).take(EXPIRED_PER_ENTRY).collect();
        if vouchers.is_empty() {
            return;
        }
        for id in &vouchers {
            self.change(record::Voucher(*id), |voucher| {
                (voucher.status, voucher.closed_at) = (VoucherStatus::Expired, Some(now));
            });
        }
        self.record(InclusiveEvent::VouchersExpired { vouchers }, Vec::new());
    }

    /// Returns the time at which the next voucher expires.
    pub(crate) fn next_voucher_due(&self) -> Option<LedgerTime> {
        self.inclusive.books.due().first().map(|(at, _)| *at)
    }
}

/// Checks that the grams are worth a whole number of fen, so that nothing is rounded.
fn check_whole_fen(grams: Grams) -> Result<(), Rejection> {
    let over = grams.0.checked_rem(Grams::PER_FEN).unwrap_or_default();
    if over == 0 {
        return Ok(());
    }
    let message = messages::not_whole_fen(
        grams.0,
        Grams::PER_FEN,
        match grams.0.saturating_sub(over) {
            0 => Grams::PER_FEN,
            lower => lower,
        },
    );
    Err(Rejection::new(Reason::NotWholeFen, "quantity_grams", message))
}
