//! What the ledger writes down of random markets, audited event by event from
//! outside: two programs that share no rule.
//!
//! `REGISTRY_MODEL_SEED` chooses the first seed.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message as _;
use registry_audit::{Auditor, EventKind as What, Instrument, TradeLine, TradeRange, TradeWay};
use registry_chaos_tests::model::{Model, Workload};
use registry_client::proto;
use registry_ledger::{
    AccountId, Approval, Authority, CarryOverCommand, CertificateSubject, ClusterCommand, Command,
    ControlsCommand, Date, Entry, FileCommand, HolderCommand, InclusiveCommand, Ledger, LedgerTime,
    PledgeCommand, PledgeId, ProofCommand, ProvinceCode, RULES_KNOWN, Receipt, Recovery,
    Restricted, TradeKind, TradeRecord,
};
use sha2::{Digest as _, Sha256};

use crate::markets::number_from;
use crate::signing;

/// Markets, and commands in each.
const MARKETS: u64 = 40;
const COMMANDS: u64 = 2_000;
/// The officer who approves the registration of keys, and who never signs.
const KEY_OFFICER: &str = "registry/officer-7";

/// Takes effect by an approval alone.
fn needs_checker(command: &Command) -> bool {
    match command {
        Command::LoadAccounts { .. }
        | Command::ChangeAccount { .. }
        | Command::SetParameter { .. }
        | Command::Issue { .. }
        | Command::UseReserve { .. }
        | Command::SuspendDay(_)
        | Command::ResumeDay(_)
        | Command::CarryOver(
            CarryOverCommand::FixLimits { .. } | CarryOverCommand::Process { .. },
        )
        | Command::AnnounceAuction { province: Some(_), .. }
        | Command::SetPreviousClose { .. }
        | Command::SetEarlierTotals(_)
        | Command::PayOut { .. }
        | Command::Proof(
            ProofCommand::SetPolicy { .. }
            | ProofCommand::RegisterKey { .. }
            | ProofCommand::RevokeKey { .. }
            | ProofCommand::Demand { .. },
        )
        | Command::File(FileCommand::Approve { .. })
        | Command::Holder(_)
        | Command::Controls(_)
        | Command::Freeze(_) => true,
        Command::Pledge(command) => matches!(
            command,
            PledgeCommand::Activate { .. }
                | PledgeCommand::ReleaseByCourt { .. }
                | PledgeCommand::Enforce { .. }
                | PledgeCommand::ConfirmAmendment { .. }
        ),
        Command::Compliance(_) => command.needs_checker(),
        Command::Inclusive(command) => matches!(command, InclusiveCommand::GrantQuota { .. }),
        Command::Cluster(command) => matches!(command, ClusterCommand::ActivateRules { .. }),
        _ => false,
    }
}

pub(crate) fn failover_with_override(last_log_index: u64) -> Command {
    Command::Cluster(ClusterCommand::RecordRecovery(Recovery {
        recovery_epoch: 1,
        lost_city: "wuhan".to_owned(),
        survivors: vec![11, 12, 13],
        approved_by: vec!["operator/1".to_owned(), "operator/2".to_owned()],
        last_log_index,
        with_override: true,
        with_possible_loss: false,
    }))
}

/// A market, its books and their auditor.
struct Audited {
    seed: u64,
    model: Model,
    ledger: Ledger,
    auditor: Auditor,
    /// Whether every request is signed, if it can be.
    signs_everything: bool,
    /// The actors whose real keys are registered.
    signers: BTreeSet<String>,
    /// The operations that were signed and done.
    signed: BTreeSet<u32>,
    /// Whether a signed deed came after its pledge had changed: before the request, and by it.
    changed_first: [bool; 2],
    /// The series and the number of each thing that the events have created.
    numbers: Vec<(&'static str, u64)>,
    /// The time of each pledge's activation.
    activations: BTreeMap<u64, LedgerTime>,
}

impl Audited {
    fn new(seed: u64) -> Self {
        let (model, ledger, auditor) = (Model::new(), Ledger::new(), Auditor::default());
        Self {
            seed,
            model,
            ledger,
            auditor,
            signs_everything: false,
            signers: BTreeSet::new(),
            signed: BTreeSet::new(),
            changed_first: [false; 2],
            numbers: Vec::new(),
            activations: BTreeMap::new(),
        }
    }

