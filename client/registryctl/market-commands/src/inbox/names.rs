//! Looks up the names of the firms and banks that the inbox or a page of the console mentions.
//!
//! A number stands alone if the caller may not read the name, or if the lookup fails. The item is
//! still complete without the name.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use futures::future::join_all;
use registry_client::proto::{
    ComplianceDocumentKind, GetAccountRequest, GetComplianceDocumentRequest, GetOverviewRequest,
    ListBanksRequest, VerifyPledgeRequest,
};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::sentence;
use registry_support::text::plain;

use super::reader::{Reader, Role};
use crate::roster::own_identity;

/// The maximum number of names that are looked up concurrently.
const CONCURRENT_LOOKUPS: usize = 16;

/// A firm that a sentence names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Party {
    Account(u64),
    /// A firm with an obligation for a year. A province reads the name from the compliance notice.
    Emitter {
        account: u64,
        year: u32,
    },
    /// The firm that gave the pledge with this number.
    PledgorOf(u64),
}

/// The firms and banks whose names are needed.
#[derive(Default)]
pub(super) struct Parties {
    pub(super) firms: BTreeSet<Party>,
    pub(super) has_banks: bool,
}

#[derive(Default)]
pub(super) struct Names {
    /// Each firm's account number and name.
    pub(super) firms: BTreeMap<Party, (u64, String)>,
    pub(super) banks: BTreeMap<u32, String>,
}

impl Names {
    pub(super) fn firm(&self, party: Party) -> String {
        match (self.firms.get(&party), party) {
            (Some((account, name)), _) => {
                let name = plain(name);
                sentence!("{name} (account {account})")
            }
            (None, Party::Account(account) | Party::Emitter { account, .. }) => {
                sentence!("account {account}")
            }
            (None, Party::PledgorOf(pledge)) => sentence!("the pledgor of pledge {pledge}"),
        }
    }

    pub(super) fn bank(&self, bank: u32) -> String {
        match self.banks.get(&bank).map(|name| plain(name)) {
            Some(name) => sentence!("{name} (bank {bank})"),
            None => sentence!("bank {bank}"),
        }
    }
}

/// Returns the names that the caller may read of parties such as `bank:102` and `account:17`. A
/// province adds the year of the firm's compliance notice, as in `account:17:2021`.
pub async fn names_of(global: &Global, parties: &[&str]) -> Result<Page> {
    let bank = |party: &str| party.strip_prefix("bank:")?.parse::<u32>().ok();
    let firm = |party: &str| {
        let mut numbers = party.strip_prefix("account:")?.split(':');
        let (account, year) = (numbers.next()?.parse().ok()?, numbers.next());
        let emitter = |year: &str| Some(Party::Emitter { account, year: year.parse().ok()? });
        year.map_or(Some(Party::Account(account)), emitter)
    };
    let wanted = Parties {
        firms: parties.iter().copied().filter_map(firm).collect(),
        has_banks: parties.iter().any(|party| bank(party).is_some()),
    };
    let names = read(&Reader::of(global, own_identity(global)?, 0)?, wanted).await;
    let records = parties.iter().filter_map(|&party| {
        let of_firm = || Some(&names.firms.get(&firm(party)?)?.1);
        let name = bank(party).and_then(|id| names.banks.get(&id)).or_else(of_firm)?;
        Some(Record::default().with("party", party).with("name", name.as_str()))
    });
    Ok(Page::default().many("names", records.collect()))
}

pub(super) async fn read(reader: &Reader, parties: Parties) -> Names {
    let firms = Vec::from_iter(parties.firms);
    let (firms, banks) = tokio::join!(read_firms(reader, &firms), async {
        if parties.has_banks { read_banks(reader).await } else { BTreeMap::new() }
    });
    Names { firms, banks }
}

async fn read_banks(reader: &Reader) -> BTreeMap<u32, String> {
    let reply = reader.reads.list_banks(ListBanksRequest { consistency: reader.consistency }).await;
    let banks = reply.map(|reply| reply.banks).unwrap_or_default();
    banks.into_iter().map(|bank| (bank.bank_id, bank.name)).collect()
}

async fn read_firms(reader: &Reader, parties: &[Party]) -> BTreeMap<Party, (u64, String)> {
    let mut names = BTreeMap::new();
    for batch in parties.chunks(CONCURRENT_LOOKUPS) {
        let found = join_all(batch.iter().map(|party| read_firm(reader, *party))).await;
        names.extend(batch.iter().zip(found).filter_map(|(party, name)| Some((*party, name?))));
    }
    names
}

async fn read_firm(reader: &Reader, party: Party) -> Option<(u64, String)> {
    let Reader { reads, consistency, role, .. } = reader;
    let consistency = *consistency;
    let may_read_all = matches!(role, Role::Registry | Role::Auditor);
    match (party, *role) {
        (Party::PledgorOf(pledge_id), _) if may_read_all => {
            let request = VerifyPledgeRequest { pledge_id, consistency };
            let reply = reads.verify_pledge(request).await.ok()?;
            Some((reply.pledge?.pledgor_account, reply.pledgor_name))
        }
        (Party::Emitter { account: account_id, year }, Role::Province(province)) => {
            let kind = ComplianceDocumentKind::Notice.into();
            let request = GetComplianceDocumentRequest { account_id, year, province, kind };
            Some((account_id, reads.get_compliance_document(request).await.ok()?.statement?.holder))
        }
        (Party::Account(account_id), Role::Bank(bank_id)) => {
            let request = GetOverviewRequest { account_id, bank_id, consistency };
            Some((account_id, reads.get_overview(request).await.ok()?.account?.name))
        }
        (Party::Account(account_id) | Party::Emitter { account: account_id, .. }, role)
            if may_read_all || role == Role::Firm(account_id) =>
        {
            let request = GetAccountRequest { account_id, consistency };
            Some((account_id, reads.get_account(request).await.ok()?.account?.name))
        }
        _ => None,
    }
}
