//! Decodes pledge commands.

pub(crate) mod amendment;
pub(crate) mod bank_order;
pub(crate) mod products;
pub(crate) mod search;

use registry_ledger::{
    Command, Date, PledgeCommand, PledgeId, PledgeOffer, PledgeTerms, Price, Reason, Rejection,
    SubstitutionOffer, amount,
};
use registry_proto::registry as proto;

use super::fields;
use super::settlement::trade;
use crate::decode::messages;

type Decoded = Result<Command, Rejection>;

pub(crate) fn propose_pledge(message: &proto::ProposePledgeRequest) -> Decoded {
    Ok(Command::Pledge(PledgeCommand::Propose(offer(message)?)))
}

fn offer(message: &proto::ProposePledgeRequest) -> Result<Box<PledgeOffer>, Rejection> {
    let Some(wire) = &message.terms else { return fields::missing("terms") };
    let offer = PledgeOffer {
        pledgor: fields::account(message.pledgor_account, "pledgor_account")?,
        pledgee: fields::bank(message.pledgee_bank, "pledgee_bank")?,
        instrument: fields::instrument(&message.instrument, "instrument")?,
        quantity: fields::quantity(message.quantity_tco2e, "quantity_tco2e")?,
        from: fields::position(message.from, "from")?,
        terms: terms(wire, message.at_last_close)
            .map_err(|refused| fields::inside("terms", refused))?,
        ceiling: match message.max_secured_yuan.as_str() {
            "" => None,
            ceiling => Some(amount::parse_yuan(ceiling, "max_secured_yuan")?),
        },
        time_to_live_ms: fields::time_to_live_ms(message.time_to_live_ms),
    };
    Ok(Box::new(offer))
}

/// Decodes a reference price and its date. The ledger replaces a price of 0 with the last close.
fn reference(price: &str, date: &str, at_last_close: bool) -> Result<(Price, Date), Rejection> {
    let (price, date) = if at_last_close { ("0", "2000-01-01") } else { (price, date) };
    Ok((amount::parse_price(price, "reference_price_yuan")?, fields::date(date, "reference_date")?))
}

fn terms(message: &proto::PledgeTerms, at_last_close: bool) -> Result<PledgeTerms, Rejection> {
    let contract = fields::text(&message.contract, "contract", fields::LINE_BYTES)?;
    let principal = amount::parse_yuan(&message.principal_yuan, "principal_yuan")?;
    let maturity = fields::date(&message.maturity_date, "maturity_date")?;
    let (reference_price, reference_date) =
        reference(&message.reference_price_yuan, &message.reference_date, at_last_close)?;
    Ok(PledgeTerms {
        contract,
        principal,
        maturity,
        reference_price,
        reference_date,
        loan_to_value_bp: message.loan_to_value_bp,
        warning_price: amount::parse_price(&message.warning_price_yuan, "warning_price_yuan")?,
        disposal_price: amount::parse_price(&message.disposal_price_yuan, "disposal_price_yuan")?,
        cure_period_ms: message.cure_period_ms,
    })
}

pub(crate) fn accept_pledge(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::Accept { pledge, version })
}

pub(crate) fn decline_pledge(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::Decline { pledge, version })
}

pub(crate) fn accept_substitution(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::AcceptSubstitution { pledge, version })
}

pub(crate) fn decline_substitution(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::DeclineSubstitution { pledge, version })
}

fn step(
    message: &proto::PledgeRequest,
    command: impl FnOnce(PledgeId, u32) -> PledgeCommand,
) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    Ok(Command::Pledge(command(pledge, version)))
}

pub(crate) fn add_to_pledge(message: &proto::AddToPledgeRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let from = fields::position(message.from, "from")?;
    let quantity = fields::quantity(message.quantity_tco2e, "quantity_tco2e")?;
    Ok(Command::Pledge(PledgeCommand::Add { pledge, version, from, quantity }))
}

pub(crate) fn release_pledge(message: &proto::ReleasePledgeRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let quantity = match message.quantity_tco2e {
        0 => None,
        tonnes => Some(fields::quantity(tonnes, "quantity_tco2e")?),
    };
    Ok(Command::Pledge(PledgeCommand::Release { pledge, version, quantity }))
}

pub(crate) fn release_whole_pledge(message: &proto::PledgeRequest) -> Decoded {
    step(message, |pledge, version| PledgeCommand::Release { pledge, version, quantity: None })
}

pub(crate) fn release_part_of_pledge(message: &proto::ReleasePledgeRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let quantity = Some(fields::quantity(message.quantity_tco2e, "quantity_tco2e")?);
    Ok(Command::Pledge(PledgeCommand::Release { pledge, version, quantity }))
}

