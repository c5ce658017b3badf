//! Gives a registry of one node a past of some years.
//!
//! The node's clock jumps to the January after each year, and the whole year is booked then. Stored
//! responses therefore expire as they would in a real registry.

use std::future::Future;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_chaos_tests::cluster::{Cluster, ClusterPlan, Layout, repository_root};
use registry_chaos_tests::day::ExchangeDay;
use registry_chaos_tests::file_year::library::SmallFile;
use registry_chaos_tests::market::{Market, bank_of, credit_code};
use registry_chaos_tests::persons::{self, PLATFORM};
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    Activity, ChargeTradingFeesRequest, ComplianceStep, DeclareEmissionsRequest, FirmRow,
    Installation, InstallationClass, MonthFigures, ParameterChange, ParameterName, VerifiedFigures,
};
use registry_client::{FirmClient, PlatformClient};
use registry_ledger::{Date, calendar};
use registry_pki as pki;
use registry_pki::Role;

use crate::report::say;
use crate::size::{CASH_FEN_EACH, TONNES_EACH};
use crate::stream::CHUNK_TRADES;

pub(super) const FIRST_YEAR: u32 = 2021;
/// The date on which the firms are registered, before the first settlement day.
pub(super) const FOUNDED: u32 = 20_201_230;
/// The province of the first firms, whose report is measured.
pub(super) const SMALL_PROVINCE: u32 = 42;
const SMALL_PROVINCE_FIRMS: u64 = 100;
const LARGE_PROVINCE: u32 = 31;
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(180);

const CALLERS: usize = 64;
const FILE_ROWS: usize = 200;
const CHARGES_PER_YEAR: usize = 4;
const INSTALLATIONS: [&str; 2] = ["Kiln 1", "Kiln 2"];
/// The emissions of one installation in a month.
const MONTHLY_TONNES: i64 = 50;
const YEARLY_TONNES: i64 = 12 * MONTHLY_TONNES * INSTALLATIONS.len() as i64;

/// The size of the market.
#[derive(Clone, Copy, Debug)]
pub(super) struct Scale {
    pub(super) firms: u64,
    pub(super) days_per_year: usize,
    pub(super) trades_per_day: u64,
    pub(super) persons: u64,
}

/// A running registry with a past.
pub(super) struct AgedRegistry {
    pub(super) cluster: Cluster,
    pub(super) scale: Scale,
    /// The date that the node's clock shows.
    pub(super) today: Date,
    /// The latest settlement day.
    pub(super) last_day: Date,
    market: Market,
    year_end: YearEnd,
    /// The account of each province.
    authorities: [(u32, u64); 2],
}

pub(super) fn date(yyyymmdd: u32) -> anyhow::Result<Date> {
    Date::from_yyyymmdd(yyyymmdd).with_context(|| format!("{yyyymmdd} is no date"))
}

/// Returns 18:00 in Beijing on a date, in Unix milliseconds.
pub(super) fn evening_of(date: Date) -> i64 {
    calendar::beijing_midnight(date).0 + 18 * 3_600_000
}

/// Iterates over the weekdays from a date on.
pub(super) fn weekdays_from(yyyymmdd: u32) -> impl Iterator<Item = Date> {
    (yyyymmdd..).filter_map(Date::from_yyyymmdd).filter(|date| !calendar::is_weekend(*date))
}

fn province_of(firm: u64) -> u32 {
    if firm <= SMALL_PROVINCE_FIRMS { SMALL_PROVINCE } else { LARGE_PROVINCE }
}

fn activity(tonnes: i64) -> Option<Activity> {
    let (emissions, output) = (tonnes.to_string(), (tonnes * 5 / 4).to_string());
    Some(Activity { emissions, output, ..Default::default() })
}

impl AgedRegistry {
    /// Starts a registry in `folder`, and books `years` years in it.
    pub(super) async fn build(folder: &Path, scale: Scale, years: u32) -> anyhow::Result<Self> {
        let mut registry = Self::found(folder, scale).await?;
        for year in FIRST_YEAR..FIRST_YEAR + years {
            registry.move_clock(date((year + 1) * 10_000 + 105)?).await?;
            Box::pin(registry.trade(year)).await.with_context(|| format!("trading in {year}"))?;
            Box::pin(registry.comply(year)).await.with_context(|| format!("compliance {year}"))?;
            say(&format!("  booked the year {year}"))?;
        }
        Ok(registry)
    }

