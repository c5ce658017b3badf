//! The pledge service: the parties' commands, verification from either city, court freezes and a
//! stream of pledge events.

mod loans;
pub(super) mod search;

use std::pin::Pin;

use futures::{Stream, StreamExt as _};
use registry_ledger::{
    FreezeId, Ledger, PledgeFilter, PledgeId, PledgeRef, PledgeView, PriceFall, Reason, Rejection,
    SearchText, VerificationCode,
};
use registry_proto::plain_writes;
use registry_proto::registry as proto;
use registry_proto::registry::pledge_service_server::PledgeService;
use registry_proto::registry::verify_pledges_reply::Outcome;
use registry_proto::registry::{VerifyPledgeReply, VerifyPledgeRequest};
use tonic::{Request, Response, Status, Streaming};

use super::messages;
use crate::decode::fields;
use crate::security::Caller;
use crate::services::encode::events::events;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::encode::{self, pledges};
use crate::services::query::event;
use crate::services::rpc::gateway::{Gateway, page_size};
use crate::services::rpc::status;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;
use crate::services::view::pledge::{self as view, Reader};

/// Maximum verifications in flight per stream.
const VERIFICATIONS_IN_FLIGHT: usize = 2_048;
/// The most offered assignments in one list.
const ASSIGNMENTS_LIMIT: usize = 1_000;

type Reply<T> = Result<Response<T>, Status>;
type Replies<T> = Pin<Box<dyn Stream<Item = Result<T, Status>> + Send>>;

pub(super) struct Pledges(pub(super) Gateway);

#[tonic::async_trait]
impl PledgeService for Pledges {
    type VerifyPledgesStream = Replies<proto::VerifyPledgesReply>;
    type WatchPledgesStream = Replies<proto::WatchEventsReply>;

    plain_writes!(pledge_service, writes);

    async fn verify_pledge(
        &self,
        request: Request<VerifyPledgeRequest>,
    ) -> Reply<VerifyPledgeReply> {
        let caller = Caller::of_party(request.extensions())?;
        verify(&self.0, &caller, request.get_ref(), None).await.map(Response::new)
    }

    async fn verify_pledges(
        &self,
        request: Request<Streaming<VerifyPledgeRequest>>,
    ) -> Reply<Self::VerifyPledgesStream> {
        let caller = Caller::of_party(request.extensions())?;
        let gateway = self.0.clone();
        let mut stopping = gateway.stopping.clone();
        let stopped = async move {
            let _stopped = stopping.wait_for(|stopping| *stopping).await;
        };
        let replies = request
            .into_inner()
            .take_until(Box::pin(stopped))
            .map(move |request| {
                let (gateway, caller) = (gateway.clone(), caller.clone());
                async move {
                    let request = request?;
                    let outcome = match verify(&gateway, &caller, &request, None).await {
                        Ok(reply) => Outcome::Verified(reply),
                        Err(status) => Outcome::Refused(encode::refusal(&status)),
                    };
                    let (pledge_id, outcome) = (request.pledge_id, Some(outcome));
                    Ok(proto::VerifyPledgesReply { pledge_id, outcome })
                }
            })
            .buffered(VERIFICATIONS_IN_FLIGHT);
        Ok(Response::new(Box::pin(replies)))
    }

    async fn list_pledges(
        &self,
        request: Request<proto::ListPledgesRequest>,
    ) -> Reply<proto::ListPledgesReply> {
        let asked = request.get_ref();
        let (account, bank) = (asked.pledgor_account, asked.pledgee_bank);
        let caller = Caller::of_account_at_bank(request.extensions(), account, bank)?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let fall = message.fall.map(|it| PriceFall::new(it.fall_bp, "fall.fall_bp")).transpose();
        let fall = fall.map_err(|refused| status::rejected(&refused))?;
        let read = |ledger: &Ledger| {
            let (filter, after) = (filter(&message)?, PledgeId(message.after_pledge_id));
            let mut ids = ledger.pledge_ids_after(filter, after, limit + 1);
            let more = ids.len() > limit;
            ids.truncate(limit);
            let risks = view::risks(ledger, &caller, &ids);
            let offers = if after.0 == 0 { offers(ledger, filter) } else { Default::default() };
            Ok((ledger.pledge_page(&ids), more, risks, offers, pledges::margin_basis(ledger)))
        };
        let (stamp, (page, more, mut risks, (drafts, assignments), margin_basis)) =
            self.0.read(message.consistency, read).await?;
        let shown = |view: &PledgeView| with_value(view, risks.remove(&view.pledge.id), fall);
        let pledges: Vec<_> = self.0.read_pledges(page).await?.iter().map(shown).collect();
        let last = pledges.last().and_then(|last| last.pledge.as_ref());
        let last = last.map_or(0, |last| last.pledge_id);
        #[cfg(feature = "planted")]
        let last = last + u64::from(crate::planted::is(crate::planted::Bug::PageSkipsOne));
        Ok(Response::new(proto::ListPledgesReply {
            stamp: Some(stamp),
            margin_basis: Some(margin_basis),
            drafts,
            assignments,
            pledges,
            next_after_pledge_id: if more { last } else { 0 },
            notice: pledges::NOTICE,
        }))
    }

