//! Loans: drafts, amendments, agreed sales, a borrower's risks and waiting proceeds.

use std::ops::RangeInclusive;

use anyhow::Result;
use registry_client::amount::parse_fen;
use registry_client::proto::{
    BorrowerRisks, GetObligationRequest, ListBanksRequest, LoanParty, OpenDraft, Pledge,
    PledgeValue, PledgeWithValue,
};
use registry_presentation::sentence;
use registry_presentation::words::grouped;
use registry_support::text::plain;

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::reader::{Reader, Role, end_of};
use crate::pledge::loan_view;

pub(super) fn action(pledge: &Pledge, verb: &str) -> Action {
    Action::new(&["pledge", verb]).flag("pledge", pledge.pledge_id).flag("version", pledge.version)
}

pub(super) fn draft(open: &OpenDraft, role: Role) -> Option<Item> {
    let draft = open.draft.clone().filter(|_| role != Role::Registry)?;
    let (tonnes, yuan) = (grouped(draft.quantity_tco2e), grouped(&draft.principal_yuan));
    let (id, instrument, date) = (draft.draft_id, draft.instrument, draft.maturity_date);
    let is_firm = matches!(role, Role::Firm(_));
    let parties = (open.account_id, open.bank_id);
    let item = Item::of_firm_and_bank(
        List::by_turn(is_firm),
        "pledge_draft",
        parties,
        move |firm, bank| {
            sentence!(
                "{bank} has drafted a loan of {yuan} yuan until {date} for {firm}, against {tonnes} t of \
             {instrument}"
            )
        },
    );
    let accept = Action::new(&["pledge", "accept-draft"])
        .flag("bank", open.bank_id)
        .flag("draft", id)
        .flag("from", "registered");
    let item = item.about(id).due(draft.expires_at_ms).with_details(loan_view::draft_terms(open));
    Some(item.with_actions(is_firm.then_some(accept)))
}

pub(super) fn amendment(pledge: &Pledge, role: Role) -> Option<Item> {
    let (pending, awaits) = (pledge.amendment.as_ref()?, pledge.amendment_awaits());
    let party = match role {
        Role::Registry if awaits != LoanParty::Officers => return None,
        Role::Registry => LoanParty::Officers,
        Role::Bank(bank) if bank == pledge.pledgee_bank => LoanParty::Lender,
        Role::Bank(_) => LoanParty::Assignee,
        _ => LoanParty::Firm,
    };
    let (id, document) = (pledge.pledge_id, plain(&pending.document));
    let parties = (pledge.pledgor_account, pledge.pledgee_bank);
    let list = List::by_turn(party == awaits);
    let item = Item::of_firm_and_bank(list, "pledge_amendment", parties, move |firm, bank| {
        sentence!(
            "pledge {id} by {firm} to {bank} has a pending amendment, which cites “{document}”"
        )
    });
    let next = (party != awaits).then(|| loan_view::next_step(pledge).to_owned());
    let item = item.about(id).due(pledge.amendment_expires_at_ms);
    let yuan = grouped(pledge.terms.as_ref().map_or("", |it| &it.principal_yuan));
    let tonnes = grouped(pledge.quantity_tco2e);
    let now = [
        Some(sentence!("{tonnes} t now secure a debt of {yuan} yuan")),
        loan_view::court_freeze(pledge),
    ];
    let item =
        item.with_details(now.into_iter().flatten()).with_details(loan_view::changes(pending));
    let item = item.with_details(next);
    let agree = if party == LoanParty::Officers { "confirm-amendment" } else { "accept-amendment" };
    let may_decline = party != LoanParty::Firm || pending.claim_yuan.is_empty();
    let verbs = [(agree, party == awaits), ("decline-amendment", may_decline)];
    let verbs = verbs.into_iter().filter(|(_, is_possible)| *is_possible);
    let item = item.with_actions(verbs.map(|(verb, _)| action(pledge, verb)));
    Some(match party {
        LoanParty::Officers => item.unless_proposed(Step::Amendment(id)),
        _ => item,
    })
}

pub(super) fn agreed_sale(pledge: &Pledge) -> Option<Item> {
    let item = Item::new(List::Waiting, "agreed_sale", loan_view::agreed_sale(pledge)?);
    Some(item.about(pledge.pledge_id).due(pledge.sale_expires_at_ms))
}