    async fn found(folder: &Path, scale: Scale) -> anyhow::Result<Self> {
        let founded = date(FOUNDED)?;
        let plan = ClusterPlan::variant(&repository_root(), folder, Layout::SingleNode, |_| {})?;
        let plan = plan.starting_at(evening_of(founded));
        let cluster = Cluster::start_bootstrapped(plan, Duration::ZERO).await?;
        let officers = cluster.officers()?;
        let market = Market::take_over(&officers, scale.firms, TONNES_EACH, CASH_FEN_EACH).await?;
        let fee = ParameterChange {
            name: ParameterName::TradingFee.into(),
            value: "0.05".to_owned(),
            document: "notice on fees".to_owned(),
            ..Default::default()
        };
        officers.carry_out("", Command::ParameterChange(fee)).await?;
        let year_end = YearEnd::new(&cluster, FIRST_YEAR, &[SMALL_PROVINCE, LARGE_PROVINCE])?;
        let mut authorities = [(SMALL_PROVINCE, 0), (LARGE_PROVINCE, 0)];
        for (province, account) in &mut authorities {
            let code = credit_code(scale.firms + u64::from(*province));
            *account = year_end.open_authority(*province, code).await?;
        }
        let (today, last_day) = (founded, founded);
        let registry = Self { cluster, scale, today, last_day, market, year_end, authorities };
        registry
            .apply_files(ComplianceStep::Emitters, FIRST_YEAR, |it| registry.emitter(it))
            .await?;
        Ok(registry)
    }

    /// Gives a firm a TLS certificate and a signing key, and returns its row in the list of emitters.
    fn emitter(&self, firm: u64) -> anyhow::Result<FirmRow> {
        let pki = self.cluster.plan().pki_dir();
        if !pki.join(format!("users/firm-{firm}.pem")).exists() {
            pki::issue_user(&pki, Role::Firm, &firm.to_string())?;
        }
        let key = pki::new_signing_key(&pki.join(format!("users/firm-{firm}.signing.key")))?;
        let kiln = |name: &str| Installation {
            name: name.to_owned(),
            class: InstallationClass::Clinker.into(),
            capacity: "1000".to_owned(),
            retired: false,
        };
        Ok(FirmRow {
            name: format!("Firm {firm}"),
            installations: INSTALLATIONS.map(kiln).to_vec(),
            signing_key: key.to_string(),
            ..Default::default()
        })
    }

    /// Restarts the node in the evening of a date.
    pub(super) async fn move_clock(&mut self, date: Date) -> anyhow::Result<()> {
        self.cluster.restart_at(evening_of(date)).await?;
        self.today = date;
        self.cluster.leader().await.map(drop)
    }

    pub(super) async fn settle(&mut self, dates: &[Date]) -> anyhow::Result<()> {
        let (registry, exchange) = (self.cluster.registry()?, self.cluster.exchange()?);
        let count = self.scale.trades_per_day;
        for date in dates {
            let text = date.to_string();
            let day = ExchangeDay::new(&text, self.market.trades(&text, 1, count)?)?;
            let delivered = Box::pin(day.settle(&registry, &exchange, CHUNK_TRADES)).await;
            let delivered = delivered.with_context(|| format!("settling {date}"))?;
            ensure!(delivered == count, "{delivered} trades of {date} were delivered");
            self.last_day = *date;
        }
        Ok(())
    }

    async fn trade(&mut self, year: u32) -> anyhow::Result<()> {
        let days = self.scale.days_per_year;
        let dates: Vec<Date> = weekdays_from(year * 10_000 + 104).take(days).collect();
        for quarter in dates.chunks(days.div_ceil(CHARGES_PER_YEAR)) {
            self.settle(quarter).await?;
            let (registry, through) = (self.year_end.registry(), self.last_day);
            self.for_each_firm(|firm| async move {
                Ok(registry.charge_trading_fees(fee_charge(firm, through)).await.map(drop)?)
            })
            .await?;
        }
        Ok(())
    }

