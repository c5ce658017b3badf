//! The second part of act three: the compliance years 2023, 2024 and 2025, each before its real
//! deadline.
//!
//! Ledger time never decreases, so these years run on a separate cluster of three nodes. The nodes
//! start in December 2024, and are restarted with later clocks. All parameters except `ccer-bridge`
//! keep their defaults.

mod carry_over;
mod reductions;
mod stage;

use anyhow::{Context as _, ensure};
use registry_chaos_tests::ccer::item;
use registry_chaos_tests::year::YearEnd;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    AskHelpRequest, ComplianceDocumentKind, EntrustedSurrender, GetComplianceDocumentRequest,
    GiveHelpRequest, approve_reply,
};

use self::reductions::Reductions;
use self::stage::{FIRMS, FROZEN, HELPED, HUBEI, LATE, OFFSETTING, SAVING, Stage, TRADER, refused};
use crate::console::{Console, grouped};
use crate::run::Settings;
use crate::year_end::audit;

/// Each firm's annual emissions, which are the same in every year.
const EMITTED_TCO2E: [(u64, i64); 5] = [
    (OFFSETTING, 1_234_567),
    (FROZEN, 1_000_000),
    (HELPED, 1_000_000),
    (LATE, 500_000),
    (SAVING, 100_000),
];
/// 5% of the offsetting firm's emissions, rounded down. `ALLOWANCES_TCO2E` is the remainder.
const REDUCTIONS_TCO2E: i64 = 61_728;
const ALLOWANCES_TCO2E: i64 = 1_172_839;
const ARREARS_TCO2E: i64 = 1_000;
const HELP_TCO2E: i64 = 200_000;
const OLD_ITEM_TCO2E: i64 = 70_000;

pub(crate) async fn act(console: &mut Console, settings: &Settings) -> anyhow::Result<()> {
    console.heading(
        "Act three continues on a separate three-node cluster. 16 December 2024: compliance \
         year 2023",
    );
    let mut stage = Box::pin(Stage::set(&settings.work_dir.join("years"), "2024-12-16")).await?;
    let played = Box::pin(play(console, &mut stage, settings.seed)).await;
    stage.cluster.with_logs(played)?;
    stage.cluster.stop_all().await
}

async fn play(console: &mut Console, stage: &mut Stage, seed: u64) -> anyhow::Result<()> {
    let mut reductions = Reductions::open(stage, seed).await?;
    let (freeze_id, old_offset) = Box::pin(year_2023(console, stage, &mut reductions)).await?;

    console.heading("31 December 2025: compliance year 2024, and arrears from 2023");
    stage.move_to("2025-12-31").await?;
    stage.lift(freeze_id).await?;
    Box::pin(arrears(console, stage)).await?;
    let year = verified(stage, 2024).await?;
    Box::pin(offsets_of_2024(console, &year, stage, &mut reductions, old_offset)).await?;
    let freeze_id = Box::pin(help(console, &year, stage)).await?;
    for firm in [FROZEN, LATE] {
        comply(&year, firm, emitted(firm)).await?;
    }
    let saved = Box::pin(carry_over::before_the_cut_off(stage, &year)).await?;
    standing(console, &year, Some((SAVING, carry_over::APPLIED_TCO2E))).await?;

    console.heading("16 March 2026: carry-over into 2025");
    stage.move_to("2026-03-16").await?;
    stage.lift(freeze_id).await?;
    let carried_tco2e = Box::pin(carry_over::into_2025(console, stage, &year, saved)).await?;

    console.heading("15 December 2026: compliance year 2025");
    stage.move_to("2026-12-15").await?;
    Box::pin(year_2025(console, stage, &mut reductions, carried_tco2e)).await?;
    reductions.compare_books(console, stage).await?;
    audit(console, stage.year.registry().reads()).await
}