    async fn find_pledges(
        &self,
        request: Request<proto::FindPledgesRequest>,
    ) -> Reply<proto::FindPledgesReply> {
        const FIELD: &str = "filing_reference";
        let caller = Caller::of_party(request.extensions())?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let found = |ledger: &Ledger| {
            let typed = fields::line(&message.filing_reference, FIELD)?;
            let Some(reference) = SearchText::of(&typed) else { return fields::missing(FIELD) };
            let filed = ledger.pledges_filed_as(&reference, PledgeId(message.after_pledge_id));
            let mut ids = Vec::new();
            for pledge in filed.filter_map(|(id, _)| ledger.pledge_parties(id)) {
                // A bank is rejected, because leaving out a private pledge would tell it that the
                // filing covers nothing.
                ids.extend(Reader::of(ledger, &caller, pledge)?.map(|_| pledge.id));
                if ids.len() > limit {
                    break;
                }
            }
            Ok(ledger.pledge_page(&ids))
        };
        let (stamp, page) = self.0.read(message.consistency, found).await?;
        let found = self.0.read_pledges(page).await?.into_iter().map(|view| view.pledge);
        let mut pledges: Vec<_> =
            found.map(|it| pledges::step(it.id, it.state, it.version, it.quantity)).collect();
        let more = pledges.len() > limit;
        pledges.truncate(limit);
        let last = pledges.last().filter(|_| more);
        Ok(Response::new(proto::FindPledgesReply {
            stamp: Some(stamp),
            next_after_pledge_id: last.map_or(0, |last| last.pledge_id),
            pledges,
            notice: pledges::NOTICE,
        }))
    }

    async fn watch_pledges(
        &self,
        request: Request<proto::WatchPledgesRequest>,
    ) -> Reply<Self::WatchPledgesStream> {
        let _caller = Caller::of_bank(request.extensions(), request.get_ref().pledgee_bank)?;
        let message = request.into_inner();
        let bank = fields::bank(message.pledgee_bank, "pledgee_bank")
            .map_err(|refused| status::rejected(&refused))?;
        let wanted = event::EventSelection::of_pledgee(bank);
        let replies = event::watch(self.0.clone(), wanted, message.after_event, message.history);
        Ok(Response::new(replies))
    }

    async fn list_freezes(
        &self,
        request: Request<proto::ListFreezesRequest>,
    ) -> Reply<proto::ListFreezesReply> {
        let _caller = Caller::of_account(request.extensions(), request.get_ref().account_id)?;
        let message = request.into_inner();
        let limit = page_size(message.page_size)?;
        let (stamp, (freezes, more)) = self
            .0
            .read(message.consistency, |ledger| {
                let account = match message.account_id {
                    0 => None,
                    id => Some(fields::account(id, "account_id")?),
                };
                let after = FreezeId(message.after_freeze_id);
                let mut found: Vec<_> =
                    ledger.freezes_after(account, after).take(limit + 1).collect();
                let more = found.len() > limit;
                found.truncate(limit);
                Ok((
                    found.into_iter().map(|it| pledges::freeze(ledger, it)).collect::<Vec<_>>(),
                    more,
                ))
            })
            .await?;
        let last = freezes.last().map_or(0, |last| last.freeze_id);
        Ok(Response::new(proto::ListFreezesReply {
            stamp: Some(stamp),
            freezes,
            next_after_freeze_id: if more { last } else { 0 },
        }))
    }
}

