//! Computes the events that a row of a compliance file demands, from the row's target and the firm's
//! earlier books.

use std::collections::BTreeSet;

use registry_wording::text;

use crate::auditor::Auditor;
use crate::compliance::InForce;
use crate::compliance::entitlements::Entitlement;
use crate::compliance::surrender::{Application, Stage};
use crate::controls::actors::is_of_firm;
use crate::controls::documents::compared_text;
use crate::emissions::find_installation;
use crate::finding::{CheckResult, Violation, between, label, same};
use crate::journal::code::{
    AllocationKind, ComplianceStep as Step, Date, HolderKind, InstructionKind, Instrument,
    PositionPart, Sector,
};
use crate::journal::compliance_file::{FileHeader, FirmRow};
use crate::journal::emissions::{Installation, InstallationActivity};
use crate::journal::event::{Event, EventKind};
use crate::journal::posting::Posting;

/// An event that a row causes, without the details that other checks cover, such as the number of a
/// new allocation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Effect {
    /// An allocation or a recall. `tonnes` is the change of the firm's holding.
    Allocation {
        kind: AllocationKind,
        instrument: Instrument,
        tonnes: i64,
        document: String,
    },
    /// The approval of a surrender, or the refusal of a surrender for a reason.
    Decision {
        approved: bool,
        reason: String,
    },
    Event(Box<EventKind>),
}

impl From<EventKind> for Effect {
    fn from(what: EventKind) -> Self {
        Self::Event(Box::new(what))
    }
}

impl Effect {
    /// Returns the effect that an event has on the firm with this account.
    pub(super) fn of(event: &Event, firm: u64) -> Self {
        let mut what = event.what.clone();
        match &mut what {
            EventKind::Allocated { allocated, document, .. } => {
                for posting in &event.postings {
                    if let Posting::Goods { account, instrument, tonnes, .. } = *posting
                        && account == firm
                    {
                        let (kind, document) = (*allocated, document.clone());
                        return Self::Allocation { kind, instrument, tonnes, document };
                    }
                }
            }
            EventKind::SurrenderApproved { .. } | EventKind::HelpApproved { .. } => {
                return Self::Decision { approved: true, reason: String::new() };
            }
            EventKind::SurrenderDeclined { reason, .. }
            | EventKind::HelpDeclined { reason, .. } => {
                return Self::Decision { approved: false, reason: reason.clone() };
            }
            EventKind::OffsetInstructed { kind, reason, .. } => {
                let approved = *kind == InstructionKind::Cancel;
                return Self::Decision { approved, reason: reason.clone() };
            }
            EventKind::EmissionsRecorded { emissions, .. }
            | EventKind::EmissionsCorrected { emissions, .. } => *emissions = 0,
            EventKind::ComplianceCertificateIssued { in_time, .. } => *in_time = 0,
            _ => {}
        }
        what.into()
    }
}

/// The part of a firm's books that decides the effects of its row.
#[derive(Clone, Debug)]
pub(super) struct Firm {
    pub(super) account: u64,
    /// False if the row is about to open the account.
    exists: bool,
    /// The holder's name and kind, if an event states them.
    name: Option<String>,
    kind: Option<HolderKind>,
    province: Option<u8>,
    installations: Vec<Installation>,
    sectors: Vec<Sector>,
    /// The keys in the part's rows that the firm has already, each with the identity that holds it.
    keys: Vec<([u8; 32], String)>,
    /// The emissions record in force for the file's year.
    emissions: Option<EmissionsRecord>,
    verified: Vec<InstallationActivity>,
    entitlement: Entitlement,
    recallable: i64,
    /// The further tonnes that may be pre-allocated, if the firm has a limit.
    pre_allocation_allowed: Option<i128>,
    /// The quantity of the deduction that was already ordered under the file's document.
    ordered: Option<i64>,
    deadline: Option<Date>,
    /// The emissions record for which the file's notice or certificate was last issued.
    issued_for: Option<u64>,
    /// The surrender that the row decides, and whether it was declined.
    surrender: Option<(Application, bool)>,
}

#[derive(Clone, Copy, Debug)]
struct EmissionsRecord {
    number: u64,
    tonnes: i64,
    /// The hash of the report.
    report_sha256: Option<[u8; 32]>,
}

