//! The overview that a sandbox prints at its start: connection details, sample data and next steps.

use std::path::Path;

use anyhow::{Context as _, Result};
use registry_client::amount::parse_fen;
use registry_client::proto::{
    Account, Bank, Instrument, ListAccountsRequest, ListBanksRequest, ListInstrumentsRequest,
};
use registry_client::{Identity, ReadClient, SERVER_NAME};
use registry_market_files::sample::DEFAULT_INSTRUMENT;
use registry_pki::Role;
use registry_presentation::language::titled;
use registry_presentation::output::{self, Page, Record};
use registry_presentation::say;
use serde_json::Value;
use time::Date;

use super::folder::{Folder, PKI, POLICY, Settings};
use super::{days, parties, shell};

/// The age in days after which the rules refuse a close as the price of a new pledge.
const CLOSE_LIFE_DAYS: i64 = 10;

const BANK_COMMAND: &str = r"registryctl --context sandbox --as bank-102 inbox";
const EXCHANGE_COMMAND: &str =
    r#"registryctl --context sandbox --as exchange-sh day run --date "$DAY" --trades "$TRADES""#;

/// The sandbox's ledger at the start.
pub(super) struct Overview {
    accounts: Vec<Account>,
    banks: Vec<Bank>,
    instruments: Vec<Instrument>,
    /// The first trading day that is not final.
    pub(super) next_day: Date,
    /// The last close of the instrument that the sample days trade.
    pub(super) close_fen: i64,
    pub(super) close_date: Date,
}

impl Overview {
    pub(super) async fn read(reads: &ReadClient) -> Result<Self> {
        let samples = u32::try_from(parties::customers().count())?;
        let accounts = ListAccountsRequest { page_size: samples, ..Default::default() };
        let instruments =
            reads.list_instruments(ListInstrumentsRequest::default()).await?.instruments;
        let traded = instruments.iter().find(|line| line.instrument == DEFAULT_INSTRUMENT);
        let traded = traded.context("the sandbox has no sample instrument")?;
        Ok(Self {
            accounts: reads.list_accounts(accounts).await?.accounts,
            banks: reads.list_banks(ListBanksRequest::default()).await?.banks,
            next_day: days::next_to_settle(&days::latest(reads).await?)?,
            close_fen: parse_fen(&traded.last_close_yuan)?,
            close_date: days::parse(&traded.last_close_date)?,
            instruments,
        })
    }

    pub(super) fn page(&self, folder: &Folder, settings: &Settings) -> Page {
        let headline = "this is a sandbox with invented data, not a real registry".to_owned();
        let connection = Record::default()
            .with("endpoint", settings.endpoint())
            .with("server_name", SERVER_NAME)
            .with("cluster_id", settings.cluster_id.as_str())
            .with("folder", folder.path().display().to_string())
            .and(file(folder, titled("ca_file"), &folder.join(PKI).join("client-ca.pem")))
            .and(file(folder, titled("policy_file"), &folder.join(POLICY)))
            .with("next_day", self.next_day.to_string())
            .and(file(folder, titled("trades_file"), &days::trade_file(folder, self.next_day)));
        let page = Page::default()
            .with_headline(headline)
            .one(connection)
            .many("identities", identities(folder))
            .note("each private key is next to its certificate, with the extension .key".to_owned())
            .many("accounts", self.accounts.iter().zip(parties::customers()).map(account).collect())
            .many("banks", self.banks.iter().map(bank).collect())
            .many("instruments", self.instruments.iter().map(instrument).collect());
        let page = match self.warning(super::clock::today(settings.clock_ahead_ms)) {
            Some(warning) => page.with_warning(warning),
            None => page,
        };
        page.one(Record::default().with_detail("next_commands", next_commands(folder)))
    }

    /// Returns a warning if the passing of time, or the user's own work, has used up the sample data.
    fn warning(&self, today: Date) -> Option<String> {
        let (next_day, close_date) = (self.next_day, self.close_date);
        if (today - close_date).whole_days() > CLOSE_LIFE_DAYS {
            return Some(say!(
                "the last close is from {close_date}, which is too old for a new pledge: settle \
                 the days since then, or start the sandbox with --reset"
            ));
        }
        (next_day > today).then(|| {
            say!(
                "all days are settled, and {next_day} cannot be opened before its date: start the \
                 sandbox with --reset to settle more days now"
            )
        })
    }
}

/// Returns the commands that the user can try in another terminal.
pub(super) fn next_commands(folder: &Folder) -> Vec<String> {
    let script = output::word(&folder.join(shell::ENVIRONMENT).to_string_lossy());
    vec![format!(". {script}"), BANK_COMMAND.to_owned(), EXCHANGE_COMMAND.to_owned()]
}

/// Returns a file's absolute path for JSON, and its path within the sandbox for tables.
fn file(folder: &Folder, key: &'static str, path: &Path) -> Record {
    let short = path.strip_prefix(folder.path()).unwrap_or(path).display().to_string();
    Record::default().with_words(key, path.display().to_string(), short)
}

fn identities(folder: &Folder) -> Vec<Record> {
    let identity = |(role, name): (Role, String)| {
        let user = format!("{}-{name}", role.as_str());
        let [_, certificate, key] = Identity::files_in_pki(&folder.join(PKI), &user);
        Record::default()
            .with("identity", user)
            .and(file(folder, titled("certificate_file"), &certificate))
            .with_detail("key_file", key.display().to_string())
            .with_detail("role", role.as_str())
    };
    parties::users().into_iter().map(identity).collect()
}

fn account((account, (_, bank_id)): (&Account, (u64, u32))) -> Record {
    let cash = account.cash.iter().find(|cash| cash.bank_id == bank_id);
    Record::default()
        .with("account_id", account.account_id)
        .with("name", account.name.as_str())
        .with("uscc", account.uscc.as_str())
        .with("bank_id", bank_id)
        .with("available_yuan", cash.map_or(Value::Null, |cash| cash.available_yuan.clone().into()))
}

fn bank(bank: &Bank) -> Record {
    Record::default().with("bank_id", bank.bank_id).with("name", bank.name.as_str())
}

fn instrument(line: &Instrument) -> Record {
    Record::default()
        .with("instrument", line.instrument.as_str())
        .with("last_close_yuan", line.last_close_yuan.as_str())
        .with("last_close_date", line.last_close_date.as_str())
}

#[cfg(test)]
mod tests {
    use time::macros::date;

    use super::*;

    #[test]
    fn a_warning_appears_when_no_day_is_left_and_when_the_close_is_too_old() {
        let overview = Overview {
            accounts: Vec::new(),
            banks: Vec::new(),
            instruments: Vec::new(),
            next_day: date!(2027 - 01 - 11),
            close_fen: 8_000,
            close_date: date!(2027 - 01 - 08),
        };
        let warning = |today| overview.warning(today).unwrap_or_default();
        assert!(warning(date!(2027 - 01 - 10)).starts_with("all days are settled"));
        assert_eq!(warning(date!(2027 - 01 - 11)), "");
        assert_eq!(warning(date!(2027 - 01 - 18)), "");
        assert!(warning(date!(2027 - 01 - 19)).contains("too old for a new pledge"));
    }
}
