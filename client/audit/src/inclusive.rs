//! Audits inclusive credits: individuals' emission reductions, which platforms credit in grams.
//! Covers platforms' quotas, personal accounts, credits and vouchers.

use registry_proto::registry as wire;
use registry_wording::text;
use sha2::{Digest as _, Sha256};

use super::finding::{CheckResult, Violation, same, same_hash};
use super::journal::code::VoucherState;
use super::journal::event::{Event, EventKind, topic_events};
use super::state::stored_books::kept;
use crate::controls::actors::institution;
use crate::finding::label;
use crate::numbering::{Numbered, follows, may_follow};
use registry_core::amount::format_fen;

topic_events! {
    /// A platform was granted additional quota for inclusive credits.
    120 InclusiveQuotaGranted (Inclusive, since 1, None, Checker) {
        platform: u64, name: String, grams: i64, document: String,
    }
    /// Personal accounts for inclusive credits were opened.
    121 InclusiveAccountsOpened (Inclusive, since 1, None, Alone) {
        platform: u64, first: u64, count: u64, owners_sha256: [u8; 32],
    }
    /// A platform credited a batch of emission reductions to personal accounts.
    122 InclusiveCredited (Inclusive, since 1, None, Alone) {
        platform: u64, batch: u64, count: u64, grams: i64, lines_sha256: [u8; 32],
    }
    /// Inclusive credits were exchanged for a voucher.
    123 VoucherIssued (Inclusive, since 1, None, Alone) {
        voucher: u64, account: u64, platform: u64, bank: u64, grams: i64, fen: i64,
        expires_at_ms: i64,
    }
    /// A voucher was redeemed by its bank.
    124 VoucherRedeemed (Inclusive, since 1, None, Alone) { voucher: u64, bank: u64, }
    /// Vouchers expired.
    125 VouchersExpired (Inclusive, since 1, None, Alone) { vouchers: Vec<u64>, }
}

/// The exchange rate of vouchers: 1 kg is worth 2 yuan.
const GRAMS_PER_FEN: i64 = 5;

/// The quotas, personal accounts and vouchers of all inclusive-credit platforms, derived from the
/// events.
#[derive(Clone, Debug, Default)]
pub(crate) struct Persons {
    platforms: Numbered<PlatformBooks>,
    /// How many personal accounts there are.
    accounts: u64,
    /// The batches of accounts opened together, in order of account number.
    opened: Vec<Opened>,
    vouchers: Numbered<VoucherBooks>,
}

kept!(Persons: platforms, accounts, opened, vouchers);

#[derive(Clone, Debug, Default)]
struct PlatformBooks {
    name: String,
    quota_grams: i64,
    credited_grams: i64,
    burned_grams: i64,
    accounts: u64,
    last_batch: u64,
}

kept!(PlatformBooks: name, quota_grams, credited_grams, burned_grams, accounts, last_batch);

#[derive(Clone, Copy, Debug)]
struct Opened {
    platform: u64,
    first: u64,
    last: u64,
    sha256: [u8; 32],
}

kept!(Opened: platform, first, last, sha256);

#[derive(Clone, Copy, Debug)]
struct VoucherBooks {
    account: u64,
    platform: u64,
    bank: u64,
    grams: i64,
    issued_at_ms: i64,
    expires_at_ms: i64,
    mark: VoucherState,
    closed_at_ms: i64,
}

kept!(
    VoucherBooks: account, platform, bank, grams, issued_at_ms, expires_at_ms, mark, closed_at_ms
);

/// A value that changes whenever the balance of any personal account changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Version {
    batches: u64,
    vouchers: usize,
}

fn plus(what: &str, grams: i64, more: i64) -> CheckResult<i64> {
    let wrong = || Violation::new(what, "a sum that fits in 64 bits", text!("{grams} and {more}"));
    grams.checked_add(more).ok_or_else(wrong)
}

fn positive(what: &str, number: i64) -> CheckResult {
    if number > 0 { Ok(()) } else { Err(Violation::new(what, "more than 0", number)) }
}

fn at_most(what: impl std::fmt::Display, most: i64, found: i64) -> CheckResult {
    if found <= most { Ok(()) } else { Err(Violation::new(what, text!("{most} or less"), found)) }
}

