//! Converts journal events to proto messages.

use bytes::Bytes;
use registry_ledger::PledgeRef;
use registry_ledger::amount::format_yuan;
use registry_ledger::journal::{
    CashControl, CashPosition, Event, EventKind as Ledger, GoodsControl, Position, Posting,
};
use registry_proto::registry as proto;
use registry_proto::registry::event::What;
use registry_proto::registry::posting::Line;

use crate::services::encode::pledges;
use crate::services::encode::wire_field::OnWire as _;

/// Encodes a complete event, for callers that may see all of it.
pub(in crate::services) fn event(event: &Event, canonical: Vec<u8>) -> proto::Event {
    proto::Event {
        event: event.ordinal,
        log_index: event.log_index,
        ledger_time_ms: event.ledger_time.0,
        actor: event.actor.clone(),
        postings: event.postings.iter().map(posting).collect(),
        canonical: Bytes::from(canonical),
        what: Some(what(&event.what)),
    }
}

/// Maps each ledger event to its proto message, in rows of the form `Event { proto_field:
/// ledger_field }`.
///
/// A new event needs no display code, because clients take the field names from the protos.
macro_rules! events {
    (
        by_hand {$($by_hand:pat => $shown:expr;)+}
        $($name:ident {$($wire:ident: $own:ident),*};)+
    ) => {
        fn what(what: &Ledger) -> What {
            match what {
                $(Ledger::$name { $($own,)* } => {
                    What::$name(proto::$name { $($wire: $own.on_wire(),)* })
                })+
                $($by_hand => $shown,)+
            }
        }
    };
}

