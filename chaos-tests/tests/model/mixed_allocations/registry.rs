//! A ledger whose events are audited as they are recorded.

use registry_audit::{Auditor, Event};
use registry_ledger::{
    Approval, ClusterCommand, Command, ControlsCommand, Entry, Genesis, Ledger, LedgerTime, Member,
    RULES_KNOWN, Receipt,
};

use crate::audited::file_approval_bytes;

/// 2027-01-15. A closure then needs the emissions of two years that the test does not allocate.
const START_MS: i64 = 1_799_971_200_000;

pub(super) struct Registry {
    pub(super) ledger: Ledger,
    pub(super) auditor: Auditor,
    /// The events since the caller last took them.
    pub(super) events: Vec<Event>,
    log_index: u32,
}

impl Registry {
    pub(super) fn new() -> Self {
        let (ledger, auditor) = (Ledger::new(), Auditor::default());
        let mut registry = Self { ledger, auditor, events: Vec::new(), log_index: 0 };
        let city =
            |name: &str, node_id| (name.into(), vec![Member { node_id, storage_id: [7; 16] }]);
        let cities = vec![city("shanghai", 11), city("wuhan", 21)];
        let genesis = Genesis { cluster_id: "model".into(), layout: "dual-city".into(), cities };
        registry.send_as("operator/1", Command::Genesis(genesis)).unwrap();
        for rules_version in 2..=RULES_KNOWN {
            let activation = ClusterCommand::ActivateRules { rules_version, document: "d".into() };
            registry.decide(Command::Cluster(activation)).unwrap();
        }
        registry
    }

    /// Returns a reference that no earlier command has used.
    pub(super) fn document(&self) -> String {
        format!("decision {}", self.log_index)
    }

    pub(super) fn send_as(&mut self, actor: &str, command: Command) -> Option<Receipt> {
        self.log_index += 1;
        let entry = Entry {
            term: 1,
            log_index: self.log_index.into(),
            proposed_at: LedgerTime(START_MS + i64::from(self.log_index) * 1_000),
            salt: [1; 32],
            actor: actor.to_owned(),
            request: None,
            command,
        };
        let outcome = self.ledger.apply(&entry).outcome;
        self.ledger.seal();
        for stored in self.ledger.take_events() {
            let event = self.auditor.read(&stored.bytes).unwrap();
            if let Err(finding) = self.auditor.take(&stored.bytes, &event, &[]) {
                panic!("{finding}\n{event:?}");
            }
            self.events.push(event);
        }
        outcome.ok()
    }

    /// One officer sends a command. Returns `None` if the ledger rejects it.
    pub(super) fn send(&mut self, command: Command) -> Option<()> {
        self.send_as("registry/officer-1", command).map(drop)
    }

    /// Two officers order a command that one officer may not send.
    pub(super) fn order(&mut self, command: Command) -> Option<()> {
        self.decide(Command::Controls(ControlsCommand::Order(Box::new(command))))
    }

    pub(super) fn decide(&mut self, command: Command) -> Option<()> {
        self.decide_as("registry/officer-2", command)
    }

    /// The maker proposes a command, and an officer approves it.
    pub(super) fn decide_as(&mut self, maker: &str, command: Command) -> Option<()> {
        let content = file_approval_bytes(&command).unwrap_or_else(|| self.document().into());
        let propose = Command::Propose { content: content.clone(), time_to_live_ms: 5_000 };
        let Some(Receipt::Proposed { proposal, content_sha256, .. }) = self.send_as(maker, propose)
        else {
            panic!("the proposal was rejected: {command:?}")
        };
        let content = Some((content, Box::new(command)));
        let outcome = self.send(Command::Approve(Approval { proposal, content_sha256, content }));
        // This applies an approved file, and ends the proposals whose approval was rejected.
        self.send_as("node/11", Command::ExpireDue);
        outcome
    }
}
