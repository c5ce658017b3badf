//! Exceptions about pledges and repos.

use registry_core::amount::format_fen;
use registry_wording::text;

use super::{FAR_FROM_CLOSE_BP, differs};
use crate::exceptions::history::History;
use crate::exceptions::{Exception, Kind};
use crate::journal::code::{Instrument, beijing_days};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::terms::{PledgeParties, PledgeTerms};
use crate::parameters::WHOLE_BP;
use crate::repo::RepoTerms;

/// A pledgee's claim is reported if it is above this share of the loan's principal (150 %), because
/// normal interest and costs do not explain it.
const EXCESSIVE_CLAIM_BP: i64 = 15_000;
/// A loan below this share of the collateral's value is suspicious: the pledge may exist only to
/// shield the allowances from a recall.
const NOMINAL_LOAN_BP: i64 = 1_000;

pub(super) fn pledge_offer(
    event: &Event,
    history: &History,
    pledge: u64,
    (instrument, tonnes): (Instrument, i64),
    terms: &PledgeTerms,
) -> Option<Exception> {
    let value_fen = history.settlement.closes_fen.get(&instrument)?.saturating_mul(tonnes);
    (scaled(terms.principal_fen, WHOLE_BP) < scaled(value_fen, NOMINAL_LOAN_BP)).then(|| {
        let value = format_fen(value_fen);
        let text = text!("pledge {pledge} offers allowances worth {value} yuan for a small loan");
        Exception::new(Kind::ExcessiveCollateral, event, text).fen(terms.principal_fen)
    })
}

pub(super) fn pledge_default(
    event: &Event,
    history: &History,
    parties: &PledgeParties,
    claim_fen: i64,
) -> Exception {
    let pledge = parties.pledge;
    let principal_fen = history.contracts.principals_fen.get(&pledge).copied().unwrap_or(0);
    let kind = match scaled(claim_fen, WHOLE_BP) > scaled(principal_fen, EXCESSIVE_CLAIM_BP) {
        true => Kind::ExcessiveClaim,
        false if matches!(event.what, E::ClaimCorrected { .. }) => Kind::Reversal,
        false => Kind::PledgeDefault,
    };
    let (claim, principal) = (format_fen(claim_fen), format_fen(principal_fen));
    let text = match history.contracts.claims_fen.get(&pledge).copied().map(format_fen) {
        Some(previous) => text!(
            "the bank corrected its claim under pledge {pledge} from {previous} to {claim} \
             yuan, and the principal is {principal} yuan"
        ),
        None => text!(
            "the bank claims {claim} yuan under pledge {pledge}, whose principal is {principal} yuan"
        ),
    };
    Exception::new(kind, event, text).bank(parties.pledgee).fen(claim_fen)
}

/// Returns the exceptions of a repo's opening, return or failure.
pub(super) fn repo_step(event: &Event, history: &History, repo: u64) -> Vec<Exception> {
    let Some(terms) = history.contracts.repo(repo) else { return Vec::new() };
    let line = |kind, text: String, price_fen: i64| {
        let line = Exception::new(kind, event, text).account(terms.seller).bank(terms.seller_bank);
        line.goods(terms.instrument, terms.tonnes).fen(price_fen.saturating_mul(terms.tonnes))
    };
    let payment = |payer: u64, payee: u64, price_fen| {
        let text = text!(
            "repo {repo} moves money from bank {payer} to bank {payee} outside the day's trades"
        );
        (payer != payee).then(|| line(Kind::RepoBetweenBanks, text, price_fen))
    };
    match event.what {
        E::RepoOpened { .. } => unusual_terms(event, history, repo, terms)
            .into_iter()
            .map(|(kind, text)| line(kind, text, terms.opening_price_fen))
            .chain(payment(terms.buyer_bank, terms.seller_bank, terms.opening_price_fen))
            .collect(),
        E::RepoReturned { .. } => {
            let far = far_prices(history, repo, terms, &[terms.return_price_fen]);
            far.map(|text| line(Kind::RepoFarFromClose, text, terms.return_price_fen))
                .into_iter()
                .chain(payment(terms.seller_bank, terms.buyer_bank, terms.return_price_fen))
                .collect()
        }
        _ => {
            let buyer = terms.buyer;
            let text = text!("repo {repo} failed, so account {buyer} keeps the allowances");
            vec![line(Kind::FailedRepo, text, terms.return_price_fen)]
        }
    }
}

fn unusual_terms(
    event: &Event,
    history: &History,
    repo: u64,
    terms: &RepoTerms,
) -> Vec<(Kind, String)> {
    let prices = [terms.opening_price_fen, terms.return_price_fen];
    let far = far_prices(history, repo, terms, &prices);
    let mut found: Vec<_> = far.map(|text| (Kind::RepoFarFromClose, text)).into_iter().collect();
    let (buyer, due) = (terms.buyer, terms.return_date);
    let term = beijing_days(event.ledger_time_ms)..due.days();
    if terms.instrument.vintage().is_some()
        && !term.is_empty()
        && history.calendar.parameters.has_cut_off_in(&term)
    {
        let text = text!(
            "account {buyer} holds the allowances of repo {repo} across a carry-over cut-off, \
             until {due}"
        );
        found.push((Kind::RepoAcrossCutOff, text));
    }
    let last_ms = due.midnight_ms().saturating_add(terms.grace_ms.max(1) - 1);
    if history.calendar.trading_days(due.days()..beijing_days(last_ms) + 1).next().is_none() {
        let text = text!("repo {repo} is due on {due}, and its grace period has no trading day");
        found.push((Kind::RepoDueOnClosedDay, text));
    }
    found
}

/// Returns a description of the repo's prices if any of `prices` is far from the latest close.
fn far_prices(history: &History, repo: u64, terms: &RepoTerms, prices: &[i64]) -> Option<String> {
    let close_fen = *history.settlement.closes_fen.get(&terms.instrument)?;
    prices.iter().any(|price| differs(*price, close_fen, FAR_FROM_CLOSE_BP)).then(|| {
        let [opening, back, close] =
            [terms.opening_price_fen, terms.return_price_fen, close_fen].map(format_fen);
        let buyer = terms.buyer;
        text!(
            "repo {repo} with account {buyer} opens at {opening} yuan and returns at {back} yuan, \
             and the close is {close} yuan"
        )
    })
}

fn scaled(fen: i64, share_bp: i64) -> i128 {
    i128::from(fen) * i128::from(share_bp)
}
