//! A province that sends compliance files. Every approved file must be applied, even if the leader
//! that approved it is lost.

use registry_client::ProvinceClient;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ComplianceFile, ComplianceStep, Consistency, FileState, FirmRow};
use sha2::{Digest as _, Sha256};
use tokio::time::sleep;

use super::officers::Officers;
use super::{Caller, Desk, INTERVAL, PROVINCE};
use crate::check::Broken;
use crate::message::message;

pub(super) struct Province {
    client: ProvinceClient,
    calls: Caller,
}

impl Province {
    pub(super) fn new(desk: &Desk) -> anyhow::Result<Self> {
        let connector = desk.cluster(&format!("province-{PROVINCE}"))?.connector()?;
        let calls = desk.caller(format!("province/{PROVINCE}"));
        Ok(Self { client: ProvinceClient::new(connector), calls })
    }

    /// Uploads a file of one row, and returns its id.
    pub(super) async fn upload(
        &self,
        id: &str,
        step: ComplianceStep,
        year: u32,
        row: FirmRow,
    ) -> anyhow::Result<u64> {
        let header = message!(FileHeader {
            province: PROVINCE,
            step: step,
            year: year,
            document: id,
            file_sha256: Sha256::digest(id).to_vec(),
            row_count: 1_u32
        });
        let begin = async |id: String| {
            let request = message!(BeginFileRequest { request_id: id, header: header.clone() });
            self.client.begin_file(request).await
        };
        let file = self.calls.insist("BeginFile", &format!("{id}:begin"), begin).await?.file_id;
        let upload = async |id: String| {
            let request = message!(UploadFilePartRequest {
                request_id: id,
                province: PROVINCE,
                file_id: file,
                part: 1_u32,
                rows: [row.clone()]
            });
            self.client.upload_file_part(request).await
        };
        self.calls.insist("UploadFilePart", &format!("{id}:upload"), upload).await?;
        Ok(file)
    }

    pub(super) async fn discard(&self, file: u64) -> anyhow::Result<()> {
        let discard = async |id: String| {
            let request =
                message!(DiscardFileRequest { request_id: id, province: PROVINCE, file_id: file });
            self.client.discard_file(request).await
        };
        self.calls.insist("DiscardFile", &format!("discard-{file}"), discard).await.map(drop)
    }

    /// Has a file approved, and waits until the leader has applied it. If the approval fails, this
    /// discards the file and returns false.
    ///
    /// The rows must be valid. A node refuses invalid rows before the approval reaches the log,
    /// where the checker looks for every rejection.
    pub(super) async fn apply(&self, officers: &Officers, file: u64) -> anyhow::Result<bool> {
        let ComplianceFile { header, rows_sha256: hash, .. } = self.read(file).await?;
        let approval = message!(FileApproval { file_id: file, header: header, rows_sha256: hash });
        let (id, command) = (format!("file-{file}"), Command::FileApproval(approval));
        if officers.carry_out("FileApproval", &id, command).await.is_none() {
            return self.discard(file).await.map(|()| false);
        }
        loop {
            let found = self.read(file).await?;
            if found.state() == FileState::Applied {
                return Ok(found.refused_rows == 0);
            }
            Broken::Lost.unless(found.state() == FileState::Applying, || {
                format!("file {file} was approved, and a later read found {found:?}")
            })?;
            sleep(5 * INTERVAL).await;
        }
    }

    async fn read(&self, file: u64) -> anyhow::Result<ComplianceFile> {
        loop {
            let request = message!(GetFileRequest {
                province: PROVINCE,
                file_id: file,
                consistency: Consistency::Linearizable
            });
            match self.client.reads().get_file(request).await {
                Ok(reply) => return Ok(reply.file.unwrap_or_default()),
                Err(error) => Broken::Lost
                    .unless(!error.is_rejected_with("UNKNOWN_FILE"), || {
                        format!("file {file} was uploaded, and is now unknown")
                    })?,
            }
            sleep(INTERVAL).await;
        }
    }
}