pub(crate) fn offer_substitution(message: &proto::OfferSubstitutionRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let Some(wire) = &message.offer else { return fields::missing("offer") };
    let offer = substitution(wire, message.at_last_close)
        .map_err(|refused| fields::inside("offer", refused))?;
    let offer = Box::new(offer);
    Ok(Command::Pledge(PledgeCommand::Substitute { pledge, version, offer }))
}

fn substitution(
    message: &proto::SubstitutionTerms,
    at_last_close: bool,
) -> Result<SubstitutionOffer, Rejection> {
    let instrument = fields::instrument(&message.instrument, "instrument")?;
    let quantity = fields::quantity(message.quantity_tco2e, "quantity_tco2e")?;
    let from = fields::position(message.from, "from")?;
    let (reference_price, reference_date) =
        reference(&message.reference_price_yuan, &message.reference_date, at_last_close)?;
    Ok(SubstitutionOffer {
        instrument,
        quantity,
        from,
        reference_price,
        reference_date,
        warning_price: amount::parse_price(&message.warning_price_yuan, "warning_price_yuan")?,
        disposal_price: amount::parse_price(&message.disposal_price_yuan, "disposal_price_yuan")?,
        time_to_live_ms: fields::time_to_live_ms(message.time_to_live_ms),
    })
}

pub(crate) fn declare_default(message: &proto::DeclareDefaultRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let claim = amount::parse_yuan(&message.claim_yuan, "claim_yuan")?;
    let evidence_sha256 = fields::sha256(&message.evidence_sha256, "evidence_sha256")?;
    Ok(Command::Pledge(PledgeCommand::Default { pledge, version, claim, evidence_sha256 }))
}

pub(crate) fn correct_claim(message: &proto::DeclareDefaultRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let claim = amount::parse_yuan(&message.claim_yuan, "claim_yuan")?;
    let evidence_sha256 = fields::sha256(&message.evidence_sha256, "evidence_sha256")?;
    Ok(Command::Pledge(PledgeCommand::CorrectClaim { pledge, version, claim, evidence_sha256 }))
}

pub(crate) fn sell_pledged(message: &proto::SellPledgedRequest) -> Decoded {
    let Some(wire) = &message.trade else { return fields::missing("trade") };
    let pledge = pledge_id(message.pledge_id)?;
    let date = fields::date(&message.date, "date")?;
    let trade = trade::trade(&wire.into()).map_err(|r| fields::inside("trade", r))?;
    Ok(Command::Pledge(PledgeCommand::Sell { pledge, date, trade }))
}

pub(crate) fn pay_claim(message: &proto::PayClaimRequest) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let amount = super::cash::positive(&message.amount_yuan)?;
    Ok(Command::Pledge(PledgeCommand::PayClaim { pledge, version, amount }))
}

pub(crate) fn take_proceeds(message: &proto::TakeProceedsRequest) -> Decoded {
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let amount = super::cash::positive(&message.amount_yuan)?;
    Ok(Command::Pledge(PledgeCommand::TakeProceeds { bank, amount }))
}

pub(crate) fn pledge_activation(message: &proto::PledgeActivation) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let filing_reference = message.filing_reference.clone();
    Ok(Command::Pledge(PledgeCommand::Activate { pledge, version, filing_reference }))
}

pub(crate) fn pledge_enforcement(message: &proto::PledgeEnforcement) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Pledge(PledgeCommand::Enforce { pledge, version, document }))
}

pub(crate) fn court_release(message: &proto::CourtRelease) -> Decoded {
    let (pledge, version) = seen(message.pledge_id, message.version)?;
    let document = fields::line(&message.document, "document")?;
    Ok(Command::Pledge(PledgeCommand::ReleaseByCourt { pledge, version, document }))
}

pub(crate) fn set_usable_until(message: &proto::SetUsableUntilRequest) -> Decoded {
    let instrument = fields::instrument(&message.instrument, "instrument")?;
    let usable_until = match &*message.usable_until_date {
        "" => None,
        date => Some(fields::date(date, "usable_until_date")?),
    };
    Ok(Command::SetUsableUntil { instrument, usable_until })
}

/// Validates a pledge id and the version of the pledge that the caller last read. Versions start
/// at 1.
fn seen(id: u64, version: u32) -> Result<(PledgeId, u32), Rejection> {
    let id = pledge_id(id)?;
    if version == 0 {
        let message = messages::version_missing();
        return Err(Rejection::new(Reason::FieldMissing, "version", message));
    }
    Ok((id, version))
}

pub(super) fn pledge_id(id: u64) -> Result<PledgeId, Rejection> {
    if id == 0 { fields::missing("pledge_id") } else { Ok(PledgeId(id)) }
}
