//! Errors from asking every node for its status.

use registry_client::{ClientError, NodeStatus};
use registry_cluster::health::most_specific_error;

/// Returns an error if no node responded. It has the kind of the most specific error and, for
/// connection errors, lists the cause at every endpoint.
pub fn error_if_all_unreachable(nodes: &[NodeStatus]) -> Option<anyhow::Error> {
    let specific = most_specific_error(nodes)?;
    if nodes.iter().any(|node| node.status.is_ok()) {
        return None;
    }
    let each = nodes.iter().filter_map(|node| Some((node, node.status.as_ref().err()?)));
    let told = each.map(|(node, error)| match error {
        ClientError::Unavailable { cause, .. } => format!("{}: {cause}", node.endpoint),
        other => format!("{}: {other}", node.endpoint),
    });
    let cause = told.collect::<Vec<String>>().join("; ");
    let error = match specific {
        ClientError::Setup(_) => ClientError::Setup(cause),
        ClientError::Unavailable { call, write, .. } => {
            ClientError::Unavailable { call, write: *write, cause }
        }
        other => other.clone(),
    };
    Some(error.into())
}
