//! The consent service, through which a firm lets a bank read its compliance obligations.

use registry_ledger::{AccountId, BankId, Date, Ledger, Rejection};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::Consistency;
use registry_proto::registry::consent_service_server::ConsentService;
use tonic::{Request, Response, Status};

use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::obligations::obligation;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::parameters::today;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::page::Page;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Consents(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl ConsentService for Consents {
    plain_writes!(consent_service, writes);

    async fn list_consents(
        &self,
        request: Request<proto::ListConsentsRequest>,
    ) -> Result<Response<proto::ListConsentsReply>, Status> {
        list(&self.0, request, ConsentKind::Obligations).await
    }

    async fn get_consented_obligations(
        &self,
        request: Request<proto::GetConsentedObligationsRequest>,
    ) -> Result<Response<proto::GetConsentedObligationsReply>, Status> {
        let asked = *request.get_ref();
        let _caller = Caller::of_bank(request.extensions(), asked.bank_id)?;
        self.0.load_late_days_of(asked.account_id).await?;
        // A stale read could rely on a consent that has been withdrawn.
        let read = self.0.read(Consistency::Linearizable.into(), |ledger| {
            let account = fields::account(asked.account_id, "account_id")?;
            let bank = fields::bank(asked.bank_id, "bank_id")?;
            let (until, years) = ledger.consented_obligations(account, bank, today(ledger))?;
            Ok(proto::GetConsentedObligationsReply {
                stamp: None,
                consent: Some(consent(account, bank, Some(until))),
                obligations: years.iter().map(|line| obligation(ledger, line)).collect(),
            })
        });
        let (stamp, reply) = read.await?;
        Ok(Response::new(proto::GetConsentedObligationsReply { stamp: Some(stamp), ..reply }))
    }
}

/// What a consent lets a bank see.
#[derive(Clone, Copy)]
pub(in crate::services) enum ConsentKind {
    Obligations,
    Intensity,
}

pub(in crate::services) async fn list(
    gateway: &Gateway,
    request: Request<proto::ListConsentsRequest>,
    kind: ConsentKind,
) -> Result<Response<proto::ListConsentsReply>, Status> {
    let asked = *request.get_ref();
    let _caller =
        Caller::of_account_at_bank(request.extensions(), asked.account_id, asked.bank_id)?;
    let account = |own: &Vec<proto::Consent>| own.first().map_or(0, |it| it.account_id);
    let look = |ledger: &Ledger, limit| by_account(ledger, asked, kind, limit);
    let page = gateway.page(asked.consistency, asked.page_size, account, look).await?;
    let Page { stamp, entries, next_after: next_after_account_id } = page;
    let consents = entries.concat();
    Ok(Response::new(proto::ListConsentsReply { stamp, consents, next_after_account_id }))
}

/// Returns the consents of up to `limit` accounts, grouped by account.
fn by_account(
    ledger: &Ledger,
    asked: proto::ListConsentsRequest,
    kind: ConsentKind,
    limit: usize,
) -> Result<Vec<Vec<proto::Consent>>, Rejection> {
    let only = fields::any_account(asked.account_id, "account_id")?;
    let after = asked.after_account_id.max(asked.account_id.saturating_sub(1));
    // A number that is too large for a bank matches no consent.
    let bank =
        (asked.bank_id != 0).then(|| BankId(u16::try_from(asked.bank_id).unwrap_or(u16::MAX)));
    let after = AccountId(u32::try_from(after).unwrap_or(u32::MAX));
    let later: Box<dyn Iterator<Item = _>> = match kind {
        ConsentKind::Obligations => Box::new(ledger.consents_after(bank, after)),
        ConsentKind::Intensity => Box::new(ledger.intensity_consents_after(bank, after)),
    };
    let wanted = later.take_while(|(account, ..)| only.is_none_or(|only| only == *account));
    let consents = wanted.map(|(account, bank, until)| consent(account, bank, Some(until)));
    Ok(group_by_account(consents, |it| it.account_id, limit))
}

/// Groups items that are in order of account, and stops after `limit` accounts.
pub(in crate::services) fn group_by_account<T>(
    items: impl Iterator<Item = T>,
    account: fn(&T) -> u64,
    limit: usize,
) -> Vec<Vec<T>> {
    let mut accounts: Vec<Vec<T>> = Vec::new();
    for next in items {
        if let Some(own) = accounts.last_mut().filter(|own| account(&own[0]) == account(&next)) {
            own.push(next);
        } else if accounts.len() < limit {
            accounts.push(vec![next]);
        } else {
            break;
        }
    }
    accounts
}

pub(in crate::services) fn consent(
    account: AccountId,
    bank: BankId,
    until: Option<Date>,
) -> proto::Consent {
    proto::Consent {
        account_id: account.on_wire(),
        bank_id: bank.on_wire(),
        until_date: until.on_wire(),
    }
}
