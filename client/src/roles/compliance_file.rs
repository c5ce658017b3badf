//! Compliance files, each of which holds one step of the year for many firms of a province.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use registry_proto::registry::{
    BeginFileRequest, ComplianceFile, ComplianceReportRow, Consistency, DiscardFileRequest,
    FileReply, GetComplianceReportReply, GetComplianceReportRequest, GetFilePartReply,
    GetFilePartRequest, GetFileReply, GetFileRequest, ListFilesReply, ListFilesRequest,
    UploadFilePartRequest,
};

use crate::error::ClientError;
use crate::roles::province::ProvinceClient;
use crate::roles::reads::ReadClient;
use crate::roles::registry::RegistryClient;
use crate::transport::calls::{read_calls, write_calls};

/// The number of a file's parts that are requested concurrently.
const CONCURRENT_PARTS: usize = 4;

macro_rules! file_writes {
    ($($client:ident),+) => {$(
        impl $client {
            write_calls! { compliance_file_service:
                /// Begins a compliance file. If a file with the same header is unfinished, or was
                /// applied without a refused row, this returns that file instead.
                begin_file(BeginFileRequest) -> FileReply;
                /// Stores a file's next rows, which have no effect before the file's approval.
                upload_file_part(UploadFilePartRequest) -> FileReply;
                /// Removes a file that has not been approved.
                discard_file(DiscardFileRequest) -> FileReply;
            }
        }
    )+};
}

file_writes!(ProvinceClient, RegistryClient);

impl ReadClient {
    read_calls! { compliance_file_service:
        /// Returns a compliance file with its progress.
        get_file(GetFileRequest) -> GetFileReply;
        /// Returns one page of a province's compliance files, oldest first.
        list_files(ListFilesRequest) -> ListFilesReply;
        /// Returns the rows of one part of a compliance file. Each row has its result, or the
        /// result that it would have now.
        get_file_part(GetFilePartRequest) -> GetFilePartReply;
        /// Returns one page of the firms' holdings, allocation, surrender and arrears at the end of
        /// a date.
        get_compliance_report(GetComplianceReportRequest) -> GetComplianceReportReply;
    }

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
