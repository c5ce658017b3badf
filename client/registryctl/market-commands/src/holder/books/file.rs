//! Reads a file of opening balances. Consecutive rows with the same credit code form one account.

use std::collections::{BTreeMap, HashMap};
use std::io::Read;

use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::{
    AccountKind, CarriedSteps, OpeningBooks, OpeningCash, OpeningHolding,
};
use registry_market_files::sample::credit_code;
use registry_presentation::say;
use registry_tables::{Column, Fault, Holds, Options, Problem, Row, Table};

pub(crate) const COLUMNS: &[Column] = &[
    Column::needed("uscc", &["统一社会信用代码", "社会信用代码", "信用代码"], Holds::Code),
    Column::needed("name", &["名称", "单位名称", "企业名称", "账户名称", "户名"], Holds::Name),
    Column::needed("kind", &["账户类型", "类型", "主体类型"], Holds::Word(KINDS)),
    Column::optional("instrument", &["交易品种", "品种"], Holds::Code),
    Column::optional("registered_tco2e", &["登记可用"], Holds::Tonnes),
    Column::optional("trading_tco2e", &["交易可用"], Holds::Tonnes),
    Column::optional("bank_id", &["结算银行", "银行代码", "行别代码"], Holds::Id).or_absent(),
    Column::optional("amount_yuan", &["资金", "资金余额", "金额"], Holds::Yuan).or_absent(),
    Column::optional(
        "given_tco2e",
        &["已发放配额量", "已发放配额", "pre_allocation_tco2e"],
        Holds::Tonnes,
    )
    .or_absent(),
    Column::optional("withheld_tco2e", &["已核减配额量", "已核减配额"], Holds::Tonnes).or_absent(),
    Column::optional("final_allocation_tco2e", &["核定配额量", "核定配额"], Holds::Tonnes)
        .or_absent(),
];
/// The columns that carry the earlier steps of a vintage's allocation.
const STEP_COLUMNS: [&str; 3] = ["given_tco2e", "withheld_tco2e", "final_allocation_tco2e"];
const KINDS: &[(&str, &[&str])] = &[
    ("emitter", &["重点排放单位", "key emitter"]),
    ("institution", &["机构", "机构投资者"]),
    ("province", &["省", "省级主管部门"]),
    ("person", &["个人", "自然人"]),
];
const INSTRUMENT_REPEATED: &str =
    "use one row for each instrument of an account; this instrument is already listed above";
/// Maximum length of an account name, in bytes.
const LONGEST_NAME: usize = 200;

/// An account and the line where it begins.
pub(crate) struct Account {
    pub(super) line: u64,
    pub(crate) books: OpeningBooks,
}

/// The total allowances and money of all accounts.
#[derive(Default)]
pub(super) struct Sums {
    pub(super) tonnes: i64,
    pub(super) fen: i64,
}

/// The accounts of a file and their totals.
#[derive(Default)]
pub(crate) struct Books {
    pub(crate) accounts: Vec<Account>,
    pub(super) sums: Sums,
    /// The earlier steps by vintage, under the index of their account in `accounts`.
    pub(crate) steps: BTreeMap<(usize, String), CarriedSteps>,
    lines_of_codes: HashMap<String, u64>,
}

/// Reads the file into `books`. Returns the table's metadata, such as its notes.
pub(crate) fn read(
    input: impl Read,
    options: Options,
    books: &mut Books,
) -> Result<Table<()>, Fault> {
    let table = registry_tables::read_with(input, COLUMNS, options, |row| {
        books.take(row).map_err(|fault| {
            let kind = kind(row).is_none().then(|| row.refuse_word("kind"));
            fault.and([credit_code(row, "uscc").err(), kind, cash(row).err()].into_iter().flatten())
        })
    })?;
    match books.accounts.is_empty() {
        true => Err(Fault::of_file(Problem::NoRows)),
        false => Ok(table),
    }
}

impl Books {
    fn take(&mut self, row: &Row<'_>) -> Result<(), Fault> {
        let steps = earlier_steps(row)?;
        self.take_balances(row)?;
        let Some(steps) = steps else { return Ok(()) };
        let key = (self.accounts.len().saturating_sub(1), steps.instrument.clone());
        match self.steps.insert(key, steps) {
            Some(_) => Err(row.refuse("instrument", INSTRUMENT_REPEATED)),
            None => Ok(()),
        }
    }

