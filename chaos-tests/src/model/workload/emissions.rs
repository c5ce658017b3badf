//! Installations, declarations, factors, measures and their certificates. Most commands are for
//! two firms and two years, so that they build on each other. Every field is sometimes malformed.

use registry_ledger::{
    AccountId, Activity, CertificateSubject, Command, ComplianceStep, ComplianceYear, Date,
    EmissionsCommand, Entry, Factor, Figure, FileCommand, FileHeader, FirmRow, Installation,
    InstallationClass, IntensityPeriod, Measure, MonthFigures, ProofCommand, Quantity, Sector,
    Signed,
};

use super::calls::by_firm;
use super::deciders::officers;
use super::files::firms_of;
use super::{Asked, Workload};
use crate::model::Model;
use crate::model::calendar::{beijing_day, date_of};

/// The first three names are spellings of one name.
const NAMES: [&str; 5] = ["Unit 1", "UNIT1", "ｕｎｉｔ １", "二号", "Kiln"];

/// Signs a request that must be signed, if its sender has a key. Nodes verify signatures before the ledger sees
/// them, so the signature's bytes do not matter.
pub(super) fn sign(model: &Model, entry: &mut Entry) {
    // Every eighth request of another kind stays unsigned, so that the refusal is compared too.
    let is_declaration =
        matches!(entry.command, Command::Emissions(EmissionsCommand::Declare { .. }));
    if model.must_sign(entry)
        && (is_declaration || !entry.log_index.is_multiple_of(8))
        && let Some(request) = &mut entry.request
        && let Some(key) = model.keys_of(&entry.actor).pop()
    {
        let (signature, made_for) = ([0; 64], Some("model".to_owned()));
        let signed = Signed { operation: 160, request: Vec::new(), key, signature, made_for };
        request.signed = Some(Box::new(signed));
    }
}

impl Workload {
    /// Returns a workload in which firms also have installations.
    #[must_use]
    pub fn with_emissions(seed: u64) -> Self {
        Self { has_installations: true, ..Self::with_all_topics(seed) }
    }

    pub(super) fn emissions_call(&mut self, model: &Model) -> Option<Asked> {
        // A workload without installations must not draw a random number here.
        if !self.has_installations || self.rng.chance(50) {
            return None;
        }
        let mut firms = firms_of(model, self.filing_province(model)?);
        firms.truncate(2);
        let Some(&firm) = self.rng.pick(&firms) else { return self.file_call(model) };
        let account = if self.rng.chance(95) { firm } else { self.some_account(model)? };
        let command = match self.rng.below(30) {
            0..9 => return self.file_call(model),
            9..11 => return self.installations_file(model, firm),
            11 => {
                let factor = EmissionsCommand::SetFactor(self.factor()?);
                return Some(self.by_two(model, officers(), Command::Emissions(factor)));
            }
            12..18 if !model.proofs.has_policy => return self.proof_call(model),
            12..18 => return self.intensity_certificate(model, account),
            18 => {
                let days = self.usually(&[0, 30, 1_096], &[-1, 1_097])?;
                let until = date_of(beijing_day(model.now) + days).filter(|_| self.rng.chance(70));
                EmissionsCommand::SetIntensityConsent {
                    account,
                    bank: self.some_bank(model)?,
                    until,
                }
            }
            19..21 => EmissionsCommand::RecordMeasure { account, measure: self.measure()? },
            _ => self.declaration(model, account)?,
        };
        Some(by_firm(account, Command::Emissions(command)))
    }

    fn usually<T: Copy>(&mut self, usual: &[T], rare: &[T]) -> Option<T> {
        let choices = if self.rng.chance(94) { usual } else { rare };
        self.rng.pick(choices).copied()
    }

    fn usual_year(&mut self, usual: &[u32]) -> Option<ComplianceYear> {
        ComplianceYear::from_year(self.usually(usual, &[2019, 2021, 2099])?)
    }

    fn usual_figure(&mut self, usual: &[&str]) -> Option<Figure> {
        let text = self.usually(usual, &["0", "0.000001", "744", "9999999999.999999"])?;
        Figure::parse(text, "figure").ok()
    }

    /// The figures hit the thresholds of the flags exactly. For example, 818.4 MWh are 110 % of
    /// 1 MW for 31 days.
    fn activity(&mut self, class: InstallationClass) -> Option<Activity> {
        let heat = if class.sector() == Sector::Power { "100" } else { "0" };
        Some(Activity {
            emissions: self.usual_figure(&["20", "40", "90", "100", "200", "250"])?,
            output: self.usual_figure(&["87", "100", "100", "500", "818.4"])?,
            heat: self.usual_figure(&["0", heat])?,
            hours: self.usual_figure(&["1", "672"])?,
            exemption: if self.rng.chance(5) { self.document() } else { String::new() },
        })
    }