    fn play_market(&mut self, mut workload: Workload) {
        for _ in 0..COMMANDS {
            let entry = workload.next_entry(&self.model);
            self.play(with_encoded_file_approval(entry, &workload));
        }
        assert_eq!(self.auditor.root(), self.ledger.journal().root(), "{}", replay(self.seed));
    }

    /// Returns the entry with a real signature, because the auditor would refuse the workload's
    /// placeholder. An actor without a real key gets that key first.
    fn signed(&mut self, entry: &Entry) -> Option<Entry> {
        let has_placeholder = entry.request.as_ref().is_some_and(|it| it.signed.is_some());
        let wants_signature =
            has_placeholder || self.signs_everything || self.signers.contains(&entry.actor);
        if !wants_signature
            || entry.actor == KEY_OFFICER
            || self.ledger.rules_version() < RULES_KNOWN
        {
            return None;
        }
        signing::on_the_wire(&entry.command)?;
        if self.signers.insert(entry.actor.clone()) {
            let (holder, key) = (entry.actor.clone(), signing::key_of(&entry.actor).public().0);
            let register = ProofCommand::RegisterKey { holder, key, document: "d".to_owned() };
            let (actor, command) = (KEY_OFFICER.to_owned(), Command::Proof(register));
            self.play(Entry { actor, command, ..entry.clone() });
        }
        let new_id = format!("signed-{}", self.auditor.event_count());
        let mut entry = entry.clone();
        // A default holds whatever has changed since its bank looked.
        if let Command::Pledge(PledgeCommand::Default { version, .. }) = &mut entry.command
            && self.seed.is_multiple_of(2)
        {
            *version = 1;
        }
        signing::signed(&entry, &self.ledger.genesis()?.cluster_id, new_id)
    }

    /// As the wire would have it: nothing that needs a checker without one.
    fn play(&mut self, mut entry: Entry) {
        // A node adds the time of activation, without which a certificate shows no amendments.
        if let Command::Proof(ProofCommand::Certify(subject)) = &mut entry.command
            && let CertificateSubject::Pledge(pledge) = *subject
            && self.ledger.pledge(pledge).is_some_and(|it| it.loan.amendment_count > 0)
        {
            let activated_at = self.activations.get(&pledge.0).copied();
            *subject = CertificateSubject::DatedPledge { pledge, activated_at };
        }
        if !needs_checker(&entry.command) {
            self.apply(&entry);
            return;
        }
        let content = format!("{:?}", entry.command).into_bytes();
        let content_sha256 = Sha256::digest(&content).into();
        let time_to_live_ms = 1_000;
        let propose = Command::Propose { content: content.clone(), time_to_live_ms };
        let maker = Entry {
            actor: "registry/officer-8".to_owned(),
            request: None,
            command: propose,
            ..entry.clone()
        };
        let Some(Receipt::Proposed { proposal, .. }) = self.apply(&maker) else { return };
        let content = Some((content, Box::new(entry.command.clone())));
        let approve = Command::Approve(Approval { proposal, content_sha256, content });
        // Only officers may call this at a node.
        let actor = match entry.actor.starts_with("registry/") {
            true => entry.actor,
            false => "registry/officer-1".to_owned(),
        };
        self.apply(&Entry { request: None, command: approve, actor, ..entry });
    }

    /// Records a failover with an override. The model does not follow it, so the workload's later
    /// commands also name the numbers that the ledger has skipped.
    fn fail_over(&mut self, at: &Entry) {
        let command = failover_with_override(at.log_index);
        let entry = Entry { actor: "node/11".to_owned(), request: None, command, ..at.clone() };
        self.ledger.apply(&entry).outcome.expect("a failover");
    }