/// Checks that the actor is the platform, because only a platform may act on its users' personal
/// accounts.
fn by_platform(platform: &PlatformBooks, event: &Event) -> CheckResult {
    same("actor", &format!("platform/{}", platform.name), &event.actor)
}

impl Persons {
    /// Audits an event about inclusive credits. `bank_exists` returns whether a bank has been
    /// admitted.
    pub(crate) fn take(&mut self, event: &Event, bank_exists: impl Fn(u64) -> bool) -> CheckResult {
        match &event.what {
            EventKind::InclusiveQuotaGranted { platform, name, grams, .. } => {
                self.grant(*platform, name, *grams)
            }
            EventKind::InclusiveAccountsOpened { platform, first, count, owners_sha256 } => {
                follows("number of a new personal account", self.last_account(), *first)?;
                let books = self.platform(*platform)?;
                by_platform(books, event)?;
                books.accounts += count;
                self.accounts += count;
                let (last, sha256) = (first + count - 1, *owners_sha256);
                self.opened.push(Opened { platform: *platform, first: *first, last, sha256 });
                Ok(())
            }
            EventKind::InclusiveCredited { platform, batch, count, grams, .. } => {
                let books = self.platform(*platform)?;
                by_platform(books, event)?;
                same("number of the batch", books.last_batch + 1, *batch)?;
                positive("credits in the batch, in grams", *grams)?;
                // Every line credits at least one gram.
                at_most(
                    "number of lines in the batch (each credits at least one gram)".to_owned(),
                    *grams,
                    (*count).cast_signed(),
                )?;
                let credited = plus("total credited in grams", books.credited_grams, *grams)?;
                at_most(
                    label!("total credited by platform {}, in grams", books.name),
                    books.quota_grams,
                    credited,
                )?;
                (books.credited_grams, books.last_batch) = (credited, *batch);
                Ok(())
            }
            EventKind::VoucherIssued { bank, .. } => {
                same(
                    "whether the voucher's bank is an admitted settlement bank",
                    true,
                    bank_exists(*bank),
                )?;
                self.issue(event)
            }
            EventKind::VoucherRedeemed { voucher, bank } => {
                let books = self.open_voucher(*voucher)?;
                same(label!("bank of voucher {voucher}"), books.bank, *bank)?;
                same("actor", format!("bank/{bank}").as_str(), institution(&event.actor))?;
                let in_time = event.ledger_time_ms < books.expires_at_ms;
                same(
                    label!("whether voucher {voucher} is redeemed before it expires"),
                    true,
                    in_time,
                )?;
                (books.mark, books.closed_at_ms) = (VoucherState::Redeemed, event.ledger_time_ms);
                Ok(())
            }
            EventKind::VouchersExpired { vouchers } => vouchers.iter().try_for_each(|voucher| {
                let books = self.open_voucher(*voucher)?;
                let over = event.ledger_time_ms >= books.expires_at_ms;
                same(label!("whether voucher {voucher} has reached its expiry time"), true, over)?;
                (books.mark, books.closed_at_ms) = (VoucherState::Expired, event.ledger_time_ms);
                Ok(())
            }),
            _ => Ok(()),
        }
    }

    /// Checks that `count` more accounts leave a platform a whole kilogram of quota for each
    /// account.
    pub(crate) fn check_quota_allows(&self, platform: u64, count: u64) -> CheckResult {
        self.platforms.find(platform).into_iter().try_for_each(|books| {
            let what = label!("number of personal accounts on platform {}", books.name);
            at_most(what, books.quota_grams / 1_000, (books.accounts + count).cast_signed())
        })
    }

    fn grant(&mut self, platform: u64, name: &str, grams: i64) -> CheckResult {
        positive("quota granted to the platform, in grams", grams)?;
        if may_follow(self.platforms.last_number(), platform) {
            let known = self.platforms.iter().any(|books| books.name == name);
            same(label!("whether {name} was admitted before"), false, known)?;
            self.platforms
                .push(platform, PlatformBooks { name: name.to_owned(), ..Default::default() });
        }
        let books = self.platform(platform)?;
        same("name of the platform", books.name.as_str(), name)?;
        books.quota_grams =
            plus("total quota of the platform, in grams", books.quota_grams, grams)?;
        Ok(())
    }

