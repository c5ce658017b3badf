//! The firms of a sample day, generated from a seed or read from a file.

use std::collections::{BTreeMap, HashSet};
use std::io::{Read, Write};

use registry_tables::{Column, Fault, Holds, Note, Options, Row};
use registry_wording::text;

use super::cells::{SampleFileError, Values as _, credit_code};
use super::money::{FEN_PER_YUAN, yuan};
use super::names::{
    BUSINESSES, FIRST_SYLLABLES, GREAT_GROUP, PROVINCES, SECOND_SYLLABLES, SETTLEMENT_BANKS,
};
use super::uscc;
use registry_core::random::Random;

/// Default number of firms in a sample day, which is the number of firms in the national market.
pub const DEFAULT_FIRM_COUNT: usize = 3_768;

/// Number of firms in the largest corporate group when there are `DEFAULT_FIRM_COUNT` firms. The
/// group's size scales with the total number of firms.
const GREAT_GROUP_FIRMS: usize = 100;
/// Minimum size of a corporate group. Firms belong to the same group if their names start with the
/// same word.
const LEAST_GROUP: usize = 10;
/// Maximum length of a name in bytes.
const LONGEST_NAME: usize = 200;
/// The columns of a file of firms.
pub const COLUMNS: &[Column] = &[
    Column::needed("account_id", &["登记账户", "账户编号", "账号"], Holds::Id),
    Column::needed("uscc", &["统一社会信用代码", "社会信用代码", "信用代码"], Holds::Code),
    Column::needed("name", &["名称", "单位名称", "企业名称", "公司名称"], Holds::Name),
    Column::needed("bank_id", &["结算银行", "银行代码", "行别代码"], Holds::Id),
    Column::needed("holding_tco2e", &["持仓", "持仓量", "交易可用"], Holds::Tonnes),
    Column::needed("cash_yuan", &["资金", "资金余额", "可用资金"], Holds::Yuan),
];

/// One firm, which has one holding account and money at one bank.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Firm {
    /// The firm's position in the file, starting at 1. An empty registry assigns the same ids to
    /// accounts opened in this order.
    pub account_id: u64,
    /// Unified social credit code.
    pub uscc: String,
    /// Invented legal name. Its first word is the group's name.
    pub name: String,
    /// Settlement bank.
    pub bank_id: u32,
    /// Tradable allowances before the day, whole tonnes.
    pub holding_tco2e: i64,
    /// Money at the bank before the day.
    pub cash_fen: i64,
}

/// The firms, in the order of their account ids from 1.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Population {
    firms: Vec<Firm>,
}

impl Population {
    /// Generates `firm_count` firms. A seed gives the same firms in every release.
    #[must_use]
    pub fn generate(firm_count: usize, seed: u64) -> Self {
        let mut random = Random::new(seed, "population");
        let mut codes = OrganisationCodes::new(&mut random);
        let mut units: BTreeMap<(String, &str), usize> = BTreeMap::new();
        let mut firms = Vec::with_capacity(firm_count);
        for index in 0..firm_count {
            let group = group_of(index, &mut random);
            let (division, province) = PROVINCES[random.below(PROVINCES.len())];
            let unit = units.entry((group.clone(), province)).or_default();
            *unit += 1;
            let business = BUSINESSES[random.below(BUSINESSES.len())];
            let holding_tco2e = random.between(10, 1_000) << random.below(12);
            let cash_fen = (random.between(100, 1_000) << random.below(8)) * 1_000 * FEN_PER_YUAN;
            firms.push(Firm {
                account_id: index as u64 + 1,
                uscc: codes.next(division),
                name: text!("{group} {province} {business} No. {unit}"),
                bank_id: SETTLEMENT_BANKS[random.below(SETTLEMENT_BANKS.len())].bank_id,
                holding_tco2e,
                cash_fen,
            });
        }
        Self { firms }
    }

