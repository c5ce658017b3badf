//! Describes the event in a proof certificate: its content, and the limits of the proof.
//!
//! An event is interpreted by its kind alone, never by its text. The journal also contains free
//! text, such as an objection that merely claims that a pledge exists.

use registry_audit::{Event, EventKind as What, Movement, PledgeState, StatementFigures};
use registry_client::amount::format_fen;
use registry_client::hex;
use registry_client::proto::PledgeStatus;
use registry_presentation::output::{Page, Record};
use sha2::{Digest as _, Sha256};

use super::{encumbrances, intensity};
use crate::pledge;

const NOT_CURRENT_NOTICE: &str = "This certificate does not prove that the state is still the same: request a new \
     certificate for the current state.";

/// The title of a kind of proof certificate, and the sentences that state the scope of its proof.
pub(super) struct Wording {
    pub(super) title: &'static str,
    pub(super) limits: &'static [&'static str],
}

/// Every wording, under the name by which the offline verifier page selects it.
pub(super) const WORDINGS: [(&str, Wording); 15] = [
    ("pledge", PLEDGE),
    ("pledge_not_in_force", PLEDGE_NOT_IN_FORCE),
    ("compliance", COMPLIANCE),
    ("late_compliance", LATE_COMPLIANCE),
    ("cancellation", CANCELLATION),
    ("surrender", SURRENDER),
    ("statement", STATEMENT),
    ("verified_intensity", intensity::VERIFIED_INTENSITY),
    ("declared_intensity", intensity::DECLARED_INTENSITY),
    ("measure", intensity::MEASURE),
    ("unencumbered", encumbrances::UNENCUMBERED),
    ("other_claims", encumbrances::OTHER_CLAIMS),
    ("pledged", encumbrances::PLEDGED),
    ("pledged_and_claimed", encumbrances::PLEDGED_AND_CLAIMED),
    ("policy", POLICY),
];

const PLEDGE: Wording = Wording {
    title: "Certificate of a pledge",
    limits: &[
        "This certificate proves that the pledge had the state shown at the time shown, \
         according to records that the nodes named in the policy have signed. That state \
         reflects every earlier release of collateral.",
        NOT_CURRENT_NOTICE,
        "This certificate does not prove that the loan contract is valid or that the price is \
         fair, nor the identity of the people who sent the requests.",
        pledge::view::NOTICE,
        "The filing reference is shown as registry officers entered it: confirm it in the \
         movable-property register.",
    ],
};

const PLEDGE_NOT_IN_FORCE: Wording =
    Wording { title: "Certificate of a pledge that is NOT in force", ..PLEDGE };

const COMPLIANCE: Wording = Wording {
    title: "Certificate of compliance",
    limits: &[
        "This certificate proves that, by the time shown, the firm had surrendered enough \
         allowances to cover its verified emissions for the year.",
        "This certificate does not prove that the emissions were measured correctly, and does \
         not reflect later corrections.",
    ],
};

const LATE_COMPLIANCE: Wording =
    Wording { title: "Certificate of compliance, achieved after the deadline", ..COMPLIANCE };

const CANCELLATION: Wording = Wording {
    title: "Certificate of a cancellation",
    limits: &[
        "This certificate proves that the quantity shown was cancelled permanently, for this \
         beneficiary alone.",
        "Count each cancellation number only once: all certificates with that number refer to \
         the same cancellation.",
        "This certificate does not prove that another country or scheme recognises the \
         cancellation.",
    ],
};

const SURRENDER: Wording = Wording {
    title: "Certificate of a surrender",
    limits: &[
        "This certificate proves that the quantity shown was surrendered permanently for this \
         firm's own emissions in that year. That quantity cannot offset anybody else's \
         emissions.",
        "Count each surrender number only once: all certificates with that number refer to the \
         same surrender.",
        "This certificate does not reflect later corrections. The registry can reverse a mistaken \
         surrender, or return an excess.",
        "This certificate does not prove the price paid for the allowances, or that another \
         country or scheme recognises the surrender.",
    ],
};

