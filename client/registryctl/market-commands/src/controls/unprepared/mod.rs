//! The `unprepared` command, which lists the participants and debts that the financial controls
//! would hinder.
//!
//! Operators need the report before they upgrade a node, so it may use only the calls that release
//! 1.0.0 serves.

mod finding;
mod history;
#[cfg(test)]
mod tests;

use anyhow::Result;
use clap::Args;
use registry_audit::Event;
use registry_client::ReadClient;
use registry_client::amount::{parse_fen, parse_signed_fen};
use registry_client::proto::{
    Account, AccountKind, GetJournalRequest, GetOverviewRequest, GetReconciliationRequest,
    ListPledgesRequest, PledgeStatus, Reconciliation,
};
use registry_command_context::exit;
use registry_command_context::global::Global;
use registry_command_context::operations::is_not_authorised;
use registry_command_context::progress::bar;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::{Advice, Alarm};

use self::finding::{Finding, Problem};
use self::history::History;

/// List firms, banks and debts unprepared for the controls (registry, auditor).
///
/// Each row says who is affected, what does not work under the financial controls, and the remedy.
/// Run it before you upgrade the first node from release 1.0.0. It changes nothing, and reads the
/// whole journal.
///
/// The exit code is 3 if the report has a row, and 0 if it has none.
#[derive(Debug, Args)]
pub struct Unprepared;

impl Unprepared {
    pub(crate) async fn run(global: &Global) -> Result<Page> {
        Self::report(global).await.map_err(|error| {
            match exit::client_error(&error).is_some_and(is_not_authorised) {
                true => error.context(Advice(say!(
                    "use the TLS certificate of a registry officer or an auditor"
                ))),
                false => error,
            }
        })
    }

    async fn report(global: &Global) -> Result<Page> {
        let (reads, consistency) = (global.reads()?, global.consistency());
        let history = read_history(&reads, global).await?;
        let accounts = reads.all_accounts(global.freshness()).await?;
        let request = GetReconciliationRequest { consistency, ..Default::default() };
        let books = reads.whole_reconciliation(request).await?;
        let name_of = |id| {
            let place = accounts.binary_search_by_key(&id, |account| account.account_id);
            place.map_or("", |place| accounts[place].name.as_str())
        };

        let mut findings: Vec<Finding> =
            accounts.iter().filter_map(|account| check_firm(account, &history)).collect();
        findings.extend(books.banks.iter().flat_map(|bank| check_bank(bank, &history)));
        for claim in books.claims.iter().filter(|claim| claim.security_tco2e == 0) {
            let problem =
                Problem::UnsecuredMoney { yuan: claim.claim_yuan.clone(), bank: claim.bank_id };
            findings.push(Finding::of_firm(claim.account_id, name_of(claim.account_id), problem));
        }
        for &account in &history.borrowers_of_allowances {
            let problems = unsecured_allowances(&reads, account, consistency).await?.into_iter();
            findings.extend(problems.map(|it| Finding::of_firm(account, name_of(account), it)));
        }
        for (bank, problem) in pledges_without_maximum(&reads, consistency).await? {
            let bank = books.banks.iter().find(|it| it.bank_id == bank);
            findings.extend(bank.map(|bank| Finding::of_bank(bank, problem)));
        }
        findings.extend(history.unsigned_senders().map(|it| Finding::of(it, Problem::KeyUnused)));
        if history.relies_on_default_for_repos() {
            findings.push(Finding::of("registry", Problem::ReposOff));
        }
        Ok(page(&findings).stamp(stamp(books.stamp)))
    }
}

async fn read_history(reads: &ReadClient, global: &Global) -> Result<History> {
    let journal =
        reads.get_journal(GetJournalRequest { consistency: global.consistency() }).await?;
    let (mut history, progress) = (History::default(), bar("events"));
    progress.set_length(journal.event_count);
    let mut events = reads.all_events(0, None, global.freshness());
    while let Some(event) = events.next().await? {
        history.record(&Event::from_bytes(&event.canonical)?);
        progress.inc(1);
    }
    progress.finish_and_clear();
    Ok(history)
}

