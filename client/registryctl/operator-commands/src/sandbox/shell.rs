//! The files with which a shell points `registryctl` at the sandbox.

use std::path::Path;

use anyhow::Result;
use registry_client::amount::format_fen;
use registry_presentation::language::{self, Language};
use registry_presentation::output;

use super::folder::{Folder, PKI, Settings};
use super::overview::Overview;
use super::{days, sample};

pub(super) const ENVIRONMENT: &str = "env.sh";
const CONTEXTS: &str = "sandbox-contexts.toml";

/// Writes the sandbox's own contexts file, and a script that selects it.
///
/// The file has no current context, so every command must say `--context sandbox`. In a shell that
/// has not read the script, such a command fails instead of reaching the user's real registry.
pub(super) fn write_files(folder: &Folder, settings: &Settings, overview: &Overview) -> Result<()> {
    let (endpoint, cluster_id) = (settings.endpoint(), &settings.cluster_id);
    let mut contexts = format!(
        r#"[contexts.sandbox]
endpoints = ["{endpoint}"]
cluster_id = "{cluster_id}"
identity = "{PKI}/auditor-1"
"#
    );
    if language::chosen() == Language::Zh {
        contexts.push_str(concat!(r#"language = "zh""#, "\n"));
    }
    folder.write(CONTEXTS, &contexts)?;

    let quoted = |path: &Path| output::word(&path.to_string_lossy());
    let programs = quoted(&std::env::current_exe()?.with_file_name(""));
    let (sandbox, trades) =
        (quoted(folder.path()), quoted(&days::trade_file(folder, overview.next_day)));
    let (day, close_date) = (overview.next_day, overview.close_date);
    let (close, maturity) = (format_fen(overview.close_fen), sample::maturity());
    let script = format!(
        r#"# Written by `registryctl sandbox` at every start.
SANDBOX={sandbox}
export REGISTRYCTL_CONFIG="$SANDBOX/{CONTEXTS}"
unset REGISTRY_ENDPOINTS REGISTRY_CLUSTER_ID REGISTRY_IDENTITY REGISTRY_CHECKER_IDENTITY
unset REGISTRY_OFFICER_IDENTITY REGISTRY_EXCHANGE_IDENTITY
unset REGISTRY_CA REGISTRY_CERT REGISTRY_KEY REGISTRY_CRL
command -v registryctl >/dev/null || PATH="$PATH":{programs}
DAY={day}
TRADES={trades}
CLOSE={close}
CLOSE_DATE={close_date}
MATURITY={maturity}
"#
    );
    folder.write(ENVIRONMENT, &(script + include_str!("approve.sh")))
}
