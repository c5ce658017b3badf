//! Converts pledges and freezes to proto messages.

use registry_ledger::amount::{format_price, format_yuan};
use registry_ledger::{
    AccountId, FreePosition, Freeze, FreezeId, FreezeTarget, InstrumentCode, Ledger, LedgerTime,
    Pledge, PledgeCover, PledgeId, PledgeRef, PledgeState, PledgeTerms, PledgeView, Quantity,
    Substitution,
};
use registry_proto::registry as proto;
use registry_proto::registry::freeze_target::Target;

use crate::services::encode::wire_field::OnWire as _;

/// The legal notice in a pledge response. It warns that no law guarantees that a pledge of
/// allowances creates a property right by being registered here.
pub(in crate::services) const NOTICE: i32 = proto::PledgeNotice::PriorityNotAssured as i32;

pub(in crate::services) fn pledge(pledge: &Pledge) -> proto::Pledge {
    let (pending, sale) = (pledge.loan.pending.as_ref(), pledge.loan.sale);
    proto::Pledge {
        amendment: pending.and_then(|it| it.amendment.on_wire()),
        amendment_awaits: pending.map_or(0, |it| it.awaits.on_wire()),
        amendment_expires_at_ms: pending.map_or(0, |it| it.expires_at.0),
        sale_tco2e: sale.map_or(0, |it| it.0.quantity.0),
        sale_lowest_price_yuan: sale.map(|it| format_price(it.0.lowest_price)).unwrap_or_default(),
        sale_expires_at_ms: sale.map_or(0, |it| it.1.0),
        former_pledgee_banks: pledge.loan.former_pledgees.iter().map(|it| it.0.0.into()).collect(),
        pledge_id: pledge.id.0,
        pledgor_account: pledge.pledgor.0.into(),
        pledgee_bank: pledge.pledgee.0.into(),
        instrument: pledge.instrument.to_string(),
        quantity_tco2e: pledge.quantity.0,
        contract_quantity_tco2e: pledge.contract_quantity.0,
        from: position(pledge.from).into(),
        terms: Some(terms(&pledge.terms)),
        status: status(pledge.state).into(),
        version: pledge.version,
        expires_at_ms: pledge.expires_at.0,
        filing_reference: pledge.filing_reference.clone(),
        activated_log_index: pledge.activated_log_index,
        cure_deadline_ms: pledge.cure_deadline.unwrap_or(LedgerTime(0)).0,
        court_stays: pledge.stays,
        claim_yuan: format_yuan(pledge.claim),
        proceeds_yuan: format_yuan(pledge.proceeds),
        substitution: pledge.substitution.as_ref().map(substitution),
    }
}

pub(in crate::services) fn margin_basis(ledger: &Ledger) -> proto::MarginBasis {
    let prices =
        ledger.latest_margin_prices().map(|(code, date, price)| proto::LatestMarginPrice {
            instrument: code.to_string(),
            date: date.to_string(),
            price_yuan: format_price(price),
        });
    proto::MarginBasis { uses_margin_prices: ledger.is_strict(), prices: prices.collect() }
}

pub(in crate::services) fn value(view: &PledgeView) -> proto::PledgeValue {
    #[cfg(feature = "planted")]
    if crate::planted::is(crate::planted::Bug::OldPriceShown) {
        let price = view.pledge.terms.reference_price;
        return proto::PledgeValue {
            price_yuan: format_price(price),
            price_date: view.pledge.terms.reference_date.to_string(),
            value_yuan: format_yuan(registry_ledger::Fen(price.0 * view.pledge.quantity.0)),
            loan_to_value_bp: view.loan_to_value_bp.unwrap_or(0),
            max_secured_yuan: view.ceiling.map(format_yuan).unwrap_or_default(),
            cover: view.cover.as_ref().map(cover),
            ..Default::default()
        };
    }
    proto::PledgeValue {
        price_yuan: format_price(view.price),
        price_date: view.price_date.map(|date| date.to_string()).unwrap_or_default(),
        value_yuan: format_yuan(view.value),
        loan_to_value_bp: view.loan_to_value_bp.unwrap_or(0),
        max_secured_yuan: view.ceiling.map(format_yuan).unwrap_or_default(),
        cover: view.cover.as_ref().map(cover),
        debt_yuan: format_yuan(view.pledge.debt()),
        claim_taken_over: view.is_taken_over,
        risks: None,
        exposure: None,
    }
}

