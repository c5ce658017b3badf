//! Decodes installations, declarations, factors, reduction measures and requests for certificates of
//! intensity.

use registry_ledger::{
    Activity, CertificateSubject, Command, DECLARATIONS_PER_REQUEST_LIMIT, EmissionsCommand,
    Factor, Figure, Installation, InstallationClass, IntensityPeriod, Measure, MonthFigures,
    ProofCommand, Rejection,
};
use registry_proto::registry as proto;

use super::fields;

type Decoded = Result<Command, Rejection>;

pub(crate) fn declare_emissions(message: &proto::DeclareEmissionsRequest) -> Decoded {
    Ok(Command::Emissions(EmissionsCommand::Declare {
        account: fields::account(message.account_id, "account_id")?,
        year: fields::year(message.year, "year")?,
        file_sha256: fields::sha256(&message.file_sha256, "file_sha256")?,
        months: months(&message.months)?,
    }))
}

pub(crate) fn months(months: &[proto::MonthFigures]) -> Result<Vec<MonthFigures>, Rejection> {
    fields::list(months, "months", 1..=DECLARATIONS_PER_REQUEST_LIMIT, |month| {
        Ok(MonthFigures {
            installation: fields::line(&month.installation, "installation")?,
            month: month.month,
            activity: activity(month.activity.as_ref())?,
            corrects: month.corrects_number,
        })
    })
}

pub(super) fn activity(message: Option<&proto::Activity>) -> Result<Activity, Rejection> {
    let Some(message) = message else { return fields::missing("activity") };
    Ok(Activity {
        emissions: Figure::parse(&message.emissions, "emissions")?,
        output: Figure::parse(&message.output, "output")?,
        heat: Figure::parse(&message.heat, "heat")?,
        hours: Figure::parse(&message.running_hours, "running_hours")?,
        exemption: fields::any_line(&message.exemption, "exemption")?,
    })
}

pub(super) fn installation(message: &proto::Installation) -> Result<Installation, Rejection> {
    Ok(Installation {
        name: fields::line(&message.name, "name")?,
        class: fields::variant(message.class, "class", InstallationClass::ALL, |it| it as i32)?,
        capacity: Figure::parse(&message.capacity, "capacity")?,
        is_retired: message.retired,
    })
}

pub(crate) fn factor(message: &proto::Factor) -> Decoded {
    if message.value.is_empty() {
        return fields::missing("value");
    }
    Ok(Command::Emissions(EmissionsCommand::SetFactor(Factor {
        name: fields::line(&message.name, "name")?,
        first_year: fields::year(message.first_year, "first_year")?,
        last_year: fields::year(message.last_year, "last_year")?,
        value: Figure::parse(&message.value, "value")?,
        source: fields::line(&message.source, "source")?,
    })))
}

pub(crate) fn set_intensity_consent(message: &proto::SetIntensityConsentRequest) -> Decoded {
    Ok(Command::Emissions(EmissionsCommand::SetIntensityConsent {
        account: fields::account(message.account_id, "account_id")?,
        bank: fields::bank(message.bank_id, "bank_id")?,
        until: fields::any_date(&message.until_date, "until_date")?,
    }))
}

pub(crate) fn record_measure(message: &proto::RecordMeasureRequest) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    let measure = fields::nested(message.measure.as_ref(), "measure", |measure| {
        Ok(Measure {
            installation: fields::line(&measure.installation, "installation")?,
            description: fields::line(&measure.description, "description")?,
            patent: fields::any_line(&measure.patent, "patent")?,
            start: fields::date(&measure.start_date, "start_date")?,
            base_year: fields::year(measure.base_year, "base_year")?,
        })
    })?;
    Ok(Command::Emissions(EmissionsCommand::RecordMeasure { account, measure }))
}

pub(crate) fn certify_intensity(message: &proto::CertifyIntensityRequest) -> Decoded {
    let account = fields::account(message.account_id, "account_id")?;
    let period = fields::nested(message.period.as_ref(), "period", |period| {
        Ok(IntensityPeriod {
            year: fields::year(period.year, "year")?,
            first_month: period.first_month,
            last_month: period.last_month,
            base_year: fields::year(period.base_year, "base_year")?,
        })
    })?;
    Ok(Command::Proof(ProofCommand::Certify(CertificateSubject::Intensity { account, period })))
}

pub(crate) fn certify_measure(message: &proto::CertifyMeasureRequest) -> Decoded {
    Ok(Command::Proof(ProofCommand::Certify(CertificateSubject::Measure {
        account: fields::account(message.account_id, "account_id")?,
        measure: fields::number(message.measure_id, "measure_id")?,
        year: fields::year(message.year, "year")?,
    })))
}
