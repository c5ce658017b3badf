//! Uploads the rows of a file that the registry does not have yet.

use registry_client::proto::{
    BeginFileRequest, ComplianceFile, Consistency, FileHeader, FileState, UploadFilePartRequest,
};
use registry_client::{ClientError, RegistryClient};
use registry_command_context::progress;

use super::content::Content;
use super::review;

/// Begins or continues the file with this header, and returns it once all its rows are uploaded.
///
/// Both writes are idempotent by their content, so they need no stored request id.
pub(super) async fn upload(
    client: &RegistryClient,
    header: &FileHeader,
    content: &Content,
) -> Result<ComplianceFile, ClientError> {
    let request = BeginFileRequest { request_id: String::new(), header: Some(header.clone()) };
    let (province, file_id) = (header.province, client.begin_file(request).await?.file_id);
    let current = || review::file(client.reads(), province, file_id, Consistency::Linearizable);
    let file = current().await?;
    if file.state() != FileState::Uploading {
        return Ok(file);
    }
    let bar = progress::bar("upload");
    bar.set_length(header.row_count.into());
    bar.set_position(file.uploaded_rows.into());
    let uploaded = usize::try_from(file.uploaded_rows).unwrap_or(usize::MAX);
    for (part, rows) in (file.uploaded_parts + 1..).zip(content.parts_after(uploaded)) {
        let (request_id, rows) = (String::new(), rows.to_vec());
        let count = u64::try_from(rows.len()).unwrap_or_default();
        let request = UploadFilePartRequest { request_id, province, file_id, part, rows };
        client.upload_file_part(request).await?;
        bar.inc(count);
    }
    bar.finish_and_clear();
    current().await
}