    /// Lifts a new restriction by its id after the failover, which the workload cannot know.
    fn restrict_and_lift(&mut self, at: &Entry) {
        let entry = |command| Entry {
            actor: "registry/officer-1".to_owned(),
            request: None,
            command: Command::Holder(command),
            ..at.clone()
        };
        let (account, by, text) = (AccountId(1), Authority::Registry, || "d".to_owned());
        let before = self.ledger.journal().leaves();
        let scope = Restricted::Cash;
        self.play(entry(HolderCommand::Restrict {
            account,
            by,
            scope,
            reason: text(),
            document: text(),
        }));
        for event in before + 1..=self.ledger.journal().leaves() {
            let restriction = FIRST_ID + event;
            self.play(entry(HolderCommand::Lift { account, restriction, by, document: text() }));
        }
    }

    /// Looks up a pledge or a cancellation by its number, and has it certified.
    fn certify(&mut self, series: &str, number: u64, at: &Entry) {
        let subject = match series {
            "pledge" => {
                let id = PledgeId(number);
                let pledge = self.ledger.pledge_view(id).expect("a pledge").pledge;
                assert_eq!(self.ledger.pledge_parties(id), Some(pledge.to_ref()));
                CertificateSubject::Pledge(id)
            }
            "cancellation" => {
                let found = self.ledger.cancellations_after(Default::default(), number - 1, 1);
                let account = found[0].account;
                CertificateSubject::Cancellation { account, number }
            }
            _ => return,
        };
        let command = Command::Proof(ProofCommand::Certify(subject));
        let actor = "registry/officer-1".to_owned();
        let entry = Entry { actor, request: None, command, ..at.clone() };
        assert!(self.apply(&entry).is_some(), "{entry:?}");
    }

    fn apply(&mut self, entry: &Entry) -> Option<Receipt> {
        let signed = self.signed(entry);
        let is_of_earlier_version = matches!(signed.as_ref().unwrap_or(entry).command,
            Command::Pledge(PledgeCommand::Default { pledge, version, .. })
                if self.ledger.pledge(pledge).is_some_and(|now| now.version > version));
        self.model.apply(signed.as_ref().unwrap_or(entry));
        let outcome = self.ledger.apply(signed.as_ref().unwrap_or(entry)).outcome;
        self.model.learn_numbers(&self.ledger);
        self.ledger.seal();
        for event in self.ledger.take_events() {
            let read = self
                .auditor
                .read(&event.bytes)
                .unwrap_or_else(|e| panic!("{e}: {entry:?}{}", replay(self.seed)));
            self.numbers.extend(new_number(&read.what));
            match read.what {
                What::RequestSigned { operation, .. } => {
                    self.signed.insert(operation);
                    self.changed_first[0] |= is_of_earlier_version;
                }
                What::PledgeActivated { parties, .. } => {
                    self.activations.insert(parties.pledge, LedgerTime(read.ledger_time_ms));
                }
                What::SubstitutionEnded { .. } => self.changed_first[1] |= signed.is_some(),
                _ => {}
            }
            let trades = read.trades_named().map(|range| self.trades(range)).unwrap_or_default();
            let taken = self.auditor.take(&event.bytes, &read, &trades);
            taken.unwrap_or_else(|finding| {
                panic!("{finding}\n{read:?}\n{entry:?}{}", replay(self.seed))
            });
        }
        outcome.ok()
    }