/// Runs the compliance year 2023. Returns the ids of the court freeze and of the partly used
/// offset.
async fn year_2023(
    console: &Console,
    stage: &Stage,
    reductions: &mut Reductions,
) -> anyhow::Result<(u64, u64)> {
    let year = verified(stage, 2023).await?;
    for firm in [HELPED, SAVING] {
        comply(&year, firm, emitted(firm)).await?;
    }
    comply(&year, OFFSETTING, ALLOWANCES_TCO2E).await?;

    let freeze_id = stage.freeze(Target::AccountId(FROZEN)).await?;
    let why = refused(year.apply(FROZEN, "CEA-2023", 1).await, "ACCOUNT_FROZEN")?;
    console.say(&format!(
        "  a court freezes the account of {}, so its surrender is rejected: {why}",
        name(FROZEN)
    ));
    entrust(console, &year, FROZEN, 1_200_000, [200_000, 0]).await?;

    comply(&year, LATE, emitted(LATE) - ARREARS_TCO2E).await?;
    year.true_up(HUBEI, LATE, "CEA-2024", ARREARS_TCO2E).await?;
    let why = refused(year.apply(LATE, "CEA-2024", ARREARS_TCO2E).await, "VINTAGE_NOT_ALLOWED")?;
    console.say(&format!(
        "  {} tries to cover its shortfall with 2024 allowances, and is rejected: {why}",
        name(LATE)
    ));

    let old = item("CCER-2016-1", OFFSETTING, "2016-05-10", OLD_ITEM_TCO2E);
    let offset = reductions.bring(console, old).await?;
    let too_much = year.apply_offset(OFFSETTING, offset, REDUCTIONS_TCO2E + 1).await;
    let why = refused(too_much, "CCER_SHARE")?;
    console.say(&format!(
        "  it tries to offset one tonne more than the 5% cap, and is rejected: {why}"
    ));
    reductions.surrender(console, &year, offset, REDUCTIONS_TCO2E).await?;
    standing(console, &year, Some((LATE, ARREARS_TCO2E))).await?;
    Ok((freeze_id, offset))
}

/// Pays the arrears of 2023 with the 2024 allowances that were rejected before the deadline.
async fn arrears(console: &Console, stage: &Stage) -> anyhow::Result<()> {
    let year = stage.year.of_year(2023);
    let owed = year.obligation(LATE).await?;
    ensure!(owed.deadline_passed && owed.shortfall_tco2e == ARREARS_TCO2E, "{owed:?}");
    year.surrender(HUBEI, LATE, "CEA-2024", ARREARS_TCO2E).await?;
    let request = GetComplianceDocumentRequest {
        account_id: LATE,
        year: year.year(),
        kind: ComplianceDocumentKind::Certificate.into(),
        ..Default::default()
    };
    let certificate = year.registry().reads().get_compliance_document(request).await?.statement;
    let in_time_tco2e =
        certificate.context("the compliance certificate contains no statement")?.in_time_tco2e;
    ensure!(
        in_time_tco2e == emitted(LATE) - ARREARS_TCO2E,
        "unexpected quantity surrendered on time: {in_time_tco2e} t"
    );
    console.say(&format!(
        "  {} pays arrears of {} t with 2024 allowances; its compliance certificate shows {} t \
         surrendered on time",
        name(LATE),
        grouped(owed.shortfall_tco2e),
        grouped(in_time_tco2e)
    ));
    Ok(())
}

