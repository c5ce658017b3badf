//! The forms for a participant's persons, and for applications.

use super::input::{DOCUMENT, QUANTITY, REASON, input, output};
use super::{BANK, Input, OFFICER, Operation, PROVINCE, Unit, form};

const PERSON: Input =
    input("person", "Person").hint("The person's identity, as the Persons page shows it.");
const DOCUMENTS: Input = input("attach", "Supporting documents")
    .hint("Scans of the sealed letter and of any other evidence.");
const APPLICATION: Input = input("file", "Application file");
const NEW_APPLICATION: Input = output("out", "application.apply");

pub(super) const OPERATIONS: &[Operation] = &[
    form("person suspend", "SuspendPerson", "Suspend a person, or report a lost computer")
        .inputs(&[PERSON, REASON])
        .effect("{person} is locked out immediately, and that person's open proposals are closed. Only two registry officers can end the suspension."),
    form("person reinstate", "PersonReinstatement", "Reinstate a suspended person")
        .inputs(&[PERSON, DOCUMENT])
        .effect("{person} can work again once a second officer approves. If a computer was lost, its certificate must be revoked first."),
    form("application renew", "SuspendPerson", "Apply for a renewal or a signing key").except(&[OFFICER])
        .inputs(&[
            input("full-name", "Full name"),
            input("email", "E-mail address"),
            input("phone", "Mobile number"),
            DOCUMENTS,
            NEW_APPLICATION,
        ]),
    form("application limits", "SuspendPerson", "Apply for other daily limits").except(&[OFFICER, BANK, PROVINCE])
        .inputs(&[
            QUANTITY.named("daily-tonnes", "Daily limit for allowances"),
            input("daily-yuan", "Daily limit for money").unit(Unit::Yuan),
            DOCUMENTS,
            NEW_APPLICATION,
        ]),
    form("application install", "SuspendPerson", "Install the reply to a renewal").except(&[OFFICER])
        .inputs(&[input("file", "Reply file")]),
    form("application show", "ApplicationApproval", "Read an application")
        .inputs(&[APPLICATION, output("out", "documents.zip")]),
    form("application return", "ApplicationApproval", "Return an application")
        .inputs(&[APPLICATION, REASON, output("out", "returned.reply")]),
    form("application accept", "ApplicationApproval", "Accept an application")
        .inputs(&[APPLICATION, DOCUMENT])
        .effect("The application is accepted once a second officer approves. Give that officer the application file."),
];
