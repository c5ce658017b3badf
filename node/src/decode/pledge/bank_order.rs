//! Decodes the proposals that two staff members of a bank decide.

use registry_ledger::{Command, ControlsCommand, Rejection};
use registry_proto::registry::bank_order::Order;
use registry_proto::registry::{BankOrder, BankSecondPerson};

use super::products;
use crate::decode::{fields, pledge};

pub(crate) fn bank_order(message: &BankOrder) -> Result<Command, Rejection> {
    let bank = fields::bank(message.bank_id, "bank_id")?;
    let Some(order) = &message.order else { return fields::missing("order") };
    let (name, request_id, command) = match order {
        Order::WholeRelease(it) => {
            ("whole_release", it.request_id.as_str(), pledge::release_whole_pledge(it))
        }
        Order::PartialRelease(it) => {
            ("partial_release", it.request_id.as_str(), pledge::release_part_of_pledge(it))
        }
        Order::DefaultDeclaration(it) => {
            ("default_declaration", it.request_id.as_str(), pledge::declare_default(it))
        }
        Order::ClaimCorrection(it) => {
            ("claim_correction", it.request_id.as_str(), pledge::correct_claim(it))
        }
        Order::SubstitutionAcceptance(it) => {
            ("substitution_acceptance", it.request_id.as_str(), pledge::accept_substitution(it))
        }
        Order::PledgeAmendment(it) => {
            ("pledge_amendment", it.request_id.as_str(), pledge::amendment::amend_pledge(it))
        }
        Order::UndertakingEnd(it) => {
            ("undertaking_end", it.request_id.as_str(), products::end_undertaking(it))
        }
        Order::InsurerRemoval(it) => {
            ("insurer_removal", "", products::remove_insurer(it.pledge_id))
        }
    };
    let command = fields::ordered(name, request_id, command)?;
    Ok(Command::Controls(ControlsCommand::BankOrder { bank, command }))
}

pub(crate) fn bank_second_person(message: &BankSecondPerson) -> Result<Command, Rejection> {
    Ok(Command::Controls(ControlsCommand::SetBankSecondPerson {
        bank: fields::bank(message.bank_id, "bank_id")?,
        required: message.is_required,
        document: fields::line(&message.document, "document")?,
    }))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

    use registry_ledger::{BankId, Fen, PledgeCommand, PledgeId, Quantity};
    use registry_proto::registry::{DeclareDefaultRequest, PledgeRequest, ReleasePledgeRequest};

    use super::*;

    fn step(request_id: &str) -> PledgeRequest {
        PledgeRequest { request_id: request_id.to_owned(), pledge_id: 7, version: 3 }
    }

    fn part(quantity_tco2e: i64) -> Order {
        let request_id = String::new();
        Order::PartialRelease(ReleasePledgeRequest {
            request_id,
            pledge_id: 7,
            version: 3,
            quantity_tco2e,
        })
    }

    #[test]
    fn each_order_decodes_to_its_own_command() {
        use PledgeCommand as Step;
        let (pledge, version, claim, evidence_sha256) = (PledgeId(7), 3, Fen(150), [9; 32]);
        let stated = DeclareDefaultRequest {
            request_id: String::new(),
            pledge_id: 7,
            version,
            claim_yuan: "1.50".to_owned(),
            evidence_sha256: evidence_sha256.to_vec().into(),
        };
        for (sent, expected) in [
            (Order::WholeRelease(step("")), Step::Release { pledge, version, quantity: None }),
            (part(5), Step::Release { pledge, version, quantity: Some(Quantity(5)) }),
            (Order::SubstitutionAcceptance(step("")), Step::AcceptSubstitution { pledge, version }),
            (
                Order::DefaultDeclaration(stated.clone()),
                Step::Default { pledge, version, claim, evidence_sha256 },
            ),
            (
                Order::ClaimCorrection(stated),
                Step::CorrectClaim { pledge, version, claim, evidence_sha256 },
            ),
        ] {
            let (bank, command) = (BankId(102), Box::new(Command::Pledge(expected)));
            let decoded = bank_order(&BankOrder { bank_id: 102, order: Some(sent) }).unwrap();
            assert_eq!(decoded, Command::Controls(ControlsCommand::BankOrder { bank, command }));
        }
    }

    #[test]
    fn a_rejected_order_names_the_wrong_field() {
        for (bank_id, sent, field) in [
            (0, Some(part(5)), "bank_id"),
            (102, None, "order"),
            (102, Some(part(0)), "partial_release.quantity_tco2e"),
            (102, Some(Order::WholeRelease(step("r"))), "whole_release.request_id"),
        ] {
            assert_eq!(bank_order(&BankOrder { bank_id, order: sent }).unwrap_err().field, field);
        }
    }

    #[test]
    fn the_requirement_keeps_its_direction_and_needs_a_document() {
        for required in [true, false] {
            let mut sent =
                BankSecondPerson { bank_id: 102, is_required: required, document: String::new() };
            assert_eq!(bank_second_person(&sent).unwrap_err().field, "document");
            sent.document.push('d');
            let (bank, document) = (BankId(102), "d".to_owned());
            let expected = ControlsCommand::SetBankSecondPerson { bank, required, document };
            assert_eq!(bank_second_person(&sent).unwrap(), Command::Controls(expected));
        }
    }
}
