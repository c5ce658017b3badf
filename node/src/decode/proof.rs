//! Decodes requests for signing policies, proof certificates and signing keys.

use registry_ledger::amount::parse_yuan;
use registry_ledger::{
    CertificateSubject, Command, LedgerTime, Movement, PledgeId, ProofCommand, Quantity, Reason,
    Rejection, SigningRole, StatementFigures,
};
use registry_proof::{Policy, PublicKey};
use registry_proto::registry as proto;
use registry_proto::storage::{CertifyStatement, HandOverPolicy, IssuePledgeCertificate};

use super::{fields, messages};

type Decoded = Result<Command, Rejection>;

const ACCOUNT: &str = "account_id";
/// Roles whose members can have a registered signing key.
const HOLDERS: [&str; 5] = ["registry", "exchange", "bank", "firm", "operator"];

fn certify(about: CertificateSubject) -> Command {
    Command::Proof(ProofCommand::Certify(about))
}

pub(crate) fn certify_pledge(message: &proto::CertifyPledgeRequest) -> Decoded {
    Ok(certify(CertificateSubject::Pledge(PledgeId(fields::number(
        message.pledge_id,
        "pledge_id",
    )?))))
}

pub(crate) fn dated_pledge(message: &IssuePledgeCertificate) -> Decoded {
    let id = message.request.as_ref().map_or(0, |asked| asked.pledge_id);
    Ok(certify(CertificateSubject::DatedPledge {
        pledge: PledgeId(fields::number(id, "pledge_id")?),
        activated_at: (message.activated_at_ms != 0).then_some(LedgerTime(message.activated_at_ms)),
    }))
}

pub(crate) fn certify_compliance(message: &proto::CertifyComplianceRequest) -> Decoded {
    let account = fields::account(message.account_id, ACCOUNT)?;
    Ok(certify(CertificateSubject::Compliance {
        account,
        year: fields::year(message.year, "year")?,
    }))
}

pub(crate) fn certify_cancellation(message: &proto::CertifyCancellationRequest) -> Decoded {
    let account = fields::account(message.account_id, ACCOUNT)?;
    let number = fields::number(message.cancellation_id, "cancellation_id")?;
    Ok(certify(CertificateSubject::Cancellation { account, number }))
}

pub(crate) fn certify_surrender(message: &proto::CertifySurrenderRequest) -> Decoded {
    let account = fields::account(message.account_id, ACCOUNT)?;
    let number = fields::number(message.surrender_id, "surrender_id")?;
    Ok(certify(CertificateSubject::Surrender { account, number }))
}

pub(crate) fn statement(message: &CertifyStatement) -> Decoded {
    let (Some(asked), Some(summed)) = (&message.request, &message.figures) else {
        return fields::missing("figures");
    };
    let goods = summed.goods.iter().map(|of| {
        let tonnes = [of.opening_tco2e, of.added_tco2e, of.removed_tco2e, of.closing_tco2e];
        let [opening, added, taken, closing] = tonnes.map(Quantity);
        let instrument = fields::instrument(&of.instrument, "figures")?;
        Ok((instrument, Movement { opening, added, taken, closing }))
    });
    let cash = summed.cash.iter().map(|of| {
        let yuan = [&of.opening_yuan, &of.added_yuan, &of.removed_yuan, &of.closing_yuan];
        let [opening, added, taken, closing] = yuan.map(|text| parse_yuan(text, "figures"));
        let fen = Movement { opening: opening?, added: added?, taken: taken?, closing: closing? };
        Ok((fields::bank(of.bank_id, "figures")?, fen))
    });
    let figures = StatementFigures {
        from: fields::date(&summed.from_date, "from_date")?,
        to: fields::date(&summed.to_date, "to_date")?,
        after_event: summed.after_event,
        through_event: summed.through_event,
        entries: summed.entry_count,
        goods: goods.collect::<Result<_, Rejection>>()?,
        cash: cash.collect::<Result<_, Rejection>>()?,
    };
    let account = fields::account(asked.account_id, ACCOUNT)?;
    Ok(certify(CertificateSubject::Statement { account, figures: Box::new(figures) }))
}

pub(crate) fn policy_change(message: &proto::PolicyChange) -> Decoded {
    let policy: Policy = message.policy.parse().map_err(|why| {
        Rejection::new(Reason::Malformed, "policy", messages::invalid_policy(why))
    })?;
    let (origin, text) = (policy.origin().to_owned(), message.policy.clone());
    Ok(Command::Proof(ProofCommand::SetPolicy { origin, text }))
}

pub(crate) fn hand_over_policy(message: &HandOverPolicy) -> Decoded {
    let policy_event = fields::number(message.policy_event, "policy_event")?;
    let checkpoint = message.checkpoint.clone();
    Ok(Command::Proof(ProofCommand::HandOver { policy_event, checkpoint }))
}

pub(crate) fn public_key(text: &str, field: &str) -> Result<[u8; 32], Rejection> {
    let key: PublicKey = text.parse().map_err(|why| {
        Rejection::new(Reason::Malformed, field, messages::invalid_field(field, why))
    })?;
    // A retry is recognised by the text of its request, so each key must have only one spelling.
    if key.to_string() != text {
        let message = messages::not_lower_case(field);
        return Err(Rejection::new(Reason::Malformed, field, message));
    }
    Ok(key.0)
}

pub(crate) fn signing_key_registration(message: &proto::SigningKeyRegistration) -> Decoded {
    let holder = fields::line(&message.holder, "holder")?;
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-';
    let is_holder = holder.split_once('/').is_some_and(|(role, name)| {
        HOLDERS.contains(&role) && !name.is_empty() && name.bytes().all(is_plain)
    });
    if !is_holder {
        let text = messages::invalid_key_holder();
        return Err(Rejection::new(Reason::Malformed, "holder", text));
    }
    Ok(Command::Proof(ProofCommand::RegisterKey {
        holder,
        key: public_key(&message.public_key, "public_key")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn signing_key_revocation(message: &proto::SigningKeyRevocation) -> Decoded {
    Ok(Command::Proof(ProofCommand::RevokeKey {
        key: public_key(&message.public_key, "public_key")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn signature_demand(message: &proto::SignatureDemand) -> Decoded {
    let Some(role) = SigningRole::ALL.into_iter().find(|role| role.name() == message.role) else {
        let text = messages::invalid_signing_role();
        return Err(Rejection::new(Reason::Malformed, "role", text));
    };
    Ok(Command::Proof(ProofCommand::Demand {
        role,
        from: fields::any_date(&message.from_date, "from_date")?,
        document: fields::line(&message.document, "document")?,
    }))
}