    /// Returns the firms in order of account id.
    #[must_use]
    pub fn firms(&self) -> &[Firm] {
        &self.firms
    }

    /// Returns the firm that owns an account.
    #[must_use]
    pub fn firm(&self, account_id: u64) -> Option<&Firm> {
        self.firms.get(usize::try_from(account_id).ok()?.checked_sub(1)?)
    }

    pub(super) fn firms_mut(&mut self) -> &mut [Firm] {
        &mut self.firms
    }

    /// Returns the indexes of the largest group's firms, or nothing if no group has `LEAST_GROUP`
    /// firms.
    pub(super) fn greatest_group(&self) -> Vec<usize> {
        let mut groups: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
        for (index, firm) in self.firms.iter().enumerate() {
            let group = firm.name.split(' ').next().unwrap_or_default();
            groups.entry(group).or_default().push(index);
        }
        let greatest = groups.into_values().max_by_key(Vec::len).unwrap_or_default();
        if greatest.len() < LEAST_GROUP { Vec::new() } else { greatest }
    }

    /// Reads firms from a file.
    ///
    /// # Errors
    /// Fails at the first bad row. The error gives the column, its value and how to correct it.
    /// Accounts must be numbered 1, 2, 3, ..., and credit codes must be unique.
    pub fn read<R: Read>(input: R) -> Result<Self, SampleFileError> {
        Ok(Self::read_table(input)?.0)
    }

    /// Reads firms like [`Population::read`], and also returns notes about the file.
    ///
    /// # Errors
    /// Same as [`Population::read`].
    pub fn read_table<R: Read>(input: R) -> Result<(Self, Vec<Note>), Fault> {
        Self::read_table_with(input, Options::default()).map_err(Fault::into_first)
    }

    /// Reads a file like [`Population::read_table`], but with the user's options.
    ///
    /// # Errors
    /// Returns all bad cells, or the doubts that the user has not confirmed.
    pub fn read_table_with<R: Read>(
        input: R,
        options: Options,
    ) -> Result<(Self, Vec<Note>), Fault> {
        let (mut codes, mut next_id) = (HashSet::new(), 0);
        let table = registry_tables::read_with(input, COLUMNS, options, |row| {
            next_id += 1;
            let firm = read_row(row, next_id);
            // One gap must not make every later row wrong.
            next_id = row.id("account_id").unwrap_or(next_id);
            let firm = firm?;
            if !codes.insert(firm.uscc.clone()) {
                return Err(row.refuse(
                    "uscc",
                    "give every firm only one row; this firm already appears in an earlier \
                         row",
                ));
            }
            Ok(firm)
        })?;
        Ok((Self { firms: table.rows }, table.notes))
    }

    /// Writes firms in the form that [`Population::read`] reads.
    ///
    /// # Errors
    /// Fails only if writing to `output` fails.
    pub fn write<W: Write>(&self, output: W) -> Result<(), SampleFileError> {
        let mut writer = csv::Writer::from_writer(output);
        writer.write_record(COLUMNS.iter().map(|column| column.name))?;
        for firm in &self.firms {
            writer.write_record([
                firm.account_id.to_string().as_str(),
                &firm.uscc,
                &firm.name,
                &firm.bank_id.to_string(),
                &firm.holding_tco2e.to_string(),
                &yuan(firm.cash_fen.into()),
            ])?;
        }
        writer.flush().map_err(csv::Error::from)?;
        Ok(())
    }
}