    /// Books a year's allocations, declarations, verified emissions and surrenders for all firms.
    async fn comply(&self, year: u32) -> anyhow::Result<()> {
        let (year_end, vintage) = (&self.year_end.of_year(year), &format!("CEA-{year}"));
        year_end.register(vintage).await?;
        for (_, account) in self.authorities {
            year_end
                .issue(account, vintage, YEARLY_TONNES * self.scale.firms.cast_signed())
                .await?;
        }
        let tonnes = |quantity_tco2e| FirmRow { quantity_tco2e, ..Default::default() };
        let verified = |_| {
            let figures = |name: &str| VerifiedFigures {
                installation: name.to_owned(),
                activity: activity(12 * MONTHLY_TONNES),
            };
            let (report_sha256, verified) =
                (vec![7; 32].into(), INSTALLATIONS.map(figures).to_vec());
            Ok(FirmRow { report_sha256, verified, ..tonnes(YEARLY_TONNES) })
        };
        let half = YEARLY_TONNES / 2;
        self.apply_files(ComplianceStep::PreAllocation, year, |_| Ok(tonnes(half))).await?;
        self.for_each_firm(|firm| self.declare(firm, year)).await.context("declaring")?;
        self.apply_files(ComplianceStep::VerifiedEmissions, year, verified).await?;
        self.apply_files(ComplianceStep::FinalAllocation, year, |_| Ok(tonnes(YEARLY_TONNES)))
            .await?;
        self.for_each_firm(|firm| async move {
            year_end.surrender(province_of(firm), firm, vintage, YEARLY_TONNES).await.map(drop)
        })
        .await
    }

    async fn declare(&self, firm: u64, year: u32) -> anyhow::Result<()> {
        let of_month = |month| {
            INSTALLATIONS.map(|name| MonthFigures {
                installation: name.to_owned(),
                month,
                activity: activity(MONTHLY_TONNES),
                corrects_number: 0,
            })
        };
        let request = DeclareEmissionsRequest {
            account_id: firm,
            year,
            file_sha256: vec![9; 32].into(),
            months: (1..=12).flat_map(of_month).collect(),
            ..Default::default()
        };
        let client = FirmClient::new(self.cluster.connect_as(&format!("firm-{firm}"))?);
        Ok(client.with_timeout(CALL_TIMEOUT).declare_emissions(request).await.map(drop)?)
    }

    /// Applies a step to all firms, in files that have one part each.
    async fn apply_files(
        &self,
        step: ComplianceStep,
        year: u32,
        row_of: impl Fn(u64) -> anyhow::Result<FirmRow>,
    ) -> anyhow::Result<()> {
        let firms: Vec<u64> = (1..=self.scale.firms).collect();
        let provinces = firms.chunk_by(|one, other| province_of(*one) == province_of(*other));
        for firms in provinces.flat_map(|firms| firms.chunks(FILE_ROWS)) {
            let row = |(firm, line): (&u64, u32)| {
                anyhow::Ok(FirmRow { line, uscc: credit_code(*firm), ..row_of(*firm)? })
            };
            let rows = firms.iter().zip(2..).map(row).collect::<Result<_, _>>()?;
            let file = SmallFile { province: province_of(firms[0]), step, year, rows };
            file.apply(self.year_end.officers()).await.with_context(|| format!("{step:?}"))?;
        }
        Ok(())
    }

    async fn for_each_firm<F: Future<Output = anyhow::Result<()>>>(
        &self,
        work: impl Fn(u64) -> F,
    ) -> anyhow::Result<()> {
        stream::iter(1..=self.scale.firms).map(work).buffer_unordered(CALLERS).try_collect().await
    }

    /// Opens and credits the accounts of the individuals.
    pub(super) async fn add_persons(&self) -> anyhow::Result<()> {
        const GRAMS_EACH: i64 = 1_000;
        let count = self.scale.persons;
        persons::grant(self.year_end.officers(), GRAMS_EACH * count.cast_signed()).await?;
        let platform =
            PlatformClient::new(self.cluster.connect_as(&format!("platform-{PLATFORM}"))?);
        persons::load(&platform.with_timeout(CALL_TIMEOUT), "decade", count, GRAMS_EACH).await
    }
}

/// Returns the request that charges a firm's trading fees through a day.
pub(super) fn fee_charge(account_id: u64, through: Date) -> ChargeTradingFeesRequest {
    let (bank_id, through_date) = (bank_of(account_id), through.to_string());
    ChargeTradingFeesRequest { account_id, bank_id, through_date, ..Default::default() }
}
