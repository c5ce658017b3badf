//! The parameter service, which lists the public, dated market parameters.

use registry_ledger::calendar::beijing_date;
use registry_ledger::{
    ComplianceYear, Date, Ledger, LedgerTime, ParameterName, ParameterRow, Rejection, Scope, Scoped,
};
use registry_proto::registry::parameter_service_server::ParameterService;
use registry_proto::registry::{ListParametersReply, ListParametersRequest, Parameter};
use tonic::{Request, Response, Status};

use super::encode::events::events;
use super::encode::wire_field::OnWire as _;
use super::query::price::known_instrument;
use super::rpc::gateway::Gateway;
use crate::decode::fields;
use crate::raft::now_ms;
use crate::security::Caller;

pub(in crate::services) struct Parameters(pub(in crate::services) Gateway);

#[tonic::async_trait]
impl ParameterService for Parameters {
    async fn list_parameters(
        &self,
        request: Request<ListParametersRequest>,
    ) -> Result<Response<ListParametersReply>, Status> {
        let _caller = Caller::of(request.extensions())?;
        let asked = request.into_inner();
        let (stamp, reply) = self.0.read(asked.consistency, |ledger| list(ledger, &asked)).await?;
        Ok(Response::new(ListParametersReply { stamp: Some(stamp), ..reply }))
    }
}

fn list(ledger: &Ledger, asked: &ListParametersRequest) -> Result<ListParametersReply, Rejection> {
    let date = fields::any_date(&asked.date, "date")?.unwrap_or_else(|| today(ledger));
    let instrument = match asked.instrument.as_str() {
        "" => Scope::All,
        code => Scope::Instrument(known_instrument(ledger, code)?),
    };
    let of_date = fields::year(date.yyyymmdd() / 10_000, "date")?;
    let year = match asked.year {
        0 => ComplianceYear::from_year(u32::from(of_date.year()) - 1).unwrap_or(of_date),
        year => fields::year(year, "year")?,
    };
    let scope = |name: ParameterName| match name.scoped() {
        _ if name == ParameterName::ClosedDays => Scope::Year(of_date),
        Scoped::Never => Scope::All,
        Scoped::ByInstrument => instrument,
        Scoped::ByYear | Scoped::AlwaysByYear => Scope::Year(year),
    };
    let names = ParameterName::ALL.iter();
    Ok(ListParametersReply {
        stamp: None,
        date: date.on_wire(),
        in_force: names.map(|name| in_force(ledger, *name, scope(*name), date)).collect(),
        rows: ledger.parameter_rows().map(row).collect(),
        holiday_dates: ledger.holidays().map(|date| date.to_string()).collect(),
    })
}

/// Returns today's date in Beijing, as the ledger would see it for a command submitted now.
///
/// Ledger time alone is not enough, because it does not advance while nothing is written, for
/// example over New Year.
pub(in crate::services) fn today(ledger: &Ledger) -> Date {
    beijing_date(LedgerTime(now_ms())).map_or(ledger.today(), |now| now.max(ledger.today()))
}

fn in_force(ledger: &Ledger, name: ParameterName, scope: Scope, date: Date) -> Parameter {
    let default = || Parameter {
        value: ledger.parameter(name, scope, date).to_string(),
        ..named(name, scope)
    };
    ledger.parameter_row(name, scope, date).map_or_else(default, row)
}

pub(in crate::services) fn row(row: &ParameterRow) -> Parameter {
    Parameter {
        parameter_id: row.number,
        value: row.setting.value().to_string(),
        valid_from_date: row.valid_from.on_wire(),
        document: row.document.clone(),
        decided_at_ms: row.decided_at.0,
        ..named(row.setting.name(), row.setting.scope())
    }
}

fn named(name: ParameterName, scope: Scope) -> Parameter {
    Parameter {
        name: name.on_wire(),
        instrument: scope.instrument().on_wire(),
        year: scope.year().on_wire(),
        ..Parameter::default()
    }
}

events! {
    ParametersEvent;

    HolidaysSet { dates: dates };
    ParameterSet {
        parameter_id: parameter, name: name, instrument: instrument, year: year, value: value,
        valid_from_date: valid_from, document: document
    };
}

#[cfg(test)]
mod tests {
    use registry_proto::registry as proto;

    use super::*;

    #[test]
    fn today_does_not_wait_for_an_entry() {
        let quiet = Ledger::new();
        assert!(today(&quiet) > Date::parse("2026-01-01").expect("a date").max(quiet.today()));
    }

    #[test]
    fn the_wire_names_every_parameter_as_the_ledger_does() {
        let on_wire = (1..100).filter_map(|number| proto::ParameterName::try_from(number).ok());
        let on_wire: Vec<_> =
            on_wire.map(|name| (name as i32, name.as_str_name().to_owned())).collect();
        let own = ParameterName::ALL.iter().map(|name| {
            let code = name.code().to_uppercase().replace('-', "_");
            (name.on_wire(), format!("PARAMETER_NAME_{code}"))
        });
        assert_eq!(on_wire, own.collect::<Vec<_>>());
    }
}
