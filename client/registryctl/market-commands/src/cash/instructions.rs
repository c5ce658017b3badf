//! `cash instructions`: the payments that a bank must make and receive for a settlement day.

use std::borrow::Cow;
use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::{Args, ValueEnum};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_client::proto::{
    Account, GetOverviewRequest, GetPaymentInstructionsRequest, PaymentLine,
};
use registry_client::{PaymentInstructions, ReadClient, hex};
use registry_command_context::day_arg::DaySelector;
use registry_command_context::global::Global;
use registry_command_context::{files, own};
use registry_presentation::language::{self, say, worded};
use registry_presentation::output::{Page, Record, title, under_titles};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::errors::Usage;
use registry_support::output_file::{self, Audience};
use registry_tables::{Cell, Sheet, write_workbook};
use serde_json::{Value, json};

/// Maximum number of concurrent requests for account names.
const READS_IN_FLIGHT: usize = 32;
/// The account number of the line for the reserve and for the bank's proceeds as a pledgee.
const CONTROL_LINE: u64 = 0;

#[derive(Debug, Args)]
pub struct Instructions {
    /// Settlement day, YYYY-MM-DD. The delivery of that day must have run.
    #[arg(long, default_value = "latest")]
    date: DaySelector,
    /// Code of the settlement bank, as `bank list` shows it. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    /// File format. Default: `xlsx` or `json` if the file has that extension, otherwise `csv`.
    #[arg(long, value_enum)]
    format: Option<FileFormat>,
    /// File to write. Default: show the payments on screen.
    #[arg(long, value_parser = files::table_name)]
    out: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum FileFormat {
    /// For programs: CSV with the columns record, account_id and value.
    Csv,
    /// For programs: one JSON object.
    Json,
    /// For people: a workbook with credit code, name, direction and amount. The totals are on a
    /// separate sheet.
    Xlsx,
    /// For people: CSV with credit code, name, direction and amount, and without totals.
    People,
}

impl Instructions {
    pub(crate) fn writes_a_file(&self) -> bool {
        self.out.is_some()
    }

    /// Chooses the file format. It must match the extension, because spreadsheet programs rely on
    /// that.
    fn format_of(&self, path: &Path) -> Result<FileFormat, Usage> {
        let is_workbook = files::is_called(path, "xlsx");
        match self.format {
            None | Some(FileFormat::Xlsx) if is_workbook => Ok(FileFormat::Xlsx),
            None if files::is_called(path, "json") => Ok(FileFormat::Json),
            None => Ok(FileFormat::Csv),
            Some(format) if !is_workbook && format != FileFormat::Xlsx => Ok(format),
            Some(_) => Err(Usage(
                "--format and --out do not match: the file name must end in .xlsx if, and only \
                 if, the format is xlsx"
                    .to_owned(),
            )),
        }
    }