impl Auditor {
    /// Returns the current books of a firm that one of a part's `rows` is about.
    pub(super) fn firm(
        &self,
        account: u64,
        surrender: u64,
        (header, rows): (&FileHeader, &[FirmRow]),
        in_force: InForce<'_>,
    ) -> Firm {
        let (compliance, year) = (&self.compliance, header.year);
        let (books, vintage) = (self.books.account(account).ok(), Instrument::of_vintage(year));
        let emissions = compliance.owed.get(&(year, account)).map(|owed| {
            let row = self.lists.emissions(owed.emissions);
            let report_sha256 = row.and_then(|row| row.report_sha256[..].try_into().ok());
            EmissionsRecord { number: owed.emissions, tonnes: owed.tonnes, report_sha256 }
        });
        let pre_allocated = compliance.pre_allocated.get(&(account, vintage)).unwrap_or(&0);
        let limit = compliance.pre_allocation_limit(account, vintage, in_force);
        let deadline = self.parameters.surrender_deadline(year, in_force.today);
        let application = compliance.application(surrender);
        let own_key = |row: &FirmRow| {
            let key = row.signing_key?;
            let holder = self.signatures.holder_of(&key).filter(|it| is_of_firm(it, account))?;
            Some((key, holder.to_owned()))
        };
        Firm {
            account,
            exists: books.is_some(),
            name: books.and_then(|it| it.holder.as_ref()).map(|holder| holder.called.1.clone()),
            kind: self.books.kind(account),
            province: compliance.provinces.get(&account).copied(),
            installations: compliance.plants.installations(account).to_vec(),
            sectors: compliance.sectors.get(&account).cloned().unwrap_or_default(),
            keys: rows.iter().filter_map(own_key).collect(),
            emissions,
            verified: compliance.plants.verified(account, year).to_vec(),
            entitlement: compliance.entitlements.of((account, vintage)),
            recallable: self.books.tonnes(account, vintage, PositionPart::Registered)
                + self.recallable_from_trading(account, vintage),
            pre_allocation_allowed: limit.map(|limit| limit - pre_allocated),
            ordered: compliance.entitlements.ordered_under(account, &header.document),
            deadline: deadline.and_then(Date::from_days),
            issued_for: compliance.issued_documents.get(&(account, year, header.step)).copied(),
            surrender: application.map(|it| (*it, compliance.declined.contains(&surrender))),
        }
    }
}

impl Firm {
    /// Checks that the rules allow the row, and that it demands exactly the `found` effects.
    pub(super) fn check_effects(
        &self,
        header: &FileHeader,
        row: &FirmRow,
        found: &[Effect],
    ) -> CheckResult {
        let demanded = self.demanded(header, row)?;
        let (mut demanded, mut found) = (demanded.iter(), found.iter());
        loop {
            let pair = [demanded.next(), found.next()];
            if pair[0] != pair[1] {
                let [expected, found] =
                    pair.map(|effect| effect.map_or("nothing".to_owned(), |it| format!("{it:?}")));
                let what = label!("effect of line {} of the file", row.line);
                return Err(Violation::new(what, expected, found));
            }
            if pair[0].is_none() {
                return Ok(());
            }
        }
    }

    fn demanded(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let account = self.account;
        let kind = self.kind.unwrap_or(HolderKind::Emitter);
        same(label!("kind of account {account}"), HolderKind::Emitter, kind)?;
        let province = match (header.step, self.surrender) {
            (Step::SurrenderDecisions, Some((application, _))) => application.province,
            (Step::Emitters, _) => self.province.unwrap_or(header.province),
            _ => self.province.unwrap_or_default(),
        };
        same(label!("province of account {account}"), header.province, province)?;
        if header.step != Step::Deductions {
            between(quantity_in(row), (0, i64::MAX), row.tonnes)?;
        }
        match header.step {
            Step::Emitters => self.listing(header, row),
            Step::PreAllocation => self.pre_allocation(header, row),
            Step::VerifiedEmissions => self.verification(header, row),
            Step::FinalAllocation => self.final_allocation(header, row),
            Step::Deductions => self.deduction(header, row),
            Step::Notices | Step::Certificates => self.document(header, row),
            Step::SurrenderDecisions => self.decision(header, row),
        }
    }

