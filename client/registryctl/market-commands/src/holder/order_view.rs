//! Describes a firm's order that needs a checker: what it does, its fields, and who must act after
//! its approval.

use registry_client::proto::firm_order::Order;
use registry_client::proto::{
    FirmOrder, OfferSubstitutionRequest, PledgeStatus, ProposePledgeRequest, RepoTerms,
    UndertakingTerms,
};
use registry_presentation::language;
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message;
use registry_presentation::words::grouped;
use serde_json::Value;

use crate::pledge::{self, products_view};
use crate::{cash, compliance, lock, repo};

/// Returns whether two registry officers may place this kind of order on behalf of a firm that
/// requested it in writing.
pub(crate) fn is_open_to_officers(order: &Order) -> bool {
    matches!(order, Order::Surrender(_) | Order::Cancellation(_) | Order::Withdrawal(_))
}

/// Describes the order for the checker, as a phrase that completes the sentence "it would …".
pub(crate) fn does(of: &FirmOrder) -> String {
    let account = of.account_id;
    let Some(order) = &of.order else {
        return "perform an operation that this release does not know; upgrade before you approve it".to_owned();
    };
    match order {
        Order::Surrender(of) if of.offset_id != 0 => {
            let (tonnes, offset, year) = (grouped(of.quantity_tco2e), of.offset_id, of.year);
            sentence!("apply to use {tonnes} t of offset {offset} of account {account} for {year}")
        }
        Order::Surrender(of) => {
            let (tonnes, instrument, year) = (grouped(of.quantity_tco2e), &of.instrument, of.year);
            sentence!(
                "apply to surrender {tonnes} t of {instrument} of account {account} for {year}"
            )
        }
        Order::Cancellation(of) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            let (beneficiary, reason) = (&of.beneficiary, &of.reason);
            sentence!(
                "permanently cancel {tonnes} t of {instrument} from account {account}, on behalf \
                 of {beneficiary} ({reason})"
            )
        }
        Order::Withdrawal(of) => {
            let (yuan, bank) = (grouped(&of.amount_yuan), of.bank_id);
            sentence!("ask bank {bank} to pay {yuan} yuan out of account {account}")
        }
        Order::Help(of) => {
            let request = of.surrender_id;
            sentence!(
                "provide allowances from account {account} for another firm's surrender \
                 {request}"
            )
        }
        Order::Pledge(offer) => pledging(account, offer),
        Order::PledgeAddition(of) => {
            let (tonnes, pledge) = (grouped(of.quantity_tco2e), of.pledge_id);
            sentence!("add {tonnes} t of account {account} to pledge {pledge}")
        }
        Order::PledgeAmendment(of) => pledge::loan_view::describe(of),
        Order::DraftAcceptance(of) => {
            let (draft, bank) = (of.draft_id, of.bank_id);
            sentence!("accept draft {draft} of bank {bank} for account {account}")
        }
        Order::Substitution(offer) => substituting(account, offer),
        Order::Repo(offer) => selling(account, &offer.terms.clone().unwrap_or_default()),
        Order::RepoAcceptance(of) => {
            let repo = of.repo_id;
            sentence!("accept repo {repo} and pay for it from account {account}")
        }
        Order::Lock(of) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            let (house, reference) = (of.house_account_id, &of.reference);
            sentence!(
                "lock {tonnes} t of {instrument} of account {account} for clearing house {house} \
                 ({reference})"
            )
        }
        Order::ClaimPayment(of) => {
            let (yuan, pledge) = (grouped(&of.amount_yuan), of.pledge_id);
            sentence!(
                "pay {yuan} yuan from account {account} towards the debt that pledge {pledge} \
                 secures"
            )
        }
        Order::Undertaking(of) => undertaking(account, &of.terms.clone().unwrap_or_default()),
        Order::ClaimTakeover(of) => {
            let (yuan, pledge) = (grouped(&of.amount_yuan), of.pledge_id);
            sentence!(
                "pay {yuan} yuan of account {account} to take over the claim of pledge {pledge}"
            )
        }
        Order::ClaimWaiver(of) => {
            let pledge = of.pledge_id;
            sentence!(
                "waive the claim of account {account} and release all collateral of pledge {pledge}"
            )
        }
    }
}

fn pledging(account: u64, offer: &ProposePledgeRequest) -> String {
    let (tonnes, instrument) = (grouped(offer.quantity_tco2e), &offer.instrument);
    let (terms, bank) = (offer.terms.clone().unwrap_or_default(), offer.pledgee_bank);
    let (yuan, maturity) = (grouped(&terms.principal_yuan), &terms.maturity_date);
    let contract = &terms.contract;
    sentence!(
        "offer {tonnes} t of {instrument} of account {account} to bank {bank} for a loan of {yuan} \
         yuan until {maturity} (contract {contract})"
    )
}

