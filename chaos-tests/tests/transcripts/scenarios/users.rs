//! Resolves the users that a scenario names, and issues their TLS certificates.

use anyhow::Context as _;
use registry_chaos_tests::cluster::Cluster;
use registry_client::Identity;
use registry_pki as pki;
use registry_pki::Role;

/// The user who runs a command, and the user who approves the resulting proposal.
pub(super) struct Actors {
    pub(super) user: String,
    pub(super) checker: Option<String>,
}

impl Actors {
    /// Resolves `USER`, `MAKER+CHECKER` or `officers`.
    pub(super) fn resolve(cluster: &Cluster, text: &str) -> anyhow::Result<Self> {
        let (user, checker) = match text.split_once('+') {
            Some((maker, checker)) => (maker, Some(checker)),
            None if text == "officers" => ("officer", Some("checker")),
            None => (text, None),
        };
        let checker = checker.map(|checker| certify(cluster, checker)).transpose()?;
        Ok(Self { user: certify(cluster, user)?, checker })
    }
}

/// Returns a user's full name, and issues a certificate unless the user already has one.
fn certify(cluster: &Cluster, user: &str) -> anyhow::Result<String> {
    let user = match user {
        "officer" => "registry-officer-1",
        "checker" => "registry-officer-2",
        _ => user,
    };
    let directory = cluster.plan().pki_dir();
    let [_, certificate, _] = Identity::files_in_pki(&directory, user);
    if user != "-" && !certificate.exists() {
        let (role, name) = user.split_once('-').with_context(|| format!("unknown user {user}"))?;
        let known = Role::ALL.into_iter().find(|it| it.as_str() == role).with_context(|| {
            format!("unknown role {role}: use one of {}", Role::ALL.map(Role::as_str).join(", "))
        })?;
        pki::issue_user(&directory, known, name)?;
    }
    Ok(user.to_owned())
}