fn cover(cover: &PledgeCover) -> proto::PledgeCover {
    proto::PledgeCover {
        margin_price_yuan: format_price(cover.price),
        margin_price_date: cover.price_date.to_string(),
        margin_value_yuan: format_yuan(cover.value),
        required_yuan: format_yuan(cover.required),
        shortfall_yuan: format_yuan(cover.shortfall),
        cure_tco2e: cover.cure_quantity.0,
        releasable_tco2e: cover.releasable.0,
    }
}

pub(in crate::services) fn is_recognised(state: PledgeState) -> bool {
    matches!(
        state,
        PledgeState::Active
            | PledgeState::MarginCall
            | PledgeState::Defaulted
            | PledgeState::Enforcing
    )
}

fn terms(terms: &PledgeTerms) -> proto::PledgeTerms {
    proto::PledgeTerms {
        contract: terms.contract.clone(),
        principal_yuan: format_yuan(terms.principal),
        maturity_date: terms.maturity.to_string(),
        reference_price_yuan: format_price(terms.reference_price),
        reference_date: terms.reference_date.to_string(),
        loan_to_value_bp: terms.loan_to_value_bp,
        warning_price_yuan: format_price(terms.warning_price),
        disposal_price_yuan: format_price(terms.disposal_price),
        cure_period_ms: terms.cure_period_ms,
    }
}

fn substitution(offer: &Substitution) -> proto::Substitution {
    proto::Substitution {
        terms: Some(proto::SubstitutionTerms {
            instrument: offer.instrument.to_string(),
            quantity_tco2e: offer.quantity.0,
            from: position(offer.from).into(),
            reference_price_yuan: format_price(offer.reference_price),
            reference_date: offer.reference_date.to_string(),
            warning_price_yuan: format_price(offer.warning_price),
            disposal_price_yuan: format_price(offer.disposal_price),
            time_to_live_ms: 0,
        }),
        expires_at_ms: offer.expires_at.0,
    }
}

pub(in crate::services) fn step(
    pledge: PledgeId,
    state: PledgeState,
    version: u32,
    quantity: Quantity,
) -> proto::PledgeStep {
    proto::PledgeStep {
        pledge_id: pledge.0,
        status: status(state).into(),
        version,
        quantity_tco2e: quantity.0,
    }
}

/// Encodes the result of a freeze command.
pub(in crate::services) fn freeze_step(
    freeze: FreezeId,
    account: AccountId,
    frozen: Quantity,
    stayed: &[PledgeId],
) -> proto::FreezeStep {
    proto::FreezeStep {
        freeze_id: freeze.0,
        account_id: account.0.into(),
        frozen_tco2e: frozen.0,
        stayed_pledge_ids: stayed.iter().map(|pledge| pledge.0).collect(),
    }
}

pub(in crate::services) fn status(state: PledgeState) -> proto::PledgeStatus {
    match state {
        PledgeState::Proposed => proto::PledgeStatus::Proposed,
        PledgeState::Accepted => proto::PledgeStatus::Accepted,
        PledgeState::Active => proto::PledgeStatus::Active,
        PledgeState::MarginCall => proto::PledgeStatus::MarginCall,
        PledgeState::Defaulted => proto::PledgeStatus::Defaulted,
        PledgeState::Enforcing => proto::PledgeStatus::Enforcing,
        PledgeState::Disposed => proto::PledgeStatus::Disposed,
        PledgeState::Released => proto::PledgeStatus::Released,
        PledgeState::Declined => proto::PledgeStatus::Declined,
        PledgeState::Expired => proto::PledgeStatus::Expired,
    }
}

pub(in crate::services) fn position(position: FreePosition) -> proto::Position {
    match position {
        FreePosition::Registered => proto::Position::Registered,
        FreePosition::Trading => proto::Position::Trading,
    }
}

