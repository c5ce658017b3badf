//! `person`: the persons who act for a firm, a bank or a province.

pub mod applicant;
pub(crate) mod application;
pub mod reply;
pub(crate) mod view;

use anyhow::{Result, bail};
use clap::{Args, Subcommand};
use registry_client::RosterClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ListPersonsRequest, ListedPerson, PersonReinstatement, SuspendPersonRequest,
};
use registry_command_context::global::Global;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::stamp;
use registry_presentation::{say, sentence};
use registry_support::application::check_participant;
use registry_support::errors::Usage;

use crate::controls::control;

/// The persons of a participant.
#[derive(Debug, Subcommand)]
pub enum PersonCommand {
    /// List the persons of a firm, a bank or a province.
    ///
    /// The registry knows a person from an approved application, from the person's first booking, or
    /// from a suspension.
    List(List),
    /// Stop a person immediately, for example after a computer is lost (colleague, registry).
    ///
    /// Every node then refuses the person's calls, and the person's open proposals are closed. Only
    /// two registry officers can reinstate the person.
    Suspend(Suspend),
    /// Propose to end a suspension (registry).
    ///
    /// Every TLS certificate of this identity then works again, unless the CA has revoked it.
    Reinstate(Reinstate),
}

#[derive(Debug, Args)]
pub struct List {
    /// The participant, such as firm/17, bank/102 or province/42. Default: your own.
    #[arg(long)]
    participant: Option<String>,
}

#[derive(Debug, Args)]
pub struct Suspend {
    /// The person's identity, such as firm/17-li.
    #[arg(long)]
    person: String,
    /// Reason for this action, which the registry stores.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct Reinstate {
    /// The person's identity, such as firm/17-li.
    #[arg(long)]
    person: String,
    /// Reference of the document that authorises this.
    #[arg(long)]
    document: String,
}

/// Returns the firm, bank or province of an identity, such as `firm/17` for `firm/17-li`.
pub(crate) fn participant_of(identity: &str) -> Option<&str> {
    let has_persons = ["firm/", "bank/", "province/"].iter().any(|role| identity.starts_with(role));
    identity.split('-').next().filter(|_| has_persons)
}

/// Returns the caller's identity, such as `firm/17-li`.
pub(crate) fn own_identity(global: &Global) -> Result<String> {
    Ok(global.own_identity()?.holder()?.identity())
}

impl PersonCommand {
    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        match self {
            Self::List(list) => list.run(global).await,
            Self::Suspend(suspend) => suspend.run(global).await,
            Self::Reinstate(Reinstate { person, document }) => {
                let order =
                    PersonReinstatement { identity: person.clone(), document: document.clone() };
                control::propose(global, Command::PersonReinstatement(order)).await
            }
        }
    }
}

impl List {
    async fn run(&self, global: &Global) -> Result<Page> {
        let caller = own_identity(global)?;
        let missing = || Usage("name the participant, such as firm/17".to_owned());
        let participant = self.participant.as_deref().or(participant_of(&caller));
        let participant = participant.ok_or_else(missing)?.to_owned();
        check_participant(&participant)?;
        let is_own = participant_of(&caller) == Some(&participant);
        let request = ListPersonsRequest {
            participant,
            consistency: global.consistency(),
            ..Default::default()
        };
        let mut reply = global.reads()?.list_persons(request).await?;
        if is_own && reply.persons.iter().all(|person| person.identity != caller) {
            reply.persons.push(ListedPerson { identity: caller, ..Default::default() });
        }
        let persons = reply.persons.iter().map(view::person).collect();
        Ok(Page::default().many("persons", persons).stamp(stamp(reply.stamp)))
    }
}

impl Suspend {
    async fn run(&self, global: &Global) -> Result<Page> {
        let (identity, roster) = (&self.person, RosterClient::new(global.connector()?));
        let participant = participant_of(identity).unwrap_or_default().to_owned();
        let known = ListPersonsRequest { participant, ..Default::default() };
        let known = roster.reads().list_persons(known).await;
        let names = || known.iter().flat_map(|known| &known.persons).map(|it| &it.identity);
        let is_unknown = known.is_ok() && names().all(|name| name != identity);
        if let Some(similar) =
            names().find(|name| is_unknown && name.eq_ignore_ascii_case(identity))
        {
            bail!(Usage(say!(
                "nobody was suspended: the registry knows {similar}, but not {identity}"
            )));
        }
        let request = SuspendPersonRequest {
            request_id: global.write_id(),
            identity: identity.clone(),
            reason: self.reason.clone(),
        };
        let reply = roster.suspend_person(request).await?;
        let mut page = Page::default().with_headline(say!(
            "{identity} is suspended; ask the registry to revoke the TLS certificate too if it was \
             lost"
        ));
        if is_unknown {
            page = page.with_warning(sentence!(
                "{identity} has never booked anything, so check that this name is spelt correctly"
            ));
        }
        let record = Record::default().with("identity", identity.as_str());
        Ok(page.one(record.with("event", reply.event)).stamp(stamp(reply.stamp)))
    }
}