fn read_row(row: &Row<'_>, expected_id: u64) -> Result<Firm, Fault> {
    let account_id = row.id("account_id")?;
    if account_id != expected_id {
        let remedy = text!("write {expected_id}: accounts are numbered from 1 without gaps");
        return Err(row.refuse("account_id", remedy));
    }
    let code = credit_code(row, "uscc")?;
    let name = row.text("name");
    if name.len() > LONGEST_NAME {
        let remedy = text!("write a name of at most {LONGEST_NAME} bytes");
        return Err(row.refuse("name", remedy));
    }
    let bank = SETTLEMENT_BANKS.iter().find(|bank| bank.bank_id.to_string() == row.text("bank_id"));
    let bank = bank.ok_or_else(|| {
        let ids = SETTLEMENT_BANKS.map(|bank| bank.bank_id.to_string()).join(", ");
        row.refuse("bank_id", text!("write the code of a settlement bank: {ids}"))
    })?;
    Ok(Firm {
        account_id,
        uscc: code.to_owned(),
        name: name.to_owned(),
        bank_id: bank.bank_id,
        holding_tco2e: row.quantity_tco2e("holding_tco2e")?,
        cash_fen: row.amount_fen("cash_yuan")?,
    })
}

/// Returns a firm's group. The largest group is spread evenly over the file, and the other groups
/// are random.
fn group_of(index: usize, random: &mut Random) -> String {
    let great_firms_before = |index: usize| index * GREAT_GROUP_FIRMS / DEFAULT_FIRM_COUNT;
    if great_firms_before(index + 1) > great_firms_before(index) {
        return GREAT_GROUP.to_owned();
    }
    let first = FIRST_SYLLABLES[random.below(FIRST_SYLLABLES.len())];
    let second = SECOND_SYLLABLES[random.below(SECOND_SYLLABLES.len())];
    format!("{first}{second}")
}

/// Generates distinct 8-character organisation codes. It steps through the 31^8 possible codes with
/// a stride that is coprime to 31^8, so no code repeats.
struct OrganisationCodes {
    position: u64,
    stride: u64,
}

impl OrganisationCodes {
    const BODIES: u64 = 31_u64.pow(8);

    fn new(random: &mut Random) -> Self {
        let below = |random: &mut Random, bound: u64| {
            random.below(usize::try_from(bound).unwrap_or(usize::MAX)) as u64
        };
        let position = below(random, Self::BODIES);
        // The stride is never a multiple of the prime 31, so it is coprime to 31^8.
        let stride = below(random, Self::BODIES / 31) * 31 + 1 + below(random, 30);
        Self { position, stride }
    }

