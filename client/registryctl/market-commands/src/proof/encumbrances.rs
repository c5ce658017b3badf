//! Describes the report of a search for encumbrances. `client/browser/verifier/encumbrances.js`
//! shows the same facts.

use registry_audit::{EncumbranceReport, Event, EventKind as What, InstrumentEncumbrances};
use registry_presentation::language::titled;
use registry_presentation::output::{Page, Record};

use super::claim::{Claim, Wording, holder, issuing_body};

const LIMITS: &[&str] = &[
    "This report shows the account's allowances, and all claims on them that this registry had \
     recorded at the time shown. It names no lender, court or counterparty.",
    "A search reserves nothing. The firm can pledge or sell its free allowances at any time.",
    "Claims can overlap, so do not add them up. The coming surrender is not deducted from the \
     quantity that is free to pledge.",
    "This report does not cover the firm's money or claims in other registers. Search the \
     movable-property register too.",
];

pub(super) const UNENCUMBERED: Wording = Wording {
    title: "Search report: nothing is pledged, and no other claim is recorded",
    limits: LIMITS,
};
pub(super) const OTHER_CLAIMS: Wording = Wording {
    title: "Search report: no pledge is in force, but OTHER CLAIMS exist",
    limits: LIMITS,
};
pub(super) const PLEDGED: Wording =
    Wording { title: "Search report: allowances are PLEDGED", limits: LIMITS };
pub(super) const PLEDGED_AND_CLAIMED: Wording = Wording {
    title: "Search report: allowances are PLEDGED, and OTHER CLAIMS exist",
    limits: LIMITS,
};

type ReadQuantity = fn(&InstrumentEncumbrances) -> i64;

/// The keys and descriptions of the quantities that tables list only if they are not 0.
pub(super) const OTHER_QUANTITIES: [(&str, &str, ReadQuantity); 12] = [
    ("offered_tco2e", "offered as collateral", |it| it.offered),
    ("reserve_security_tco2e", "security for a debt to the reserve", |it| it.reserve_security),
    ("frozen_tco2e", "frozen by a court", |it| it.frozen),
    ("stayed_tco2e", "pledged, and blocked by a court", |it| it.stayed),
    ("queued_tco2e", "awaited by a queued freeze", |it| it.queued),
    ("locked_tco2e", "locked for a clearing house", |it| it.locked),
    ("set_aside_tco2e", "set aside for a surrender or a carry-over", |it| it.set_aside),
    ("committed_tco2e", "needed for sales or orders", |it| it.committed),
    ("repo_bought_tco2e", "to be sold back under a repo", |it| it.repo_bought),
    ("repo_sold_tco2e", "to be bought back under a repo", |it| it.repo_sold),
    ("undertaken_tco2e", "promised from a future allocation", |it| it.undertaken),
    ("recalled_tco2e", "owed under a recall", |it| it.recalled),
];

/// Returns the result of `pledge search`, or `None` if the event is not the report of a search.
pub(crate) fn page(event: &Event) -> Option<Page> {
    let What::EncumbrancesCertified { report } = &event.what else { return None };
    let mut claim = of_report(report, &event.actor);
    claim.record =
        claim.record.with("certified_at_ms", event.ledger_time_ms).with("event", event.number);
    let page = Page::default().with_headline(claim.title.to_owned());
    Some(claim.on(page))
}

pub(super) fn of_report(report: &EncumbranceReport, actor: &str) -> Claim {
    let is_pledged = report.instruments.iter().any(|(_, line)| line.pledged != 0);
    let (result, wording) = match (is_pledged, has_other_claims(report)) {
        (false, false) => ("UNENCUMBERED", UNENCUMBERED),
        (false, true) => ("OTHER_CLAIMS", OTHER_CLAIMS),
        (true, false) => ("PLEDGED", PLEDGED),
        (true, true) => ("PLEDGED", PLEDGED_AND_CLAIMED),
    };
    let record = holder(report.account, &report.uscc, &report.name)
        .with("account_frozen", report.is_frozen)
        .with("account_restricted", report.is_restricted)
        .with("owes_reserve", report.owes_reserve)
        .with("searched_by", actor)
        .and(issuing_body(&report.issuer))
        .with_detail("search_result", result);
    // Recent purchases reduce the free quantity, but nobody has a claim on them.
    let has_purchases = report.instruments.iter().any(|(_, line)| line.bought_today != 0);
    let (mut instruments, mut others) = (Vec::new(), Vec::new());
    for (instrument, line) in &report.instruments {
        let row = || Record::default().with("instrument", instrument.to_string());
        let mut summary = row()
            .with("held_tco2e", line.held.to_string())
            .with("free_tco2e", line.free.to_string())
            .with("pledged_tco2e", line.pledged.to_string());
        summary = match has_purchases {
            true => summary.with("bought_today_tco2e", line.bought_today.to_string()),
            false => summary.with_detail("bought_today_tco2e", "0"),
        };
        for (key, words, read) in OTHER_QUANTITIES {
            let tonnes = read(line);
            summary = summary.with_detail(key, tonnes.to_string());
            if tonnes != 0 {
                let other = row().with_words("encumbrance", key, words.to_owned());
                others.push(other.with("quantity_tco2e", tonnes.to_string()));
            }
        }
        instruments.push(summary);
    }
    let surrenders = report.surrenders.iter().map(|it| {
        Record::default()
            .with("year", it.year)
            .with("verified_tco2e", it.verified.to_string())
            .with("shortfall_tco2e", it.shortfall.to_string())
            .with("deadline_date", it.deadline.to_string())
    });
    let lists = vec![
        (titled("instruments"), instruments),
        (titled("other_encumbrances"), others),
        (titled("verified_obligations"), surrenders.collect()),
    ];
    wording.claim(record, lists)
}

/// Returns whether anything but a pledge in force binds the firm's allowances.
fn has_other_claims(report: &EncumbranceReport) -> bool {
    let is_claimed =
        |line: &InstrumentEncumbrances| OTHER_QUANTITIES.iter().any(|(_, _, read)| read(line) != 0);
    report.is_frozen
        || report.is_restricted
        || report.owes_reserve
        || report.instruments.iter().any(|(_, line)| is_claimed(line))
        || report.surrenders.iter().any(|it| it.shortfall > 0)
}