    fn listing(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let (account, document) = (self.account, || header.document.clone());
        let mut events = Vec::new();
        if let Some(name) = &self.name {
            let what = label!("holder of account {account}");
            same(what, compared_text(name), compared_text(&row.name))?;
        }
        if !self.exists {
            let (uscc, name, holder) = (row.uscc.clone(), row.name.clone(), HolderKind::Emitter);
            events.push(EventKind::AccountOpened { account, uscc, name, holder });
        }
        if self.province.is_none() {
            let province = header.province;
            events.push(EventKind::ProvinceAssigned { account, province, document: document() });
        }
        let mut installations = self.installations.clone();
        for listed in &row.installations {
            let name = compared_text(&listed.name);
            match installations.iter_mut().find(|known| compared_text(&known.name) == name) {
                Some(known) => *known = Installation { name: known.name.clone(), ..*listed },
                None => installations.push(listed.clone()),
            }
        }
        let mut sectors: BTreeSet<_> = self.sectors.iter().copied().collect();
        sectors.extend(installations.iter().map(|installation| installation.class.sector()));
        if installations != self.installations {
            events.push(EventKind::InstallationsSet { account, installations });
        }
        if sectors.len() > self.sectors.len() {
            let sectors = sectors.into_iter().collect();
            events.push(EventKind::SectorsSet { account, sectors, document: document() });
        }
        if let Some(key) = row.signing_key {
            let separator = if row.representative.is_empty() { "" } else { "-" };
            let holder = format!("firm/{account}{separator}{}", row.representative);
            if !self.keys.contains(&(key, holder.clone())) {
                events.push(EventKind::SigningKeyRegistered { holder, key, document: document() });
            }
        }
        Ok(events.into_iter().map(Effect::from).collect())
    }

    fn pre_allocation(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let what = label!("whether account {} has its final allocation", self.account);
        same(what, false, self.entitlement.finalized.is_some())?;
        // The limit applies to the allocation before deductions.
        let given = self.entitlement.given();
        let more = self.pre_allocation_allowed.map_or(i128::from(i64::MAX), |allowed| {
            (allowed - i128::from(self.entitlement.withheld)).max(0)
        });
        between(quantity_in(row), (given.into(), i128::from(given) + more), row.tonnes.into())?;
        Ok(self.adjustment(header, row.tonnes, AllocationKind::PreAllocation))
    }

    fn final_allocation(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        self.emissions_record(header)?;
        let mut effects = self.adjustment(header, row.tonnes, AllocationKind::TrueUp);
        if !effects.is_empty() || self.entitlement.finalized != Some(row.tonnes) {
            effects.push(Effect::from(EventKind::AllocationFinalized {
                account: self.account,
                instrument: Instrument::of_vintage(header.year),
                tonnes: row.tonnes,
                document: header.document.clone(),
            }));
        }
        Ok(effects)
    }

    /// Returns the effects that bring the firm's allocation so far to `target`.
    ///
    /// An increase pays off the remaining deductions first. A decrease is recalled from what the
    /// firm has kept, and only the rest reverses deductions that were withheld.
    fn adjustment(&self, header: &FileHeader, target: i64, kind: AllocationKind) -> Vec<Effect> {
        let (account, instrument) = (self.account, Instrument::of_vintage(header.year));
        let Entitlement { pending_recall, deduction_remaining, .. } = self.entitlement;
        let change = target.saturating_sub(self.entitlement.given());
        let for_firm = match change {
            0.. => change.saturating_sub(deduction_remaining).max(0),
            _ => change.max(-self.entitlement.kept()),
        };
        let (withheld, moved) = (change - for_firm, for_firm.max(-self.recallable));

        let mut effects = Vec::new();
        let document = || header.document.clone();
        if moved != 0 {
            let kind = if moved < 0 { AllocationKind::Recall } else { kind };
            effects.push(Effect::Allocation {
                kind,
                instrument,
                tonnes: moved,
                document: document(),
            });
        }
        // A recall reduces an earlier pending recall. That earlier claim is still owed, so it has to
        // be stated again.
        let tonnes = pending_recall.saturating_add(moved - for_firm);
        if tonnes != (pending_recall + moved.min(0)).max(0) {
            let document = document();
            effects
                .push(EventKind::PendingRecallSet { account, instrument, tonnes, document }.into());
        }
        if withheld != 0 {
            let (tonnes, remaining) = (withheld, deduction_remaining.saturating_sub(withheld));
            effects.push(
                EventKind::DeductionWithheld { account, instrument, tonnes, remaining }.into(),
            );
        }
        effects
    }

