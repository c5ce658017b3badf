//! Persons and applications, as records and as sentences.

use registry_client::hex;
use registry_client::proto::{ApplicationApproval, ListedPerson, PersonReinstatement};
use registry_presentation::language::worded;
use registry_presentation::output::Record;
use registry_presentation::words::grouped;
use registry_presentation::{language, sentence};
use registry_support::application::{ApplicationFile, Limits, NewAccount, Person};

pub(super) fn person(person: &ListedPerson) -> Record {
    let given = |text: &String| Some(text.clone()).filter(|text| !text.is_empty());
    let is_suspended = !person.suspended_by.is_empty();
    let (state, words) = match is_suspended {
        true => ("suspended", worded("suspended person")),
        false => ("active", worded("active person")),
    };
    Record::default()
        .with("identity", person.identity.as_str())
        .with_words("state", state, language::say(&words).into_owned())
        .with("listed_at_ms", Some(person.listed_at_ms).filter(|ms| *ms != 0))
        .with("suspended_by", given(&person.suspended_by))
        .with("suspended_at_ms", is_suspended.then_some(person.suspended_at_ms))
        .with("suspension_reason", given(&person.suspension_reason))
        .with_wide("application_sha256", given(&hex(&person.application_sha256)))
        .with_wide("tls_key_sha256", given(&hex(&person.tls_key_sha256)))
}

/// Returns everything that an application states, except its documents.
pub(super) fn application(file: &ApplicationFile) -> Record {
    let application = &file.application;
    let mut record = Record::default().with("application_sha256", file.hash());
    record = match &application.new_account {
        Some(NewAccount { uscc, name, province }) => record
            .with("name", name.as_str())
            .with("uscc", uscc.as_str())
            .with("province", *province),
        None => record.with("participant", application.participant.as_str()),
    };
    if let Some(Person { name, full_name, email, phone, .. }) = &application.person {
        record = record
            .with("short_name", name.as_str())
            .with("full_name", full_name.as_str())
            .with("email", email.as_str())
            .with("phone", phone.as_str());
    }
    match &application.limits {
        Some(Limits { daily_tco2e, daily_yuan }) => {
            record.with("daily_tco2e", *daily_tco2e).with("daily_yuan", daily_yuan.as_str())
        }
        None => record,
    }
}

/// Completes the sentence "it would …".
pub(crate) fn reinstatement(
    PersonReinstatement { identity, document }: &PersonReinstatement,
) -> String {
    sentence!(
        "reinstate {identity}, so that each of its TLS certificates that is not revoked works again \
         ({document})"
    )
}

/// Completes the sentence "it would …".
pub(crate) fn approval(order: &ApplicationApproval) -> String {
    let ApplicationApproval { participant, uscc, name, person, document, .. } = order;
    let opens = participant.is_empty().then(|| sentence!("open an account for {name} ({uscc})"));
    let admits = (!person.is_empty()).then(|| match participant.is_empty() {
        true => sentence!("let the CA certify its person {person}"),
        false => sentence!("let the CA certify a key for {participant}-{person}"),
    });
    let limits = order.limits.as_ref().map(|limits| {
        let (tonnes, yuan) = (grouped(limits.daily_tco2e), grouped(&limits.daily_yuan));
        let holder = if participant.is_empty() { name } else { participant };
        sentence!("let one person of {holder} commit {tonnes} t and {yuan} yuan a day")
    });
    let steps = [opens, admits, limits].into_iter().flatten().collect::<Vec<_>>().join(", ");
    let hash = hex(order.application_sha256.get(..8).unwrap_or_default());
    sentence!("accept the application {hash} ({document}): {steps}")
}