/// Verifies one pledge, and returns the view that the caller or its code has a right to.
async fn verify(
    gateway: &Gateway,
    caller: &Caller,
    message: &VerifyPledgeRequest,
    code: Option<VerificationCode>,
) -> Result<VerifyPledgeReply, Status> {
    let id = PledgeId(message.pledge_id);
    let unknown = || {
        let message = messages::unknown_pledge(id.0);
        Rejection::new(Reason::UnknownPledge, "pledge_id", message)
    };
    let found = |ledger: &Ledger| {
        code.map_or(Ok(()), |code| ledger.check_verification_code(id, code))?;
        let parties = ledger.pledge_parties(id).ok_or_else(unknown)?;
        let reader = match code {
            Some(_) if !view::is_lender(ledger, caller, parties) => Some(Reader::WithCode),
            _ => Reader::of(ledger, caller, parties)?,
        };
        let lender = ledger.bank_name(parties.pledgee).unwrap_or_default().to_owned();
        let risks = (reader == Some(Reader::Party)).then(|| view::risks(ledger, caller, &[id]));
        let risks = risks.and_then(|mut it| it.remove(&id));
        Ok((reader, ledger.pledge_page(&[id]), ledger.account(parties.pledgor), lender, risks))
    };
    let (stamp, (reader, page, pledgor, lender, risks)) =
        gateway.read(message.consistency, found).await?;
    let reader = reader.ok_or_else(|| caller.denied("see another party's data"))?;
    let view = gateway.read_pledges(page).await?.pop();
    let view = view.ok_or_else(|| status::rejected(&unknown()))?;
    let (pledgor_uscc, pledgor_name) =
        pledgor.map(|account| (account.uscc, account.name)).unwrap_or_default();
    let (pledge, value) = reader.view(&view);
    Ok(VerifyPledgeReply {
        stamp: Some(stamp),
        recognised: pledges::is_recognised(view.pledge.state),
        pledge: Some(pledge),
        value: Some(proto::PledgeValue { risks, ..value }),
        pledgor_uscc,
        pledgor_name,
        pledgee_name: if reader.sees_lender() { lender } else { String::new() },
        notice: pledges::NOTICE,
    })
}

fn with_value(
    view: &PledgeView,
    risks: Option<proto::BorrowerRisks>,
    fall: Option<PriceFall>,
) -> proto::PledgeWithValue {
    let exposure = fall.map(|it| view.exposure(it).on_wire());
    let value = Some(proto::PledgeValue { risks, exposure, ..pledges::value(view) });
    proto::PledgeWithValue { pledge: Some(pledges::pledge(&view.pledge)), value }
}

/// Returns the open drafts that match a filter, and the pledges that its bank is asked to take over.
fn offers(
    ledger: &Ledger,
    filter: PledgeFilter,
) -> (Vec<proto::OpenDraft>, Vec<proto::PledgeWithValue>) {
    let drafts = ledger.open_drafts(filter.pledgor, filter.pledgee).into_iter();
    let drafts = drafts.map(|(account, bank, draft)| proto::OpenDraft {
        account_id: account.on_wire(),
        bank_id: bank.on_wire(),
        draft: draft.on_wire(),
    });
    let invited = filter.pledgee.into_iter().flat_map(|bank| ledger.assignments_to(bank));
    let invited = invited.filter(|it| filter.pledgor.is_none_or(|own| own == it.pledgor));
    let views = invited.take(ASSIGNMENTS_LIMIT).filter_map(|it| ledger.view_pledge(it));
    (drafts.collect(), views.map(|view| with_value(&view, None, None)).collect())
}

fn filter(message: &proto::ListPledgesRequest) -> Result<PledgeFilter, Rejection> {
    let mut filter = PledgeFilter { open_only: message.open_only, ..PledgeFilter::default() };
    if message.pledgor_account != 0 {
        filter.pledgor = Some(fields::account(message.pledgor_account, "pledgor_account")?);
    }
    if message.pledgee_bank != 0 {
        filter.pledgee = Some(fields::bank(message.pledgee_bank, "pledgee_bank")?);
    }
    Ok(filter)
}