    fn trades(&self, range: TradeRange) -> Vec<TradeLine> {
        let date = Date::parse(&range.date.to_string()).unwrap();
        let count = usize::try_from(range.count).unwrap();
        let found = self.ledger.trades_after(date, None, range.first - 1, count).unwrap();
        found.iter().map(line).collect()
    }
}

/// Audits one market. Returns the kinds of its events, and the situations that the model noted.
pub(super) fn audit_market(seed: u64, workload: Workload) -> Vec<String> {
    let mut audited = Audited::new(seed);
    audited.play_market(workload);
    let mut cases = audited.model.situations();
    cases.extend(audited.auditor.counts().kinds.keys().map(|kind| (*kind).to_owned()));
    cases
}

/// The auditor recomputes the hash of a proposal to approve a file, so its content must be the real
/// encoding. The workload's contents are only descriptions.
fn with_encoded_file_approval(mut entry: Entry, workload: &Workload) -> Entry {
    let encoded = |content: &[u8]| workload.proposed_command(content).and_then(file_approval_bytes);
    match &mut entry.command {
        Command::Propose { content, .. } => {
            if let Some(bytes) = encoded(content) {
                *content = bytes;
            }
        }
        Command::Approve(Approval { content: Some((content, _)), content_sha256, .. }) => {
            if let Some(bytes) = encoded(content) {
                (*content_sha256, *content) = (Sha256::digest(&bytes).into(), bytes);
            }
        }
        _ => {}
    }
    entry
}

pub(super) fn file_approval_bytes(command: &Command) -> Option<Vec<u8>> {
    let Command::File(FileCommand::Approve { file, header, rows_sha256 }) = command else {
        return None;
    };
    let header = proto::FileHeader {
        province: header.province.code().into(),
        step: header.step as i32,
        year: header.year.into(),
        document: header.document.clone(),
        file_sha256: header.file_sha256.to_vec().into(),
        row_count: header.row_count,
    };
    let rows_sha256 = rows_sha256.to_vec().into();
    let approval = proto::FileApproval { file_id: *file, header: Some(header), rows_sha256 };
    let command = Some(proto::controlled_command::Command::FileApproval(approval));
    Some(proto::ControlledCommand { command }.encode_to_vec())
}

/// After a failover with an override, the ids that are derived from events start here.
pub(crate) const FIRST_ID: u64 = 20_000_000_000;

fn new_number(what: &What) -> Option<(&'static str, u64)> {
    Some(match what {
        What::AccountOpened { account, .. } => ("account", *account),
        What::WithdrawalRequested { withdrawal } => ("withdrawal", *withdrawal),
        What::Proposed { proposal, .. } => ("proposal", *proposal),
        What::PledgeProposed { pledge, .. } => ("pledge", *pledge),
        What::LockOffered { parties, .. } => ("lock", parties.lock),
        What::RepoProposed { repo, .. } => ("repo", *repo),
        What::Allocated { allocation, .. } => ("allocation", *allocation),
        What::EmissionsRecorded { emissions, .. } | What::EmissionsCorrected { emissions, .. } => {
            ("emissions", *emissions)
        }
        What::SurrenderApplied { surrender, .. } => ("surrender", *surrender),
        What::UnitsCancelled { cancellation, .. } => ("cancellation", *cancellation),
        What::OffsetReceived { offset, .. } => ("offset", *offset),
        What::InclusiveAccountsOpened { first, .. } => ("personal account", *first),
        What::VoucherIssued { voucher, .. } => ("voucher", *voucher),
        // A smaller id is from before the failover.
        What::RestrictionLifted { restriction: id @ FIRST_ID.., .. } => ("restriction", *id),
        _ => return None,
    })
}

/// Returns the ids of the undertakings and the compliance files, each with its kind.
fn stored_ids(ledger: &Ledger) -> impl Iterator<Item = (&'static str, u64)> {
    let undertakings = ledger.undertakings_from(AccountId(0)).map(|(_, id, _)| ("undertaking", id));
    let provinces = (11..=66).filter_map(ProvinceCode::from_code);
    let files = provinces.flat_map(|it| ledger.files_after(it, 0)).map(|it| ("file", it.id));
    undertakings.chain(files)
}

#[test]
fn after_a_failover_with_an_override_no_number_is_one_that_a_rival_assigns() {
    let mut series = BTreeSet::new();
    for seed in 1..=12 {
        let (mut audited, mut workload) = (Audited::new(seed), Workload::new(seed));
        let (mut ids, mut events_before) = (BTreeSet::new(), 0);
        for count in 0..COMMANDS {
            let entry = with_encoded_file_approval(workload.next_entry(&audited.model), &workload);
            if count == COMMANDS / 2 {
                events_before = audited.ledger.journal().leaves();
                audited.fail_over(&entry);
                audited.numbers.clear();
            }
            // A node checks the caller of a reused id, and reads a reversal's original itself.
            let is_new = entry.request.as_ref().is_none_or(|it| ids.insert(it.id.clone()));
            let reverses =
                matches!(entry.command, Command::Controls(ControlsCommand::Reverse { .. }));
            // A batch that the model takes for wrong can be right here, but only a platform may send it.
            let is_denied = matches!(
                entry.command,
                Command::Inclusive(registry_ledger::InclusiveCommand::Credit(_))
            ) && !entry.actor.starts_with("platform/");
            if is_new && !reverses && !is_denied {
                audited.play(entry);
            }
            let new = stored_ids(&audited.ledger).filter(|(_, id)| *id > events_before);
            audited.numbers.extend(new);
        }
        audited.restrict_and_lift(&workload.next_entry(&audited.model));
        for (name, number) in audited.numbers.clone() {
            assert!(number > 100_000, "{name} {number}{}", replay(seed));
            series.insert(name);
            let at = workload.next_entry(&audited.model);
            audited.certify(name, number, &at);
        }
        let ledger = &audited.ledger;
        let loaded = Ledger::load(ledger.records()).expect("records with gaps");
        loaded.check_invariants().expect("a sound ledger");
        assert_eq!(loaded.state_digest(), ledger.state_digest());
        assert_eq!(loaded.accounts_after(0, usize::MAX).len(), ledger.account_count() as usize);
    }
    assert_eq!(series.len(), 16, "{series:?}");
}

/// How to see the same market again.
fn replay(seed: u64) -> String {
    format!("\nREGISTRY_MODEL_SEED={seed} cargo test -p registry-chaos-tests --test model audited")
}

fn line(record: &TradeRecord) -> TradeLine {
    let trade = &record.trade;
    TradeLine {
        number: trade.number.0,
        way: match trade.kind {
            TradeKind::Listed => TradeWay::Listed,
            TradeKind::Block => TradeWay::Block,
            TradeKind::Auction => TradeWay::Auction,
        },
        instrument: Instrument::from_text(&trade.instrument.to_string()).unwrap(),
        buyer: trade.buyer.0.into(),
        seller: trade.seller.0.into(),
        buyer_bank: trade.buyer_bank.0.into(),
        seller_bank: trade.seller_bank.0.into(),
        tonnes: trade.quantity.0,
        price_fen: trade.price.0,
        traded_at_ms: trade.traded_at.0,
    }
}

/// Plays the markets. `play` returns whether all required cases have occurred. Each change of the
/// workload moves the rare cases to other seeds, so further markets follow while a case is missing.
fn play_seeds(mut play: impl FnMut(u64) -> bool) {
    let first = number_from("REGISTRY_MODEL_SEED", 1);
    for market in 0..5 * MARKETS {
        if play(first + market) && market + 1 >= MARKETS {
            return;
        }
    }
}

#[test]
fn whatever_the_ledger_takes_with_a_signature_is_what_the_auditor_finds_signed() {
    let (mut signed, mut changed_first) = (BTreeSet::new(), [false; 2]);
    let signable = BTreeSet::from([19, 20, 41, 51, 54, 56, 58]);
    play_seeds(|seed| {
        let mut audited = Audited { signs_everything: true, ..Audited::new(seed) };
        audited.play_market(Workload::new(seed));
        signed.extend(audited.signed);
        changed_first = [0, 1].map(|how| changed_first[how] || audited.changed_first[how]);
        signed == signable && changed_first == [true; 2]
    });
    assert_eq!(signed, signable, "all that can be signed");
    assert_eq!(changed_first, [true; 2], "the markets lack a case");
}

/// The kinds of events that the markets must write.
const EVENT_KINDS: &[&str] = &[
    "AccountsLoaded",
    "Issued",
    "DaySuspended",
    "DayResumed",
    "ReserveUsed",
    "Allocated",
    "EmissionsCorrected",
    "CarriedOver",
    "Transferred",
    "InclusiveQuotaGranted",
    "PledgeProposed",
    "PledgeAccepted",
    "PledgeDeclined",
    "PledgeExpired",
    "PledgeActivated",
    "PledgeAdded",
    "PledgeReleased",
    "MarginCalled",
    "MarginCured",
    "PledgeDefaulted",
    "PledgeEnforcing",
    "PledgedSold",
    "ProceedsPaid",
    "SubstitutionOffered",
    "Substituted",
    "SubstitutionEnded",
    "ProceedsTaken",
    "Frozen",
    "FreezeLifted",
    "FreezeExecuted",
    "UsableUntilSet",
    "ClusterChanged",
    "ParameterSet",
    "HelpAsked",
    "HelpGiven",
    "HelpApproved",
    "HelpDeclined",
    "SurrenderEntrusted",
    "AccountRestricted",
    "RestrictionLifted",
    "LimitsSet",
    "AccountClosed",
    "Reorganised",
    "ClaimPaid",
    "ReserveToppedUp",
    "TonnesCovered",
    "TonnesReturned",
    "PaidOut",
    "TradingFeesCharged",
    "AuctionAnnounced",
    "PreviousCloseSet",
    "EarlierTotalsSet",
    "LockOffered",
    "LockAccepted",
    "LockReleased",
    "LockTaken",
    "ConsentSet",
    "OffsetReceived",
    "OffsetApplied",
    "OffsetInstructed",
    "OffsetAnswered",
    "CarryOverLimitFixed",
    "CarryOverApplied",
    "CarryOverProcessed",
    "CarryOverDeclined",
    "PolicySet",
    "PledgeCertified",
    "ComplianceCertified",
    "CancellationCertified",
    "SurrenderCertified",
    "SigningKeyRegistered",
    "SigningKeyRevoked",
    "Reversed",
    "ExcessReturned",
    "CoverSecured",
    "SecurityReleased",
    "SecurityTaken",
    "TopupsShortened",
    "PledgeCeilingSet",
    "MarginPricesSet",
    "SectorsSet",
    "PersonRegistered",
    "TimeSetBack",
    "FreezeExpirySet",
    "FreezeQueued",
    "FreezeAdvanced",
    "FreezeExpired",
    "FrozenMoneyPaid",
    "WithdrawalHeld",
    "WithdrawalResumed",
    "TradeReversed",
    "ProceedsLocked",
    "ProceedsUnlocked",
    "LockedProceedsTaken",
    "PendingRecallSet",
    "AllowancesReserved",
    "MoneyReserved",
    "ReservedAllowancesReleased",
    "ReservedMoneyReleased",
    "ReservationsEnded",
    "FileBegun",
    "FilePartUploaded",
    "FileDiscarded",
    "FileApproved",
    "FilePartStarted",
    "FilePartApplied",
    "DeductionOrdered",
    "DeductionWithheld",
    "AllocationFinalized",
    "ComplianceNoticeIssued",
    "ComplianceCertificateIssued",
    "UndertakingMade",
    "UndertakingEnded",
    "UndertakingFulfilled",
    "UndertakingPostponed",
    "InsurerNamed",
    "InsurerRemoved",
    "ClaimTakenOver",
    "ProceedsForwarded",
    "WithdrawalReopened",
    "TradingFeesAdjusted",
    "PledgeRestored",
    "OrderNamed",
    "ProceedsExpected",
];

#[test]
fn random_markets_leave_a_journal_that_adds_up() {
    let mut kinds = BTreeMap::<&str, u64>::new();
    play_seeds(|seed| {
        let mut audited = Audited::new(seed);
        audited.play_market(Workload::new(seed));
        for (kind, count) in &audited.auditor.counts().kinds {
            *kinds.entry(kind).or_default() += count;
        }
        EVENT_KINDS.iter().all(|kind| kinds.contains_key(kind))
    });

    let missing: Vec<_> = EVENT_KINDS.iter().filter(|kind| !kinds.contains_key(**kind)).collect();
    assert!(missing.is_empty(), "never written down: {missing:?} of {kinds:?}");
}
