//! A year's report as it stood at the end of a date.
//!
//! The report starts from each firm's current state, and undoes its later status events. It reads
//! earlier events only for a firm whose province, sectors or carried tonnes have changed since.

use super::status_events::StatusEvents;
use super::{AccountBalances, Edge, End, Moment, Source, balances_at, through};
use crate::base::calendar::beijing_day_end;
use crate::base::types::{AccountId, Date, InstrumentCode, Quantity};
use crate::journal::{Event, EventKind, Posting};
use crate::topics::compliance::{
    ComplianceEvent, ComplianceYear, FirmIdentity, ProvinceCode, YearAsOf,
};
use crate::topics::holder::HolderEvent;

/// Selects a page of a year's report.
#[derive(Clone, Copy, Debug)]
pub struct YearReportQuery {
    pub year: ComplianceYear,
    pub date: Date,
    /// The province to which the firms belonged on `date`, or `None` for all firms.
    pub province: Option<ProvinceCode>,
    pub after: AccountId,
    pub limit: usize,
}

/// A firm with its figures at the end of the report's date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct YearReportRow {
    pub firm: FirmIdentity,
    pub year: YearAsOf,
    /// The tonnes of the year's vintage that the previous system gave to the firm.
    pub carried: Quantity,
    /// The given tonnes that came from predecessors, minus those that passed to successors.
    pub inherited: Quantity,
    pub balances: AccountBalances,
}

/// A page of a year's report. It can be short or empty although another page follows.
#[derive(Clone, Debug)]
pub struct YearReportPage {
    pub rows: Vec<YearReportRow>,
    pub next_after: Option<AccountId>,
}

/// Reads a page of a year's report.
///
/// # Errors
/// Fails if the date is before the first event, or if the history cannot be read.
pub fn year_report<S: Source>(
    source: &S,
    query: YearReportQuery,
) -> Result<YearReportPage, S::Error> {
    let YearReportQuery { year, date, province, after, limit } = query;
    let (accounts, has_more) = source.ledger(|ledger| {
        let mut firms = ledger.firms_ever_of(province, after);
        (firms.by_ref().take(limit).collect::<Vec<_>>(), firms.next().is_some())
    });
    let obligations = || accounts.iter().map(|it| (*it, year));
    for day in source.ledger(|ledger| ledger.unsummed_late_days(obligations(), date)) {
        day.sum_sales().map_err(|corrupt| source.damaged(corrupt.to_string()))?;
    }
    let (firms, end, moment) = source.ledger(|ledger| {
        let read = |it: &AccountId| {
            let entitlement = ledger.entitlement(*it, year.vintage());
            Some((ledger.firm_identity(*it)?, ledger.year_as_of(*it, year, date), entitlement))
        };
        // The last event is the end of every date that is not before ledger time's date.
        let event = ledger.journal().leaves();
        let moment = if date < ledger.today() { Moment::Date(date) } else { Moment::Event(event) };
        let end = End { event, log_index: 0, now: ledger.ledger_time() };
        (accounts.iter().filter_map(read).collect::<Vec<_>>(), end, moment)
    });
    let event = through(source, end, moment, Edge::Closing, "as_of_date")?;
    let dates: Vec<Date> = source.ledger(|ledger| ledger.all_days().keys().copied().collect());
    let mut rows = Vec::new();
    for (mut firm, mut figures, entitlement) in firms {
        let key = (firm.account, year.vintage());
        let (mut carried, mut inherited) =
            (Some(entitlement.carried.given), entitlement.inherited.given);
        let changes = StatusEvents::of(source, &dates, firm.account)?;
        let mut stale = StaleFields::default();
        for change in changes.between(event, end.event)? {
            undo_return(source, query, &change, firm.account, &mut figures);
            carried = carried.filter(|_| carried_by(&change, key).is_none());
            inherited.0 = inherited.0.saturating_sub(inherited_by(&change, key));
            stale.undo(change.what, &mut firm);
        }
        // Leave out a firm of another province early, so that its earlier events are not read.
        if !stale.province && province.is_some_and(|it| it != firm.province) {
            continue;
        }
        let needs_earlier = stale.province || stale.sectors || carried.is_none();
        let earlier = if needs_earlier { changes.between(0, event)? } else { Vec::new() };
        if stale.restore(&earlier, &mut firm) && province.is_none_or(|it| it == firm.province) {
            let balances = balances_at(source, firm.account, event)?;
            let carried_earlier = || earlier.iter().find_map(|it| carried_by(it, key));
            let carried = carried.or_else(carried_earlier).unwrap_or_default();
            rows.push(YearReportRow { firm, year: figures, carried, inherited, balances });
        }
    }
    Ok(YearReportPage { rows, next_after: accounts.last().copied().filter(|_| has_more) })
}

