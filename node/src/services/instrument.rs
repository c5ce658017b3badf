//! The instrument service: registers and lists instruments.

use registry_proto::plain_writes;
use registry_proto::registry::instrument_service_server::InstrumentService;
use registry_proto::registry::{ListInstrumentsReply, ListInstrumentsRequest};
use tonic::{Request, Response, Status};

use crate::security::Caller;
use crate::services::encode;
use crate::services::encode::events::events;
use crate::services::query::publication::cut_off_day;
use crate::services::rpc::gateway::Gateway;
use crate::services::rpc::writes::writes;
use crate::services::view::event::readers;

pub(super) struct Instruments(pub(super) Gateway);

#[tonic::async_trait]
impl InstrumentService for Instruments {
    plain_writes!(instrument_service, writes);

    async fn list_instruments(
        &self,
        request: Request<ListInstrumentsRequest>,
    ) -> Result<Response<ListInstrumentsReply>, Status> {
        let caller = Caller::of(request.extensions())?;
        let (stamp, instruments) = self
            .0
            .read(request.get_ref().consistency, |ledger| {
                let mut all = ledger.instruments();
                if let Some(today) = cut_off_day(ledger, &caller) {
                    for view in &mut all {
                        let unpublished = ledger.unpublished_surrenders(view.code, today).0;
                        view.retired.surrendered.0 -= unpublished;
                        view.held.0 += unpublished;
                    }
                }
                Ok(all.iter().map(encode::instrument).collect())
            })
            .await?;
        Ok(Response::new(ListInstrumentsReply { stamp: Some(stamp), instruments }))
    }
}

events! {
    InstrumentEvent;

    InstrumentRegistered { instrument: instrument, reference_price_yuan: reference_price };
    Issued { document: document };
    UsableUntilSet { instrument: instrument, usable_until_date: usable_until };
}

readers! {
    InstrumentEvent for reader;

    reader.is_firm() => Issued { document };
}
