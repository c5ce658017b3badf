//! Describes the event of a proof certificate: its content, and the limits of the proof.
//!
//! Only the kind of an event determines how it is read. The tree also contains free text, such as
//! an objection that merely claims that a pledge exists.

use registry_client::amount::format_fen;
use registry_client::hex;
use registry_client::journal::{Event, Movement, PledgeState, StatementFigures, What};
use registry_client::proto::PledgeStatus;
use sha2::{Digest as _, Sha256};

use crate::output::{Page, Record};
use crate::views::pledge;

const NOT_CURRENT_NOTICE: &str =
    "It does not prove that this is still so: request a new certificate for the current state.";

/// The content of a proof certificate, for display in the terminal and on the printed page.
pub(super) struct Claim {
    pub(super) title: &'static str,
    pub(super) record: Record,
    pub(super) lists: Vec<(&'static str, Vec<Record>)>,
    /// Sentences that state the scope of the proof, followed by its limitations.
    pub(super) limits: Vec<&'static str>,
}

impl Claim {
    /// Returns the claim of an event, or `None` if the event is not a proof certificate.
    pub(super) fn of(event: &Event, origin: &str) -> Option<Self> {
        event.salt?;
        let claim = match &event.what {
            What::PledgeCertified { .. } => of_pledge(&event.what),
            What::ComplianceCertified { .. } => of_year(&event.what),
            What::CancellationCertified { .. } => of_cancellation(&event.what),
            What::SurrenderCertified { .. } => of_surrender(&event.what),
            What::StatementCertified { account, uscc, name, figures } => {
                Some(of_period(holder(*account, uscc, name), figures))
            }
            What::PolicySet { policy } => Some(Self {
                title: "Policy of the registry's log",
                record: Record::default().with("policy_sha256", hex(&Sha256::digest(policy))),
                lists: Vec::new(),
                limits: vec!["It proves that the previously trusted keys have signed this policy."],
            }),
            _ => None,
        }?;
        Some(Self { record: claim.record.and(place(event, origin)), ..claim })
    }

    /// Describes an event that is not a proof certificate. It shows the kind but none of the
    /// content.
    pub(super) fn of_any(event: &Event, origin: &str) -> Self {
        let kind = Record::default().with("kind", event.what.name());
        Self {
            title: "An event of the journal",
            record: kind.and(place(event, origin)),
            lists: Vec::new(),
            limits: vec![
                "It proves that this event is in the journal. It proves nothing about later \
                 events.",
            ],
        }
    }