async fn offsets_of_2024(
    console: &Console,
    year: &YearEnd,
    stage: &Stage,
    reductions: &mut Reductions,
    old_offset: u64,
) -> anyhow::Result<()> {
    comply(year, OFFSETTING, ALLOWANCES_TCO2E).await?;
    let left_tco2e = OLD_ITEM_TCO2E - REDUCTIONS_TCO2E;
    let too_old = year.apply_offset(OFFSETTING, old_offset, left_tco2e).await;
    let why = refused(too_old, "OFFSET_NOT_ELIGIBLE")?;
    let released_tco2e = reductions.give_back(stage, old_offset, left_tco2e).await?;
    console.say(&format!(
        "  CCER from 2016 are no longer eligible ({why}), so {} returns its remaining {} t to \
         the CCER registry",
        name(OFFSETTING),
        grouped(released_tco2e)
    ));
    let doubted = item("CCER-2025-1", OFFSETTING, "2025-03-06", 20_000);
    reductions.be_refused(console, year, doubted).await?;
    let good = item("CCER-2025-2", OFFSETTING, "2025-03-06", REDUCTIONS_TCO2E);
    let offset = reductions.bring(console, good).await?;
    reductions.surrender(console, year, offset, REDUCTIONS_TCO2E).await
}

/// Has another holder surrender allowances for a frozen firm. Returns the id of the court freeze.
async fn help(console: &Console, year: &YearEnd, stage: &Stage) -> anyhow::Result<u64> {
    let freeze_id = stage.freeze(Target::AccountId(HELPED)).await?;
    console.say(&format!("  a court freezes the account of {}", name(HELPED)));
    entrust(console, year, HELPED, 800_000, [0, HELP_TCO2E]).await?;
    year.issue(TRADER, "CEA-2024", HELP_TCO2E).await?;
    let ask = AskHelpRequest {
        account_id: HELPED,
        helper_account_id: TRADER,
        year: year.year(),
        instrument: "CEA-2024".to_owned(),
        quantity_tco2e: HELP_TCO2E,
        ..Default::default()
    };
    let asked = stage.firm(HELPED)?.ask_help(ask).await?.surrender;
    let surrender_id = asked.context("the response contains no surrender")?.surrender_id;
    let give = GiveHelpRequest { account_id: TRADER, surrender_id, ..Default::default() };
    crate::controls::grant_limits(&stage.cluster, TRADER).await?;
    stage.firm(TRADER)?.give_help(give).await?;
    let done = year.approve(HUBEI, surrender_id).await?;
    ensure!((done.helper_account_id, done.quantity_tco2e) == (TRADER, HELP_TCO2E), "{done:?}");
    console.say(&format!(
        "  {} surrenders {} t on the firm's behalf; these allowances never enter the frozen \
         account",
        name(done.helper_account_id),
        grouped(done.quantity_tco2e)
    ));
    Ok(freeze_id)
}

async fn year_2025(
    console: &Console,
    stage: &Stage,
    reductions: &mut Reductions,
    carried_tco2e: i64,
) -> anyhow::Result<()> {
    let year = verified(stage, 2025).await?;
    let why = refused(year.apply(FROZEN, "CEA-2023", 1).await, "VINTAGE_NOT_ALLOWED")?;
    console.say(&format!(
        "  {} tries to surrender 2023 allowances that it did not carry over, and is rejected: \
         {why}",
        name(FROZEN)
    ));
    for firm in [FROZEN, HELPED, LATE] {
        comply(&year, firm, emitted(firm)).await?;
    }
    year.true_up(HUBEI, SAVING, "CEA-2025", emitted(SAVING) - carried_tco2e).await?;
    year.surrender(HUBEI, SAVING, "CEA-2025", emitted(SAVING)).await?;
    console.say(&format!(
        "  {} surrenders the {} t that it carried over, together with its new allocation",
        name(SAVING),
        grouped(carried_tco2e)
    ));
    comply(&year, OFFSETTING, ALLOWANCES_TCO2E).await?;
    let good = item("CCER-2026-1", OFFSETTING, "2026-04-20", REDUCTIONS_TCO2E);
    let offset = reductions.bring(console, good).await?;
    reductions.surrender(console, &year, offset, REDUCTIONS_TCO2E).await?;
    standing(console, &year, None).await
}

fn emitted(firm: u64) -> i64 {
    EMITTED_TCO2E.iter().find(|(of, _)| *of == firm).map_or(0, |(_, tonnes)| *tonnes)
}

