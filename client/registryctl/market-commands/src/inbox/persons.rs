//! Recent changes of a participant's persons, so that a colleague notices a stranger.

use anyhow::Result;
use registry_client::hex;
use registry_client::proto::{ListPersonsRequest, ListedPerson};
use registry_presentation::sentence;
use registry_presentation::words::moment;
use registry_support::text::plain;

use super::item::{Findings, Item, List};
use super::reader::Reader;
use crate::roster::participant_of;

const KIND: &str = "person_changed";

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let request = ListPersonsRequest {
        participant: participant_of(&reader.caller).unwrap_or_default().to_owned(),
        consistency: reader.consistency,
        ..Default::default()
    };
    let reply = reader.reads.list_persons(request).await?;
    let others = reply.persons.iter().filter(|person| person.identity != reader.caller);
    let items = others.flat_map(|person| items(person, reader.since_ms)).flatten().collect();
    Ok(Findings { items, stamp: reply.stamp, ..Findings::default() })
}

fn items(person: &ListedPerson, since_ms: i64) -> [Option<Item>; 2] {
    let ListedPerson { identity, approved_at_ms, suspended_by, suspended_at_ms, .. } = person;
    let approved = (*approved_at_ms >= since_ms).then(|| {
        let time = moment(*approved_at_ms);
        let what = sentence!("the registry accepted an application for {identity} at {time}");
        Item::new(List::ForInformation, KIND, what).about(hex(&person.application_sha256))
    });
    let suspended = (*suspended_at_ms >= since_ms).then(|| {
        let (time, reason) = (moment(*suspended_at_ms), plain(&person.suspension_reason));
        let what =
            sentence!("{suspended_by} suspended {identity} at {time}, with the reason “{reason}”");
        Item::new(List::ForInformation, KIND, what).about(format!("{identity}@{suspended_at_ms}"))
    });
    [approved, suspended]
}