events! {
    by_hand {
        Ledger::PledgeProposed {
            pledge, pledgor, pledgee, instrument, quantity, terms, expires_at, from: _
        } => {
            let pledge = PledgeRef { id: *pledge, pledgor: *pledgor, pledgee: *pledgee };
            let proposed = pledges::proposed(&pledge, *instrument, *quantity, terms, *expires_at);
            What::PledgeProposed(proposed)
        };
        // `parties` is omitted, because a party must not learn which other accounts have trades
        // that are on hold.
        Ledger::TopupsShortened { date, deadline, document, parties: _ } => {
            let (date, document) = (date.on_wire(), document.clone());
            What::TopupsShortened(proto::TopupsShortened { date, deadline_ms: deadline.0, document })
        };
        Ledger::SubstitutionOffered { pledge, substitution } => {
            What::SubstitutionOffered(pledges::offered(pledge, substitution))
        };
    }
    AccountOpened { account_id: account, uscc: uscc, name: name, kind: kind };
    AccountChanged {
        account_id: account, uscc: uscc, name: name, former_uscc: former_uscc,
        former_name: former_name, document: document
    };
    AccountRestricted {
        account_id: account, by_exchange: by, scope: scope, reason: reason, document: document
    };
    RestrictionLifted { account_id: account, restriction_id: restriction, document: document };
    LimitsSet { account_id: account, limits: limits, document: document };
    AccountClosed { account_id: account, successor_account_id: successor, document: document };
    Reorganised {
        reorganisation_id: reorganisation, from_account_id: from, to_account_id: to,
        province: province, liable_account_id: liable
    };
    AccountsLoaded {
        first_account_id: first, account_count: count, accounts_sha256: accounts_sha256,
        document: document
    };
    HoldingMoved {};
    Reversed { reversed_event: event, document: document };
    ExcessReturned { surrender_id: surrender, account_id: account, document: document };
    CoverSecured {
        date: date, trade_number: trade, account_id: account, bank_id: bank, repay_by_date: repay_by
    };
    SecurityReleased { account_id: account, bank_id: bank };
    SecurityTaken { account_id: account, bank_id: bank, claim_yuan: claim, document: document };
    PledgeCeilingSet { pledge: pledge, max_secured_yuan: ceiling, document: document };
    MarginPricesSet { date: date, closes: prices };
    SectorsSet { account_id: account, sectors: sectors, document: document };
    PersonRegistered { person: person, identities: identities, document: document };
    TimeSetBack { from_time_ms: from, document: document };
    FreezeExpirySet {
        freeze_id: freeze, account_id: account, expires_on_date: expires_on, document: document
    };
    FreezeQueued {
        freeze_id: freeze, account_id: account, queued_tco2e: quantity, queued_yuan: amount
    };
    FreezeAdvanced { freeze_id: freeze, account_id: account };
    FreezeExpired { freeze_id: freeze, account_id: account, stayed: stayed };
    FrozenMoneyPaid {
        freeze_id: freeze, account_id: account, payee: payee, document: document,
        document_sha256: document_sha256
    };
    WithdrawalHeld { withdrawal_id: withdrawal, account_id: account, bank_id: bank };
    WithdrawalResumed { withdrawal_id: withdrawal, account_id: account, bank_id: bank };
    TradeReversed { date: date, trade_number: trade, document: document };
    ProceedsLocked {
        date: date, trade_number: trade, account_id: account, bank_id: bank, instrument: instrument,
        repay_by_date: repay_by
    };
    ProceedsUnlocked { account_id: account, bank_id: bank, instrument: instrument };
    LockedProceedsTaken {
        account_id: account, bank_id: bank, instrument: instrument, owed_tco2e: owed,
        document: document
    };
    PendingRecallSet {
        account_id: account, instrument: instrument, quantity_tco2e: quantity, document: document
    };
    AllowancesReserved {
        date: date, account_id: account, instrument: instrument, quantity_tco2e: quantity
    };
    MoneyReserved { date: date, account_id: account, bank_id: bank, amount_yuan: amount };
    ReservedAllowancesReleased {
        date: date, account_id: account, instrument: instrument, quantity_tco2e: quantity
    };
    ReservedMoneyReleased { date: date, account_id: account, bank_id: bank, amount_yuan: amount };
    ReservationsEnded { date: date, expired: expired, account_ids: accounts };
    BankOpened { bank_id: bank, name: name };
    Deposited {};
    InstrumentRegistered { instrument: instrument, reference_price_yuan: reference_price };
    Issued { document: document };
    HolidaysSet { dates: dates };
    DayOpened { date: date, topup_window_ms: topup_window_ms };
    TradesAccepted {
        date: date, chunk_number: chunk, first_sequence: first_sequence, trade_count: count,
        trades_sha256: trades_sha256
    };
    DayClosed {
        date: date, trade_count: trade_count, quantity_tco2e: quantity, amount_yuan: amount,
        trades_sha256: trades_sha256, closes: closes
    };
    DayCleared { date: date, clearing_sha256: clearing_sha256 };
    ClearingConfirmed { date: date };
    ClearingDisputed { date: date, clearing_sha256: clearing_sha256 };
    TradeAmended { date: date, before: before, after: after, reason: reason };
    TradesDelivered { date: date, first_sequence: first_sequence, trade_count: count, held: held };
    HeldTradesTried { date: date, results: results };
    TradesSettled {
        date: date, first_sequence: first_sequence, trade_count: count, trades_sha256: trades_sha256
    };
    StatementsIssued { date: date };
    ObjectionRaised { date: date, account_id: account, text: text };
    ObjectionResolved { date: date, account_id: account, resolution: resolution };
    DayFinal { date: date };
    DaySuspended { date: date };
    DayResumed { date: date };
    Founded { cluster_id: cluster_id, layout: layout };
    Proposed { proposal_id: proposal, content_sha256: content_sha256, expires_at_ms: expires_at };
    Approved { proposal_id: proposal, maker: maker };
    Declined { proposal_id: proposal, reason: reason };
    ProposalWithdrawn { proposal_id: proposal };
    ProposalExpired { proposal_id: proposal };
    PledgeAccepted { pledge: pledge };
    PledgeDeclined { pledge: pledge };
    PledgeExpired { pledge: pledge };
    PledgeActivated { pledge: pledge, filing_reference: filing_reference };
    PledgeAdded { pledge: pledge, quantity_tco2e: quantity };
    PledgeReleased { pledge: pledge, quantity_tco2e: quantity, left_tco2e: left, document: document };
    MarginCalled { pledge: pledge, price_yuan: price, date: date, cure_deadline_ms: cure_deadline };
    MarginCured { pledge: pledge, price_yuan: price, date: date };
    PledgeDefaulted { pledge: pledge, claim_yuan: claim, evidence_sha256: evidence_sha256 };
    PledgeEnforcing { pledge: pledge, document: document };
    PledgedSold {
        pledge: pledge, date: date, trade_number: trade, quantity_tco2e: quantity, left_tco2e: left
    };
    ProceedsPaid { pledge: pledge, amount_yuan: amount, disposed: disposed };
    ClaimPaid { pledge: pledge, amount_yuan: amount, left_yuan: left };
    Substituted { pledge: pledge, instrument: instrument, quantity_tco2e: quantity };
    SubstitutionEnded { pledge: pledge };
    ProceedsTaken {};
    Frozen {
        freeze_id: freeze, account_id: account, what: target, court: court, document: document,
        stayed: stayed
    };
    FreezeLifted { freeze_id: freeze, account_id: account, document: document, stayed: stayed };
    FreezeExecuted {
        freeze_id: freeze, account_id: account, document: document, document_sha256: document_sha256
    };
    UsableUntilSet { instrument: instrument, usable_until_date: usable_until };
    WithdrawalRequested { withdrawal_id: withdrawal };
    WithdrawalConfirmed { withdrawal_id: withdrawal };
    WithdrawalRejected { withdrawal_id: withdrawal, reason: reason };
    FeeCharged { document: document };
    SuspenseDeposited { reference: reference };
    SuspenseAllocated { document: document };
    SuspenseReturned { document: document };
    ReserveFunded { document: document };
    ReserveUsed { date: date, trade_number: trade, claim_yuan: claim, document: document };
    ReserveRepaid { claim_yuan: claim };
    BalanceReported { bank_id: bank, as_of_date: as_of, balance_yuan: balance };
    PaymentReferenced { bank_id: bank, bank_reference: reference };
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
    ParameterSet {
        parameter_id: parameter, name: name, instrument: instrument, year: year, value: value,
        valid_from_date: valid_from, document: document
    };
    CarriedOver {
        carry_over_id: carry_over, sold_from_date: sold_from, sold_to_date: sold_to,
        net_sold_tco2e: net_sold, document: document
    };
    UnitsCancelled { cancellation_id: cancellation, beneficiary: beneficiary, reason: reason };
    Transferred { cause: cause, document: document, document_sha256: document_sha256 };
    InclusiveQuotaGranted {
        platform_id: platform, platform: name, quantity_grams: grams, document: document
    };
    InclusiveAccountsOpened {
        platform_id: platform, first_account_id: first, account_count: count,
        owners_sha256: owners_sha256
    };
    InclusiveCredited {
        platform_id: platform, batch_number: batch, line_count: count, total_grams: grams,
        lines_sha256: lines_sha256
    };
    VoucherIssued {
        voucher_id: voucher, inclusive_account_id: account, platform_id: platform, bank_id: bank,
        quantity_grams: grams, amount_yuan: amount, expires_at_ms: expires_at
    };
    VoucherRedeemed { voucher_id: voucher, bank_id: bank };
    VouchersExpired { voucher_ids: vouchers };
    RepoProposed { repo_id: repo, terms: terms, expires_at_ms: expires_at };
    RepoOpened { repo_id: repo, seller_account: seller, buyer_account: buyer };
    RepoDeclined { repo_id: repo, seller_account: seller, buyer_account: buyer, reason: reason };
    RepoReturned { repo_id: repo, seller_account: seller, buyer_account: buyer };
    RepoReturnMissed { repo_id: repo, seller_account: seller, buyer_account: buyer, shortage: reason };
    RepoFailed { repo_id: repo, seller_account: seller, buyer_account: buyer, shortage: reason };
    RepoExpired { repo_id: repo, seller_account: seller, buyer_account: buyer };
    ReserveToppedUp { date: date, trade_number: trade };
    TonnesCovered {
        date: date, trade_number: trade, account_id: account, instrument: instrument,
        owed_tco2e: owed
    };
    TonnesReturned { account_id: account, instrument: instrument, owed_tco2e: owed };
    PaidOut { document: document };
    TradingFeesCharged { account_id: account, through_date: through, fee_yuan: fee };
    AuctionAnnounced { auction_number: auction, notice: notice };
    PreviousCloseSet { date: date, instrument: instrument, price_yuan: price, document: document };
    EarlierTotalsSet { totals: totals };
    LockOffered {
        lock_id: lock, account_id: account, house_account_id: house, instrument: instrument,
        quantity_tco2e: quantity, reference: reference
    };
    LockAccepted { lock_id: lock, account_id: account, house_account_id: house };
    LockReleased { lock_id: lock, account_id: account, house_account_id: house, left_tco2e: left };
    LockTaken {
        lock_id: lock, account_id: account, house_account_id: house, left_tco2e: left,
        document: document
    };
    ConsentSet { account_id: account, bank_id: bank, until_date: until };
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
    PolicySet { policy: policy };
    PolicyHandedOver { policy_event: policy_event, checkpoint: checkpoint };
    PledgeCertified {
        pledge: pledge, version: version, status: state, instrument: instrument,
        quantity_tco2e: quantity, stays: stays, filing_reference: filing_reference,
        activated_log_index: activated_log_index, pledgor_uscc: pledgor_uscc,
        pledgor_name: pledgor_name, pledgee_name: pledgee_name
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
    InstallationsSet { account_id: account, installations: installations };
    InstallationsVerified { account_id: account, year: year, verified: verified };
    EmissionsDeclared { account_id: account, year: year, declarations: declarations };
    FactorSet { factor: factor };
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
    IntensityConsentSet { account_id: account, bank_id: bank, until_date: until };
    IntensityCertified {
        account_id: account, uscc: uscc, name: name, period: period, classes: classes
    };
    MeasureRecorded { account_id: account, measure: measure };
    MeasureCertified {
        account_id: account, uscc: uscc, name: name, measure_id: id, measure: measure, year: year,
        base_intensity: base_intensity, intensity: intensity
    };
    UndertakingMade { account_id: account, terms: terms };
    UndertakingEnded { undertaking_id: undertaking, account_id: account, bank_id: bank };
    UndertakingFulfilled {
        undertaking_id: undertaking, account_id: account, bank_id: bank, pledge_id: pledge
    };
    UndertakingPostponed { undertaking_id: undertaking, account_id: account, reason: reason };
    InsurerNamed { pledge: pledge, insurer_account_id: insurer, insurance_policy: policy };
    InsurerRemoved { pledge: pledge, insurer_account_id: insurer };
    ClaimTakenOver { pledge: pledge, insurer_account_id: insurer, amount_yuan: amount };
    ProceedsForwarded { pledge: pledge, insurer_account_id: insurer, amount_yuan: amount };
    ClusterChanged {
        change: change, node_id: node_id, city: city, recovery_epoch: recovery_epoch, note: note
    };
    Restored {
        source_cluster_id: source_cluster_id, source_recovery_epoch: source_recovery_epoch,
        log_index: log_index, term: term, state_digest: state_digest, root_sha256: root_sha256,
        cluster_id: cluster_id
    };
}

pub(in crate::services) fn posting(posting: &Posting) -> proto::Posting {
    let line = match *posting {
        Posting::Goods { account, instrument, position, quantity } => {
            Line::Goods(proto::GoodsPosting {
                account_id: account.0.into(),
                instrument: instrument.to_string(),
                position: position_part(position).into(),
                quantity_tco2e: quantity.0,
            })
        }
        Posting::GoodsControl { instrument, control, quantity } => {
            Line::GoodsPot(proto::GoodsPotPosting {
                instrument: instrument.to_string(),
                pot: match control {
                    GoodsControl::Issued => proto::GoodsPot::Issued,
                    GoodsControl::Surrendered => proto::GoodsPot::Surrendered,
                    GoodsControl::Cancelled => proto::GoodsPot::Cancelled,
                    GoodsControl::CarriedOut => proto::GoodsPot::CarriedOut,
                    GoodsControl::Recalled => proto::GoodsPot::Recalled,
                }
                .into(),
                quantity_tco2e: quantity.0,
            })
        }
        Posting::Cash { account, bank, position, amount } => Line::Cash(proto::CashPosting {
            account_id: account.0.into(),
            bank_id: bank.0.into(),
            part: match position {
                CashPosition::Available => proto::CashPart::Available,
                CashPosition::PendingOut => proto::CashPart::PendingOut,
            }
            .into(),
            amount_yuan: format_yuan(amount),
        }),
        Posting::CashControl { bank, control, amount } => Line::CashPot(proto::CashPotPosting {
            bank_id: bank.0.into(),
            pot: match control {
                CashControl::Deposited => proto::CashPot::Deposited,
                CashControl::Interbank => proto::CashPot::Interbank,
                CashControl::Fees => proto::CashPot::Fees,
                CashControl::Reserve => proto::CashPot::Reserve,
                CashControl::Suspense => proto::CashPot::Suspense,
                CashControl::Withdrawn => proto::CashPot::Withdrawn,
                CashControl::Proceeds => proto::CashPot::Proceeds,
            }
            .into(),
            amount_yuan: format_yuan(amount),
        }),
    };
    proto::Posting { line: Some(line) }
}

fn position_part(position: Position) -> proto::PositionPart {
    match position {
        Position::Registered => proto::PositionPart::Registered,
        Position::Trading => proto::PositionPart::Trading,
        Position::PendingIn => proto::PositionPart::PendingIn,
        Position::Pledged => proto::PositionPart::Pledged,
        Position::Frozen => proto::PositionPart::Frozen,
        Position::PendingOut => proto::PositionPart::PendingOut,
    }
}
