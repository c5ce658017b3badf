//! The client's CSV files: published figures, a day's trades, the market's firms. The
//! first byte says which. What is read is written so that it reads the same.

use std::fmt::Debug;

use registry_market_files::sample::{
    Population, SampleFileError, contradictions, read_figures, read_trades, write_day_trades,
    write_figures,
};

pub(super) fn run(bytes: &[u8]) {
    match bytes.split_first() {
        Some((0, file)) => {
            let figures = kept(file, |from| read_figures(from), |days, to| write_figures(to, days));
            for day in figures.iter().flatten() {
                assert!(contradictions(day).iter().all(|found| !found.is_empty()), "{day:?}");
            }
        }
        Some((1, file)) => {
            kept(file, |from| read_trades(from), |trades, to| write_day_trades(to, trades));
        }
        Some((_, file)) => {
            kept(file, |from| Population::read(from), |firms, to| firms.write(to));
        }
        None => {}
    }
}

fn kept<T: Debug + PartialEq>(
    file: &[u8],
    read: impl Fn(&[u8]) -> Result<T, SampleFileError>,
    write: impl Fn(&T, &mut Vec<u8>) -> Result<(), SampleFileError>,
) -> Option<T> {
    let content = read(file).ok()?;
    let mut written = Vec::new();
    write(&content, &mut written).expect("what was read can be written");
    assert_eq!(read(&written).expect("what was written can be read"), content);
    Some(content)
}

pub(super) fn seeds() -> Vec<Vec<u8>> {
    const TRADES: &str = "trade_number,kind,instrument,buyer_account,seller_account,buyer_bank,\
        seller_bank,quantity_tco2e,price_yuan,traded_at\n\
        17,listed,CEA-2020,1,2,102,103,500,43.16,2021-12-16T09:30:00.000+08:00\n\
        18,block,CCER,2,1,104,105,100000,40.00,2021-12-16T14:30:00.001+08:00\n";
    let figures = include_bytes!("../../../../deploy/sample-days/figures.csv");
    let mut firms = Vec::new();
    Population::generate(3, 1).write(&mut firms).expect("writes to memory");
    [(0, &figures[..]), (1, TRADES.as_bytes()), (2, &firms)]
        .map(|(kind, file)| [&[kind][..], file].concat())
        .to_vec()
}
