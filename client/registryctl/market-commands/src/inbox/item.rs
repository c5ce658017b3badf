//! One entry of the inbox, and the result of reading one source.

use registry_client::proto::Stamp;
use registry_presentation::output::Record;

use super::action::Action;
use super::names::{Names, Party};

/// The three lists of the inbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum List {
    ForMe,
    Waiting,
    Deadlines,
    /// Completed events that need no action. This list is omitted if it is empty.
    ForInformation,
}

impl List {
    /// Returns the list of an item whose next step is either the caller's or somebody else's.
    pub(super) fn by_turn(is_my_turn: bool) -> Self {
        if is_my_turn { Self::ForMe } else { Self::Waiting }
    }
}

/// A step that needs a checker. While the step is proposed, the proposal replaces the step's item.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Step {
    /// A proposal for an older version of the pledge cannot be approved, so the version matters.
    Activation {
        pledge: u64,
        version: u32,
    },
    Enforcement(u64),
    Amendment(u64),
    CarryOver(u64),
    Resumption(String),
    RepoAcceptance(u64),
    Help(u64),
}

/// Writes an item's sentence, given the names of its firm and its bank.
type Sentence = Box<dyn FnOnce(&str, &str) -> String + Send>;

pub(super) struct Item {
    pub(super) list: List,
    /// A stable word for programs.
    pub(super) kind: &'static str,
    pub(super) due_at_ms: Option<i64>,
    pub(super) party: Option<Party>,
    pub(super) bank: Option<u32>,
    pub(super) step: Option<Step>,
    /// Whether the legal notice about pledges must accompany the item.
    pub(super) is_about_pledge: bool,
    /// The sentence is written last, so that names are looked up only for the items that are shown.
    sentence: Sentence,
    /// Further sentences that follow the first one.
    details: Vec<String>,
    actions: Vec<Action>,
    /// Identifies the matter within its kind, if neither the deadline nor the actions do.
    subject: Option<String>,
    /// A time that is fixed when the matter begins, or 0. After a restore or a failover with loss, a
    /// new matter can get the number of a lost one, and only this time then distinguishes them.
    dated_ms: i64,
    /// The accounts and banks whose names the console shows under the sentence, such as `bank:102`.
    mentioned: Vec<String>,
}

impl Item {
    /// Creates an item whose sentence has no names to look up.
    pub(super) fn new(list: List, kind: &'static str, what: String) -> Self {
        Self {
            list,
            kind,
            due_at_ms: None,
            party: None,
            bank: None,
            step: None,
            is_about_pledge: false,
            sentence: Box::new(|_, _| what),
            details: Vec::new(),
            actions: Vec::new(),
            subject: None,
            dated_ms: 0,
            mentioned: Vec::new(),
        }
    }

    /// Creates an item whose sentence names a firm.
    pub(super) fn of_firm(
        list: List,
        kind: &'static str,
        party: Party,
        sentence: impl FnOnce(&str) -> String + Send + 'static,
    ) -> Self {
        let sentence: Sentence = Box::new(|firm, _| sentence(firm));
        Self { party: Some(party), sentence, ..Self::new(list, kind, String::new()) }
    }

    /// Creates an item whose sentence names a firm and a bank.
    pub(super) fn of_firm_and_bank(
        list: List,
        kind: &'static str,
        (account, bank): (u64, u32),
        sentence: impl FnOnce(&str, &str) -> String + Send + 'static,
    ) -> Self {
        let (party, bank) = (Some(Party::Account(account)), Some(bank));
        Self { party, bank, sentence: Box::new(sentence), ..Self::new(list, kind, String::new()) }
    }

    pub(super) fn due(self, due_at_ms: impl Into<Option<i64>>) -> Self {
        Self { due_at_ms: due_at_ms.into(), ..self }
    }

    pub(super) fn with_details(mut self, details: impl IntoIterator<Item = String>) -> Self {
        self.details.extend(details);
        self
    }

    pub(super) fn with_actions(mut self, actions: impl IntoIterator<Item = Action>) -> Self {
        self.actions.extend(actions);
        self
    }

    pub(super) fn unless_proposed(self, step: Step) -> Self {
        Self { step: Some(step), ..self }
    }

    pub(super) fn about_pledge(self, is_about_pledge: bool) -> Self {
        Self { is_about_pledge, ..self }
    }

    pub(super) fn about(self, subject: impl ToString) -> Self {
        Self { subject: Some(subject.to_string()), ..self }
    }

    pub(super) fn dated(self, dated_ms: i64) -> Self {
        Self { dated_ms, ..self }
    }

    pub(super) fn mentioning(self, mut mentioned: Vec<String>) -> Self {
        if let Some(Party::Account(named)) = self.party {
            mentioned.retain(|party| *party != format!("account:{named}"));
        }
        Self { mentioned, ..self }
    }

    pub(super) fn has_subject(&self) -> bool {
        self.subject.is_some()
    }

    /// Returns a text that identifies the matter and stays the same while its figures change, or
    /// `None` if only the sentence identifies it.
    pub(super) fn key(&self) -> Option<String> {
        let subject = self.subject.clone().or_else(|| self.actions.first()?.subject())?;
        Some(format!("{subject}@{}@{}", self.dated_ms, self.due_at_ms.unwrap_or_default()))
    }

    pub(super) fn into_sentence(self, names: &Names) -> String {
        let firm = self.party.map(|party| names.firm(party)).unwrap_or_default();
        let bank = self.bank.map(|bank| names.bank(bank)).unwrap_or_default();
        (self.sentence)(&firm, &bank)
    }

    pub(super) fn into_record(mut self, names: &Names) -> Record {
        let (kind, due_at_ms, actions) =
            (self.kind, self.due_at_ms, std::mem::take(&mut self.actions));
        let mentioned = std::mem::take(&mut self.mentioned);
        let details = std::mem::take(&mut self.details);
        let what = self.into_sentence(names);
        let record = Record::default()
            .with("kind", kind)
            .with("what", what.as_str())
            .with("due_at_ms", due_at_ms)
            .with_detail("actions", actions.iter().map(Action::json).collect::<Vec<_>>())
            .with_detail("parties", mentioned)
            .with_text(what);
        let record = match details.is_empty() {
            true => record,
            false => record.with_detail("details", details.clone()),
        };
        details.into_iter().chain(actions.iter().map(Action::line)).fold(record, Record::with_text)
    }
}

/// The result of reading one source.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) items: Vec<Item>,
    pub(super) stamp: Option<Stamp>,
    /// Whether the source has more entries than were read.
    pub(super) is_cut: bool,
    /// The steps that open proposals would take.
    pub(super) proposed: Vec<Step>,
}