    pub(crate) async fn run(&self, global: &Global) -> Result<Page> {
        let file = self.out.as_ref().map(|path| self.format_of(path).map(|format| (path, format)));
        let file = file.transpose()?;
        let request = GetPaymentInstructionsRequest {
            bank_id: own::bank(self.bank, global)?,
            date: self.date.delivered(global).await?,
            consistency: global.consistency(),
        };
        let reads = global.reads()?;
        let found = reads.payment_instructions(request).await?;
        let mut record = Record::default();
        for (key, value) in totals(&found) {
            record = record.with(key, value);
        }
        let record = record.with("lines", found.lines.len());
        let holders = holders(&reads, &found, global.consistency());
        let page = match file {
            Some((path, format)) => {
                let bytes = match format {
                    FileFormat::Csv => csv_file(&found)?,
                    FileFormat::Json => json_file(&found)?,
                    FileFormat::Xlsx => workbook(&found, &holders.await?)?,
                    FileFormat::People => file_for_people(&found, &holders.await?)?,
                };
                output_file::replace(path, &bytes, Audience::Owner)?;
                Page::default().one(record.with("file", path.display().to_string()))
            }
            None => {
                if self.format.is_some() {
                    registry_command_context::notes::tell(
                        "--format applies only to the file that --out names",
                    );
                }
                let lines: Vec<_> = found.lines.iter().cloned().zip(holders.await?).collect();
                Page::default().one(record).list("payments", &lines, payment)
            }
        };
        let page = page.list("instructions", &found.totals.instructions, super::view::instruction);
        let page = page.stamp(stamp(found.totals.stamp));
        Ok(match found.totals.held_trades {
            0 => page,
            held => page.with_headline(say!(
                "these payments are not final yet, because held trades may still be delivered \
                 (held trades: {held})"
            )),
        })
    }
}

/// Returns the direction and the unsigned amount, because a minus sign is easy to overlook.
fn directed(line: &PaymentLine) -> (String, &str) {
    match line.net_yuan.strip_prefix('-') {
        Some(amount) => (worded("pays"), amount),
        None => (worded("receives"), &line.net_yuan),
    }
}

fn payment((line, holder): &(PaymentLine, Account)) -> Record {
    let (direction, amount) = directed(line);
    Record::default()
        .with("account_id", line.account_id)
        .with("uscc", holder.uscc.as_str())
        .with("name", holder.name.as_str())
        .with_words("direction", direction.clone(), direction)
        .with("amount_yuan", amount)
        .with_detail("net_yuan", line.net_yuan.as_str())
}

/// Returns the column titles of the human-readable formats.
fn header() -> [Cow<'static, str>; 5] {
    [say("credit code"), say("name"), say("direction"), say("amount (yuan)"), say("account")]
}

fn file_for_people(found: &PaymentInstructions, holders: &[Account]) -> Result<Vec<u8>> {
    let rows = found.lines.iter().zip(holders).map(|(line, holder)| {
        let (direction, amount) = directed(line);
        vec![
            ("uscc", holder.uscc.as_str().into()),
            ("name", holder.name.as_str().into()),
            ("direction", say(&direction).into()),
            ("amount_yuan", amount.into()),
            ("account_id", line.account_id.into()),
        ]
    });
    let header = header();
    Ok(under_titles(&header.each_ref().map(AsRef::as_ref), &rows.collect::<Vec<_>>())?.into_bytes())
}

/// Returns the fields that appear once per file, in the order in which they are written.
fn totals(found: &PaymentInstructions) -> Vec<(&'static str, Value)> {
    let totals = &found.totals;
    let mut fields = vec![
        ("date", totals.date.as_str().into()),
        ("bank_id", totals.bank_id.into()),
        ("received_yuan", totals.received_yuan.as_str().into()),
        ("paid_yuan", totals.paid_yuan.as_str().into()),
        ("net_yuan", totals.net_yuan.as_str().into()),
        ("interbank_yuan", totals.interbank_yuan.as_str().into()),
        ("held_trades", totals.held_trades.into()),
        ("payments_sha256", hex(&totals.payments_sha256).into()),
    ];
    if found.lines.first().is_some_and(|line| line.account_id == CONTROL_LINE) {
        fields.push(("reserve_yuan", totals.reserve_yuan.as_str().into()));
        fields.push(("proceeds_yuan", totals.proceeds_yuan.as_str().into()));
    }
    fields
}

/// Builds the CSV file: one row per payment, followed by one row per total.
fn csv_file(found: &PaymentInstructions) -> Result<Vec<u8>> {
    let mut rows = csv::Writer::from_writer(Vec::new());
    rows.write_record(["record", "account_id", "value"])?;
    for line in &found.lines {
        rows.write_record(["payment_yuan", &line.account_id.to_string(), &line.net_yuan])?;
    }
    for (name, value) in totals(found) {
        let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        rows.write_record([name, "", &value])?;
    }
    Ok(rows.into_inner().map_err(|error| error.into_error())?)
}

fn json_file(found: &PaymentInstructions) -> Result<Vec<u8>> {
    let payments: Vec<_> = found
        .lines
        .iter()
        .map(|line| json!({ "account_id": line.account_id, "net_yuan": line.net_yuan }))
        .collect();
    let mut object = serde_json::Map::new();
    for (name, value) in totals(found) {
        object.insert(name.to_owned(), value);
    }
    object.insert("payments".to_owned(), payments.into());
    let mut bytes = serde_json::to_vec_pretty(&object)?;
    bytes.push(b'\n');
    Ok(bytes)
}

/// Reads the account of each payment line, in the order of the lines.
async fn holders(
    reads: &ReadClient,
    found: &PaymentInstructions,
    consistency: i32,
) -> Result<Vec<Account>> {
    let bank_id = found.totals.bank_id;
    let accounts = found.lines.iter().map(|line| {
        let request = GetOverviewRequest { account_id: line.account_id, bank_id, consistency };
        async move {
            if request.account_id == CONTROL_LINE {
                let name =
                    language::translate("Risk reserve and proceeds of collateral").into_owned();
                return Ok(Account { name, ..Default::default() });
            }
            reads.get_overview(request).await.map(|reply| reply.account.unwrap_or_default())
        }
    });
    Ok(stream::iter(accounts).buffered(READS_IN_FLIGHT).try_collect().await?)
}

/// Builds the workbook for bank clerks. Totals are on a separate sheet, and amounts are unsigned.
fn workbook(found: &PaymentInstructions, holders: &[Account]) -> Result<Vec<u8>> {
    let payments = found.lines.iter().zip(holders).map(|(line, holder)| {
        let (direction, amount) = directed(line);
        vec![
            Cell::Text(holder.uscc.as_str().into()),
            Cell::Text(holder.name.as_str().into()),
            Cell::Text(say(&direction).into_owned().into()),
            Cell::Number(amount.into()),
            Cell::Number(line.account_id.to_string().into()),
        ]
    });
    let totals = totals(found).into_iter().map(|(name, value)| {
        let value = match (value.as_str(), name.ends_with("_yuan")) {
            (Some(yuan), true) => Cell::Number(yuan.to_owned().into()),
            (Some(text), false) => Cell::Text(text.to_owned().into()),
            (None, _) => Cell::Number(value.to_string().into()),
        };
        vec![Cell::Text(title(name).into()), value]
    });
    let (header, of_totals) = (header(), [say("total"), say("value")]);
    let names = [title("payments"), title("totals")];
    let sheets = [
        Sheet {
            name: &names[0],
            header: header.iter().map(AsRef::as_ref).collect(),
            rows: payments.collect(),
        },
        Sheet {
            name: &names[1],
            header: of_totals.iter().map(AsRef::as_ref).collect(),
            rows: totals.collect(),
        },
    ];
    Ok(write_workbook(&sheets)?)
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{GetPaymentInstructionsReply, PaymentLine};
    use registry_presentation::language::{Language, reading};
    use registry_tables::{Column, Holds};

    use super::*;

    fn found() -> PaymentInstructions {
        let totals = GetPaymentInstructionsReply {
            date: "2021-12-16".to_owned(),
            bank_id: 102,
            received_yuan: "0.00".to_owned(),
            paid_yuan: "7.00".to_owned(),
            net_yuan: "-7.00".to_owned(),
            interbank_yuan: "-7.00".to_owned(),
            payments_sha256: vec![0xab, 0x01].into(),
            ..Default::default()
        };
        let line = PaymentLine { account_id: 17, net_yuan: "-7.00".to_owned() };
        PaymentInstructions { totals, lines: vec![line] }
    }

    #[test]
    fn both_files_have_every_line_total_and_hash() {
        let csv = String::from_utf8(csv_file(&found()).expect("rows")).expect("text");
        let expected = "record,account_id,value\npayment_yuan,17,-7.00\ndate,,2021-12-16\n\
            bank_id,,102\nreceived_yuan,,0.00\npaid_yuan,,7.00\nnet_yuan,,-7.00\n\
            interbank_yuan,,-7.00\nheld_trades,,0\npayments_sha256,,ab01\n";
        assert_eq!(csv, expected);
        let bytes = json_file(&found()).expect("an object");
        let read: serde_json::Value = serde_json::from_slice(&bytes).expect("JSON");
        assert_eq!(read["payments"], json!([{ "account_id": 17, "net_yuan": "-7.00" }]));
        assert_eq!(read["payments_sha256"], "ab01");
        assert_eq!((&read["bank_id"], &read["held_trades"]), (&json!(102), &json!(0)));
        assert_eq!(read["paid_yuan"], "7.00");
    }

    /// The workbook is read back with the same parser as uploaded tables.
    #[test]
    fn the_workbook_names_firms_and_keeps_totals_apart() {
        const COLUMNS: &[Column] = &[
            Column::needed("credit_code", &[], Holds::Code),
            Column::needed("name", &[], Holds::Name),
            Column::needed("direction", &[], Holds::Name),
            Column::needed("amount", &[], Holds::Yuan),
        ];
        let holder = Account {
            uscc: "914403001922038216".to_owned(),
            name: "=示例银行, 深圳".to_owned(),
            ..Default::default()
        };
        let bytes = workbook(&found(), &[holder]).expect("a workbook");
        let table = registry_tables::read(bytes.as_slice(), COLUMNS, |row| {
            Ok(COLUMNS.iter().map(|column| row.text(column.name).to_owned()).collect::<Vec<_>>())
        });
        let table = table.expect("a table");
        assert_eq!(table.rows, [["914403001922038216", "=示例银行, 深圳", "pays", "7"]]);
        assert_eq!(table.sheet.as_deref(), Some("payments"));
    }

    fn holder() -> Account {
        Account {
            uscc: "914403001922038216".to_owned(),
            name: "=示例".to_owned(),
            ..Default::default()
        }
    }

    #[test]
    fn a_file_is_what_its_name_says() {
        use FileFormat::{Csv, Json, People, Xlsx};
        let cases = [
            (None, "p.XLSX", Some(Xlsx)),
            (None, "p.json", Some(Json)),
            (None, "p.csv", Some(Csv)),
            (None, "p", Some(Csv)),
            (Some(People), "p.csv", Some(People)),
            (Some(Json), "p.txt", Some(Json)),
            (Some(Csv), "p.xlsx", None),
            (Some(Xlsx), "p.csv", None),
        ];
        for (format, name, expected) in cases {
            let command = Instructions { date: DaySelector::Latest, bank: None, format, out: None };
            assert_eq!(command.format_of(Path::new(name)).ok(), expected, "{name}");
        }
    }

    #[test]
    fn people_get_names_and_directions_and_no_totals_among_them() {
        let file = || String::from_utf8(file_for_people(&found(), &[holder()]).expect("rows"));
        let expected = "\u{feff}credit code,name,direction,amount (yuan),account\n\
            '914403001922038216,'=示例,pays,7.00,17\n";
        assert_eq!(file().expect("text"), expected);
        let expected = "\u{feff}统一社会信用代码,名称,收付方向,金额（元）,账户\n\
            '914403001922038216,'=示例,应付,7.00,17\n";
        assert_eq!(reading(Language::Zh, file).expect("text"), expected);
        let lines = [(found().lines.remove(0), holder())];
        let shown = Page::default().list("payments", &lines, payment).into_sheet(None);
        let expected = "\u{feff}account_id,uscc,name,direction,amount_yuan,net_yuan\n\
            17,'914403001922038216,'=示例,pays,7.00,-7.00\n";
        assert_eq!(shown.expect("a list"), expected);
    }

    #[test]
    fn the_workbook_is_in_the_language_of_its_reader() {
        const COLUMNS: &[Column] = &[
            Column::needed("收付方向", &[], Holds::Name),
            Column::needed("金额", &[], Holds::Yuan),
        ];
        let bytes = reading(Language::Zh, || workbook(&found(), &[holder()])).expect("a workbook");
        let table =
            registry_tables::read(&*bytes, COLUMNS, |row| Ok(row.text("收付方向").to_owned()));
        let table = table.expect("a table");
        assert_eq!((table.rows, table.sheet), (vec!["应付".to_owned()], Some("付款".to_owned())));
    }
}