    fn take_balances(&mut self, row: &Row<'_>) -> Result<(), Fault> {
        let code = row.text("uscc");
        let (holding, cash) = (holding(row)?, cash(row)?);
        self.sums.add(row, holding.as_ref(), cash.as_ref())?;
        match self.accounts.last_mut() {
            Some(account) if account.books.uscc == code => add(row, account, holding, cash),
            _ => {
                if let Some(earlier) = self.lines_of_codes.get(code) {
                    let remedy = say!(
                        "put all rows of an account together; this account begins in line \
                         {earlier}"
                    );
                    return Err(row.refuse("uscc", remedy));
                }
                self.accounts.push(account(row, holding, cash)?);
                self.lines_of_codes.insert(code.to_owned(), row.line());
                Ok(())
            }
        }
    }
}

impl Sums {
    fn add(
        &mut self,
        row: &Row<'_>,
        holding: Option<&OpeningHolding>,
        cash: Option<&OpeningCash>,
    ) -> Result<(), Fault> {
        const REMEDY: &str = "correct the value: the total up to this row is too large";
        if let Some(held) = holding {
            let total = held.registered_tco2e.checked_add(held.trading_tco2e);
            let sum = total.and_then(|total| self.tonnes.checked_add(total));
            self.tonnes = sum.ok_or_else(|| row.refuse("registered_tco2e", REMEDY))?;
        }
        if let Some(money) = cash {
            let sum = parse_fen(&money.amount_yuan).ok().and_then(|fen| self.fen.checked_add(fen));
            self.fen = sum.ok_or_else(|| row.refuse("amount_yuan", REMEDY))?;
        }
        Ok(())
    }
}

/// Creates an account from its first row.
fn account(
    row: &Row<'_>,
    holding: Option<OpeningHolding>,
    cash: Option<OpeningCash>,
) -> Result<Account, Fault> {
    let uscc = credit_code(row, "uscc")?.to_owned();
    let name = row.text("name").to_owned();
    if name.len() > LONGEST_NAME {
        let remedy = say!("write a name of at most {LONGEST_NAME} bytes");
        return Err(row.refuse("name", remedy));
    }
    let kind = kind(row).ok_or_else(|| {
        row.refuse(
            "kind",
            "write emitter (重点排放单位), institution (机构), province (省) or person (个人)",
        )
    })?;
    let books = OpeningBooks {
        uscc,
        name,
        kind: kind.into(),
        holdings: holding.into_iter().collect(),
        cash: cash.into_iter().collect(),
    };
    Ok(Account { line: row.line(), books })
}

/// Adds a row's holding or money to the account that the preceding rows describe.
fn add(
    row: &Row<'_>,
    account: &mut Account,
    holding: Option<OpeningHolding>,
    cash: Option<OpeningCash>,
) -> Result<(), Fault> {
    let Account { line, books } = account;
    if row.text("name") != books.name {
        let remedy = say!("write the account's name as in line {line}");
        return Err(row.refuse("name", remedy));
    }
    if kind(row) != Some(books.kind()) {
        let remedy = say!("write the account's kind as in line {line}");
        return Err(row.refuse("kind", remedy));
    }
    if holding.is_none() && cash.is_none() && filled_step(row).is_none() {
        let remedy = "write an instrument or a bank, or remove the row: the account is already listed \
             above";
        return Err(row.refuse("instrument", remedy));
    }
    if let Some(holding) = holding {
        if books.holdings.iter().any(|held| held.instrument == holding.instrument) {
            return Err(row.refuse("instrument", INSTRUMENT_REPEATED));
        }
        books.holdings.push(holding);
    }
    if let Some(cash) = cash {
        if books.cash.iter().any(|money| money.bank_id == cash.bank_id) {
            let remedy =
                "use one row for each bank of an account; this bank is already listed above";
            return Err(row.refuse("bank_id", remedy));
        }
        books.cash.push(cash);
    }
    Ok(())
}

