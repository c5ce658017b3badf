//! `year report`: holdings, allocation, surrender and arrears by firm, sector and province.
//!
//! A firm in several sectors is counted once, under that combination of sectors, because its
//! holdings cannot be divided among them.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use registry_client::proto::{ComplianceReportRow, FirmIdentity, GetComplianceReportRequest};
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language::{self, say, titled};
use registry_presentation::output::{Page, Record};
use registry_support::clock::now_ms;
use registry_support::date::Day;
use registry_tables::Cell;

use super::workbook::{self, Tab, number, text};

/// A figure that is added up: its key, and how to read it from a firm's row.
type Figure = (&'static str, fn(&ComplianceReportRow) -> i64);

const COUNTS: [Figure; 3] = [
    (titled("firm_count"), |_| 1),
    (titled("verified_count"), |it| it.is_verified.into()),
    (titled("short_count"), |it| (it.shortfall_tco2e > 0).into()),
];
const TONNES: [Figure; 12] = [
    (titled("holdings_tco2e"), |it| it.held_tco2e),
    (titled("encumbered_tco2e"), |it| it.encumbered_tco2e),
    (titled("pre_allocated_tco2e"), |it| it.pre_allocated_tco2e),
    (titled("true_up_tco2e"), |it| it.true_up_tco2e),
    (titled("recalled_tco2e"), |it| it.recalled_tco2e),
    (titled("obligation_tco2e"), |it| it.obligation_tco2e),
    (titled("surrendered_allowances_tco2e"), |it| it.surrendered_allowances_tco2e),
    (titled("surrendered_reductions_tco2e"), |it| it.surrendered_reductions_tco2e),
    (titled("shortfall_tco2e"), |it| it.shortfall_tco2e),
    (titled("arrears_tco2e"), |it| it.arrears_tco2e),
    (titled("given_earlier_tco2e"), |it| it.given_earlier_tco2e),
    (titled("inherited_tco2e"), |it| it.inherited_tco2e),
];
/// The columns that a narrow terminal keeps.
const MAIN_KEYS: [&str; 8] = [
    "province",
    "sectors",
    "name",
    "firm_count",
    "holdings_tco2e",
    "obligation_tco2e",
    "shortfall_tco2e",
    "arrears_tco2e",
];

#[derive(Debug, Args)]
pub struct Report {
    /// The compliance year, such as 2025. It is also the vintage that is allocated.
    #[arg(long)]
    year: u32,
    /// Code of the province, such as 42. Default: all provinces, or for a province its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Report the figures as they were at the end of this date in Beijing. Default: now.
    #[arg(long, value_name = "DATE")]
    as_of: Option<Day>,
    /// Also list each firm. The workbook always does.
    #[arg(long)]
    firms: bool,
    /// Workbook to write, with a sheet each for firms, sectors and provinces. Its name must end in
    /// .xlsx.
    #[arg(long, value_name = "FILE", value_parser = files::workbook_name)]
    pub(super) out: Option<PathBuf>,
}

/// A firm with its figures.
type Firm = (FirmIdentity, ComplianceReportRow);

impl Report {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let province = own::province_filter(self.province, global)?;
        let as_of_date = self.as_of.clone().map(String::from).unwrap_or_default();
        let heading = Record::default().with("year", self.year).with("province", province);
        let heading = match as_of_date.as_str() {
            "" => heading.with("generated_at_ms", now_ms()),
            date => heading.with("report_date", date),
        };
        let (year, consistency) = (self.year, global.consistency());
        let request = GetComplianceReportRequest {
            province,
            year,
            as_of_date,
            consistency,
            ..Default::default()
        };
        let rows = global.reads()?.whole_compliance_report(request).await?;
        let firms: Vec<Firm> =
            rows.into_iter().map(|mut row| (row.firm.take().unwrap_or_default(), row)).collect();

        let mut page =
            Page::default().one(heading.clone().and(totals(&firms.iter().collect::<Vec<_>>())));
        if let Some(out) = &self.out {
            workbook::write(out, global, || tabs(&heading, &firms))?;
            page = page.one(Record::default().with("workbook", out.display().to_string()));
        }
        let line =
            |first: Record, firms: &[&Firm]| first.and(totals(firms)).narrowed_to(&MAIN_KEYS);
        let by_sector = grouped(&firms, |it| it.sectors.clone()).into_iter();
        let by_sector = by_sector
            .map(|(sectors, firms)| line(with_sectors(Record::default(), &sectors), &firms));
        let by_province = grouped(&firms, |it| it.province).into_iter();
        let by_province =
            by_province.map(|(code, firms)| line(Record::default().with("province", code), &firms));
        page = page.many("sectors", by_sector.collect()).many("provinces", by_province.collect());
        Ok(if self.firms { page.many("firms", firms.iter().map(firm).collect()) } else { page })
    }
}

