//! The table of the persons who get notices. It stays outside the registry.

use std::collections::BTreeMap;
use std::io::{Read, Write as _};
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use registry_tables::{Column, Fault, Holds, Options, Table};
use registry_wording::text;

use crate::mail::is_email_address;

const HEADER: &str = "identity,email,phone,language";
const COLUMNS: &[Column] = &[
    Column::needed("identity", &["身份"], Holds::Name),
    Column::optional("email", &["电子邮箱", "邮箱"], Holds::Name).or_absent(),
    Column::optional("phone", &["手机号", "手机"], Holds::Name).or_absent(),
    Column::optional("language", &["语言"], Holds::Name).or_absent(),
];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contact {
    /// The name in the person's TLS certificate, such as `firm/17-li`.
    pub identity: String,
    /// The address for e-mail. It may be empty.
    pub email: String,
    /// The person's address at the gateway, such as a mobile number. It may be empty.
    pub phone: String,
    pub is_english: bool,
}

/// Reads the table. A later row replaces an earlier row of the same identity.
pub fn read_contacts(input: impl Read, options: Options) -> Result<Table<Contact>, Fault> {
    let options = Options { skips_unknown_columns: true, ..options };
    registry_tables::read_with(input, COLUMNS, options, |row| {
        let [identity, email, phone, language] =
            ["identity", "email", "phone", "language"].map(|column| row.text(column).to_owned());
        if !identity.contains('/') {
            return Err(row.refuse("identity", "write an identity such as firm/17-li"));
        }
        if !email.is_empty() && !is_email_address(&email) {
            return Err(row.refuse("email", "write one e-mail address, such as li@example.cn"));
        }
        if phone.contains("E+") {
            return Err(row.refuse("phone", "format the column as text, and type the number again"));
        }
        if !["", "zh", "en"].contains(&language.as_str()) {
            return Err(row.refuse("language", "write zh or en"));
        }
        Ok(Contact { identity, email, phone, is_english: language == "en" })
    })
}

impl Contact {
    /// Keeps the last row of each identity.
    pub fn latest(rows: Vec<Self>) -> BTreeMap<String, Self> {
        rows.into_iter().map(|row| (row.identity.clone(), row)).collect()
    }

    /// Returns the contact as a row of CSV. An applicant chose its texts, so no cell may begin a
    /// formula or contain a separator.
    fn row(&self) -> String {
        let is_plain =
            self.email.starts_with(char::is_alphanumeric) && !self.email.contains([',', '"']);
        let email = Some(&self.email).filter(|it| is_plain && is_email_address(it));
        let phone: String = self.phone.chars().filter(char::is_ascii_digit).collect();
        let language = if self.is_english { "en" } else { "zh" };
        [self.identity.as_str(), email.map_or("", String::as_str), &phone, language].join(",")
    }
}

/// Adds a contact to a CSV file, which is created if necessary.
pub fn append_contact(path: &Path, contact: &Contact) -> Result<()> {
    let present = match std::fs::read(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
        read => read.with_context(|| text!("cannot read {}", path.display()))?,
    };
    let (present, row) = (String::from_utf8_lossy(&present), contact.row());
    ensure!(
        present.lines().next().is_none_or(|first| first.trim_start_matches('\u{feff}') == HEADER),
        text!("{} does not begin with the line {HEADER}: add the contact by hand", path.display())
    );
    let own = format!("{},", contact.identity);
    if present.lines().rfind(|line| line.starts_with(&own)) == Some(&row) {
        return Ok(());
    }
    let start = match present.chars().last() {
        None => format!("{HEADER}\n"),
        Some('\n') => String::new(),
        Some(_) => "\n".to_owned(),
    };
    let file = registry_client::backup::private_file().append(true).open(path);
    let written =
        file.and_then(|mut file| writeln!(file, "{start}{row}").and_then(|()| file.sync_all()));
    written.with_context(|| text!("cannot write {}", path.display()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    fn contact(email: &str, phone: &str) -> Contact {
        let identity = "firm/17-li".to_owned();
        Contact { identity, email: email.into(), phone: phone.into(), is_english: false }
    }

    #[test]
    fn the_latest_appended_contact_is_read_back_without_formulas() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("contacts.csv");
        for (email, phone) in [
            ("=1+1@example.cn", "=cmd|1"),
            ("li@example.cn", "+86 138"),
            ("li@example.cn", "86138"),
        ] {
            append_contact(&path, &contact(email, phone)).unwrap();
        }
        let text = std::fs::read_to_string(&path).unwrap();
        assert_eq!(
            text,
            format!("{HEADER}\nfirm/17-li,,1,zh\nfirm/17-li,li@example.cn,86138,zh\n")
        );
        let rows = read_contacts(text.as_bytes(), Options::default()).unwrap().rows;
        assert_eq!(Contact::latest(rows)["firm/17-li"], contact("li@example.cn", "86138"));
    }

    #[test]
    fn a_wrong_address_names_its_cell() {
        let text = "身份,邮箱\nfirm/17-li,li@example.cn\nfirm/17-wang,wang at example\n";
        let fault = read_contacts(text.as_bytes(), Options::default()).err().unwrap();
        assert_eq!((fault.place.line, fault.place.column), (Some(3), Some("email")));
    }
}
