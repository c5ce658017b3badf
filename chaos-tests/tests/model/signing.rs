//! Signs what binds its sender, as a participant's program would have it on the wire.

use prost::Message as _;
use registry_client::proof::SecretKey;
use registry_client::proof::request::{Operation, RequestSignature};
use registry_client::proto;
use registry_ledger::amount::format_yuan;
use registry_ledger::{
    Command, EmissionsCommand, Entry, MonthFigures, PledgeCommand, Request, Signed,
};
use sha2::{Digest as _, Sha256};

pub(super) fn key_of(actor: &str) -> SecretKey {
    SecretKey::from_pem(SecretKey::pem_of_seed(&Sha256::digest(actor).into()).as_bytes()).unwrap()
}

/// None of a command that takes no signature.
pub(super) fn on_the_wire(command: &Command) -> Option<(Operation, Vec<u8>)> {
    Some(match command {
        Command::SubmitTrades(_) => (Operation::SubmitTrades, Vec::new()),
        Command::SubmitManifest { date, manifest } => {
            let (date, trades_sha256) = (date.to_string(), manifest.trades_sha256.to_vec().into());
            let it = proto::SubmitManifestRequest { date, trades_sha256, ..Default::default() };
            (Operation::SubmitManifest, it.encode_to_vec())
        }
        Command::Approve(approval) => {
            let it = proto::ApproveRequest {
                proposal_id: approval.proposal.0,
                content_sha256: approval.content_sha256.to_vec().into(),
                ..Default::default()
            };
            (Operation::Approve, it.encode_to_vec())
        }
        Command::Pledge(command) => return of_pledge(command),
        Command::Emissions(EmissionsCommand::Declare { account, year, file_sha256, months }) => {
            let it = proto::DeclareEmissionsRequest {
                account_id: account.0.into(),
                year: (*year).into(),
                file_sha256: file_sha256.to_vec().into(),
                months: months.iter().map(month_on_the_wire).collect(),
                ..Default::default()
            };
            (Operation::DeclareEmissions, it.encode_to_vec())
        }
        _ => return None,
    })
}

fn month_on_the_wire(month: &MonthFigures) -> proto::MonthFigures {
    let activity = proto::Activity {
        emissions: month.activity.emissions.to_string(),
        output: month.activity.output.to_string(),
        heat: month.activity.heat.to_string(),
        running_hours: month.activity.hours.to_string(),
        exemption: month.activity.exemption.clone(),
    };
    proto::MonthFigures {
        installation: month.installation.clone(),
        month: month.month,
        activity: Some(activity),
        corrects_number: month.corrects,
    }
}

fn of_pledge(command: &PledgeCommand) -> Option<(Operation, Vec<u8>)> {
    let plain = |pledge_id, version| {
        proto::PledgeRequest { pledge_id, version, ..Default::default() }.encode_to_vec()
    };
    Some(match *command {
        PledgeCommand::Accept { pledge, version } => {
            (Operation::AcceptPledge, plain(pledge.0, version))
        }
        PledgeCommand::AcceptSubstitution { pledge, version } => {
            (Operation::AcceptSubstitution, plain(pledge.0, version))
        }
        PledgeCommand::Release { pledge, version, quantity } => {
            let it = proto::ReleasePledgeRequest {
                pledge_id: pledge.0,
                version,
                quantity_tco2e: quantity.map_or(0, |tonnes| tonnes.0),
                ..Default::default()
            };
            (Operation::ReleasePledge, it.encode_to_vec())
        }
        PledgeCommand::Default { pledge, version, claim, evidence_sha256 }
        | PledgeCommand::CorrectClaim { pledge, version, claim, evidence_sha256 } => {
            let it = proto::DeclareDefaultRequest {
                pledge_id: pledge.0,
                version,
                claim_yuan: format_yuan(claim),
                evidence_sha256: evidence_sha256.to_vec().into(),
                ..Default::default()
            };
            let operation = match command {
                PledgeCommand::Default { .. } => Operation::DeclareDefault,
                _ => Operation::CorrectClaim,
            };
            (operation, it.encode_to_vec())
        }
        PledgeCommand::Amend { pledge, version, ref step } => {
            let it = proto::AmendPledgeRequest {
                pledge_id: pledge.0,
                version,
                step: Some(step_on_the_wire(step)),
                ..Default::default()
            };
            (Operation::AmendPledge, it.encode_to_vec())
        }
        PledgeCommand::Draft(ref offer) => {
            let principal_yuan = format_yuan(offer.terms.principal);
            let it = proto::ProposePledgeRequest {
                pledgor_account: offer.pledgor.0.into(),
                quantity_tco2e: offer.quantity.0,
                terms: Some(proto::PledgeTerms { principal_yuan, ..Default::default() }),
                ..Default::default()
            };
            (Operation::DraftPledge, it.encode_to_vec())
        }
        _ => return None,
    })
}

fn step_on_the_wire(step: &registry_ledger::AmendmentStep) -> proto::amend_pledge_request::Step {
    use proto::amend_pledge_request::Step;
    use registry_ledger::{AmendmentStep, Fen};
    let yuan = |fen: Option<i64>| fen.map(|it| format_yuan(Fen(it))).unwrap_or_default();
    match step {
        AmendmentStep::Accept => Step::Acceptance(true),
        AmendmentStep::Repay { amount, document } => Step::Repayment(proto::Repayment {
            amount_yuan: format_yuan(*amount),
            document: document.clone(),
        }),
        AmendmentStep::Propose(of) => Step::Amendment(proto::Amendment {
            principal_yuan: yuan(of.principal.map(|it| it.0)),
            max_secured_yuan: yuan(of.ceiling.map(|it| it.0)),
            maturity_date: of.maturity.map(|it| it.to_string()).unwrap_or_default(),
            warning_price_yuan: yuan(of.warning_price.map(|it| it.0)),
            disposal_price_yuan: yuan(of.disposal_price.map(|it| it.0)),
            assignee_bank: of.assignee.map_or(0, |it| it.0.into()),
            sale_tco2e: of.sale.map_or(0, |it| it.quantity.0),
            sale_lowest_price_yuan: yuan(of.sale.map(|it| it.lowest_price.0)),
            claim_yuan: yuan(of.early_default.map(|it| it.0.0)),
            ..Default::default()
        }),
    }
}

/// The entry with its actor's signature, under its own request id if it has one.
pub(super) fn signed(entry: &Entry, cluster_id: &str, new_id: String) -> Option<Entry> {
    let (operation, request) = on_the_wire(&entry.command)?;
    let digest = operation.digest(&request);
    let made = RequestSignature::new(&key_of(&entry.actor), cluster_id, &digest);
    let signed = Signed {
        operation: operation as u32,
        request,
        key: made.key.0,
        signature: made.signature,
        made_for: Some(cluster_id.to_owned()),
    };
    let id = entry.request.as_ref().map_or(new_id, |own| own.id.clone());
    let request = Request { signed: Some(Box::new(signed)), ..Request::new(id, digest) };
    Some(Entry { request: Some(request), ..entry.clone() })
}
