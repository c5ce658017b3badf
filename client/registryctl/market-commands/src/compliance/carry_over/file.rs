//! Reads the file that lists the firms whose carry-over limits are to be set, with each firm's net
//! sales according to the exchange.

use std::collections::BTreeSet;
use std::io::Read;

use registry_client::proto::{CarryOverFigures, Sector};
use registry_support::date::Day;
use registry_tables::{Column, Fault, Holds, Options, Row, Table};

const SECTORS: &[(&str, &[&str])] = &[
    ("power", &["发电", "电力", "发电行业"]),
    ("steel", &["钢铁", "钢铁行业"]),
    ("cement", &["水泥", "水泥行业"]),
    ("aluminium", &["aluminum", "铝冶炼", "电解铝", "铝冶炼行业"]),
];

pub(crate) const COLUMNS: &[Column] = &[
    Column::needed("account_id", &["account", "账户", "账号", "账户编号"], Holds::Id),
    Column::needed("sector", &["行业", "所属行业"], Holds::Word(SECTORS)),
    Column::needed("net_sold_tco2e", &["net_sold", "净卖出量", "净卖出配额量"], Holds::Tonnes),
    Column::optional("taken_over_tco2e", &["taken_over", "承接持有量"], Holds::Tonnes).or_absent(),
    Column::optional("apply_until_date", &["apply_until", "申请截止日"], Holds::Date).or_absent(),
];

/// Reads one firm from each row. A row gives the firm's holding only if it has a value in
/// `taken_over_tco2e`. Otherwise the caller fills in the holding from the registry.
pub(crate) fn read(input: impl Read, options: Options) -> Result<Table<CarryOverFigures>, Fault> {
    let mut seen = BTreeSet::new();
    registry_tables::read_with(input, COLUMNS, options, |row| {
        let firm = figures(row)?;
        match seen.insert(firm.account_id) {
            true => Ok(firm),
            false => Err(row.refuse("account_id", "name each account once")),
        }
    })
}

fn figures(row: &Row<'_>) -> Result<CarryOverFigures, Fault> {
    let account_id = row.text("account_id").parse().ok().filter(|number| *number > 0);
    let account_id = account_id
        .ok_or_else(|| row.refuse("account_id", "write the number of the firm's account"));
    let sector = match row.text("sector") {
        "power" => Ok(Sector::Power),
        "steel" => Ok(Sector::Steel),
        "cement" => Ok(Sector::Cement),
        "aluminium" => Ok(Sector::Aluminium),
        _ => Err(row.refuse_word("sector")),
    };
    let net_sold_tco2e = row.text("net_sold_tco2e").parse::<i64>().map_err(|_| {
        row.refuse(
            "net_sold_tco2e",
            "write whole tonnes, with a minus sign if the firm bought more than it sold",
        )
    });
    let held = row.stated("taken_over_tco2e");
    let held_tco2e = if held.is_empty() { Some(0) } else { held.parse().ok() };
    let held_tco2e = held_tco2e.filter(|tonnes| *tonnes >= 0).ok_or_else(|| {
        row.refuse(
            "taken_over_tco2e",
            "write the firm's holding in whole tonnes, or leave the cell empty",
        )
    });
    let until = row.stated("apply_until_date").parse::<Day>().map_err(|_| {
        row.refuse(
            "apply_until_date",
            "write the firm's own application deadline, or leave the cell empty",
        )
    });
    match (account_id, sector, net_sold_tco2e, held_tco2e, until) {
        (Ok(account_id), Ok(sector), Ok(net_sold_tco2e), Ok(held_tco2e), Ok(until)) => {
            Ok(CarryOverFigures {
                account_id,
                sector: sector.into(),
                held_tco2e,
                net_sold_tco2e,
                taken_over: !held.is_empty(),
                apply_until_date: until.into(),
            })
        }
        (account, sector, sold, held, until) => {
            let faults = [account.err(), sector.err(), sold.err(), held.err(), until.err()];
            let mut faults = faults.into_iter().flatten();
            Err(faults.next().expect("a bad cell").and(faults))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_holding_of_nought_is_taken_over_and_an_empty_cell_is_not() {
        let file = "账户,行业,净卖出量（吨）,承接持有量,申请截止日\n\
                    17,发电,\"-1,200\",,\n18,电解铝,5,0,2026/9/1\n";
        let rows = read(file.as_bytes(), Options::default()).expect("a table").rows;
        let own = CarryOverFigures {
            account_id: 17,
            sector: Sector::Power.into(),
            net_sold_tco2e: -1_200,
            ..Default::default()
        };
        let taken_over = CarryOverFigures {
            account_id: 18,
            sector: Sector::Aluminium.into(),
            held_tco2e: 0,
            net_sold_tco2e: 5,
            taken_over: true,
            apply_until_date: "2026-09-01".to_owned(),
        };
        assert_eq!(rows, [own, taken_over]);
    }

    #[test]
    fn a_row_that_cannot_be_meant_is_refused_with_its_line() {
        for row in ["17,steel,0,", "0,power,0,", "18,glass,0,", "18,power,1.5,", "18,power,0,-1"] {
            let file = format!("account,sector,net_sold,taken_over\n17,power,0,\n{row}\n");
            assert_eq!(
                read(file.as_bytes(), Options::default()).expect_err(row).place.line,
                Some(3),
                "{row}"
            );
        }
    }
}