    /// Begins a file with a firm's installations and key, or with its verified figures.
    fn installations_file(&mut self, model: &Model, firm: AccountId) -> Option<Asked> {
        let holder = &model.accounts[firm.0 as usize - 1];
        let mut row = FirmRow { uscc: holder.uscc.clone(), ..FirmRow::default() };
        let step = if model.installations(firm).is_empty() || self.rng.chance(40) {
            row.name.clone_from(&holder.name);
            // Other commands revoke the keys whose bytes are below 4.
            row.signing_key = Some([self.usually(&[firm.0 as u8 | 128], &[127])?; 32]);
            for _ in 0..=self.rng.below(2) {
                row.installations.push(Installation {
                    name: self.usually(&NAMES, &[" ", "a\0"])?.to_owned(),
                    class: *self.rng.pick(&InstallationClass::ALL)?,
                    capacity: self.usual_figure(&["1", "800"])?,
                    is_retired: self.rng.chance(15),
                });
            }
            ComplianceStep::Emitters
        } else {
            row.report_sha256 = Some([2; 32]);
            // A total that is a few tonnes too high may contradict the figures.
            row.quantity = Quantity(self.usually(&[0, 1], &[2, 3, 4])?);
            for unit in model.installations(firm) {
                let name = self.usually(&[unit.name.as_str()], &NAMES)?.to_owned();
                let activity = self.activity(unit.class)?;
                if !matches!(
                    unit.class,
                    InstallationClass::Sintering | InstallationClass::Ironmaking
                ) {
                    row.quantity.0 += activity.emissions.tonnes().0.min(1_000);
                }
                row.verified.push((name, activity));
            }
            ComplianceStep::VerifiedEmissions
        };
        let (province, year) = (model.firm_province(firm).ok()?, self.usual_year(&[2019, 2020])?);
        let (document, file_sha256) = (self.document(), self.hash());
        self.planned_rows.insert(file_sha256, vec![row]);
        let header = FileHeader { province, step, year, document, file_sha256, row_count: 1 };
        Some((format!("province/{province}"), Command::File(FileCommand::Begin(header))))
    }

    fn declaration(&mut self, model: &Model, account: AccountId) -> Option<EmissionsCommand> {
        // A recent month may be unfinished, punctual or late.
        let recent = date_of(beijing_day(model.now) - self.rng.between(0, 80))?.yyyymmdd();
        let (year, usual_months) = match self.rng.chance(25) {
            true => (ComplianceYear::from_year(recent / 10_000)?, vec![recent / 100 % 100]),
            false => (self.usual_year(&[2019, 2020])?, vec![1, 2, 3, 12]),
        };
        let mut months = Vec::new();
        for _ in 0..self.usually(&[1_u8, 1, 2, 3], &[0])? {
            let unit = self.rng.pick(model.installations(account))?;
            let month = self.usually(&usual_months, &[0, 13])?;
            let replaced = model.declaration_in_force(account, year, &unit.name, month);
            months.push(MonthFigures {
                installation: self.usually(&[unit.name.as_str()], &["", "Boiler"])?.to_lowercase(),
                month,
                activity: self.activity(unit.class)?,
                corrects: self.usually(&[replaced.map_or(0, |it| it.number)], &[0, 1, u32::MAX])?,
            });
        }
        Some(EmissionsCommand::Declare { account, year, file_sha256: self.hash(), months })
    }

    fn factor(&mut self) -> Option<Factor> {
        let known = ["benchmark/gas", "balance/steel", "plan/slope", "material/new-1"];
        Some(Factor {
            name: self
                .usually(&known, &["", "benchmark/wind", "material/", "material/A"])?
                .to_owned(),
            first_year: self.usual_year(&[2019, 2020])?,
            last_year: self.usual_year(&[2019, 2020, 2025])?,
            value: self.usual_figure(&["0", "0.33", "1", "1.000001", "100000"])?,
            source: self.document(),
        })
    }

    fn measure(&mut self) -> Option<Measure> {
        Some(Measure {
            installation: self.usually(&NAMES, &["", "Boiler"])?.to_owned(),
            description: self.document(),
            patent: if self.rng.chance(50) { self.document() } else { String::new() },
            start: Date::from_yyyymmdd(self.usually(&[20_200_101], &[20_191_231, 20_210_101])?)?,
            base_year: self.usual_year(&[2019])?,
        })
    }

    fn intensity_certificate(&mut self, model: &Model, account: AccountId) -> Option<Asked> {
        let year = self.usual_year(&[2020])?;
        let subject = if self.rng.chance(50) {
            let measure = self.rng.pick(&model.plant_figures.measures)?.1;
            CertificateSubject::Measure { account, measure, year }
        } else {
            let period = IntensityPeriod {
                year,
                first_month: self.usually(&[1, 1, 3], &[0, 12])?,
                last_month: self.usually(&[3, 12], &[0, 13])?,
                base_year: self.usual_year(&[2019])?,
            };
            CertificateSubject::Intensity { account, period }
        };
        let command = Command::Proof(ProofCommand::Certify(subject));
        Some(match self.rng.chance(40) {
            true => (format!("bank/{}", self.some_bank(model)?.0), command),
            false => by_firm(account, command),
        })
    }
}
