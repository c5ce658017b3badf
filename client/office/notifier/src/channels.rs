//! Delivers the waiting notices. A notice that fails stays in the queue, and is tried again.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Error, Result};
use registry_support::clock::now_ms;
use registry_wording::text;

use crate::contacts::Contact;
use crate::mail::Mailer;
use crate::outbox::{Channel, Notice, Outbox};
use crate::settings::Settings;
use crate::webhook::Gateway;

/// The delay after a first failure. It doubles with each further failure.
const FIRST_RETRY_DELAY_MS: i64 = 2_000;
const LONGEST_RETRY_DELAY_MS: i64 = 300_000;

/// Why a notice was not delivered.
pub(crate) enum Failure {
    /// The server refused this notice, for example because the mailbox does not exist.
    OfNotice(Error),
    /// The server cannot be used, so no other notice is tried either.
    OfChannel(Error),
}

/// A channel with the person whose delivery failed, or `None` if the whole channel failed.
type Scope = (Channel, Option<String>);

pub struct Channels {
    mailer: Option<Mailer>,
    gateway: Option<Gateway>,
    /// The time of the next attempt and the last delay, after a failure.
    retries: BTreeMap<Scope, (i64, i64)>,
}

impl Channels {
    pub fn new(settings: &Settings) -> Result<Self> {
        // An error means that a provider is already installed.
        let _ = registry_client::crypto_provider().install_default();
        Ok(Self {
            mailer: settings.mail.as_ref().map(Mailer::new).transpose()?,
            gateway: settings.webhook.as_ref().map(Gateway::new).transpose()?,
            retries: BTreeMap::new(),
        })
    }

    /// Returns the channels that can reach a person.
    pub fn of(&self, contact: &Contact) -> BTreeSet<Channel> {
        let mail = (self.mailer.is_some() && !contact.email.is_empty()).then_some(Channel::Mail);
        let webhook =
            (self.gateway.is_some() && !contact.phone.is_empty()).then_some(Channel::Webhook);
        mail.into_iter().chain(webhook).collect()
    }

    /// Tries each waiting notice whose retry is due. Returns the number of deliveries, and a sentence
    /// for each failure. A notice is dropped if its person no longer has an address for the channel.
    pub async fn deliver(
        &mut self,
        outbox: &mut Outbox,
        contacts: &BTreeMap<String, Contact>,
    ) -> Result<(u64, Vec<String>)> {
        let attempts = outbox.waiting().flat_map(|(identity, notice, channels)| {
            channels.iter().map(move |channel| (identity.to_owned(), notice.clone(), *channel))
        });
        let (mut delivered, mut failures) = (0, Vec::new());
        for (identity, notice, channel) in attempts.collect::<Vec<_>>() {
            let Some(contact) = contacts.get(&identity).filter(|it| self.of(it).contains(&channel))
            else {
                outbox.sent(&identity, &notice.id, channel)?;
                continue;
            };
            let [whole, own]: [Scope; 2] = [(channel, None), (channel, Some(identity.clone()))];
            if [&whole, &own]
                .iter()
                .any(|it| self.retries.get(it).is_some_and(|(at, _)| now_ms() < *at))
            {
                continue;
            }
            let (scope, error) = match self.send(channel, contact, &notice).await {
                Err(Failure::OfNotice(error)) => (own, error),
                Err(Failure::OfChannel(error)) => (whole, error),
                Ok(()) => {
                    self.retries.retain(|scope, _| ![&whole, &own].contains(&scope));
                    outbox.sent(&identity, &notice.id, channel)?;
                    delivered += 1;
                    continue;
                }
            };
            let last = self.retries.get(&scope).map_or(0, |(_, delay)| *delay);
            let delay = (2 * last).clamp(FIRST_RETRY_DELAY_MS, LONGEST_RETRY_DELAY_MS);
            self.retries.insert(scope, (now_ms() + delay, delay));
            failures.push(text!("notice {} to {identity} still waits: {error:#}", notice.id));
        }
        Ok((delivered, failures))
    }

    async fn send(
        &self,
        channel: Channel,
        contact: &Contact,
        notice: &Notice,
    ) -> Result<(), Failure> {
        match (channel, &self.mailer, &self.gateway) {
            (Channel::Mail, Some(mailer), _) => mailer.send(&contact.email, notice).await,
            (Channel::Webhook, _, Some(gateway)) => gateway.send(contact, notice, now_ms()).await,
            _ => Ok(()),
        }
    }
}