    fn verification(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let (account, year, tonnes) = (self.account, header.year, row.tonnes);
        let report_sha256 = row.report_sha256.unwrap_or_default();
        let mut effects = Vec::new();
        match self.emissions {
            Some(old) if (old.tonnes, old.report_sha256) == (tonnes, row.report_sha256) => {}
            Some(old) => effects.push(Effect::from(EventKind::EmissionsCorrected {
                emissions: 0,
                corrects: old.number,
                account,
                tonnes,
                report_sha256,
                document: header.document.clone(),
            })),
            None => effects.push(Effect::from(EventKind::EmissionsRecorded {
                emissions: 0,
                account,
                year,
                tonnes,
                report_sha256,
            })),
        }
        let mut verified = Vec::new();
        for (name, activity) in &row.verified {
            let Installation { name: installation, class, capacity, .. } =
                find_installation(&self.installations, account, name)?.clone();
            let activity = activity.clone();
            verified.push(InstallationActivity { installation, class, capacity, activity });
        }
        verified.sort_by(|one, other| one.installation.cmp(&other.installation));
        if verified != self.verified {
            effects.push(EventKind::InstallationsVerified { account, year, verified }.into());
        }
        Ok(effects)
    }

    fn deduction(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        if let Some(ordered) = self.ordered {
            return same(quantity_in(row), ordered, row.tonnes).map(|()| Vec::new());
        }
        let least = self.entitlement.deduction_remaining.saturating_neg();
        between(quantity_in(row), (least, i64::MAX), row.tonnes)?;
        Ok(vec![Effect::from(EventKind::DeductionOrdered {
            account: self.account,
            tonnes: row.tonnes,
            reason: row.reason.clone(),
            document: header.document.clone(),
        })])
    }

    /// Returns the notice or the certificate, which is issued once for each emissions record.
    fn document(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let record = self.emissions_record(header)?;
        same(quantity_in(row), record.tonnes, row.tonnes)?;
        let (account, year, obligation) = (self.account, header.year, record.tonnes);
        let document = header.document.clone();
        let what = match self.deadline.filter(|_| header.step == Step::Notices) {
            Some(deadline) => {
                EventKind::ComplianceNoticeIssued { account, year, obligation, deadline, document }
            }
            None => {
                let in_time = 0;
                EventKind::ComplianceCertificateIssued {
                    account,
                    year,
                    obligation,
                    in_time,
                    document,
                }
            }
        };
        Ok(if self.issued_for == Some(record.number) { Vec::new() } else { vec![what.into()] })
    }

    fn decision(&self, header: &FileHeader, row: &FirmRow) -> CheckResult<Vec<Effect>> {
        let Some((application, is_declined)) = self.surrender else { return Ok(Vec::new()) };
        same(label!("year of surrender {}", row.surrender), header.year, application.year)?;
        same(quantity_in(row), application.tonnes, row.tonnes)?;
        let approved = row.reason.is_empty();
        let is_decided = matches!(application.stage, Stage::Confirming | Stage::Decided);
        Ok(match is_decided && is_declined != approved {
            true => Vec::new(),
            false => vec![Effect::Decision { approved, reason: row.reason.clone() }],
        })
    }

    fn emissions_record(&self, header: &FileHeader) -> CheckResult<EmissionsRecord> {
        let (account, year) = (self.account, header.year);
        self.emissions.ok_or_else(|| {
            Violation::new(text!("emissions of account {account} in {year}"), "verified", "none")
        })
    }
}

fn quantity_in(row: &FirmRow) -> String {
    text!("quantity in line {} of the file", row.line)
}
