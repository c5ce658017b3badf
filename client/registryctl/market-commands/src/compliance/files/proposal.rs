//! Proposes a file's approval, so that a repeated command never makes a second open proposal.

use anyhow::Result;
use prost::Message as _;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    ComplianceFile, Consistency, ControlledCommand, FileApproval, FileState, ListProposalsRequest,
    ProposeRequest,
};
use registry_client::{ClientError, ReadClient, RegistryClient, hex, new_request_id};
use registry_command_context::proposals::display;
use registry_presentation::output::Record;
use sha2::{Digest as _, Sha256};

use super::review;

/// A proposal that waits for its checker.
pub(super) struct OpenProposal {
    pub(super) id: u64,
    pub(super) approval: FileApproval,
    content_sha256: String,
    expires_at_ms: i64,
}

impl OpenProposal {
    pub(super) fn is_for(&self, file: &ComplianceFile) -> bool {
        self.approval == approval(file)
    }

    pub(super) fn record(&self) -> Record {
        Record::default()
            .with("proposal_id", self.id)
            .with("content_sha256", self.content_sha256.as_str())
            .with("expires_at_ms", self.expires_at_ms)
    }
}

fn approval(file: &ComplianceFile) -> FileApproval {
    let ComplianceFile { file_id, header, rows_sha256, .. } = file.clone();
    FileApproval { file_id, header, rows_sha256 }
}

/// Returns the open proposals of files that the caller may see. A province sees only its own.
pub(super) async fn open_proposals(reads: &ReadClient) -> Result<Vec<OpenProposal>, ClientError> {
    let mut request = ListProposalsRequest { page_size: 100, ..Default::default() };
    let mut open = Vec::new();
    loop {
        let page = reads.list_proposals(request).await?;
        for found in page.proposals.iter().filter(|it| !it.expired) {
            if let Some(Command::FileApproval(approval)) = display::command(found) {
                let (id, expires_at_ms) = (found.proposal_id, found.expires_at_ms);
                let content_sha256 = hex(&Sha256::digest(&found.content));
                open.push(OpenProposal { id, approval, content_sha256, expires_at_ms });
            }
        }
        if page.next_after_proposal_id <= request.after_proposal_id {
            return Ok(open);
        }
        request.after_proposal_id = page.next_after_proposal_id;
    }
}

/// Returns the file's open proposal after making it if necessary, or `None` if the file has been
/// approved meanwhile.
///
/// The request id is derived from the content, so that an attempt whose outcome is unknown and its
/// repetition are one request. The registry may therefore respond with an old proposal that was
/// declined, was withdrawn or has expired. The next request id is then derived from that proposal.
pub(super) async fn propose_once(
    client: &RegistryClient,
    file: &ComplianceFile,
) -> Result<Option<OpenProposal>> {
    let command = Some(Command::FileApproval(approval(file)));
    let content = ControlledCommand { command }.encode_to_vec();
    let request = |request_id| ProposeRequest {
        request_id,
        content: content.clone().into(),
        ..Default::default()
    };
    let (reads, province) = (client.reads(), file.header.as_ref().map_or(0, |it| it.province));
    let mut ended_proposal = 0_u64;
    loop {
        let derived = Sha256::new_with_prefix(&content).chain_update(ended_proposal.to_be_bytes());
        let reply = match client.propose(request(hex(&derived.finalize()))).await {
            // The rejection may be a stored response whose cause has been removed since.
            Err(ClientError::Rejected(_)) => client.propose(request(new_request_id()?)).await?,
            reply => reply?,
        };
        if let Some(open) = open_proposals(reads).await?.into_iter().find(|it| it.is_for(file)) {
            return Ok(Some(open));
        }
        let now = review::file(reads, province, file.file_id, Consistency::Linearizable).await?;
        if now.state() != FileState::Uploaded {
            return Ok(None);
        }
        anyhow::ensure!(
            reply.proposal_id != ended_proposal,
            ClientError::Protocol("the registry does not list the new proposal".to_owned())
        );
        ended_proposal = reply.proposal_id;
    }
}
