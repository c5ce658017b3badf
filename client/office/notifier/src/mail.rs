//! Sends a notice through an SMTP server.

use std::time::Duration;

use anyhow::{Result, anyhow, bail};
use lettre::message::Mailbox;
use lettre::message::header::ContentType;
use lettre::transport::smtp::authentication::Credentials;
use lettre::transport::smtp::client::{Certificate, CertificateStore, Tls, TlsParameters};
use lettre::{Address, Message, SmtpTransport, Transport as _};
use registry_support::errors::Usage;
use registry_wording::text;

use crate::channels::Failure;
use crate::outbox::Notice;
use crate::settings::{Mail, Security, is_loopback, read_text};

const SMTP_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns whether a text is exactly one e-mail address.
pub fn is_email_address(text: &str) -> bool {
    text.parse::<Address>().is_ok()
}

#[derive(Clone)]
pub(crate) struct Mailer {
    transport: SmtpTransport,
    from: Mailbox,
}

impl Mailer {
    pub(crate) fn new(mail: &Mail) -> Result<Self> {
        let invalid = || Usage(text!("mail.from is not an e-mail address: {:?}", mail.from));
        let from = mail.from.parse().map_err(|_| invalid())?;
        let parameters = || -> Result<TlsParameters> {
            let mut builder = TlsParameters::builder(mail.host.clone());
            if let Some(path) = &mail.ca {
                let ca = Certificate::from_pem(read_text(path)?.as_bytes())?;
                builder =
                    builder.certificate_store(CertificateStore::None).add_root_certificate(ca);
            }
            Ok(builder.build_rustls()?)
        };
        let tls = match mail.security {
            Security::Tls => Tls::Wrapper(parameters()?),
            Security::Starttls => Tls::Required(parameters()?),
            Security::None if is_loopback(&mail.host) => Tls::None,
            Security::None => bail!(Usage(
                "mail.security can be none only for a server on this machine: use starttls or tls"
                    .to_owned()
            )),
        };
        let builder = SmtpTransport::builder_dangerous(&mail.host).port(mail.port).tls(tls);
        let builder = match (&mail.user, &mail.password_file) {
            (Some(user), Some(file)) => {
                builder.credentials(Credentials::new(user.clone(), read_text(file)?))
            }
            (None, None) => builder,
            _ => bail!(Usage("give both mail.user and mail.password_file, or neither".to_owned())),
        };
        Ok(Self { transport: builder.timeout(Some(SMTP_TIMEOUT)).build(), from })
    }

    /// Builds a plain-text message. No user's text appears in a header.
    fn message(&self, to: &str, notice: &Notice) -> Result<Message> {
        let message = Message::builder()
            .message_id(Some(format!("<{}@{}>", notice.id, self.from.email.domain())))
            .from(self.from.clone())
            .to(Mailbox::new(None, to.parse()?))
            .subject(&notice.subject)
            .header(ContentType::TEXT_PLAIN);
        Ok(message.body(notice.text.clone())?)
    }

    pub(crate) async fn send(&self, to: &str, notice: &Notice) -> Result<(), Failure> {
        let message = self.message(to, notice).map_err(Failure::OfNotice)?;
        let transport = self.transport.clone();
        match tokio::task::spawn_blocking(move || transport.send(&message)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) if error.status().is_some() => Err(Failure::OfNotice(error.into())),
            Ok(Err(error)) => Err(Failure::OfChannel(error.into())),
            Err(error) => Err(Failure::OfChannel(anyhow!(error))),
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "a test stops at the first surprise")]
mod tests {
    use super::*;

    fn mail(host: &str) -> Mail {
        let (host, from) = (host.to_owned(), "登记 <notices@example.cn>".to_owned());
        Mail {
            host,
            port: 25,
            security: Security::None,
            ca: None,
            from,
            user: None,
            password_file: None,
        }
    }

    #[test]
    fn a_users_text_cannot_add_a_header() {
        let text = "李\r\nBcc: thief@example.cn\r\n.\r\n<b>".to_owned();
        let notice = Notice {
            id: "ab".into(),
            kind: String::new(),
            subject: "追加担保".into(),
            text,
            created_at_ms: 0,
        };
        let mailer = Mailer::new(&mail("127.0.0.1")).unwrap();
        let message = mailer.message("li@example.cn", &notice).unwrap();
        let headers = message.headers().to_string();
        assert!(headers.contains("Message-ID: <ab@example.cn>") && headers.contains("text/plain"));
        assert!(!headers.contains("thief") && message.envelope().to().len() == 1, "{headers}");
        assert!(mailer.message("li@example.cn\r\nBcc: thief@example.cn", &notice).is_err());
    }

    #[test]
    fn notices_do_not_leave_the_machine_unencrypted() {
        let error = Mailer::new(&mail("mail.example.cn")).err().unwrap();
        assert!(error.to_string().contains("starttls"), "{error}");
    }
}
