//! Converts the events of the topic `proof` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    ProofEvent;

    PolicySet { policy: policy };
    PolicyHandedOver { policy_event: policy_event, checkpoint: checkpoint };
    PledgeCertified {
        pledge: pledge, version: version, status: state, instrument: instrument,
        quantity_tco2e: quantity, stays: stays, filing_reference: filing_reference,
        activated_log_index: activated_log_index, pledgor_uscc: pledgor_uscc,
        pledgor_name: pledgor_name, pledgee_name: pledgee_name
    };
    PledgeCertificateIssued {
        pledge: pledge, version: version, status: state, instrument: instrument,
        quantity_tco2e: quantity, stays: stays, filing_reference: filing_reference,
        activated_log_index: activated_log_index, pledgor_uscc: pledgor_uscc,
        pledgor_name: pledgor_name, pledgee_name: pledgee_name, activated_at_ms: activated_at,
        issuer: issuer
    };
    AmendedPledgeCertified {
        pledge: pledge, version: version, status: state, instrument: instrument,
        quantity_tco2e: quantity, stays: stays, filing_reference: filing_reference,
        activated_log_index: activated_log_index, pledgor_uscc: pledgor_uscc,
        pledgor_name: pledgor_name, pledgee_name: pledgee_name, activated_at_ms: activated_at,
        issuer: issuer, amendment_count: amendment_count, amended_at_ms: amended_at,
        former_pledgees: former_pledgees
    };
    ComplianceCertified {
        account_id: account, uscc: uscc, name: name, year: year, verified_tco2e: verified,
        surrendered: surrendered, in_time_tco2e: in_time
    };
    CancellationCertified {
        account_id: account, uscc: uscc, name: name, cancellation_id: cancellation,
        instrument: instrument, quantity_tco2e: quantity, beneficiary: beneficiary, reason: reason,
        cancelled_at_ms: cancelled_at
    };
    SurrenderCertified {
        account_id: account, uscc: uscc, name: name, surrender_id: surrender, year: year,
        instrument: instrument, quantity_tco2e: quantity, approved_at_ms: approved_at
    };
    StatementCertified { account_id: account, uscc: uscc, name: name, figures: figures };
    SigningKeyRegistered { holder: holder, public_key: key, document: document };
    SigningKeyRevoked { holder: holder, public_key: key, document: document };
    SignaturesDemanded { role: role, from_date: from, document: document };
    RequestSigned {
        operation: operation, request: request, request_sha256: request_sha256, public_key: key,
        signature: signature
    };
    IntensityCertified {
        account_id: account, uscc: uscc, name: name, period: period, classes: classes
    };
    MeasureCertified {
        account_id: account, uscc: uscc, name: name, measure_id: id, measure: measure, year: year,
        base_intensity: base_intensity, intensity: intensity
    };
    EncumbrancesCertified { report: report };
}

readers! {
    ProofEvent for reader;

    reader.holds(&report.account) => EncumbrancesCertified { report };
}
