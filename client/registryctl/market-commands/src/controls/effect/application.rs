//! The effects of accepting the application of an existing participant.

use registry_client::proto::{ApplicationApproval, ListPersonsRequest};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::EffectLookup;

impl EffectLookup<'_> {
    pub(super) async fn application(&self, order: &ApplicationApproval) -> Effects {
        let ApplicationApproval { participant, person, tls_key_sha256, .. } = order;
        let mut effects = match participant.strip_prefix("firm/").and_then(|it| it.parse().ok()) {
            Some(account) => self.concerns(account).await?,
            None => Vec::new(),
        };
        if participant.is_empty() || person.is_empty() {
            return Ok(effects);
        }
        let request = ListPersonsRequest { participant: participant.clone(), ..Default::default() };
        let (identity, listed) =
            (format!("{participant}-{person}"), self.reads.list_persons(request).await?);
        let known = listed.persons.iter().find(|known| known.identity == identity);
        if known.is_some_and(|known| known.tls_key_sha256 != *tls_key_sha256) {
            effects.push(sentence!(
                "{identity} already exists, and this key was not accepted before: its holder could \
                 act as that person, so confirm that the applicant is the same person"
            ));
        }
        Ok(effects)
    }
}