    /// Returns the next made-up Unified Social Credit Code. It has the prefix 91 (a company) and
    /// the division code of the province's capital.
    fn next(&mut self, province: &str) -> String {
        self.position = (self.position + self.stride) % Self::BODIES;
        let mut rest = self.position;
        let mut body = String::with_capacity(8);
        for _ in 0..8 {
            body.push(char::from(uscc::ALPHABET[(rest % 31) as usize]));
            rest /= 31;
        }
        let division = format!("{province}0100");
        uscc::compose("91", &division, &body).expect("both alphabets hold these characters")
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

    use super::*;

    const GOOD: [&str; 6] =
        ["1", "91330100799655058B", "Shuangjiang Hubei Power No. 1", "102", "5000", "120.50"];

    fn names() -> String {
        COLUMNS.iter().map(|column| column.name).collect::<Vec<_>>().join(",")
    }

    fn read(fields: &[&str]) -> Result<Population, SampleFileError> {
        Population::read(format!("{}\n{}\n", names(), fields.join(",")).as_bytes())
    }

    #[test]
    fn a_seed_gives_valid_firms_with_unique_codes_and_names() {
        let population = Population::generate(DEFAULT_FIRM_COUNT, 1);
        let firms = population.firms();
        assert_eq!(firms.len(), DEFAULT_FIRM_COUNT);
        let codes: HashSet<&str> = firms.iter().map(|firm| firm.uscc.as_str()).collect();
        let names: HashSet<&str> = firms.iter().map(|firm| firm.name.as_str()).collect();
        assert_eq!((codes.len(), names.len()), (firms.len(), firms.len()));
        for (index, firm) in firms.iter().enumerate() {
            assert_eq!(firm.account_id, index as u64 + 1);
            assert_eq!(uscc::validate(&firm.uscc), Ok(()));
            assert_eq!(
                uscc::organisation_check_character(&firm.uscc[8..16]),
                firm.uscc.chars().nth(16)
            );
            assert_eq!(population.firm(firm.account_id), Some(firm));
        }
        for bank in SETTLEMENT_BANKS {
            assert!(firms.iter().any(|firm| firm.bank_id == bank.bank_id));
        }
        assert_eq!(population.firm(0), None);
        assert_eq!(population.firm(3_769), None);
        assert_eq!(population.greatest_group().len(), 100);
    }

    #[test]
    fn the_first_firm_of_seed_1_never_changes() {
        let mut text = Vec::new();
        Population::generate(1, 1).write(&mut text).unwrap();
        let text = String::from_utf8(text).unwrap();
        assert_eq!(
            text.lines().nth(1).unwrap(),
            "1,91500100UWBHCLE61W,Huichuan Chongqing Captive Power No. 1,105,221696,1932000.00"
        );
    }

    #[test]
    fn firms_are_read_back_the_same() {
        let population = Population::generate(500, 9);
        let mut text = Vec::new();
        population.write(&mut text).unwrap();
        assert_eq!(Population::read(text.as_slice()).unwrap(), population);
        assert_ne!(Population::generate(500, 10), population);
        assert_eq!(Population::generate(0, 9).firms(), []);
    }

    #[test]
    fn programs_find_every_value_as_it_is() {
        let mut population = Population::generate(4, 9);
        let names = ["=1+1", "重庆\"示例\", 1号", "-5", "0012345678901234567"];
        for (firm, name) in population.firms.iter_mut().zip(names) {
            firm.name = name.to_owned();
        }
        let mut text = Vec::new();
        population.write(&mut text).unwrap();
        assert!(text.starts_with(b"account_id,uscc,name,"));
        let written = String::from_utf8_lossy(&text);
        assert!(written.contains(",=1+1,") && written.contains(",0012345678901234567,"));
        assert_eq!(Population::read(text.as_slice()).unwrap(), population);
    }

    #[test]
    fn every_bad_field_is_named() {
        let long = "x".repeat(201);
        let cases = [
            (0, "2", "write 1: accounts are numbered"),
            (0, "0", "write a whole number of at least 1"),
            (1, "91330100799655058C", "write the firm's credit code"),
            (2, long.as_str(), "write a name"),
            (3, "101", "write the code of a settlement bank: 102, 103"),
            (3, "0102", "write the code of a settlement bank"),
            (4, "-1", "write a whole number of tonnes"),
            (5, "NaN", "write an amount"),
            (5, "1.2345", "write an amount"),
            (5, "-0.01", "write an amount"),
        ];
        for (column, value, remedy) in cases {
            let mut fields = GOOD;
            fields[column] = value;
            let message = read(&fields).unwrap_err().to_string();
            let name = COLUMNS[column].name;
            assert!(message.starts_with(&format!("line 2, column {name}: ")), "{message}");
            assert!(message.contains(&format!("is not valid here; {remedy}")), "{message}");
        }
    }

    #[test]
    fn a_code_that_a_spreadsheet_rounded_is_told_as_such() {
        let mut fields = GOOD;
        for code in ["911101108000006000", "9.13301E+17"] {
            fields[1] = code;
            let message = read(&fields).unwrap_err().to_string();
            assert!(message.contains("rounded it"), "{message}");
        }
    }

    #[test]
    fn a_code_twice_is_refused() {
        let mut second = GOOD;
        second[0] = "2";
        let text = format!("{}\n{}\n{}\n", names(), GOOD.join(","), second.join(","));
        let message = Population::read(text.as_bytes()).unwrap_err().to_string();
        assert!(message.starts_with("line 3, column uscc"), "{message}");
    }
}