fn undertaking(account: u64, terms: &UndertakingTerms) -> String {
    let UndertakingTerms { bank_id: bank, instrument, maturity_date: maturity, contract, .. } =
        terms;
    let (tonnes, yuan) = (grouped(terms.quantity_tco2e), grouped(&terms.principal_yuan));
    sentence!(
        "bind account {account} to offer {tonnes} t of its future allocation of {instrument} to bank \
         {bank} for a loan of {yuan} yuan until {maturity} (contract {contract}); that offer needs \
         no further approval"
    )
}

fn substituting(account: u64, offer: &OfferSubstitutionRequest) -> String {
    let (terms, pledge) = (offer.offer.clone().unwrap_or_default(), offer.pledge_id);
    let (tonnes, instrument) = (grouped(terms.quantity_tco2e), &terms.instrument);
    sentence!(
        "offer {tonnes} t of {instrument} from account {account} as substitute collateral for \
         pledge {pledge}"
    )
}

fn selling(account: u64, terms: &RepoTerms) -> String {
    let RepoTerms { buyer_account: buyer, instrument, return_date: date, .. } = terms;
    let (price, back) = (&terms.opening_price_yuan, &terms.return_price_yuan);
    let tonnes = grouped(terms.quantity_tco2e);
    sentence!(
        "offer {tonnes} t of {instrument} of account {account} to account {buyer} at {price} yuan, \
         to be bought back at {back} yuan on {date}"
    )
}

/// Returns all fields of the order, with nested terms flattened. Returns `None` for an order from a
/// newer release.
pub(crate) fn content(of: &FirmOrder) -> Option<Record> {
    flattened(of, "account_id", of.account_id)
}

/// Returns the content of a firm's or a bank's order, whose field `party` has the value `id`.
pub(crate) fn flattened(of: &impl prost::Name, party: &'static str, id: u64) -> Option<Record> {
    let (name, fields) = message::alternative(of, "order")?;
    let told = language::chosen().field(&name).unwrap_or(&name).to_owned();
    let record = Record::default().with(party, id).with_words("order", name, told);
    let flat = fields.into_iter().flat_map(|(key, value)| match value {
        Value::Object(inside) => inside.into_iter().collect(),
        value => vec![(key, value)],
    });
    let is_news =
        |(key, value): &(String, Value)| key != "request_id" && !(key == party && *value == id);
    let translated = message::translated_alternative(of, "order");
    Some(flat.filter(is_news).fold(record, |record, (key, value)| match translated.get(&key) {
        Some(Value::String(word)) if value != *word => record.with_words(key, value, word.clone()),
        _ => record.with(key, value),
    }))
}

/// Returns the step that another party must take after the order is approved, if any.
pub(crate) fn waits_for(order: &Order) -> Option<String> {
    match order {
        Order::Surrender(_) | Order::Help(_) => Some(compliance::view::APPLIED.to_owned()),
        Order::Withdrawal(of) => Some(cash::view::set_aside(of.bank_id)),
        Order::Pledge(_) => pledge::view::waits_for(PledgeStatus::Proposed).map(str::to_owned),
        Order::DraftAcceptance(_) => {
            pledge::view::waits_for(PledgeStatus::Accepted).map(str::to_owned)
        }
        Order::Substitution(_) => Some(pledge::view::OTHER_TONNES_OFFERED.to_owned()),
        Order::Repo(_) => Some(repo::view::OFFERED.to_owned()),
        Order::Lock(_) => Some(lock::view::OFFERED.to_owned()),
        Order::Undertaking(_) => Some(products_view::UNDERTAKEN.to_owned()),
        Order::Cancellation(_)
        | Order::PledgeAddition(_)
        | Order::PledgeAmendment(_)
        | Order::RepoAcceptance(_)
        | Order::ClaimPayment(_)
        | Order::ClaimTakeover(_)
        | Order::ClaimWaiver(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::PledgeTerms;

    use super::*;

    #[test]
    fn who_approves_a_pledge_sees_its_contract() {
        let terms = PledgeTerms { principal_yuan: "9000.00".to_owned(), ..Default::default() };
        let offer = ProposePledgeRequest { terms: Some(terms), ..Default::default() };
        let order = FirmOrder { account_id: 17, order: Some(Order::Pledge(offer)) };
        let shown = content(&order).expect("known");
        assert_eq!(shown.words("principal_yuan"), "9,000.00");
        assert!(!shown.into_json().contains_key("request_id"));
        assert_eq!(content(&FirmOrder { account_id: 17, order: None }), None);
    }
}
