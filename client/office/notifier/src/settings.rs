//! The notifier's configuration file.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, anyhow, bail};
use registry_support::errors::{Place, Usage};
use registry_wording::text;
use serde::Deserialize;

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// The table of persons and their addresses.
    pub contacts: PathBuf,
    /// The folder of the queue.
    pub state: PathBuf,
    /// The file to which the metrics are written. Default: `notifier.prom` in `state`.
    metrics: Option<PathBuf>,
    /// How often every person's inbox is read, in seconds.
    #[serde(default = "default_sweep_seconds")]
    pub sweep_seconds: u32,
    pub(crate) mail: Option<Mail>,
    pub(crate) webhook: Option<Webhook>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Mail {
    pub(crate) host: String,
    pub(crate) port: u16,
    #[serde(default)]
    pub(crate) security: Security,
    /// The CA certificate of the mail server, if the system does not trust it.
    pub(crate) ca: Option<PathBuf>,
    pub(crate) from: String,
    pub(crate) user: Option<String>,
    pub(crate) password_file: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Security {
    Tls,
    #[default]
    Starttls,
    None,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Webhook {
    pub(crate) url: String,
    pub(crate) secret_file: PathBuf,
    /// The CA certificate of the gateway, if the system does not trust it.
    pub(crate) ca: Option<PathBuf>,
}

fn default_sweep_seconds() -> u32 {
    600
}

/// Reads a small text file in any encoding that Windows uses, without surrounding white space.
pub(crate) fn read_text(path: &Path) -> Result<String> {
    let bytes = std::fs::read(path).with_context(|| text!("cannot read {}", path.display()))?;
    Ok(registry_client::pem::decode(&bytes).trim_end().to_owned())
}

/// Returns whether notices to this host stay on this machine, and so need no encryption.
pub(crate) fn is_loopback(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
    host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

impl Settings {
    /// Reads the file. Its relative paths start in the file's own folder.
    pub fn read(path: &Path) -> Result<Self> {
        let text = read_text(path)?;
        let mut settings: Self = toml_edit::de::from_str(&text).map_err(|error| {
            let before = error.span().and_then(|span| text.get(..span.start));
            let line = before.map_or(1, |before| before.matches('\n').count() + 1);
            anyhow!(Usage(error.message().replace('\n', ", ")))
                .context(Place(text!("line {line} of {}", path.display())))
        })?;
        if settings.mail.is_none() && settings.webhook.is_none() {
            bail!(Usage(text!(
                "{} has neither [mail] nor [webhook]: add one of them",
                path.display()
            )));
        }
        let Self { contacts, state, metrics, mail, webhook, .. } = &mut settings;
        let of_mail = mail.iter_mut().flat_map(|it| it.ca.iter_mut().chain(&mut it.password_file));
        let of_webhook =
            webhook.iter_mut().flat_map(|it| it.ca.iter_mut().chain([&mut it.secret_file]));
        for file in [contacts, state].into_iter().chain(metrics).chain(of_mail).chain(of_webhook) {
            *file = path.with_file_name(&file);
        }
        Ok(settings)
    }

    pub fn metrics_file(&self) -> PathBuf {
        self.metrics.clone().unwrap_or_else(|| self.state.join("notifier.prom"))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<(tempfile::TempDir, Settings)> {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("notifier.toml"), text).unwrap();
        Settings::read(&folder.path().join("notifier.toml")).map(|settings| (folder, settings))
    }

    #[test]
    fn the_shipped_example_is_valid() {
        let (_, settings) =
            read(include_str!("../../../../deploy/notifier/notifier.toml")).unwrap();
        assert_eq!(settings.mail.unwrap().security, Security::Starttls);
    }

    #[test]
    fn a_relative_path_starts_beside_the_file_and_a_typing_error_names_its_line() {
        let start = "contacts = 'a.csv'\nstate = '/queue'\n";
        let webhook = "[webhook]\nurl = 'x'\nsecret_file = 's'\n";
        let (folder, settings) = read(&format!("{start}{webhook}")).unwrap();
        assert_eq!(
            (settings.contacts, settings.state),
            (folder.path().join("a.csv"), "/queue".into())
        );
        let error = read(&format!("{start}sweep = 1\n{webhook}")).unwrap_err();
        assert!(format!("{error:#}").starts_with("line 3 of "), "{error:#}");
        assert!(read(start).unwrap_err().to_string().contains("neither"));
    }
}
