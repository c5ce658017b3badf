//! Converts the events of the topic `compliance` to proto messages.

use crate::services::encode::events::events;
use crate::services::view::event::readers;

events! {
    ComplianceEvent;

    ExcessReturned { surrender_id: surrender, account_id: account, document: document };
    AllocationReversed {
        allocation_id: allocation, reversed_allocation_id: reverses, account_id: account,
        pending_recall_tco2e: pending_recall
    };
    SurrenderReversed {
        surrender_id: surrender, account_id: account, year: year, quantity_tco2e: quantity,
        awaits_decision: is_pending
    };
    RecallSecured { account_id: account };
    SectorsSet { account_id: account, sectors: sectors, document: document };
    EntitlementInherited {
        from_account_id: from, to_account_id: to, instrument: instrument, given_tco2e: given,
        withheld_tco2e: withheld
    };
    PendingRecallSet {
        account_id: account, instrument: instrument, quantity_tco2e: quantity, document: document
    };
    ProvinceAssigned { account_id: account, province: province, document: document };
    Allocated { allocation_id: allocation, province: province, kind: kind, document: document };
    EmissionsRecorded {
        emissions_id: emissions, account_id: account, year: year, verified_tco2e: verified,
        report_sha256: report_sha256
    };
    EmissionsCorrected {
        emissions_id: emissions, corrects_emissions_id: corrects, account_id: account,
        verified_tco2e: verified, report_sha256: report_sha256, document: document
    };
    SurrenderApplied { surrender_id: surrender, province: province, year: year };
    SurrenderApproved { surrender_id: surrender };
    SurrenderDeclined { surrender_id: surrender, reason: reason };
    HelpAsked {
        surrender_id: surrender, account_id: account, helper_account_id: helper, province: province,
        year: year, instrument: instrument, quantity_tco2e: quantity
    };
    HelpGiven { surrender_id: surrender, account_id: account };
    HelpApproved { surrender_id: surrender, account_id: account };
    HelpDeclined {
        surrender_id: surrender, account_id: account, helper_account_id: helper, reason: reason
    };
    SurrenderEntrusted {
        surrender_id: surrender, account_id: account, province: province, year: year,
        instrument: instrument, quantity_tco2e: quantity, allocation_id: allocation,
        document: document
    };
    CarriedOver {
        carry_over_id: carry_over, sold_from_date: sold_from, sold_to_date: sold_to,
        net_sold_tco2e: net_sold, document: document
    };
    UnitsCancelled { cancellation_id: cancellation, beneficiary: beneficiary, reason: reason };
    Transferred { cause: cause, document: document, document_sha256: document_sha256 };
    OffsetReceived { offset_id: offset, item: item, refusal: refusal };
    OffsetApplied {
        surrender_id: surrender, offset_id: offset, account_id: account, province: province,
        year: year, quantity_tco2e: quantity
    };
    OffsetInstructed {
        instruction_id: instruction, offset_id: offset, account_id: account, part: part, kind: kind,
        quantity_tco2e: quantity, surrender_id: surrender, reason: reason
    };
    OffsetAnswered {
        instruction_id: instruction, account_id: account, refused: is_refused, answer: answer
    };
    CarryOverLimitFixed { limit: limit };
    CarryOverApplied {
        application_id: application, account_id: account, from_instrument: from, to_instrument: to,
        quantity_tco2e: quantity
    };
    CarryOverProcessed { application_id: application, carry_over_id: carry_over, document: document };
    CarryOverDeclined { application_id: application, reason: reason };
    FileBegun { header: header };
    FilePartUploaded { file_id: file, part: part, rows: rows };
    FileDiscarded { file_id: file };
    FileApproved { file_id: file };
    FilePartStarted { file_id: file, part: part };
    FilePartApplied { file_id: file, part: part, refused_rows: refused };
    DeductionOrdered {
        account_id: account, quantity_tco2e: quantity, reason: reason, document: document
    };
    DeductionWithheld {
        account_id: account, instrument: instrument, quantity_tco2e: quantity,
        remaining_tco2e: remaining
    };
    AllocationFinalized {
        account_id: account, instrument: instrument, quantity_tco2e: quantity, document: document
    };
    ComplianceNoticeIssued {
        account_id: account, year: year, obligation_tco2e: obligation, deadline_date: deadline,
        document: document
    };
    ComplianceCertificateIssued {
        account_id: account, year: year, obligation_tco2e: obligation, in_time_tco2e: in_time,
        document: document
    };
    + {
        Self::EntitlementCarried { account, instrument, given, withheld, due, document } =>
            What::EntitlementCarried(proto::EntitlementCarried {
                account_id: account.on_wire(),
                instrument: instrument.on_wire(),
                given_tco2e: given.0,
                withheld_tco2e: withheld.0,
                final_allocation_tco2e: due.unwrap_or_default().0,
                document: document.clone(),
                is_final: due.is_some(),
            });
    }
}

readers! {
    ComplianceEvent for reader;

    true => Transferred { cause document document_sha256 };
    reader.is_firm() =>
        Allocated { allocation province kind document }
        AllocationReversed { allocation reverses account pending_recall }
        SurrenderApplied { surrender province year } SurrenderApproved { surrender }
        SurrenderDeclined { surrender reason }
        SurrenderReversed { surrender account year quantity is_pending }
        SurrenderEntrusted {
            surrender account province year instrument quantity allocation document
        }
        ExcessReturned { surrender account document }
        HelpAsked { surrender account helper province year instrument quantity }
        HelpGiven { surrender account } HelpApproved { surrender account }
        HelpDeclined { surrender account helper reason }
        CarriedOver { carry_over sold_from sold_to net_sold document }
        CarryOverLimitFixed { limit } CarryOverDeclined { application reason }
        CarryOverApplied { application account from to quantity }
        CarryOverProcessed { application carry_over document }
        UnitsCancelled { cancellation beneficiary reason }
        OffsetReceived { offset item refusal }
        OffsetInstructed { instruction offset account part kind quantity surrender reason }
        OffsetAnswered { instruction account is_refused answer }
        EntitlementInherited { from to instrument given withheld }
        RecallSecured { account };
    reader.holds(account) =>
        ProvinceAssigned { account province document }
        SectorsSet { account sectors document }
        EmissionsRecorded { emissions account year verified report_sha256 }
        EmissionsCorrected { emissions corrects account verified report_sha256 document }
        OffsetApplied { surrender offset account province year quantity }
        PendingRecallSet { account instrument quantity document }
        DeductionOrdered { account quantity reason document }
        DeductionWithheld { account instrument quantity remaining }
        EntitlementCarried { account instrument given withheld due document }
        AllocationFinalized { account instrument quantity document }
        ComplianceNoticeIssued { account year obligation deadline document }
        ComplianceCertificateIssued { account year obligation in_time document };
}