pub(in crate::services) fn freeze(ledger: &Ledger, freeze: &Freeze) -> proto::Freeze {
    let target = match freeze.target {
        FreezeTarget::Account { account } => Target::AccountId(account.0.into()),
        FreezeTarget::Tonnes { account, instrument, quantity } => {
            Target::Tonnes(proto::FrozenTonnes {
                account_id: account.0.into(),
                instrument: instrument.to_string(),
                quantity_tco2e: quantity.0,
            })
        }
        FreezeTarget::Pledge { pledge } => Target::PledgeId(pledge.0),
        FreezeTarget::Money { account, bank, amount } => Target::Money(proto::FrozenMoney {
            account_id: account.0.into(),
            bank_id: bank.0.into(),
            amount_yuan: format_yuan(amount),
        }),
    };
    let (queued_tonnes, queued_money) = ledger.queued_for(freeze);
    let is_of_money = matches!(target, Target::Money(_));
    let yuan = |amount| if is_of_money { format_yuan(amount) } else { String::new() };
    let expires_on = ledger.freeze_expiry(freeze.id);
    proto::Freeze {
        freeze_id: freeze.id.0,
        account_id: freeze.account.0.into(),
        target: Some(proto::FreezeTarget { target: Some(target) }),
        court: freeze.court.clone(),
        document: freeze.document.clone(),
        imposed_at_ms: freeze.imposed_at.0,
        from_registered_tco2e: freeze.registered.0,
        from_trading_tco2e: freeze.trading.0,
        stayed_pledge_ids: freeze.stayed.iter().map(|pledge| pledge.0).collect(),
        frozen_yuan: yuan(ledger.frozen_money(freeze.id)),
        queued_yuan: yuan(queued_money),
        queued_tco2e: queued_tonnes.0,
        expires_on_date: expires_on.map(|date| date.to_string()).unwrap_or_default(),
    }
}

/// Encodes the event of a proposed pledge, including its contract terms.
pub(in crate::services) fn proposed(
    pledge: &PledgeRef,
    instrument: InstrumentCode,
    quantity: Quantity,
    terms: &PledgeTerms,
    expires_at: LedgerTime,
) -> proto::PledgeProposed {
    proto::PledgeProposed {
        pledge: Some(parties(pledge)),
        instrument: instrument.to_string(),
        quantity_tco2e: quantity.0,
        expires_at_ms: expires_at.0,
        contract: terms.contract.clone(),
        principal_yuan: format_yuan(terms.principal),
        maturity_date: terms.maturity.to_string(),
        reference_price_yuan: format_price(terms.reference_price),
        reference_date: terms.reference_date.to_string(),
        loan_to_value_bp: terms.loan_to_value_bp,
        warning_price_yuan: format_price(terms.warning_price),
        disposal_price_yuan: format_price(terms.disposal_price),
        cure_period_ms: terms.cure_period_ms,
    }
}

pub(in crate::services) fn offered(
    pledge: &PledgeRef,
    offer: &Substitution,
) -> proto::SubstitutionOffered {
    proto::SubstitutionOffered {
        pledge: Some(parties(pledge)),
        instrument: offer.instrument.to_string(),
        quantity_tco2e: offer.quantity.0,
        expires_at_ms: offer.expires_at.0,
        reference_price_yuan: format_price(offer.reference_price),
        reference_date: offer.reference_date.to_string(),
        warning_price_yuan: format_price(offer.warning_price),
        disposal_price_yuan: format_price(offer.disposal_price),
    }
}

/// Returns the name of the kind of asset that a court froze.
pub(in crate::services) fn target_kind(target: &FreezeTarget) -> &'static str {
    match target {
        FreezeTarget::Account { .. } => "ACCOUNT",
        FreezeTarget::Tonnes { .. } => "TONNES",
        FreezeTarget::Pledge { .. } => "PLEDGE",
        FreezeTarget::Money { .. } => "MONEY",
    }
}

pub(in crate::services) fn parties(pledge: &PledgeRef) -> proto::PledgeParties {
    proto::PledgeParties {
        pledge_id: pledge.id.0,
        pledgor_account: pledge.pledgor.0.into(),
        pledgee_bank: pledge.pledgee.0.into(),
    }
}