    pub(super) fn on(self, page: Page) -> Page {
        let page = self
            .lists
            .into_iter()
            .fold(page.one(self.record), |page, (name, rows)| page.many(name, rows));
        let page = page.one(Record::default().with_detail("limits", &self.limits[..]));
        self.limits.into_iter().fold(page, |page, limit| page.note(limit.to_owned()))
    }
}

fn place(event: &Event, origin: &str) -> Record {
    Record::default()
        .with("certified_at_ms", event.ledger_time_ms)
        .with("origin", origin)
        .with("event", event.number)
        .with("log_index", event.log_index)
}

fn holder(account: u64, uscc: &str, name: &str) -> Record {
    Record::default().with("name", name).with("uscc", uscc).with("account_id", account)
}

fn status(state: PledgeState) -> PledgeStatus {
    match state {
        PledgeState::Proposed => PledgeStatus::Proposed,
        PledgeState::Accepted => PledgeStatus::Accepted,
        PledgeState::Active => PledgeStatus::Active,
        PledgeState::MarginCall => PledgeStatus::MarginCall,
        PledgeState::Defaulted => PledgeStatus::Defaulted,
        PledgeState::Enforcing => PledgeStatus::Enforcing,
        PledgeState::Disposed => PledgeStatus::Disposed,
        PledgeState::Released => PledgeStatus::Released,
        PledgeState::Declined => PledgeStatus::Declined,
        PledgeState::Expired => PledgeStatus::Expired,
    }
}

fn of_pledge(what: &What) -> Option<Claim> {
    let What::PledgeCertified {
        parties,
        version,
        state,
        instrument,
        tonnes,
        stays,
        filing_reference,
        activated_log_index,
        pledgor_uscc,
        pledgor_name,
        pledgee_name,
    } = what
    else {
        return None;
    };
    let is_recognised = (PledgeState::Active..=PledgeState::Enforcing).contains(state);
    let record = Record::default()
        .with("pledge_id", parties.pledge)
        .with_state("status", status(*state).as_str_name(), "PLEDGE_STATUS_")
        .with("recognised", is_recognised)
        .with("instrument", instrument.to_string())
        .with("quantity_tco2e", tonnes.to_string())
        .with("pledgor_name", pledgor_name.as_str())
        .with("pledgor_uscc", pledgor_uscc.as_str())
        .with("pledgor_account", parties.pledgor)
        .with("pledgee_name", pledgee_name.as_str())
        .with("pledgee_bank", parties.pledgee)
        .with("filing_reference", filing_reference.as_str())
        .with("stays", *stays)
        .with("version", *version)
        .with("activated_log_index", *activated_log_index);
    let limits = vec![
        "It proves that the nodes named in the policy have signed a history in which the pledge \
         had this state at this time, and that every earlier release of collateral is reflected \
         in it.",
        NOT_CURRENT_NOTICE,
        "It does not prove that the loan contract or the price is sound, or the identity of the \
         persons who sent the requests.",
        pledge::NOTICE,
        "The filing reference is shown as registry officers entered it: confirm it in the \
         movable-property register.",
    ];
    let title = match is_recognised {
        true => "Certificate of a pledge",
        false => "Certificate of a pledge that is NOT in force",
    };
    Some(Claim { title, record, lists: Vec::new(), limits })
}

fn of_year(what: &What) -> Option<Claim> {
    let What::ComplianceCertified { account, uscc, name, year, verified, surrendered, in_time } =
        what
    else {
        return None;
    };
    let record = holder(*account, uscc, name)
        .with("year", *year)
        .with("verified_tco2e", verified.to_string())
        .with("in_time_tco2e", in_time.to_string());
    let line = |(instrument, tonnes): &(_, i64)| {
        Record::default()
            .with("instrument", ToString::to_string(instrument))
            .with("quantity_tco2e", tonnes.to_string())
    };
    let limits = vec![
        "It proves that by this time the firm had surrendered enough to cover its verified \
         emissions of the year.",
        "It does not prove that the emissions were measured correctly, and it does not reflect \
         later corrections.",
    ];
    let title = match in_time >= verified {
        true => "Certificate of compliance",
        false => "Certificate of compliance, met after the deadline",
    };
    let lists = vec![("surrendered", surrendered.iter().map(line).collect())];
    Some(Claim { title, record, lists, limits })
}

fn of_cancellation(what: &What) -> Option<Claim> {
    let What::CancellationCertified {
        account,
        uscc,
        name,
        cancellation,
        instrument,
        tonnes,
        beneficiary,
        reason,
        cancelled_at_ms,
    } = what
    else {
        return None;
    };
    let record = Record::default()
        .with("cancellation_id", *cancellation)
        .with("beneficiary", beneficiary.as_str())
        .with("instrument", instrument.to_string())
        .with("quantity_tco2e", tonnes.to_string())
        .with("reason", reason.as_str())
        .with("cancelled_at_ms", *cancelled_at_ms)
        .and(holder(*account, uscc, name));
    let limits = vec![
        "It proves that these tonnes were cancelled permanently, for this beneficiary alone.",
        "Count each cancellation number only once: all certificates with that number refer to \
         the same tonnes.",
        "It does not prove that another country or scheme recognises them.",
    ];
    Some(Claim { title: "Certificate of a cancellation", record, lists: Vec::new(), limits })
}

fn of_surrender(what: &What) -> Option<Claim> {
    let What::SurrenderCertified {
        account,
        uscc,
        name,
        surrender,
        year,
        instrument,
        tonnes,
        approved_at_ms,
    } = what
    else {
        return None;
    };
    let record = Record::default()
        .with("surrender_id", *surrender)
        .with("year", *year)
        .with("instrument", instrument.to_string())
        .with("quantity_tco2e", tonnes.to_string())
        .with("decided_at_ms", *approved_at_ms)
        .and(holder(*account, uscc, name));
    let limits = vec![
        "It proves that these tonnes were surrendered permanently for this firm's own emissions \
         of the year: they cannot offset the emissions of others.",
        "Count each surrender number only once: all certificates with that number refer to the \
         same tonnes.",
        "It does not prove the price paid for them, or that another country or scheme \
         recognises them.",
    ];
    Some(Claim { title: "Certificate of a surrender", record, lists: Vec::new(), limits })
}

fn of_period(holder: Record, figures: &StatementFigures) -> Claim {
    let goods = figures.goods.iter().map(|(instrument, sum)| {
        let Movement { opening, added, taken, closing } = sum;
        Record::default()
            .with("instrument", instrument.to_string())
            .with("opening_tco2e", opening.to_string())
            .with("added_tco2e", added.to_string())
            .with("removed_tco2e", taken.to_string())
            .with("closing_tco2e", closing.to_string())
    });
    let cash = figures.cash.iter().map(|(bank, sum)| {
        Record::default()
            .with("bank_id", *bank)
            .with("opening_yuan", format_fen(sum.opening))
            .with("added_yuan", format_fen(sum.added))
            .with("removed_yuan", format_fen(sum.taken))
            .with("closing_yuan", format_fen(sum.closing))
    });
    let record = holder
        .with("from_date", figures.from.to_string())
        .with("to_date", figures.to.to_string())
        .with("entry_count", figures.entries)
        .with("after_event", figures.after_event)
        .with("through_event", figures.through_event);
    let limits = vec![
        "It proves that the registry has irrevocably stated these totals, including pledged and \
         frozen allowances. A period that ends on the day of issue ends at the time of issue.",
        "It does not prove the individual entries. A single node computed the totals; `query \
         statement` at any node lists the entries.",
    ];
    let lists = vec![("goods", goods.collect()), ("cash", cash.collect())];
    Claim { title: "Certificate of an account's period", record, lists, limits }
}
