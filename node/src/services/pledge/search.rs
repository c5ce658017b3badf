//! The service for search consents, searches for encumbrances and verification codes.

use registry_ledger::journal::{Event, EventKind, ProofEvent};
use registry_ledger::{
    AccountId, BankId, ComingSurrender, EncumbranceReport, InstrumentCode, InstrumentEncumbrances,
    Ledger, Rejection, SearchConsent, SearchText, VerificationCode,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::pledge_search_service_server::PledgeSearchService;
use registry_proto::storage::log_command::Command;
use tonic::{Request, Response, Status};

use super::{Reply, verify};
use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::wire_field::{OnWire, on_wire};
use crate::services::holder::consent::group_by_account;
use crate::services::parameters::today;
use crate::services::proof;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::page::Page;
use crate::services::rpc::status;
use crate::services::rpc::writes::writes;

pub(in crate::services) struct Searches(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl PledgeSearchService for Searches {
    plain_writes!(pledge_search_service, writes);

    async fn list_search_consents(
        &self,
        request: Request<proto::ListSearchConsentsRequest>,
    ) -> Reply<proto::ListSearchConsentsReply> {
        let asked = request.get_ref();
        Caller::of_account_at_bank(request.extensions(), asked.account_id, asked.bank_id)?;
        let account = |own: &Vec<proto::SearchConsent>| own.first().map_or(0, |it| it.account_id);
        let look = |ledger: &Ledger, limit| consents_by_account(ledger, asked, limit);
        let page = self.0.page(asked.consistency, asked.page_size, account, look).await?;
        let Page { stamp, entries, next_after: next_after_account_id } = page;
        let consents = entries.concat();
        Ok(Response::new(proto::ListSearchConsentsReply { stamp, consents, next_after_account_id }))
    }

    async fn search_encumbrances(
        &self,
        request: Request<proto::SearchEncumbrancesRequest>,
    ) -> Reply<proto::SearchEncumbrancesReply> {
        let (_, call, asked) = request.into_parts();
        let proto::CertifyReply { stamp, event, canonical } =
            proof::record(&self.0, &call, Command::SearchEncumbrances(asked)).await?;
        let Ok(EventKind::Proof(ProofEvent::EncumbrancesCertified { report })) =
            Event::from_bytes(&canonical).map(|it| it.what)
        else {
            return Err(unexpected_event());
        };
        let report = report.on_wire();
        Ok(Response::new(proto::SearchEncumbrancesReply { stamp, report, event, canonical }))
    }

    async fn issue_verification_code(
        &self,
        request: Request<proto::IssueVerificationCodeRequest>,
    ) -> Reply<proto::IssueVerificationCodeReply> {
        let (_, call, asked) = request.into_parts();
        let proto::CertifyReply { stamp, canonical, .. } =
            proof::record(&self.0, &call, Command::IssueVerificationCode(asked)).await?;
        let salt = Event::from_bytes(&canonical).ok().and_then(|event| event.salt);
        let code = VerificationCode::of_salt(&salt.ok_or_else(unexpected_event)?);
        let verification_code = code.to_string();
        Ok(Response::new(proto::IssueVerificationCodeReply { stamp, verification_code }))
    }

    async fn verify_pledge_with_code(
        &self,
        request: Request<proto::VerifyPledgeWithCodeRequest>,
    ) -> Reply<proto::VerifyPledgeReply> {
        let (caller, asked) = (Caller::of_party(request.extensions())?, request.get_ref());
        let code = VerificationCode::parse(&asked.verification_code)
            .map_err(|refused| status::rejected(&refused))?;
        // A stale read could accept a code that has been replaced.
        let consistency = proto::Consistency::Linearizable.into();
        let message = proto::VerifyPledgeRequest { pledge_id: asked.pledge_id, consistency };
        verify(&self.0, &caller, &message, Some(code)).await.map(Response::new)
    }
}

fn unexpected_event() -> Status {
    status::fault("the recorded event does not match the command")
}

/// Returns the matching consents of up to `limit` accounts, grouped by account.
fn consents_by_account(
    ledger: &Ledger,
    asked: &proto::ListSearchConsentsRequest,
    limit: usize,
) -> Result<Vec<Vec<proto::SearchConsent>>, Rejection> {
    let only = fields::any_account(asked.account_id, "account_id")?;
    let bank = (asked.bank_id != 0).then(|| fields::bank(asked.bank_id, "bank_id")).transpose()?;
    let text = (!asked.text.is_empty()).then(|| SearchText::parse(&asked.text)).transpose()?;
    let after = asked.after_account_id.max(asked.account_id.saturating_sub(1));
    let consents = ledger
        .search_consents_after(bank, AccountId(u32::try_from(after).unwrap_or(u32::MAX)))
        .take_while(|(account, ..)| only.is_none_or(|only| only == *account))
        .filter(|(account, ..)| {
            text.as_ref().is_none_or(|text| ledger.is_account_named(*account, text))
        })
        .map(|(account, bank, stored)| consent(ledger, account, bank, stored));
    Ok(group_by_account(consents, |it| it.account_id, limit))
}

fn consent(
    ledger: &Ledger,
    account: AccountId,
    bank: BankId,
    stored: SearchConsent,
) -> proto::SearchConsent {
    let (uscc, name) = ledger.account(account).map(|it| (it.uscc, it.name)).unwrap_or_default();
    let (last_searched_by, last_searched_at_ms) =
        stored.last_search.map(|(actor, at)| (actor, at.0)).unwrap_or_default();
    proto::SearchConsent {
        account_id: account.on_wire(),
        uscc,
        name,
        bank_id: bank.on_wire(),
        bank_name: ledger.bank_name(bank).unwrap_or_default().to_owned(),
        until_date: stored.until.on_wire(),
        in_force: ledger.may_search(bank, account, today(ledger)),
        search_count: stored.searches,
        last_searched_by,
        last_searched_at_ms,
    }
}

on_wire! {
    EncumbranceReport => Option<proto::EncumbranceReport>: |report| Some(proto::EncumbranceReport {
        account_id: report.account.on_wire(),
        uscc: report.uscc.clone(),
        name: report.name.clone(),
        issuer: report.issuer.clone(),
        account_frozen: report.is_frozen,
        account_restricted: report.is_restricted,
        owes_reserve: report.owes_reserve,
        instruments: report.instruments.on_wire(),
        surrenders: report.surrenders.on_wire(),
    });
    (InstrumentCode, InstrumentEncumbrances) => proto::InstrumentEncumbrances: |entry| {
        let (instrument, line) = entry;
        proto::InstrumentEncumbrances {
            instrument: instrument.on_wire(),
            held_tco2e: line.held.0,
            free_tco2e: line.free.0,
            pledged_tco2e: line.pledged.0,
            offered_tco2e: line.offered.0,
            reserve_security_tco2e: line.reserve_security.0,
            frozen_tco2e: line.frozen.0,
            stayed_tco2e: line.stayed.0,
            queued_tco2e: line.queued.0,
            locked_tco2e: line.locked.0,
            set_aside_tco2e: line.set_aside.0,
            committed_tco2e: line.committed.0,
            bought_today_tco2e: line.bought_today.0,
            repo_bought_tco2e: line.repo_bought.0,
            repo_sold_tco2e: line.repo_sold.0,
            undertaken_tco2e: line.undertaken.0,
            recalled_tco2e: line.recalled.0,
        }
    };
    ComingSurrender => proto::ComingSurrender: |line| proto::ComingSurrender {
        year: line.year.on_wire(),
        verified_tco2e: line.verified.0,
        shortfall_tco2e: line.shortfall.0,
        deadline_date: line.deadline.on_wire(),
    };
}
