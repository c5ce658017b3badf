//! Posts a notice to a gateway, such as one for SMS or WeCom.
//!
//! The headers follow the Standard Webhooks specification. The signature covers the notice's id, the
//! time of the attempt and the body.

use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use data_encoding::BASE64;
use registry_support::errors::Usage;
use registry_wording::text;
use reqwest::{Certificate, Client, Url, redirect};
use ring::hmac;
use serde_json::json;

use crate::channels::Failure;
use crate::contacts::Contact;
use crate::outbox::Notice;
use crate::settings::{Webhook, is_loopback, read_text};

const POST_TIMEOUT: Duration = Duration::from_secs(20);
const SHORTEST_SECRET_BYTES: usize = 24;

pub(crate) struct Gateway {
    client: Client,
    url: Url,
    key: hmac::Key,
}

impl Gateway {
    pub(crate) fn new(webhook: &Webhook) -> Result<Self> {
        let is_safe = |url: &Url| match url.scheme() {
            "http" => url.host_str().is_some_and(is_loopback),
            scheme => scheme == "https",
        };
        let Some(url) = Url::parse(&webhook.url).ok().filter(is_safe) else {
            bail!(Usage(
                "webhook.url must begin with https://, unless the gateway is on this machine"
                    .to_owned()
            ));
        };
        let secret = read_text(&webhook.secret_file)?;
        let secret = BASE64.decode(secret.trim_start_matches("whsec_").as_bytes()).ok();
        let Some(secret) = secret.filter(|secret| secret.len() >= SHORTEST_SECRET_BYTES) else {
            bail!(Usage(text!(
                "{} must hold at least {SHORTEST_SECRET_BYTES} random bytes in Base64",
                webhook.secret_file.display()
            )));
        };
        let mut builder =
            Client::builder().timeout(POST_TIMEOUT).redirect(redirect::Policy::none());
        if let Some(path) = &webhook.ca {
            builder =
                builder.tls_certs_only(Certificate::from_pem_bundle(read_text(path)?.as_bytes())?);
        } else if url.scheme() == "http" {
            // Nothing is verified, and the system may have no CA certificates to load.
            builder = builder.tls_certs_only([]).no_proxy();
        }
        Ok(Self { client: builder.build()?, url, key: hmac::Key::new(hmac::HMAC_SHA256, &secret) })
    }

    fn signature(&self, id: &str, seconds: i64, body: &str) -> String {
        let tag = hmac::sign(&self.key, format!("{id}.{seconds}.{body}").as_bytes());
        format!("v1,{}", BASE64.encode(tag.as_ref()))
    }

    pub(crate) async fn send(
        &self,
        to: &Contact,
        notice: &Notice,
        now_ms: i64,
    ) -> Result<(), Failure> {
        let Notice { id, kind, subject, text, created_at_ms } = notice;
        let body = json!({
            "id": id,
            "kind": kind,
            "identity": to.identity,
            "phone": to.phone,
            "subject": subject,
            "text": text,
            "created_at_ms": created_at_ms,
        });
        let (body, seconds) = (body.to_string(), now_ms / 1_000);
        let request = (self.client.post(self.url.clone()))
            .header("content-type", "application/json")
            .header("webhook-id", id)
            .header("webhook-timestamp", seconds)
            .header("webhook-signature", self.signature(id, seconds, &body));
        // A gateway's URL often contains a token, which must stay out of the log.
        let sent = request.body(body).send().await.map_err(reqwest::Error::without_url);
        let status = sent.map_err(|error| Failure::OfChannel(error.into()))?.status();
        let refusal =
            || anyhow!(text!("the gateway responded with the status {}", status.as_u16()));
        match status {
            _ if status.is_success() => Ok(()),
            _ if status.is_server_error() => Err(Failure::OfChannel(refusal())),
            _ => Err(Failure::OfNotice(refusal())),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    fn gateway(url: &str, secret: &str) -> Result<Gateway> {
        let _ = registry_client::crypto_provider().install_default();
        let folder = tempfile::tempdir().unwrap();
        let secret_file = folder.path().join("secret");
        std::fs::write(&secret_file, secret).unwrap();
        Gateway::new(&Webhook { url: url.into(), secret_file, ca: None })
    }

    #[test]
    fn a_weak_secret_and_an_unencrypted_remote_gateway_are_refused() {
        let strong = format!("whsec_{}\r\n", BASE64.encode(&[7; 32]));
        assert!(gateway("http://127.0.0.1:9/", &strong).is_ok());
        for (url, secret) in
            [("http://gateway.example.cn/", &*strong), ("http://127.0.0.1:9/", "c2hvcnQ=")]
        {
            assert!(gateway(url, secret).err().unwrap().is::<Usage>(), "{url}");
        }
    }
}