fn kind(row: &Row<'_>) -> Option<AccountKind> {
    match row.text("kind") {
        "emitter" => Some(AccountKind::Emitter),
        "institution" => Some(AccountKind::Institution),
        "province" => Some(AccountKind::Province),
        "person" => Some(AccountKind::Person),
        _ => None,
    }
}

fn holding(row: &Row<'_>) -> Result<Option<OpeningHolding>, Fault> {
    const TONNES: [&str; 2] = ["registered_tco2e", "trading_tco2e"];
    let instrument = row.text("instrument");
    if instrument.is_empty() {
        return match TONNES.into_iter().find(|column| !row.stated(column).is_empty()) {
            Some(column) => {
                Err(row.refuse(column, "fill in the instrument too, or leave this cell empty"))
            }
            None => Ok(None),
        };
    }
    let [registered_tco2e, trading_tco2e] = TONNES.map(|column| tonnes(row, column));
    let (registered_tco2e, trading_tco2e) = (registered_tco2e?, trading_tco2e?);
    if registered_tco2e == 0 && trading_tco2e == 0 {
        // A firm may have sold its whole allocation.
        if filled_step(row).is_some() {
            return Ok(None);
        }
        let remedy = "write at least 1 t of the instrument, or leave the instrument empty";
        return Err(row.refuse("registered_tco2e", remedy));
    }
    let instrument = registry_command_context::instrument_arg::on_wire(instrument);
    Ok(Some(OpeningHolding { instrument, registered_tco2e, trading_tco2e }))
}

fn filled_step(row: &Row<'_>) -> Option<&'static str> {
    STEP_COLUMNS.into_iter().find(|column| !row.stated(column).is_empty())
}

/// Reads the allocation that the previous system made. The account has no number yet.
fn earlier_steps(row: &Row<'_>) -> Result<Option<CarriedSteps>, Fault> {
    let Some(column) = filled_step(row) else { return Ok(None) };
    let instrument = registry_command_context::instrument_arg::on_wire(row.text("instrument"));
    if kind(row) != Some(AccountKind::Emitter) || !instrument.starts_with("CEA-") {
        return Err(row.refuse(column, "fill in this cell only for an emitter and a vintage"));
    }
    if row.stated("given_tco2e").is_empty() {
        return Err(row.refuse(column, "also state the tonnes that were already given, even if 0"));
    }
    let [given, withheld, due] = STEP_COLUMNS.map(|column| tonnes(row, column));
    Ok(Some(CarriedSteps {
        account_id: 0,
        instrument,
        given_tco2e: given?,
        withheld_tco2e: withheld?,
        final_allocation_tco2e: due?,
        is_final: !row.stated("final_allocation_tco2e").is_empty(),
    }))
}

/// Parses a quantity in whole tonnes. An empty cell is 0.
fn tonnes(row: &Row<'_>, column: &str) -> Result<i64, Fault> {
    let text = row.stated(column);
    if text.is_empty() {
        return Ok(0);
    }
    let digits = text.bytes().all(|byte| byte.is_ascii_digit());
    match text.parse() {
        Ok(tonnes) if digits => Ok(tonnes),
        _ => Err(row.refuse(
            column,
            "write a whole number of tonnes such as 901715, or leave the cell empty",
        )),
    }
}

fn cash(row: &Row<'_>) -> Result<Option<OpeningCash>, Fault> {
    let (bank, amount) = (row.stated("bank_id"), row.stated("amount_yuan"));
    if bank.is_empty() {
        return match amount {
            "" => Ok(None),
            _ => Err(row.refuse("amount_yuan", "fill in the bank too, or leave this cell empty")),
        };
    }
    let bank = bank.parse().ok().filter(|bank| (100..=999).contains(bank));
    let bank_id = bank.ok_or_else(|| row.refuse("bank_id", "write the bank's three-digit code"))?;
    let fen = parse_fen(amount).ok().filter(|fen| *fen > 0).ok_or_else(|| {
        row.refuse(
            "amount_yuan",
            "write an amount of at least 0.01 yuan with at most 2 decimals, such as 21825.00",
        )
    })?;
    Ok(Some(OpeningCash { bank_id, amount_yuan: format_fen(fen) }))
}

#[cfg(test)]
#[path = "file_tests.rs"]
mod tests;