/// Finds a firm that has neither daily limits nor two persons. Limits of zero count as no limits,
/// because the registry reports missing limits in that way once the controls apply.
fn check_firm(account: &Account, history: &History) -> Option<Finding> {
    let has_limits = account.limits.as_ref().is_some_and(|limits| {
        limits.daily_tco2e > 0 || parse_fen(&limits.daily_yuan).is_ok_and(|fen| fen > 0)
    });
    let is_firm = account.closure.is_none() && account.kind() != AccountKind::Province;
    let persons = history.persons(&format!("firm/{}", account.account_id)).count();
    (is_firm && !has_limits && persons < 2)
        .then(|| Finding::of_firm(account.account_id, &account.name, Problem::FirmAlone))
}

fn check_bank(bank: &Reconciliation, history: &History) -> Vec<Finding> {
    let shared = format!("bank/{}", bank.bank_id);
    let mut problems = Vec::new();
    match history.persons(&shared).collect::<Vec<_>>()[..] {
        [] => problems.push(Problem::BankInactive),
        [only] if only != shared => problems.push(Problem::ClerkAlone { clerk: only.to_owned() }),
        _ => {}
    }
    let fen = history.unconfirmed_fen(bank.bank_id);
    if fen > 0 {
        problems.push(Problem::MoneyUnconfirmed { fen });
    }
    if let Ok(difference @ ..0) = parse_signed_fen(&bank.difference_yuan) {
        let date = bank.reported_as_of_date.clone();
        problems.push(Problem::BankShort { fen: difference.saturating_neg(), date });
    }
    problems.into_iter().map(|problem| Finding::of_bank(bank, problem)).collect()
}

async fn unsecured_allowances(
    reads: &ReadClient,
    account_id: u64,
    consistency: i32,
) -> Result<Vec<Problem>> {
    let request = GetOverviewRequest { account_id, consistency, ..Default::default() };
    let overview = reads.get_overview(request).await?;
    let is_secured = |code: &str| overview.locked_proceeds.iter().any(|it| it.instrument == code);
    let unsecured = overview.tonnes_owed.iter().filter(|owed| !is_secured(&owed.instrument));
    let problems = unsecured.map(|owed| Problem::UnsecuredAllowances {
        tonnes: owed.owed_tco2e,
        instrument: owed.instrument.clone(),
    });
    Ok(problems.collect())
}

/// Returns each such pledge with its bank. A pledge in default is left out, because nobody can
/// record its maximum any more.
async fn pledges_without_maximum(
    reads: &ReadClient,
    consistency: i32,
) -> Result<Vec<(u32, Problem)>> {
    let mut found = Vec::new();
    let mut request =
        ListPledgesRequest { open_only: true, page_size: 1_000, consistency, ..Default::default() };
    loop {
        let page = reads.list_pledges(request).await?;
        for entry in page.pledges {
            let pledge = entry.pledge.unwrap_or_default();
            if entry.value.unwrap_or_default().max_secured_yuan.is_empty()
                && !matches!(pledge.status(), PledgeStatus::Defaulted | PledgeStatus::Enforcing)
            {
                found.push((pledge.pledgee_bank, Problem::NoMaximum { pledge: pledge.pledge_id }));
            }
        }
        if page.next_after_pledge_id <= request.after_pledge_id {
            return Ok(found);
        }
        request.after_pledge_id = page.next_after_pledge_id;
    }
}

fn page(findings: &[Finding]) -> Page {
    let count = findings.len();
    let page = Page::default()
        .with_headline(say!("cases that are unprepared for the financial controls: {count}"))
        .one(Record::default().with_detail("is_prepared", findings.is_empty()));
    if findings.is_empty() {
        // A CSV file needs its header row even if there are no findings.
        return page.list("findings", &[], |(): &()| finding::record(None));
    }
    page.told("findings", findings.iter().map(Finding::paragraph).collect()).with_alarm(Alarm {
        text: "the registry is not prepared for the financial controls".to_owned(),
        exit_code: exit::REJECTED,
        hint: "apply the remedy of each row, then run `registryctl unprepared` again".to_owned(),
    })
}
