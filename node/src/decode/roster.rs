//! Decodes suspensions, reinstatements and approved applications.

use registry_ledger::{Applicant, Application, Command, NewPerson, Rejection, RosterCommand};
use registry_proto::registry::{ApplicationApproval, PersonReinstatement, SuspendPersonRequest};

use super::holder::allowance;
use super::{fields, proof};

pub(crate) fn suspend_person(message: &SuspendPersonRequest) -> Result<Command, Rejection> {
    Ok(Command::Roster(RosterCommand::Suspend {
        identity: fields::line(&message.identity, "identity")?,
        reason: fields::line(&message.reason, "reason")?,
    }))
}

pub(crate) fn person_reinstatement(message: &PersonReinstatement) -> Result<Command, Rejection> {
    Ok(Command::Roster(RosterCommand::Reinstate {
        identity: fields::line(&message.identity, "identity")?,
        document: fields::line(&message.document, "document")?,
    }))
}

pub(crate) fn application_approval(message: &ApplicationApproval) -> Result<Command, Rejection> {
    let limits = message.limits.as_ref().map(allowance).transpose();
    Ok(Command::Roster(RosterCommand::Accept(Box::new(Application {
        sha256: fields::sha256(&message.application_sha256, "application_sha256")?,
        applicant: applicant(message)?,
        person: (!message.person.is_empty()).then(|| person(message)).transpose()?,
        limits: limits.map_err(|refused| fields::inside("limits", refused))?,
        document: fields::line(&message.document, "document")?,
    }))))
}

fn applicant(message: &ApplicationApproval) -> Result<Applicant, Rejection> {
    if !message.participant.is_empty() {
        // The checker would read a name that has no effect, and could be misled by it.
        if let Some(length) =
            [message.uscc.len(), message.name.len()].into_iter().find(|it| *it > 0)
        {
            return fields::too_long("name", length, 0, "bytes");
        }
        return fields::line(&message.participant, "participant").map(Applicant::Known);
    }
    let province = (message.province != 0).then(|| fields::province(message.province, "province"));
    Ok(Applicant::New {
        uscc: fields::line(&message.uscc, "uscc")?,
        name: fields::line(&message.name, "name")?,
        kind: fields::account_kind(message.kind, "kind")?,
        province: province.transpose()?,
    })
}

fn person(message: &ApplicationApproval) -> Result<NewPerson, Rejection> {
    let signing_key = Some(&message.signing_key).filter(|key| !key.is_empty());
    Ok(NewPerson {
        name: fields::line(&message.person, "person")?,
        tls_key_sha256: fields::sha256(&message.tls_key_sha256, "tls_key_sha256")?,
        signing_key: signing_key.map(|key| proof::public_key(key, "signing_key")).transpose()?,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_field_of_an_application_is_named() {
        let valid = ApplicationApproval {
            application_sha256: vec![1; 32].into(),
            document: "d".into(),
            participant: "firm/17".into(),
            person: "li".into(),
            tls_key_sha256: vec![2; 32].into(),
            ..Default::default()
        };
        assert!(application_approval(&valid).is_ok());
        type Change = fn(&mut ApplicationApproval);
        let cases: [(&str, Change); 5] = [
            ("application_sha256", |it| it.application_sha256.clear()),
            ("tls_key_sha256", |it| it.tls_key_sha256.clear()),
            ("signing_key", |it| it.signing_key.push('x')),
            ("name", |it| it.name.push_str("Another firm")),
            ("uscc", |it| it.participant.clear()),
        ];
        for (field, change) in cases {
            let mut sent = valid.clone();
            change(&mut sent);
            assert_eq!(application_approval(&sent).unwrap_err().field, field);
        }
    }
}