    fn issue(&mut self, event: &Event) -> CheckResult {
        let EventKind::VoucherIssued {
            voucher,
            account,
            platform,
            bank,
            grams,
            fen,
            expires_at_ms,
        } = event.what
        else {
            return Ok(());
        };
        follows("number of a new voucher", self.vouchers.last_number(), voucher)?;
        let of = self.platform_of(account)?;
        same(label!("platform of account {account}"), of, platform)?;
        let books = self.platform(platform)?;
        by_platform(books, event)?;
        positive("credits exchanged for the voucher, in grams", grams)?;
        same(
            "grams left over after converting the credits to whole fen",
            0,
            grams % GRAMS_PER_FEN,
        )?;
        same("value of the voucher, in fen", grams / GRAMS_PER_FEN, fen)?;
        let burned = plus("total exchanged for vouchers in grams", books.burned_grams, grams)?;
        at_most(
            label!("total exchanged for vouchers on platform {}, in grams", books.name),
            books.credited_grams,
            burned,
        )?;
        books.burned_grams = burned;
        let issued_at_ms = event.ledger_time_ms;
        same("whether the voucher expires after it is issued", true, expires_at_ms > issued_at_ms)?;
        let mark = VoucherState::Issued;
        self.vouchers.push(
            voucher,
            VoucherBooks {
                account,
                platform,
                bank,
                grams,
                issued_at_ms,
                expires_at_ms,
                mark,
                closed_at_ms: 0,
            },
        );
        Ok(())
    }

    fn platform(&mut self, platform: u64) -> CheckResult<&mut PlatformBooks> {
        let known = text!("a number from 1 to {}", self.platforms.last_number());
        let books = self.platforms.find_mut(platform);
        books.ok_or_else(|| Violation::new("platform", known, platform))
    }

    fn open_voucher(&mut self, voucher: u64) -> CheckResult<&mut VoucherBooks> {
        let books = self.vouchers.find_mut(voucher);
        let open = books.filter(|books| books.mark == VoucherState::Issued);
        open.ok_or_else(|| {
            Violation::new("voucher", "a voucher that is neither redeemed nor expired", voucher)
        })
    }

    fn last_account(&self) -> u64 {
        self.opened.last().map_or(0, |opened| opened.last)
    }

    /// Returns the number of the personal account that follows an account, or 0.
    fn account_after(&self, account: u64) -> u64 {
        let later = self.opened.partition_point(|opened| opened.last <= account);
        self.opened.get(later).map_or(0, |opened| opened.first).max(account + 1)
    }

    pub(crate) fn voucher_count(&self) -> u64 {
        self.vouchers.len() as u64
    }

    fn opening_of(&self, account: u64) -> CheckResult<&Opened> {
        let place = self.opened.partition_point(|opened| opened.last < account);
        let found = self.opened.get(place).filter(|opened| opened.first <= account);
        let known = || text!("a number from 1 to {}", self.last_account());
        found.ok_or_else(|| Violation::new("personal account", known(), account))
    }

    fn platform_of(&self, account: u64) -> CheckResult<u64> {
        Ok(self.opening_of(account)?.platform)
    }

    pub(crate) fn version(&self) -> Version {
        let batches = self.platforms.iter().map(|books| books.last_batch).sum();
        Version { batches, vouchers: self.vouchers.len() }
    }

    pub(crate) fn platform_count(&self) -> usize {
        self.platforms.len()
    }

    /// Compares the node's complete list of platforms with the books.
    pub(crate) fn compare_platforms(&self, found: &[wire::Platform]) -> CheckResult {
        same("number of platforms on the node", self.platforms.len(), found.len())?;
        for ((id, books), platform) in self.platforms.with_numbers().zip(found) {
            let what = |of: &str| text!("{of} of platform {id}");
            same(what("number"), id, platform.platform_id.into())?;
            same(what("name"), &books.name, &platform.platform)?;
            same(what("quota"), books.quota_grams, platform.quota_grams)?;
            same(what("total credited in grams"), books.credited_grams, platform.credited_grams)?;
            same(
                what("total exchanged for vouchers in grams"),
                books.burned_grams,
                platform.burned_grams,
            )?;
            same(what("accounts"), books.accounts, platform.account_count.into())?;
            same(what("last batch number"), books.last_batch, platform.last_batch_number)?;
        }
        Ok(())
    }

