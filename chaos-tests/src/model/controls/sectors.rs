//! A firm's sectors, and the limits that depend on them.

use registry_ledger::{
    AccountId, AccountKind, Date, InstrumentCode, ParameterName as Name, Reason, RepoState, Sector,
};

use super::recorded;
use crate::model::calendar::{beijing_day, day_number};
use crate::model::carry_over::into;
use crate::model::compliance::vintage;
use crate::model::parameters::of_year;
use crate::model::{Model, Outcome, Planted, check_text, refuse, written};

const ALL: [Sector; 4] = [Sector::Power, Sector::Steel, Sector::Cement, Sector::Aluminium];

impl Model {
    pub(super) fn set_sectors(
        &mut self,
        account: AccountId,
        sectors: &[Sector],
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        if self.kind_of(account) != Some(AccountKind::Emitter) {
            return refuse(Reason::AccountKind, "account_id");
        }
        if sectors.is_empty() {
            return refuse(Reason::FieldMissing, "sectors");
        }
        check_text(document, 200, "document")?;
        self.controls.sectors.push((account, sectors.to_vec()));
        recorded()
    }

    pub(super) fn sectors_of(&self, account: AccountId) -> Vec<Sector> {
        let latest = self.controls.sectors.iter().rfind(|(of, _)| *of == account);
        ALL.into_iter().filter(|it| latest.is_some_and(|(_, named)| named.contains(it))).collect()
    }

    /// Adds the sector of an installation, and returns whether the firm lacked it.
    pub(in crate::model) fn add_sector(&mut self, firm: AccountId, sector: Sector) -> bool {
        let mut sectors = self.sectors_of(firm);
        let is_new = !sectors.contains(&sector);
        if is_new {
            sectors.push(sector);
            self.controls.sectors.push((firm, sectors));
        }
        is_new
    }

    /// One of two parameters for each sector: the first for power, the second for industry.
    fn by_sector(&self, account: AccountId, otherwise: Sector, names: [Name; 2]) -> Vec<Name> {
        let mut sectors = self.sectors_of(account);
        if sectors.is_empty() || self.plants(Planted::SectorsIgnored) {
            sectors = vec![otherwise];
        }
        sectors.into_iter().map(|it| names[usize::from(it != Sector::Power)]).collect()
    }

    /// The most that a firm with these emissions may be pre-allocated of a vintage.
    pub(in crate::model) fn pre_allocation_limit(
        &self,
        firm: AccountId,
        year: u32,
        verified: i128,
    ) -> i128 {
        let names = [Name::PreAllocationShare, Name::PreAllocationShareIndustry];
        let shares = self.by_sector(firm, Sector::Power, names).into_iter();
        shares.map(|name| self.share_today(name, of_year(year), verified)).max().unwrap_or(0)
    }

    pub(in crate::model) fn carry_over_base(
        &self,
        firm: AccountId,
        named: Sector,
        to: InstrumentCode,
    ) -> i128 {
        let bases = self.by_sector(firm, named, [Name::CarryOverBase, Name::CarryOverBaseIndustry]);
        let tonnes = |name| i128::from(written::tonnes(&self.parameter_today(name, into(to))));
        bases.into_iter().map(tonnes).sum()
    }

    /// The earlier vintages that a firm held by repo at the end of a period.
    pub(in crate::model) fn held_by_repo(
        &self,
        firm: AccountId,
        to: InstrumentCode,
        (first, last): (Date, Date),
    ) -> i128 {
        let (first, last) = (day_number(first), day_number(last));
        let mut tonnes = 0;
        for repo in self.repos.iter().filter(|it| it.terms.buyer == firm) {
            let Some(opened) = repo.opened_at.map(beijing_day) else { continue };
            let has_ended = repo.closed_at.is_some_and(|at| beijing_day(at) <= last);
            let was_never_returned = repo.state == RepoState::Failed && opened >= first;
            let is_earlier =
                vintage(repo.terms.instrument).is_some_and(|of| Some(of) < vintage(to));
            if is_earlier && opened <= last && (!has_ended || was_never_returned) {
                tonnes += i128::from(repo.terms.quantity.0);
            }
        }
        tonnes
    }
}
