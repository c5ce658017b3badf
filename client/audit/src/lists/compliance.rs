//! Rows of verified emissions, surrenders and carry-over applications.

use registry_proto::registry::{
    CarryOverApplication, CarryOverState, Emissions, Surrender, SurrenderState,
};

use super::{Lists, narrow};
use crate::compliance::goods::in_account;
use crate::compliance::{Compliance, set_aside};
use crate::journal::code::Instrument;
use crate::journal::event::{Event, EventKind};

/// First rules version in which a correction of emissions belongs to the firm's current province.
const CORRECTIONS_MOVE: u32 = 16;

impl Lists {
    pub(crate) fn emissions(&self, number: u64) -> Option<&Emissions> {
        self.emissions.get(number)
    }

    pub(crate) fn surrender(&self, number: u64) -> Option<&Surrender> {
        self.surrenders.get(number)
    }

    pub(crate) fn surrenders(&self) -> impl Iterator<Item = &Surrender> {
        self.surrenders.0.values()
    }

    pub(super) fn note_emissions(
        &mut self,
        event: &Event,
        compliance: &Compliance,
        rules_version: u32,
    ) {
        match event.what {
            EventKind::EmissionsRecorded { emissions, account, year, tonnes, report_sha256 } => {
                self.emissions.add(Emissions {
                    emissions_id: emissions,
                    account_id: account,
                    province: compliance.province_of(account).map_or(0, u32::from),
                    year: narrow(year),
                    verified_tco2e: tonnes,
                    report_sha256: report_sha256.to_vec().into(),
                    recorded_at_ms: event.ledger_time_ms,
                    ..Default::default()
                });
            }
            EventKind::EmissionsCorrected {
                emissions,
                corrects,
                tonnes,
                report_sha256,
                ref document,
                ..
            } => {
                let Some(mut before) = self.emissions.get(corrects).cloned() else { return };
                if rules_version >= CORRECTIONS_MOVE {
                    before.province =
                        compliance.province_of(before.account_id).map_or(0, u32::from);
                }
                self.emissions.add(Emissions {
                    emissions_id: emissions,
                    verified_tco2e: tonnes,
                    report_sha256: report_sha256.to_vec().into(),
                    corrects_emissions_id: corrects,
                    document: document.clone(),
                    recorded_at_ms: event.ledger_time_ms,
                    ..before
                });
            }
            _ => {}
        }
    }

    pub(super) fn note_surrender(&mut self, event: &Event) {
        let now_ms = event.ledger_time_ms;
        if let Some(new) = new_surrender(event) {
            self.surrenders.add(new);
        }
        match event.what {
            // An assisted surrender counts as applied for when the helper agrees.
            EventKind::HelpGiven { surrender, .. } => self.surrenders.change(surrender, |row| {
                row.set_state(SurrenderState::Pending);
                row.applied_at_ms = now_ms;
            }),
            EventKind::SurrenderApproved { surrender }
            | EventKind::HelpApproved { surrender, .. } => self.decide(surrender, None, now_ms),
            EventKind::SurrenderReversed { surrender, is_pending: true, .. } => {
                self.surrenders.change(surrender, |row| {
                    row.set_state(SurrenderState::Pending);
                    row.decided_at_ms = 0;
                });
            }
            EventKind::SurrenderReversed { surrender, .. } => {
                self.surrenders.change(surrender, |row| row.quantity_tco2e = 0);
            }
            EventKind::ExcessReturned { surrender, .. } => {
                let tonnes = in_account(&event.postings).map_or(0, |(.., tonnes)| tonnes);
                self.surrenders.change(surrender, |row| row.quantity_tco2e -= tonnes);
            }
            EventKind::SurrenderDeclined { surrender, ref reason }
            | EventKind::HelpDeclined { surrender, ref reason, .. } => {
                self.decide(surrender, Some(reason), now_ms);
            }
            _ => {}
        }
    }

    /// Dates all allocations, verified emissions and surrenders to `now_ms` at the latest.
    pub(crate) fn date_entries_by(&mut self, now_ms: i64) {
        for row in self.allocations.0.values_mut() {
            row.decided_at_ms = row.decided_at_ms.min(now_ms);
        }
        for row in self.emissions.0.values_mut() {
            row.recorded_at_ms = row.recorded_at_ms.min(now_ms);
        }
        for row in self.surrenders.0.values_mut() {
            row.applied_at_ms = row.applied_at_ms.min(now_ms);
            row.decided_at_ms = row.decided_at_ms.min(now_ms);
        }
    }

    /// Marks a surrender as approved, or as declined if `declined_for` gives a reason.
    pub(super) fn decide(&mut self, surrender: u64, declined_for: Option<&str>, now_ms: i64) {
        self.surrenders.change(surrender, |row| {
            row.set_state(
                declined_for.map_or(SurrenderState::Approved, |_| SurrenderState::Declined),
            );
            row.decided_at_ms = now_ms;
            row.reason = declined_for.unwrap_or_default().to_owned();
        });
    }

    pub(super) fn note_application(&mut self, event: &Event) {
        let (application, state, reason) = match event.what {
            EventKind::CarryOverApplied { application, account, from, to, tonnes } => {
                return self.applications.add(CarryOverApplication {
                    application_id: application,
                    account_id: account,
                    from_instrument: from.to_string(),
                    to_instrument: to.to_string(),
                    quantity_tco2e: tonnes,
                    state: CarryOverState::Pending.into(),
                    applied_at_ms: event.ledger_time_ms,
                    ..Default::default()
                });
            }
            EventKind::CarryOverProcessed { application, .. } => {
                (application, CarryOverState::Done, String::new())
            }
            EventKind::CarryOverDeclined { application, ref reason } => {
                (application, CarryOverState::Declined, reason.clone())
            }
            _ => return,
        };
        self.applications.change(application, |row| {
            row.set_state(state);
            (row.decided_at_ms, row.reason) = (event.ledger_time_ms, reason);
        });
    }
}

fn new_surrender(event: &Event) -> Option<Surrender> {
    let pending = |number, account, province: u8, year, of: Instrument, tonnes| Surrender {
        surrender_id: number,
        account_id: account,
        province: province.into(),
        year: narrow(year),
        instrument: of.to_string(),
        quantity_tco2e: tonnes,
        state: SurrenderState::Pending.into(),
        applied_at_ms: event.ledger_time_ms,
        ..Default::default()
    };
    Some(match event.what {
        EventKind::SurrenderApplied { surrender, province, year } => {
            let (account, instrument, tonnes) = set_aside(event).ok()?;
            pending(surrender, account, province, year, instrument, tonnes)
        }
        EventKind::HelpAsked { surrender, account, helper, province, year, instrument, tonnes } => {
            Surrender {
                state: SurrenderState::Asked.into(),
                helper_account_id: helper,
                ..pending(surrender, account, province, year, instrument, tonnes)
            }
        }
        EventKind::SurrenderEntrusted {
            surrender,
            account,
            province,
            year,
            instrument,
            tonnes,
            ref document,
            ..
        } => Surrender {
            state: SurrenderState::Approved.into(),
            decided_at_ms: event.ledger_time_ms,
            entrusted: true,
            document: document.clone(),
            ..pending(surrender, account, province, year, instrument, tonnes)
        },
        EventKind::OffsetApplied { surrender, offset, account, province, year, tonnes } => {
            Surrender {
                offset_id: offset,
                ..pending(surrender, account, province, year, Instrument::REDUCTIONS, tonnes)
            }
        }
        _ => return None,
    })
}