    /// Compares the next page of a node's vouchers with the books. `compared` is the number of the
    /// last voucher on earlier pages. Returns the number of the last voucher on this page.
    pub(crate) fn compare_vouchers(
        &self,
        compared: u64,
        found: &[wire::Voucher],
    ) -> CheckResult<u64> {
        let mut id = compared;
        for voucher in found {
            id = self.vouchers.number_after(id);
            same("next voucher on the node", id, voucher.voucher_id.into())?;
            let Some(books) = self.vouchers.find(id) else {
                return Err(Violation::new(
                    "number of vouchers on the node",
                    self.vouchers.len(),
                    id,
                ));
            };
            let expected = wire::Voucher {
                voucher_id: voucher.voucher_id,
                inclusive_account_id: u32::try_from(books.account).unwrap_or(u32::MAX),
                platform_id: u32::try_from(books.platform).unwrap_or(u32::MAX),
                bank_id: u32::try_from(books.bank).unwrap_or(u32::MAX),
                quantity_grams: books.grams,
                amount_yuan: format_fen(books.grams / GRAMS_PER_FEN),
                status: books.mark as i32 + 1,
                issued_at_ms: books.issued_at_ms,
                expires_at_ms: books.expires_at_ms,
                closed_at_ms: books.closed_at_ms,
            };
            same(label!("voucher {id}"), format!("{expected:?}"), format!("{voucher:?}"))?;
        }
        Ok(id)
    }

    /// Checks, after the last page, that no voucher is missing.
    pub(crate) fn all_vouchers(&self, compared: u64) -> CheckResult {
        same(
            "number of vouchers on the node",
            self.vouchers.len(),
            self.vouchers.count_through(compared),
        )
    }
}

/// The running comparison of a node's inclusive accounts, which arrive page by page in order.
#[derive(Clone, Debug)]
pub(crate) struct PersonsCompared {
    pub(crate) accounts: u64,
    pub(crate) last_account: u64,
    /// Total balance in grams, by platform.
    held: Vec<i128>,
    owners: Sha256,
}

impl PersonsCompared {
    pub(crate) fn new(persons: &Persons) -> Self {
        let held = vec![0; persons.platform_count()];
        Self { accounts: 0, last_account: 0, held, owners: Sha256::new() }
    }

    /// Compares the next account, and checks that its owner is the person for whom it was opened.
    pub(crate) fn account(
        &mut self,
        persons: &Persons,
        found: &wire::InclusiveAccount,
    ) -> CheckResult {
        let id = u64::from(found.inclusive_account_id);
        same("next personal account on the node", persons.account_after(self.last_account), id)?;
        (self.accounts, self.last_account) = (self.accounts + 1, id);
        let opened = persons.opening_of(id)?;
        let what = label!("platform of personal account {id}");
        same(what, opened.platform, found.platform_id.into())?;
        let grams = found.balance_grams;
        if grams < 0 {
            return Err(Violation::new(
                text!("balance of personal account {id}, in grams"),
                "0 or more",
                grams,
            ));
        }
        let place = persons.platforms.index_of(opened.platform).unwrap_or(usize::MAX);
        self.held.resize(self.held.len().max(persons.platform_count()), 0);
        if let Some(held) = self.held.get_mut(place) {
            *held += i128::from(grams);
        }
        self.owners.update(&found.owner_id);
        if id == opened.last {
            let hash = std::mem::take(&mut self.owners).finalize();
            let (first, last) = (opened.first, opened.last);
            same_hash(
                label!("owners_sha256 of personal accounts {first} to {last}"),
                &opened.sha256,
                &hash,
            )?;
        }
        Ok(())
    }

    /// Checks that no account is missing.
    pub(crate) fn finish(&self, persons: &Persons) -> CheckResult {
        same("number of personal accounts on the node", persons.accounts, self.accounts)
    }

    /// Checks that each platform's personal balances add up to the grams credited minus the grams
    /// exchanged for vouchers. This holds only if no balance changed while the accounts were read.
    pub(crate) fn check_sums(&self, persons: &Persons) -> CheckResult {
        for (books, held) in persons.platforms.iter().zip(&self.held) {
            let due = i128::from(books.credited_grams) - i128::from(books.burned_grams);
            same(
                label!("sum of the personal balances on platform {}, in grams", books.name),
                due,
                *held,
            )?;
        }
        Ok(())
    }
}