const STATEMENT: Wording = Wording {
    title: "Certificate of an account statement for a period",
    limits: &[
        "This certificate proves that the registry has irrevocably recorded these totals, which \
         include pledged and frozen allowances. If the period ends on the day of issue, the \
         totals run up to the time of issue.",
        "This certificate does not prove the individual entries, and a single node computed its \
         totals. To check them, list the entries with `query statement` at any node.",
    ],
};

const POLICY: Wording = Wording {
    title: "Policy of the registry's log",
    limits: &[
        "This certificate proves that the previously trusted keys have signed this policy (the \
         list of verification keys).",
    ],
};

impl Wording {
    pub(super) fn claim(&self, record: Record, lists: Vec<(&'static str, Vec<Record>)>) -> Claim {
        Claim { title: self.title, record, lists, limits: self.limits.to_vec() }
    }
}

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
            What::PledgeCertified { .. }
            | What::PledgeCertificateIssued { .. }
            | What::AmendedPledgeCertified { .. } => of_pledge(&event.what),
            What::EncumbrancesCertified { report } => {
                Some(encumbrances::of_report(report, &event.actor))
            }
            What::ComplianceCertified { .. } => of_year(&event.what),
            What::CancellationCertified { .. } => of_cancellation(&event.what),
            What::SurrenderCertified { .. } => of_surrender(&event.what),
            What::StatementCertified { account, uscc, name, figures } => {
                Some(of_period(holder(*account, uscc, name), figures))
            }
            What::IntensityCertified { .. } => intensity::of_intensity(&event.what),
            What::MeasureCertified { .. } => intensity::of_measure(&event.what),
            What::PolicySet { policy } => {
                let record = Record::default().with("policy_sha256", hex(&Sha256::digest(policy)));
                Some(POLICY.claim(record, Vec::new()))
            }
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
                "This file proves that the event is recorded in the journal. It proves nothing \
                 about later events.",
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

pub(super) fn holder(account: u64, uscc: &str, name: &str) -> Record {
    Record::default().with("name", name).with("uscc", uscc).with("account_id", account)
}

/// Tables omit the issuing body if the policy names none.
pub(super) fn issuing_body(name: &str) -> Record {
    match name {
        "" => Record::default().with_detail("issuing_body", name),
        _ => Record::default().with("issuing_body", name),
    }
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
    let (What::PledgeCertified {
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
    }
    | What::PledgeCertificateIssued {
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
        ..
    }
    | What::AmendedPledgeCertified {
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
        ..
    }) = what
    else {
        return None;
    };
    let registration = match what {
        What::PledgeCertificateIssued { activated_at_ms, issuer, .. } => {
            Record::default().with("activated_at_ms", *activated_at_ms).and(issuing_body(issuer))
        }
        What::AmendedPledgeCertified {
            activated_at_ms,
            issuer,
            amendment_count,
            amended_at_ms,
            ..
        } => Record::default()
            .with("activated_at_ms", *activated_at_ms)
            .and(issuing_body(issuer))
            .with("amendment_count", *amendment_count)
            .with("amended_at_ms", *amended_at_ms),
        _ => Record::default(),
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
        .followed_by(registration)
        .with("version", *version)
        .with("activated_log_index", *activated_log_index);
    let wording = if is_recognised { PLEDGE } else { PLEDGE_NOT_IN_FORCE };
    let former = |(name, at_ms): &(String, i64)| {
        Record::default().with("pledgee_name", name.as_str()).with("assigned_at_ms", *at_ms)
    };
    let lists = match what {
        What::AmendedPledgeCertified { former_pledgees, .. } if !former_pledgees.is_empty() => {
            vec![("former_pledgees", former_pledgees.iter().map(former).collect())]
        }
        _ => Vec::new(),
    };
    Some(wording.claim(record, lists))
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
    let wording = if in_time >= verified { COMPLIANCE } else { LATE_COMPLIANCE };
    Some(wording.claim(record, vec![("surrendered", surrendered.iter().map(line).collect())]))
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
    Some(CANCELLATION.claim(record, Vec::new()))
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
    Some(SURRENDER.claim(record, Vec::new()))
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
    let lists = vec![("goods", goods.collect()), ("cash", cash.collect())];
    STATEMENT.claim(record, lists)
}
