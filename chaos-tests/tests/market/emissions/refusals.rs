//! The rejections of compliance files and declarations, as a caller of the client port gets them.

use anyhow::Result;
use registry_client::FirmClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    Activity, BeginFileRequest, ComplianceStep as Step, DiscardFileRequest, FileHeader, FirmRow,
    GetFilePartRequest, MonthFigures, PreviewDeclarationsRequest, UploadFilePartRequest,
};
use tonic::Code::{FailedPrecondition, NotFound};

use super::forecast::{FIRM, YEAR, apply, file, row, start};
use crate::refusal::Refusals;
use crate::scene::{HUBEI, Scene};

#[tokio::test(flavor = "multi_thread")]
async fn wrong_files_and_declarations_are_rejected_with_their_reasons() -> Result<()> {
    let scene = start("emissions-refusals").await?;
    scene.year.issue(1, "CEA-2025", 1_000).await?;
    let tonnes = |quantity_tco2e| FirmRow { quantity_tco2e, ..row(2) };
    apply(&scene, Step::PreAllocation, vec![tonnes(500)]).await?;

    // The row states less than the firm was given.
    let lower = file(Step::PreAllocation, vec![tonnes(499)]).upload(scene.year.registry()).await?;
    let (registry, province, file_id) = (scene.year.registry(), HUBEI, lower.file_id);
    let part = GetFilePartRequest { province, file_id, part: 1, ..Default::default() };
    let result = registry.reads().get_file_part(part).await?.rows.remove(0).result;
    assert_eq!(result.unwrap_or_default().refusal_reason, "ALREADY_ALLOCATED");
    let header = lower.header.clone().unwrap_or_default();
    let begin = |row_count| {
        let header = Some(FileHeader { row_count, ..header.clone() });
        registry.begin_file(BeginFileRequest { header, ..Default::default() })
    };
    let approved = scene.year.officers().carry_out("", Command::FileApproval(lower)).await;
    for row_count in 2..=8 {
        begin(row_count).await?;
    }

    let mut refusals = Refusals::begin(&scene.cluster).await?;
    let expected = (FailedPrecondition, "ROWS_REFUSED", "file_id");
    refusals.row("the approval of a refused row", approved, expected).await;
    let expected = (FailedPrecondition, "TOO_MANY_FILES", "province");
    refusals.row("a ninth open file", begin(9).await, expected).await;
    let rows = vec![row(3)];
    let part = UploadFilePartRequest { province, file_id, part: 2, rows, ..Default::default() };
    let expected = (FailedPrecondition, "FILE_STATE", "part");
    refusals.row("a part after the last", registry.upload_file_part(part).await, expected).await;
    let discard = DiscardFileRequest { province: 31, file_id, ..Default::default() };
    let expected = (NotFound, "UNKNOWN_FILE", "file_id");
    refusals.row("another province's file", registry.discard_file(discard).await, expected).await;
    declarations(&scene, &mut refusals).await?;
    refusals.end(&scene.cluster).await
}

async fn declarations(scene: &Scene, refusals: &mut Refusals) -> Result<()> {
    let firm = FirmClient::new(scene.cluster.connect_as(FIRM)?);
    let (emissions, output) = ("80000".to_owned(), "100000".to_owned());
    let activity = Some(Activity { emissions, output, ..Default::default() });
    for (name, corrects_number, expected) in [
        ("G", 0, (NotFound, "UNKNOWN_INSTALLATION", "months[0].installation")),
        ("Kiln", 1, (FailedPrecondition, "MONTH_DECLARED", "months[0].corrects_number")),
    ] {
        let (installation, activity) = (name.to_owned(), activity.clone());
        let months = vec![MonthFigures { installation, month: 1, activity, corrects_number }];
        let request =
            PreviewDeclarationsRequest { account_id: 2, year: YEAR, months, ..Default::default() };
        refusals.row(name, firm.reads().preview_declarations(request).await, expected).await;
    }
    Ok(())
}
