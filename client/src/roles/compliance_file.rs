//! Compliance files, each of which holds one step of the year for many firms of a province.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_proto::registry::{
    ComplianceFile, ComplianceReportRow, Consistency, GetComplianceReportRequest, GetFilePartReply,
    GetFilePartRequest, ListFilesRequest,
};

use crate::error::ClientError;
use crate::roles::reads::ReadClient;

/// The number of a file's parts that are requested concurrently.
const CONCURRENT_PARTS: usize = 4;

impl ReadClient {
    /// Fetches all compliance files of a province, oldest first.
    ///
    /// # Errors
    /// Same as [`ReadClient::list_files`].
    pub async fn all_files(
        &self,
        province: u32,
        consistency: Consistency,
    ) -> Result<Vec<ComplianceFile>, ClientError> {
        let consistency = consistency.into();
        let mut request =
            ListFilesRequest { province, after_file_id: 0, page_size: 1_000, consistency };
        let mut files = Vec::new();
        loop {
            let page = self.list_files(request).await?;
            files.extend(page.files);
            if page.next_after_file_id <= request.after_file_id {
                return Ok(files);
            }
            request.after_file_id = page.next_after_file_id;
        }
    }

    /// Fetches the uploaded parts of a compliance file, in order.
    ///
    /// # Errors
    /// Same as [`ReadClient::get_file_part`].
    pub async fn all_file_parts(
        &self,
        file: &ComplianceFile,
        consistency: Consistency,
    ) -> Result<Vec<GetFilePartReply>, ClientError> {
        let province = file.header.as_ref().map_or(0, |header| header.province);
        let (file_id, consistency) = (file.file_id, consistency.into());
        let fetch =
            |part| self.get_file_part(GetFilePartRequest { province, file_id, part, consistency });
        stream::iter(1..=file.uploaded_parts)
            .map(fetch)
            .buffered(CONCURRENT_PARTS)
            .try_collect()
            .await
    }

    /// Fetches the compliance report from the request's cursor to its last page.
    ///
    /// # Errors
    /// Same as [`ReadClient::get_compliance_report`].
    pub async fn whole_compliance_report(
        &self,
        mut request: GetComplianceReportRequest,
    ) -> Result<Vec<ComplianceReportRow>, ClientError> {
        let mut rows = Vec::new();
        loop {
            let page = self.get_compliance_report(request.clone()).await?;
            rows.extend(page.rows);
            if page.next_after_account_id <= request.after_account_id {
                return Ok(rows);
            }
            request.after_account_id = page.next_after_account_id;
        }
    }
}