events! {
    PledgeEvent;

    PledgeCeilingSet { pledge: pledge, max_secured_yuan: ceiling, document: document };
    MarginPricesSet { date: date, closes: prices };
    PledgeAccepted { pledge: pledge };
    PledgeDeclined { pledge: pledge };
    PledgeExpired { pledge: pledge };
    PledgeActivated { pledge: pledge, filing_reference: filing_reference };
    PledgeAdded { pledge: pledge, quantity_tco2e: quantity };
    PledgeReleased { pledge: pledge, quantity_tco2e: quantity, left_tco2e: left, document: document };
    MarginCalled { pledge: pledge, price_yuan: price, date: date, cure_deadline_ms: cure_deadline };
    MarginCured { pledge: pledge, price_yuan: price, date: date };
    PledgeDefaulted { pledge: pledge, claim_yuan: claim, evidence_sha256: evidence_sha256 };
    ClaimCorrected { pledge: pledge, claim_yuan: claim, evidence_sha256: evidence_sha256 };
    PledgeEnforcing { pledge: pledge, document: document };
    PledgedSold {
        pledge: pledge, date: date, trade_number: trade, quantity_tco2e: quantity, left_tco2e: left
    };
    ProceedsPaid { pledge: pledge, amount_yuan: amount, disposed: disposed };
    PledgeRestored { pledge: pledge, quantity_tco2e: quantity, amount_yuan: amount };
    ClaimPaid { pledge: pledge, amount_yuan: amount, left_yuan: left };
    Substituted { pledge: pledge, instrument: instrument, quantity_tco2e: quantity };
    SubstitutionEnded { pledge: pledge };
    ProceedsTaken {};
    SearchConsentSet { account_id: account, bank_id: bank, until_date: until };
    VerificationCodeIssued { pledge: pledge };
    UndertakingMade { account_id: account, terms: terms };
    UndertakingEnded { undertaking_id: undertaking, account_id: account, bank_id: bank };
    UndertakingFulfilled {
        undertaking_id: undertaking, account_id: account, bank_id: bank, pledge_id: pledge
    };
    UndertakingPostponed { undertaking_id: undertaking, account_id: account, reason: reason };
    InsurerNamed { pledge: pledge, insurer_account_id: insurer, insurance_policy: policy };
    InsurerRemoved { pledge: pledge, insurer_account_id: insurer };
    ClaimTakenOver { pledge: pledge, insurer_account_id: insurer, amount_yuan: amount };
    ProceedsForwarded { pledge: pledge, insurer_account_id: insurer, amount_yuan: amount };
    AmendmentProposed {
        pledge: pledge, quantity_tco2e: quantity, amendment: amendment, amendment_awaits: awaits
    };
    PledgeAmended {
        pledge: pledge, quantity_tco2e: quantity, amendment: amendment, insurer_account_id: insurer,
        confirmation: confirmation
    };
    AmendmentDeclined { pledge: pledge, assignee_bank: assignee, expired: has_expired };
    PledgeDrafted { account_id: account, bank_id: bank, draft: draft };
    DraftAccepted { account_id: account, bank_id: bank, pledge_id: pledge };

    + {
        Self::PledgeProposed {
            pledge, pledgor, pledgee, instrument, quantity, terms, expires_at, from: _
        } => {
            let pledge = PledgeRef { id: *pledge, pledgor: *pledgor, pledgee: *pledgee };
            let proposed = pledges::proposed(&pledge, *instrument, *quantity, terms, *expires_at);
            What::PledgeProposed(proposed)
        };
        Self::SubstitutionOffered { pledge, substitution } => {
            What::SubstitutionOffered(pledges::offered(pledge, substitution))
        };
    }
}

readers! {
    PledgeEvent for reader;

    reader.holds(pledgor) || reader.is_bank(pledgee) =>
        PledgeProposed { pledge pledgor pledgee instrument quantity from terms expires_at };
    reader.is_party(pledge) =>
        PledgeAccepted { pledge } PledgeDeclined { pledge } PledgeExpired { pledge }
        PledgeActivated { pledge filing_reference } PledgeAdded { pledge quantity }
        PledgeReleased { pledge quantity left document }
        PledgeCeilingSet { pledge ceiling document } VerificationCodeIssued { pledge }
        MarginCalled { pledge price date cure_deadline } MarginCured { pledge price date }
        PledgeDefaulted { pledge claim evidence_sha256 } ClaimPaid { pledge amount left }
        ClaimCorrected { pledge claim evidence_sha256 } PledgeEnforcing { pledge document }
        PledgedSold { pledge date trade quantity left }
        ProceedsPaid { pledge amount disposed } PledgeRestored { pledge quantity amount }
        SubstitutionOffered { pledge substitution } SubstitutionEnded { pledge }
        Substituted { pledge instrument quantity };
    reader.holds(account) || reader.is_bank(bank) =>
        PledgeDrafted { account bank draft } DraftAccepted { account bank pledge };
    reader.is_party(pledge)
        || (awaits.follows_both_parties()
            && amendment.assignee.as_ref().is_some_and(|it| reader.is_bank(it))) =>
        AmendmentProposed { pledge quantity amendment awaits };
    reader.is_party(pledge) || assignee.as_ref().is_some_and(|it| reader.is_bank(it)) =>
        AmendmentDeclined { pledge assignee has_expired };
    reader.is_party(pledge) || amendment.assignee.as_ref().is_some_and(|it| reader.is_bank(it))
        || insurer.as_ref().is_some_and(|it| reader.holds(it)) =>
        PledgeAmended { pledge quantity amendment insurer confirmation };
    reader.is_party(pledge) || reader.holds(insurer) =>
        InsurerNamed { pledge insurer policy } InsurerRemoved { pledge insurer }
        ClaimTakenOver { pledge insurer amount } ProceedsForwarded { pledge insurer amount };
    reader.holds(account) || reader.is_bank(bank) =>
        SearchConsentSet { account bank until } UndertakingEnded { undertaking account bank }
        UndertakingFulfilled { undertaking account bank pledge };
    reader.holds(account) || reader.is_bank(&terms.bank) => UndertakingMade { account terms };
    reader.holds(account) => UndertakingPostponed { undertaking account reason };
    !reader.is_firm() => ProceedsTaken {};
}
