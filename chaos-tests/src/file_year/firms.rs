//! Generates emitters in four sectors, and the files that their province submits for them.

use std::ops::Range;

use registry_market_files::sample::uscc;

use crate::market::mix;

/// A generating unit, a line or a process, with its figures for the year.
#[derive(Clone, Debug)]
struct Installation {
    name: &'static str,
    class: &'static str,
    capacity: u64,
    emissions: u64,
    output: u64,
    /// Running hours. They are 0 unless this is a generating unit.
    hours: u64,
    /// A process's emissions are part of its steelworks' emissions.
    is_process: bool,
}

/// An invented emitter.
#[derive(Clone, Debug)]
pub struct Firm {
    number: u64,
    /// The firm's credit code.
    pub uscc: String,
    installations: Vec<Installation>,
}

/// Returns a number in `range` that depends only on `seed` and the range.
fn draw(seed: u64, range: Range<u64>) -> u64 {
    range.start + mix(seed ^ mix(range.start)) % (range.end - range.start)
}

/// Returns a credit code with both check characters. It ascends with the number.
fn credit_code(number: u64) -> String {
    let organisation = format!("M{number:07}");
    let inner = uscc::organisation_check_character(&organisation).unwrap_or('0');
    let body = format!("91420100{organisation}{inner}");
    format!("{body}{}", uscc::check_character(&body).unwrap_or('0'))
}

fn generating_unit(name: &'static str, seed: u64) -> Installation {
    let (class, capacity, kg_per_mwh) = match draw(seed, 0..8) {
        0..3 => ("300MW等级以上常规燃煤机组", 660, 750..830),
        3..6 => ("300MW等级及以下常规燃煤机组", 300, 760..850),
        6 => ("非常规燃煤机组", 135, 780..870),
        _ => ("燃气机组", 400, 315..350),
    };
    let hours = draw(seed, 3_000..6_000);
    let output = capacity * hours * draw(seed, 45..85) / 100;
    let emissions = output * draw(seed, kg_per_mwh) / 1_000;
    Installation { name, class, capacity, emissions, output, hours, is_process: false }
}

fn line(name: &'static str, class: &'static str, output: u64, kg_per_tonne: u64) -> Installation {
    let (capacity, emissions) = (output * 5 / 4, output * kg_per_tonne / 1_000);
    Installation { name, class, capacity, emissions, output, hours: 0, is_process: false }
}

impl Firm {
    /// Generates the firm with this number. About 55 % of the firms generate power, 33 % make cement,
    /// 9 % make steel and 3 % make aluminium. Every third steel firm also has a power plant.
    #[must_use]
    pub fn generate(number: u64) -> Self {
        let output = draw(number, 400_000..2_000_000);
        let process = |name, kg| Installation { is_process: true, ..line(name, name, output, kg) };
        let mut installations = match number % 33 {
            0..18 => vec![generating_unit("1号机组", number), generating_unit("2号机组", !number)],
            18..29 => vec![line("1号窑", "熟料生产线", output, draw(number, 760..850))],
            29..32 => vec![
                line("全厂", "钢铁企业", output, draw(number, 1_600..2_000)),
                process("烧结工序", draw(number, 230..270)),
                process("炼铁工序", draw(number, 660..740)),
            ],
            _ => vec![line("一系列", "电解铝系列", output / 3, draw(number, 1_500..1_620))],
        };
        if number % 33 == 31 {
            installations.push(generating_unit("自备机组", number));
        }
        Self { number, uscc: credit_code(number), installations }
    }

    /// Generates a firm with one generating unit, which has exactly one line in every file.
    #[must_use]
    pub fn with_one_unit(number: u64) -> Self {
        let installations = vec![generating_unit("1号机组", number)];
        Self { number, uscc: credit_code(number), installations }
    }

    /// Returns the firm's verified emissions in tonnes.
    #[must_use]
    pub fn emissions(&self) -> u64 {
        self.installations.iter().filter(|it| !it.is_process).map(|it| it.emissions).sum()
    }

    /// Returns the pre-allocation. Every 25th firm gets 130 % of its later emissions, as after a fall
    /// in output, so that its final allocation is a recall.
    #[must_use]
    pub fn pre_allocation(&self) -> u64 {
        self.emissions() * if self.number.is_multiple_of(25) { 130 } else { 50 } / 100
    }

    fn name(&self) -> String {
        format!("示例企业{}有限公司", self.number)
    }
}

fn table(header: &str, lines: impl Iterator<Item = String>) -> String {
    std::iter::once(header.to_owned()).chain(lines).map(|line| line + "\r\n").collect()
}

/// Returns the list of emitters as CSV, with one line for each installation.
#[must_use]
pub fn emitters(firms: &[Firm]) -> String {
    let lines = firms.iter().flat_map(|firm| {
        firm.installations.iter().map(|it| {
            format!("{},{},{},{},{}", firm.uscc, firm.name(), it.name, it.class, it.capacity)
        })
    });
    table("统一社会信用代码,重点排放单位名称,设施名称,设施类别,装机容量或年产能", lines)
}

/// Returns the pre-allocation as CSV.
#[must_use]
pub fn pre_allocation(firms: &[Firm]) -> String {
    let lines = firms.iter().map(|it| format!("{},{},{}", it.uscc, it.name(), it.pre_allocation()));
    table("统一社会信用代码,重点排放单位名称,预分配配额量（吨）", lines)
}

/// Returns the verified emissions as CSV, with one line for each installation.
#[must_use]
pub fn verified_emissions(firms: &[Firm]) -> String {
    let lines = firms.iter().flat_map(|firm| {
        let (uscc, total, report) = (&firm.uscc, firm.emissions(), mix(firm.number));
        firm.installations.iter().map(
            move |Installation { name, emissions, output, hours, .. }| {
                let report = format!("{report:016x}").repeat(4);
                format!("{uscc},{total},{report},{name},{emissions},{output},{hours}")
            },
        )
    });
    let header = "统一社会信用代码,企业核定排放量（吨）,核查报告哈希值,设施名称,设施排放量（吨）,发电量或产量,运行小时数";
    table(header, lines)
}

/// Returns deductions as CSV: 1 % of the emissions of every 40th firm, beginning with the first.
#[must_use]
pub fn deductions(firms: &[Firm]) -> String {
    let lines =
        firms.iter().step_by(40).map(|it| format!("{},{},数据不实", it.uscc, it.emissions() / 100));
    table("统一社会信用代码,核减量（吨）,核减原因", lines)
}

/// Returns a final allocation as CSV that gives each firm its emissions. It therefore differs from
/// the allocation plan in most rows.
#[must_use]
pub fn final_allocation(firms: &[Firm]) -> String {
    let lines = firms.iter().map(|it| format!("{},{},{}", it.uscc, it.name(), it.emissions()));
    table("统一社会信用代码,重点排放单位名称,核定配额量（吨）", lines)
}