fn grouped<K: Ord>(firms: &[Firm], key: impl Fn(&FirmIdentity) -> K) -> BTreeMap<K, Vec<&Firm>> {
    let mut groups = BTreeMap::<K, Vec<_>>::new();
    for firm in firms {
        groups.entry(key(&firm.0)).or_default().push(firm);
    }
    groups
}

fn sum(firms: &[&Firm], (_, of): &Figure) -> i128 {
    firms.iter().map(|(_, row)| i128::from(of(row))).sum()
}

fn totals(firms: &[&Firm]) -> Record {
    let counts = COUNTS.iter().fold(Record::default(), |record, it| {
        record.with(it.0, i64::try_from(sum(firms, it)).unwrap_or(i64::MAX))
    });
    TONNES.iter().fold(counts, |record, it| record.with(it.0, sum(firms, it).to_string()))
}

fn firm((firm, row): &Firm) -> Record {
    let record = Record::default()
        .with("province", firm.province)
        .with("account_id", firm.account_id)
        .with("uscc", firm.uscc.as_str())
        .with("name", firm.name.as_str());
    let record = with_sectors(record, &firm.sectors).with("is_verified", row.is_verified);
    let with_tonnes = |record: Record, (key, of): &Figure| record.with(*key, of(row).to_string());
    TONNES.iter().fold(record, with_tonnes).narrowed_to(&MAIN_KEYS)
}

/// Names a combination of sectors, such as POWER+STEEL.
fn sector_names(sectors: &[i32], language: language::Language) -> String {
    let names = sectors.iter().map(|number| {
        let sector = registry_client::proto::Sector::try_from(*number).unwrap_or_default();
        let name = sector.as_str_name();
        language.field(name).unwrap_or(name.trim_start_matches("SECTOR_"))
    });
    names.collect::<Vec<_>>().join("+")
}

fn sector_words(sectors: &[i32]) -> String {
    match sectors.is_empty() {
        true => say("no sector recorded").into_owned(),
        false => sector_names(sectors, language::chosen()),
    }
}

fn with_sectors(record: Record, sectors: &[i32]) -> Record {
    let names = sector_names(sectors, language::Language::En);
    record.with_words("sectors", names, sector_words(sectors))
}

fn tabs(heading: &Record, firms: &[Firm]) -> Vec<Tab> {
    let keys = |first: &[&'static str], figures: &[Figure]| -> Vec<&str> {
        first.iter().copied().chain(figures.iter().map(|(key, _)| *key)).collect()
    };
    let figures = [&COUNTS[..], &TONNES[..]].concat();
    let line = |mut cells: Vec<Cell<'static>>, firms: &[&Firm]| {
        cells.extend(figures.iter().map(|figure| number(sum(firms, figure))));
        cells
    };
    let total = line(vec![text(say("all firms"))], &firms.iter().collect::<Vec<_>>());
    let sectors = grouped(firms, |it| it.sectors.clone()).into_iter();
    let sectors = sectors.map(|(of, firms)| line(vec![text(sector_words(&of))], &firms));
    let provinces = grouped(firms, |it| it.province).into_iter();
    let provinces = provinces.map(|(code, firms)| line(vec![number(code)], &firms));
    let both = grouped(firms, |it| (it.province, it.sectors.clone())).into_iter();
    let both =
        both.map(|((code, of), firms)| line(vec![number(code), text(sector_words(&of))], &firms));
    let each = grouped(firms, |it| it.province).into_values().flatten().map(|(firm, row)| {
        let mut cells = vec![number(firm.province), number(firm.account_id)];
        cells.extend([firm.uscc.clone(), firm.name.clone(), sector_words(&firm.sectors)].map(text));
        // An obligation of 0 would misstate a firm whose emissions are not verified.
        let is_unknown = |key: &str| !row.is_verified && key == "obligation_tco2e";
        cells.extend(
            TONNES.map(|(key, of)| if is_unknown(key) { text("") } else { number(of(row)) }),
        );
        cells
    });
    let firm_keys = keys(&["province", "account_id", "uscc", "name", "sectors"], &TONNES);
    vec![
        Tab::cover(say("summary"), heading),
        Tab::new(
            say("by province"),
            &keys(&["province"], &figures),
            provinces.chain([total.clone()]).collect(),
        )
        .for_information(),
        Tab::new(say("by sector"), &keys(&["sectors"], &figures), sectors.chain([total]).collect())
            .for_information(),
        Tab::new(
            say("by province and sector"),
            &keys(&["province", "sectors"], &figures),
            both.collect(),
        )
        .for_information(),
        Tab::new(say("by firm"), &firm_keys, each.collect())
            .with_read_columns(|at| ["uscc", "name", "obligation_tco2e"].contains(&firm_keys[at])),
    ]
}