fn name(firm: u64) -> &'static str {
    FIRMS.iter().find(|(of, ..)| *of == firm).map_or("", |(_, name, _)| name)
}

/// Records every firm's verified emissions for `year`, and returns the helper for that year.
async fn verified(stage: &Stage, year: u32) -> anyhow::Result<YearEnd> {
    let year = stage.year.of_year(year);
    for (firm, tonnes) in EMITTED_TCO2E {
        year.verify_emissions(HUBEI, firm, tonnes).await?;
    }
    Ok(year)
}

/// Allocates allowances of the year's vintage to a firm, and surrenders them.
async fn comply(year: &YearEnd, firm: u64, quantity_tco2e: i64) -> anyhow::Result<()> {
    let vintage = format!("CEA-{}", year.year());
    year.true_up(HUBEI, firm, &vintage, quantity_tco2e).await?;
    year.surrender(HUBEI, firm, &vintage, quantity_tco2e).await
}

/// Surrenders a firm's withheld allocation from the province's account. `expected` is the surplus
/// that the firm receives, and its remaining shortfall.
async fn entrust(
    console: &Console,
    year: &YearEnd,
    firm: u64,
    withheld_tco2e: i64,
    expected: [i64; 2],
) -> anyhow::Result<()> {
    let order = EntrustedSurrender {
        province: HUBEI,
        account_id: firm,
        year: year.year(),
        instrument: format!("CEA-{}", year.year()),
        quantity_tco2e: withheld_tco2e,
        document: "withheld allocation".to_owned(),
    };
    let approved = year.officers().carry_out("", Command::EntrustedSurrender(order)).await?.result;
    let Some(approve_reply::Result::Entrusted(done)) = approved else {
        anyhow::bail!("unexpected response to an entrusted surrender: {approved:?}");
    };
    ensure!([done.surplus_tco2e, done.shortfall_tco2e] == expected, "{done:?}");
    let surrendered_tco2e = done.surrender.unwrap_or_default().quantity_tco2e;
    ensure!(surrendered_tco2e + done.surplus_tco2e == withheld_tco2e, "{surrendered_tco2e} t");
    console.say(&format!(
        "  the registry surrenders {} t of the firm's withheld allocation; the firm receives {} \
         t and still owes {} t",
        grouped(surrendered_tco2e),
        grouped(done.surplus_tco2e),
        grouped(done.shortfall_tco2e)
    ));
    Ok(())
}

/// Checks and prints each firm's obligation before the deadline. `short` is the only firm that has
/// not fully complied, if any, with its shortfall.
async fn standing(
    console: &Console,
    year: &YearEnd,
    short: Option<(u64, i64)>,
) -> anyhow::Result<()> {
    let mut rows = Vec::new();
    for (firm, emitted_tco2e) in EMITTED_TCO2E {
        let line = year.obligation(firm).await?;
        let reductions = if firm == OFFSETTING { REDUCTIONS_TCO2E } else { 0 };
        let missing = short.filter(|(of, _)| *of == firm).map_or(0, |(_, tonnes)| tonnes);
        let expected = [emitted_tco2e, emitted_tco2e - reductions - missing, reductions, missing];
        let found = [
            line.obligation_tco2e,
            line.surrendered_allowances_tco2e,
            line.surrendered_reductions_tco2e,
            line.shortfall_tco2e,
        ];
        ensure!(
            found == expected,
            "{} has the figures {found:?}, but {expected:?} were expected",
            name(firm)
        );
        let deadline = format!("{}-12-31", year.year() + 1);
        ensure!(line.deadline_date == deadline && !line.deadline_passed, "{line:?}");
        let row = [name(firm).to_owned(), line.deadline_date];
        rows.push(row.into_iter().chain(found.map(grouped)).collect());
    }
    let title = format!("year {}", year.year());
    console.table(
        &[&title, "deadline", "obligation t", "allowances t", "CCER t", "shortfall t"],
        rows,
    );
    Ok(())
}
