//! The client for repos (repurchase agreements).

use registry_proto::registry::{
    AcceptRepoRequest, DeclineRepoRequest, ProposeRepoRequest, RepoReply, ReturnRepoRequest,
};

use crate::roles::reads::ReadClient;
use crate::transport::calls::{role_client, write_calls};
use crate::transport::connect::Connector;

/// Client for repos, used with a firm's identity. The exchange and registry officers use it with
/// their own identities to request a return leg.
#[derive(Clone, Debug)]
pub struct RepoClient {
    connector: Connector,
    reads: ReadClient,
}

role_client!(RepoClient);

impl RepoClient {
    write_calls! { repo_service:
        /// Offers a repo, as the seller.
        propose_repo(ProposeRepoRequest) -> RepoReply;
        /// Accepts a repo, as the buyer. The opening leg settles immediately, exchanging allowances
        /// for money.
        accept_repo(AcceptRepoRequest) -> RepoReply;
        /// Declines or withdraws a repo offer before the opening leg.
        decline_repo(DeclineRepoRequest) -> RepoReply;
        /// Requests settlement of the return leg once it is due.
        return_repo(ReturnRepoRequest) -> RepoReply;
    }
}