/// Reads the vintages that would meet a firm's coming shortfall.
pub(super) async fn missing_vintages(
    reader: &Reader,
    pledges: &[PledgeWithValue],
) -> Result<Option<RangeInclusive<u32>>> {
    let mut years =
        pledges.iter().filter_map(|it| Some(it.value.as_ref()?.risks.as_ref()?.surrender_year));
    let (Role::Firm(account_id), Some(year)) = (reader.role, years.find(|year| *year > 0)) else {
        return Ok(None);
    };
    let request =
        GetObligationRequest { account_id, year, province: 0, consistency: reader.consistency };
    let obligation = reader.reads.get_obligation(request).await?.obligation;
    Ok(obligation.map(|it| it.first_vintage..=it.last_vintage))
}

/// Tells a lender about its borrower's risks. Tells a borrower its remedies, if the collateral is of
/// one of the `missing` vintages.
pub(super) fn risks(
    pledge: &Pledge,
    value: &PledgeValue,
    role: Role,
    missing: Option<&RangeInclusive<u32>>,
) -> Option<Item> {
    let risks = value.risks.as_ref().filter(|it| **it != BorrowerRisks::default())?;
    let (id, due) = (pledge.pledge_id, end_of(&risks.surrender_deadline_date));
    let parties = (pledge.pledgor_account, pledge.pledgee_bank);
    if matches!(role, Role::Bank(_)) {
        let item = Item::of_firm_and_bank(List::ForMe, "borrower_risk", parties, move |firm, _| {
            sentence!("review the loan under pledge {id}, because {firm} faces other claims")
        });
        return Some(item.about(id).due(due).with_details(loan_view::risks(risks)));
    }
    let vintage = pledge.instrument.strip_prefix("CEA-")?.parse().ok()?;
    let year = missing?.contains(&vintage).then_some(risks.surrender_year)?;
    let (missing, tonnes) =
        (grouped(risks.surrender_missing_tco2e), grouped(pledge.quantity_tco2e));
    let item = Item::of_firm_and_bank(List::ForMe, "pledged_shortfall", parties, move |_, bank| {
        sentence!(
            "you have {missing} t too few free allowances for {year}, and cannot surrender the \
             {tonnes} t in pledge {id} to {bank}"
        )
    });
    let mut remedies = vec!["you can buy the missing allowances".to_owned()];
    if pledge.court_stays == 0 {
        let spare = value.cover.as_ref().map_or(0, |it| it.releasable_tco2e);
        remedies.extend((spare > 0).then(|| {
            sentence!(
                "you can ask the bank to release {} t that the loan does not need",
                grouped(spare)
            )
        }));
        remedies.push("you can repay debt, so that the bank can release more".to_owned());
        let is_running = value.cover.is_some();
        remedies.extend(is_running.then(|| {
            "you can offer units that you cannot surrender instead, with `pledge substitute`"
                .to_owned()
        }));
    }
    Some(item.about(id).due(due).with_details(remedies))
}

/// Reads the proceeds of sold collateral that a bank has not taken yet.
pub(super) async fn read_proceeds(reader: &Reader) -> Result<Findings> {
    let request = ListBanksRequest { consistency: reader.consistency };
    let reply = reader.reads.list_banks(request).await?;
    let own = reply.banks.iter().filter(|it| it.bank_id == reader.role.bank());
    let items = own.filter(|it| parse_fen(&it.proceeds_yuan).is_ok_and(|it| it > 0)).map(|bank| {
        let yuan = grouped(&bank.proceeds_yuan);
        let what = sentence!("{yuan} yuan from pledges wait for your bank to take them");
        let take = Action::new(&["pledge", "take-proceeds"]).flag("bank", bank.bank_id);
        Item::new(List::ForMe, "proceeds", what)
            .with_details([
                "this money has already lowered the debts, so record no repayment for it"
                    .to_owned(),
            ])
            .with_actions([take.flag("amount", &bank.proceeds_yuan)])
    });
    Ok(Findings { items: items.collect(), stamp: reply.stamp, ..Findings::default() })
}
