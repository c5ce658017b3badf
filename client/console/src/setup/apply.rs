//! The setup page's application for an account, or as a new person of a participant.

use anyhow::{Context as _, Result, anyhow, ensure};
use registry_market_commands::roster::applicant;
use registry_support::application::{
    Application, ApplicationFile, Document, NewAccount, Person, check_credit_code,
};
use registry_support::text::narrow;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::upload::Field;

/// The entries of the form.
#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
pub(super) struct Form {
    pub(super) language: String,
    /// `emitter` or `institution` for a new account, or else the role of an existing participant.
    applicant: String,
    /// The number of the existing participant.
    number: String,
    legal_name: String,
    uscc: String,
    province: String,
    full_name: String,
    short_name: String,
    email: String,
    phone: String,
    documents: Vec<Document>,
}

/// Returns the entries of the last application on this computer, so that it can be corrected.
pub(super) fn last_entries() -> Option<Form> {
    let Application { participant, new_account, person, .. } = applicant::last_application()?;
    let Person { name: short_name, full_name, email, phone, .. } = person?;
    let form = Form { full_name, short_name, email, phone, ..Form::default() };
    let Some(NewAccount { uscc, name: legal_name, province }) = new_account else {
        let (role, number) = participant.split_once('/')?;
        return Some(Form { applicant: role.to_owned(), number: number.to_owned(), ..form });
    };
    let applicant = province.map_or("institution", |_| "emitter").to_owned();
    let province = province.map(|code| code.to_string()).unwrap_or_default();
    Some(Form { applicant, legal_name, uscc, province, ..form })
}

/// Creates the applicant's keys, and returns the application's file and its hash.
pub(super) fn run(form: Form) -> Result<Value> {
    let (participant, new_account) = match form.applicant.as_str() {
        role @ ("firm" | "bank" | "province") => {
            (format!("{role}/{}", Field::Number.check(|| number(&form.number))?), None)
        }
        kind => (String::new(), Some(form.new_account(kind == "emitter")?)),
    };
    let person = Some(form.person()?);
    let application = Application {
        participant,
        new_account,
        person,
        documents: form.documents,
        ..Application::default()
    };
    let bytes = Field::Documents.check(|| applicant::with_new_keys(application))?;
    let sha256 = ApplicationFile::parse(&bytes)?.hash();
    Ok(json!({ "file": data_encoding::BASE64.encode(&bytes), "sha256": sha256 }))
}

impl Form {
    fn new_account(&self, is_emitter: bool) -> Result<NewAccount> {
        let name = Field::LegalName.check(|| filled(&self.legal_name))?;
        let uscc = typed(&self.uscc).to_uppercase();
        Field::Uscc.check(|| check_credit_code(&uscc))?;
        let province = is_emitter.then(|| Field::Province.check(|| number(&self.province)));
        Ok(NewAccount { uscc, name, province: province.transpose()? })
    }

    fn person(&self) -> Result<Person> {
        let checked = |field: Field, check: fn(&str) -> Result<String, String>, text: &str| {
            field.check(|| check(&typed(text)).map_err(|why| anyhow!(why)))
        };
        Ok(Person {
            full_name: Field::FullName.check(|| filled(&self.full_name))?,
            name: checked(Field::ShortName, applicant::short_name, &self.short_name)?,
            email: checked(Field::Email, applicant::email, &self.email)?,
            phone: typed(&self.phone),
            language: self.language.clone(),
            ..Person::default()
        })
    }
}

/// Converts the full-width characters of a Chinese input method.
fn typed(text: &str) -> String {
    text.trim().chars().map(narrow).collect()
}

fn filled(text: &str) -> Result<String> {
    ensure!(!text.trim().is_empty(), "fill in this field");
    Ok(text.trim().to_owned())
}

fn number(text: &str) -> Result<u32> {
    typed(text).parse().ok().filter(|it| *it > 0).context("enter a whole number, such as 42")
}