/// Returns the carried given tonnes of an entitlement, if the event replaces them.
fn carried_by(event: &Event, key: (AccountId, InstrumentCode)) -> Option<Quantity> {
    let EventKind::Compliance(ComplianceEvent::EntitlementCarried {
        account,
        instrument,
        given,
        ..
    }) = event.what
    else {
        return None;
    };
    ((account, instrument) == key).then_some(given)
}

/// Returns the given tonnes that an event passes to a firm. They are negative for the sender.
fn inherited_by(event: &Event, (firm, vintage): (AccountId, InstrumentCode)) -> i64 {
    if let EventKind::Compliance(ComplianceEvent::EntitlementInherited {
        to,
        instrument,
        given,
        ..
    }) = event.what
        && instrument == vintage
    {
        return if to == firm { given.0 } else { given.0.saturating_neg() };
    }
    0
}

/// Undoes a later return of an excess, if the ledger has no record of it.
fn undo_return<S: Source>(
    source: &S,
    query: YearReportQuery,
    event: &Event,
    firm: AccountId,
    figures: &mut YearAsOf,
) {
    if let EventKind::Compliance(ComplianceEvent::ExcessReturned { surrender, account, .. }) =
        event.what
        && let Some(&Posting::Goods { instrument, quantity, .. }) = event.postings.first()
        && account == firm
    {
        let (key, end) = ((surrender, event.ordinal), beijing_day_end(query.date));
        if source.ledger(|ledger| ledger.is_unrecorded_return(key, query.year, end)) {
            figures.add_surrendered(instrument, quantity);
        }
    }
}

/// The fields of a firm that a later event set without stating their former value.
#[derive(Clone, Copy, Default)]
struct StaleFields {
    province: bool,
    sectors: bool,
}

impl StaleFields {
    fn undo(&mut self, what: EventKind, firm: &mut FirmIdentity) {
        if let EventKind::Compliance(ComplianceEvent::ProvinceAssigned { .. }) = what {
            self.province = true;
        } else if let EventKind::Compliance(ComplianceEvent::SectorsSet { .. }) = what {
            self.sectors = true;
            firm.sectors.clear();
        } else if let EventKind::Holder(HolderEvent::AccountChanged {
            former_uscc,
            former_name,
            ..
        }) = what
        {
            (firm.uscc, firm.name) = (former_uscc, former_name);
        }
    }

    /// Restores the fields' values from the earlier events, newest first. Returns whether the firm
    /// had a province then.
    fn restore(mut self, earlier: &[Event], firm: &mut FirmIdentity) -> bool {
        for event in earlier {
            let EventKind::Compliance(what) = &event.what else { continue };
            if self.province
                && let ComplianceEvent::ProvinceAssigned { province, .. } = what
            {
                (firm.province, self.province) = (*province, false);
            } else if self.sectors
                && let ComplianceEvent::SectorsSet { sectors, .. } = what
            {
                (firm.sectors, self.sectors) = (sectors.clone(), false);
            }
        }
        !self.province
    }
}
