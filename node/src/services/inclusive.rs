//! The inclusive platform service: individuals' carbon credits in grams, and bank vouchers.

use registry_ledger::amount::format_yuan;
use registry_ledger::history::Source as _;
use registry_ledger::{
    Grams, InclusiveAccountView, Ledger, PersonCredit, PlatformView, Rejection, Voucher,
    VoucherFilter, VoucherStatus,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::inclusive_service_server::InclusiveService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::decode::inclusive::{owner, platform};
use crate::security::Caller;
use crate::services::encode::events::events;
use crate::services::query::source::LiveHistory;
use crate::services::rpc::gateway::{Gateway, page_size, page_size_of};
use crate::services::rpc::reading::Basis;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;

/// Maximum number of personal accounts on one page. This limit and the default, `USUAL_ACCOUNTS`,
/// are high because each account needs few bytes.
const MOST_ACCOUNTS: u32 = 8_192;
const USUAL_ACCOUNTS: u32 = 1_000;

type Reply<T> = Result<Response<T>, Status>;

pub(super) struct Inclusive(pub(super) Gateway);

#[tonic::async_trait]
impl InclusiveService for Inclusive {
    plain_writes!(inclusive_service, writes);

    async fn get_inclusive_account(
        &self,
        request: Request<proto::GetInclusiveAccountRequest>,
    ) -> Reply<proto::GetInclusiveAccountReply> {
        let _caller = Caller::of_platform(request.extensions(), &request.get_ref().platform)?;
        let message = request.into_inner();
        let (stamp, account) = self
            .0
            .read(message.consistency, |ledger| {
                let platform = ledger.known_platform(&platform(&message.platform)?)?;
                let id = ledger.known_inclusive_account(platform, owner(&message.owner_id)?)?;
                Ok(ledger.inclusive_account(id).as_ref().map(account))
            })
            .await?;
        Ok(Response::new(proto::GetInclusiveAccountReply { stamp: Some(stamp), account }))
    }

    async fn list_inclusive_accounts(
        &self,
        request: Request<proto::ListInclusiveAccountsRequest>,
    ) -> Reply<proto::ListInclusiveAccountsReply> {
        let _caller = Caller::of(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size_of(message.page_size, USUAL_ACCOUNTS, MOST_ACCOUNTS)?;
        let after = message.after_inclusive_account_id;
        let (stamp, mut accounts) = self
            .0
            .read(message.consistency, |ledger| {
                let views = ledger.inclusive_accounts_after(after, limit + 1);
                Ok(views.iter().map(account).collect::<Vec<_>>())
            })
            .await?;
        let more = accounts.len() > limit;
        accounts.truncate(limit);
        let last = accounts.last().map_or(0, |account| account.inclusive_account_id);
        Ok(Response::new(proto::ListInclusiveAccountsReply {
            stamp: Some(stamp),
            accounts,
            next_after_inclusive_account_id: if more { last } else { 0 },
        }))
    }

    async fn list_inclusive_credits(
        &self,
        request: Request<proto::ListInclusiveCreditsRequest>,
    ) -> Reply<proto::ListInclusiveCreditsReply> {
        let _caller = Caller::of_platform(request.extensions(), &request.get_ref().platform)?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let person = self.0.read(message.consistency, |ledger| {
            let platform = ledger.known_platform(&platform(&message.platform)?)?;
            let account = ledger.known_inclusive_account(platform, owner(&message.owner_id)?)?;
            Ok((platform, account, ledger.last_credit_batch(account)))
        });
        let (stamp, (platform, account, latest)) = person.await?;
        let after = u32::try_from(message.after_batch_number).unwrap_or(u32::MAX);
        // Stored batches never change, so the ledger is locked for one batch at a time.
        let found = LiveHistory::of(&self.0, Basis::OwnState).read(move |history| {
            let of =
                |batch| history.ledger(|ledger| ledger.person_credit(platform, account, batch));
            let before = |credit: &PersonCredit| of(credit.previous_batch);
            let first = if after == 0 { of(latest) } else { of(after).as_ref().and_then(before) };
            Ok(std::iter::successors(first, before).take(limit).collect::<Vec<_>>())
        });
        let credits = found.await?;
        let last = credits.last().filter(|last| last.previous_batch != 0);
        Ok(Response::new(proto::ListInclusiveCreditsReply {
            stamp: Some(stamp),
            next_after_batch_number: last.map_or(0, |last| last.batch.into()),
            credits: credits.iter().map(credit).collect(),
        }))
    }

    async fn list_platforms(
        &self,
        request: Request<proto::ListPlatformsRequest>,
    ) -> Reply<proto::ListPlatformsReply> {
        let _caller = Caller::of_platform(request.extensions(), &request.get_ref().platform)?;
        let message = request.into_inner();
        let (stamp, platforms) = self
            .0
            .read(message.consistency, |ledger| {
                let only = match message.platform.as_str() {
                    "" => None,
                    name => Some(ledger.known_platform(&platform(name)?)?),
                };
                let wanted = |view: &PlatformView| only.is_none_or(|only| only == view.id);
                let found = ledger.platforms().into_iter().filter(wanted);
                Ok(found.map(|view| encode_platform(&view)).collect())
            })
            .await?;
        Ok(Response::new(proto::ListPlatformsReply { stamp: Some(stamp), platforms }))
    }

    async fn list_vouchers(
        &self,
        request: Request<proto::ListVouchersRequest>,
    ) -> Reply<proto::ListVouchersReply> {
        let asked = request.get_ref();
        let (bank, platform) = (asked.bank_id, asked.platform.as_str());
        let _caller = Caller::of_platform_at_bank(request.extensions(), platform, bank)?;
        let message = request.into_inner();
        let look = |ledger: &Ledger, limit| {
            Ok(ledger.voucher_page(filter(&message, ledger)?, message.after_voucher_id, limit))
        };
        let id = |it: &Voucher| it.id.0.into();
        let page = self.0.entry_page(message.consistency, message.page_size, id, look).await?;
        Ok(Response::new(proto::ListVouchersReply {
            stamp: page.stamp,
            vouchers: page.entries.iter().map(voucher).collect(),
            next_after_voucher_id: u32::try_from(page.next_after).unwrap_or(u32::MAX),
        }))
    }
}

fn filter(
    message: &proto::ListVouchersRequest,
    ledger: &registry_ledger::Ledger,
) -> Result<VoucherFilter, Rejection> {
    let mut filter = VoucherFilter::default();
    if message.bank_id != 0 {
        filter.bank = Some(ledger.known_bank_id(fields::bank(message.bank_id, "bank_id")?)?);
    }
    if !message.platform.is_empty() {
        filter.platform = Some(ledger.known_platform(&platform(&message.platform)?)?);
    }
    filter.status = match proto::VoucherStatus::try_from(message.status) {
        Ok(proto::VoucherStatus::Unspecified) => None,
        Ok(proto::VoucherStatus::Issued) => Some(VoucherStatus::Issued),
        Ok(proto::VoucherStatus::Redeemed) => Some(VoucherStatus::Redeemed),
        Ok(proto::VoucherStatus::Expired) => Some(VoucherStatus::Expired),
        Err(_) => return fields::unknown_value("status", message.status),
    };
    Ok(filter)
}

pub(super) fn encode_platform(view: &PlatformView) -> proto::Platform {
    proto::Platform {
        platform_id: view.id.0.into(),
        platform: view.name.clone(),
        quota_grams: view.quota.0,
        credited_grams: view.credited.0,
        burned_grams: view.burned.0,
        account_count: view.accounts,
        last_batch_number: view.last_batch,
    }
}

fn credit(credit: &PersonCredit) -> proto::InclusiveCredit {
    proto::InclusiveCredit {
        batch_number: credit.batch.into(),
        event: credit.event,
        ledger_time_ms: credit.credited_at.0,
        line_count: credit.line_count,
        quantity_grams: credit.grams.0,
        balance_grams: credit.balance.0,
    }
}

fn account(view: &InclusiveAccountView) -> proto::InclusiveAccount {
    let Grams(balance_grams) = view.balance;
    proto::InclusiveAccount {
        inclusive_account_id: view.id.0,
        platform_id: view.platform.0.into(),
        platform: view.platform_name.clone(),
        owner_id: view.owner.0.to_vec().into(),
        balance_grams,
    }
}

pub(super) fn voucher(voucher: &Voucher) -> proto::Voucher {
    proto::Voucher {
        voucher_id: voucher.id.0,
        inclusive_account_id: voucher.account.0,
        platform_id: voucher.platform.0.into(),
        bank_id: voucher.bank.0.into(),
        quantity_grams: voucher.grams.0,
        amount_yuan: format_yuan(voucher.amount()),
        status: match voucher.status {
            VoucherStatus::Issued => proto::VoucherStatus::Issued,
            VoucherStatus::Redeemed => proto::VoucherStatus::Redeemed,
            VoucherStatus::Expired => proto::VoucherStatus::Expired,
        }
        .into(),
        issued_at_ms: voucher.issued_at.0,
        expires_at_ms: voucher.expires_at.0,
        closed_at_ms: voucher.closed_at.map_or(0, |at| at.0),
    }
}

events! {
    InclusiveEvent;

    InclusiveQuotaGranted {
        platform_id: platform, platform: name, quantity_grams: grams, document: document
    };
    InclusiveAccountsOpened {
        platform_id: platform, first_account_id: first, account_count: count,
        owners_sha256: owners_sha256
    };
    InclusiveCredited {
        platform_id: platform, batch_number: batch, line_count: count, total_grams: grams,
        lines_sha256: lines_sha256
    };
    VoucherIssued {
        voucher_id: voucher, inclusive_account_id: account, platform_id: platform, bank_id: bank,
        quantity_grams: grams, amount_yuan: amount, expires_at_ms: expires_at
    };
    VoucherRedeemed { voucher_id: voucher, bank_id: bank };
    VouchersExpired { voucher_ids: vouchers };
}

readers! {
    InclusiveEvent for reader;

    reader.is_bank(bank) =>
        VoucherIssued { voucher account platform bank grams amount expires_at }
        VoucherRedeemed { voucher bank };
}
