//! Uploads and applies small compliance files through the client library.

use std::time::Duration;

use anyhow::Context as _;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    BeginFileRequest, ComplianceStep, FileApproval, FileHeader, FileState, FirmRow, GetFileRequest,
    UploadFilePartRequest,
};
use registry_client::{RegistryClient, TwoOfficers};
use sha2::{Digest as _, Sha256};

use crate::wait::eventually;

const APPLY_TIMEOUT: Duration = Duration::from_secs(60);

/// A compliance file whose rows fit into one part.
#[derive(Clone, Debug)]
pub struct SmallFile {
    /// The province's code.
    pub province: u32,
    /// The step of the compliance year.
    pub step: ComplianceStep,
    /// The compliance year.
    pub year: u32,
    /// The rows, in any order.
    pub rows: Vec<FirmRow>,
}

impl SmallFile {
    /// Uploads the file, and returns the command that would apply it.
    ///
    /// # Errors
    /// Fails if the registry refuses the upload.
    pub async fn upload(self, registry: &RegistryClient) -> anyhow::Result<FileApproval> {
        let Self { province, step, year, mut rows } = self;
        rows.sort_by(|one, other| one.uscc.cmp(&other.uscc));
        let header = Some(FileHeader {
            province,
            step: step.into(),
            year,
            document: format!("decision {year}"),
            file_sha256: Sha256::digest(format!("{rows:?}")).to_vec().into(),
            row_count: u32::try_from(rows.len())?,
        });
        let begin = BeginFileRequest { header: header.clone(), ..Default::default() };
        let file_id = registry.begin_file(begin).await?.file_id;
        let part = UploadFilePartRequest { province, file_id, part: 1, rows, ..Default::default() };
        registry.upload_file_part(part).await?;
        let request = GetFileRequest { province, file_id, ..Default::default() };
        let file = registry.reads().get_file(request).await?.file.context("the file is missing")?;
        Ok(FileApproval { file_id, header, rows_sha256: file.rows_sha256 })
    }

    /// Uploads and approves the file, and waits until it is applied.
    ///
    /// # Errors
    /// Fails if the registry refuses the file, or does not apply it within a minute.
    pub async fn apply(self, officers: &TwoOfficers) -> anyhow::Result<()> {
        let (province, registry) = (self.province, officers.maker());
        let approval = self.upload(registry).await?;
        let request = GetFileRequest { province, file_id: approval.file_id, ..Default::default() };
        officers.carry_out("", Command::FileApproval(approval)).await?;
        eventually("the file is applied", APPLY_TIMEOUT, || async {
            let file = registry.reads().get_file(request).await?.file;
            Ok((file.unwrap_or_default().state() == FileState::Applied).then_some(()))
        })
        .await
    }
}
