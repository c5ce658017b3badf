use registry_tables::{Cell, Sheet, write_workbook};

use super::*;

const HEADER: &str = "日期,流水号,收入,支出,摘要\n";
const FIRST_DAY: &str = "2024-03-05,A,1200.50,,\n2024-03-05,B,,30,\n";
const SECOND_DAY: &str = "2024-03-06,C,9,,\n";

fn table(end: &str) -> String {
    format!("{HEADER}{FIRST_DAY}{SECOND_DAY}{end}")
}

#[test]
fn correct_totals_are_not_entries() {
    let contents = [
        table("合计,,\"1,209.50\",30.00,\n制表人：张三\n"),
        table(",,1209.5,-30,合 计"),
        table("总笔数：3笔 贷方合计：1209.50元"),
        table("借方笔数,1,借方合计,30,贷方笔数,2,贷方合计,1209.50\n"),
        table("总收入笔数,总收入金额\n\n2,1209.50"),
        format!("{HEADER}{FIRST_DAY}小计,,1200.5,30,\n{SECOND_DAY}小计,,9,0,\n总计,,1209.5,30,\n"),
        format!("{HEADER}Total,,1209.5,30,\n{FIRST_DAY}{SECOND_DAY}"),
    ];
    for content in contents {
        assert_eq!(planned(&[read(&content)]), planned(&[read(table(""))]), "{content}");
    }
}

#[test]
fn a_wrong_total_is_refused_at_its_cell() {
    let sum = "stated total is 1209.51 yuan, but the entries add up to 1209.50 yuan";
    assert_refused(table("合计,,1209.51,30,\n"), "line 5, column 收入 of f", sum);
    assert_refused(
        table("总收入笔数,总收入金额\n2,1209.51"),
        "line 6, column 总收入金额 of f",
        sum,
    );
    assert_refused(table("总笔数：4\n"), "line 5, column 总笔数 of f", "is 4, but the table has 3");
    let titled = format!("贷方合计,1209.51\n{}", table("合计,,1209.50,30,\n"));
    assert_refused(titled, "line 1, column 贷方合计 of f", sum);
    assert!(try_read(table("合计,,1209.50,30,单位：万元\n")).is_err());
    assert_refused(table(&"合计\n".repeat(20_001)), "line 20005 of f", "at most 20000 rows");
}

#[test]
fn a_total_nets_red_ink_on_its_own_side() {
    assert_eq!(read(table("2024-03-06,D,-9,,\n合计,,1200.50,30,\n")).entries.len(), 4);
}

#[test]
fn an_entry_that_mentions_a_total_stays_an_entry() {
    assert_eq!(read(table("2024-03-06,D,1,,合计\n合计,,1210.50,30,\n")).entries.len(), 4);
}

#[test]
fn an_unreadable_total_is_noted() {
    let notes = notes(&table("合计,,约1200,,\n"));
    assert!(notes.iter().any(|note| note.starts_with("the totals in line 5")), "{notes:?}");
}

#[test]
fn a_workbooks_totals_are_checked() {
    let book = |total: &'static str| {
        let row = |cells: [&'static str; 3]| cells.map(|text| Cell::Text(text.into())).into();
        let rows = vec![row(["2024-03-05", "A", "8"]), row(["合计", "", total])];
        let header = vec!["日期[Date]", "流水号[Serial]", "收入[Credit]"];
        write_workbook(&[Sheet { name: "S", header, rows }]).expect("xlsx")
    };
    assert_eq!(read(book("8")).entries.len(), 1);
    assert_refused(book("9"), "line 3, column 收入[Credit] of f, sheet S", "stated total is 9.00");
}
