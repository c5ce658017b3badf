//! `generate-day` makes trades of the instrument that the figures are of.

mod isolated;

use std::path::Path;

const FIGURES: &str = "\
日期,品种,前收盘价,开盘价,最高价,最低价,收盘价,挂牌成交量,挂牌成交额,大宗成交量,大宗成交额
2022-06-15,CEA,59,59,59,59,59,10,590,0,0
2025-10-16,CEA24,40,40,40,40,40,10,400,0,0
2025-10-17,CEA23,50,50,50,50,50,10,500,0,0
2025-10-17,CEA24,40,41,41,41,41,10,410,0,0
";

/// What it complains of, if it fails.
fn registryctl(folder: &Path, line: &str) -> Result<(), String> {
    let mut command = isolated::command(env!("CARGO_BIN_EXE_registryctl"));
    command.current_dir(folder).env("HOME", folder).args(line.split(' '));
    let ended = command.output().expect("the program");
    match ended.status.success() {
        true => Ok(()),
        false => Err(String::from_utf8_lossy(&ended.stderr).into_owned()),
    }
}

#[test]
fn the_instrument_is_the_files_unless_it_must_be_chosen() {
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path();
    std::fs::write(folder.join("figures.csv"), FIGURES).expect("a file");
    registryctl(folder, "generate-population --firms 5 --out firms.csv").expect("firms");
    let cases = [
        ("2022-06-15", ["CEA-2020", ",59.00,"]),
        ("2022-06-15 --instrument CCER", ["CCER", ",59.00,"]),
        ("2025-10-16", ["CEA-2024", ",40.00,"]),
        ("2025-10-17 --instrument CEA-2023", ["CEA-2023", ",50.00,"]),
        ("2025-10-17 --instrument CEA-2024", ["CEA-2024", ",41.00,"]),
        ("2025-10-17", ["figures for CEA-2023, CEA-2024:", "--instrument"]),
        ("2025-10-16 --instrument CEA-2023", ["figures for CEA-2024:", "--instrument"]),
    ];
    for (options, expected) in cases {
        let files = "--figures figures.csv --population firms.csv --out trades.csv";
        let outcome = match registryctl(folder, &format!("generate-day {files} --date {options}")) {
            Ok(()) => std::fs::read_to_string(folder.join("trades.csv")).expect("trades"),
            Err(complaint) => complaint,
        };
        assert!(expected.iter().all(|part| outcome.contains(part)), "{options}: {outcome}");
    }
}
