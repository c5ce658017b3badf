//! The table of operations. Every command that changes the registry has a row here.

use registry_ledger::{Command, Rejection, Request};
use registry_proto::registry::controlled_command::Command as Content;
use registry_proto::storage::log_command::Command as Wire;
use tonic::Extensions;

use super::request::request;
#[cfg(test)]
use super::rows::proposers;
use super::rows::{caller_of, controlled, decoded, operations, party, rpc};
use super::{control, request as asked};
use crate::decode::compliance::{self, carry_over, files, offset};
use crate::decode::holder::{self, account};
use crate::decode::pledge::{self, amendment, bank_order, products, search};
use crate::decode::settlement::{self, trading};
use crate::decode::{
    cash, cluster, controls, emissions, freeze, inclusive, instrument, lock, parameters, pre_trade,
    proof, repo, roster,
};
use crate::security::policy::{
    BANK, BANK_OWN, BRIDGE, CLEARING_OWN, EXCHANGE, EXCHANGE_OWN, FIRM, FIRM_OWN, OPERATOR,
    PLATFORM_OWN, PROVINCE, PROVINCE_OWN, REGISTRY, Rule, client,
};
use crate::security::{AccessError, Caller, Party};

operations! {
    by_leader {
        10 Genesis: cluster::genesis;
        24 DeliverTrades: settlement::deliver_trades, takes long;
        44 ExpireDue: control::expire_due, takes long;
        145 ConfirmVoters: cluster::confirm_voters;
        146 RecordRecovery: cluster::record_recovery;
        150 HandOverPolicy: proof::hand_over;
    }
    AccountService {
        11 OpenAccount: account::open_account, by &[REGISTRY];
        12 MoveHolding: account::move_holding, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
    }
    CashService {
        13 OpenBank: cash::open_bank, by &[REGISTRY];
        // A bank may book deposits to itself only under `strict` controls. See `services/cash`.
        14 Deposit: cash::deposit, by &[REGISTRY, BANK_OWN], of bank |asked| asked.bank_id;
        70 RequestWithdrawal: cash::withdraw, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        71 ConfirmWithdrawal: cash::confirm, by &[BANK_OWN], of bank |asked| asked.bank_id;
        72 RejectWithdrawal: cash::reject, by &[BANK_OWN], of bank |asked| asked.bank_id;
        73 ChargeFee: cash::charge_fee, by &[REGISTRY];
        74 DepositToSuspense: cash::suspend, by &[REGISTRY, BANK_OWN],
            of bank |asked| asked.bank_id;
        75 AllocateSuspense: cash::allocate, by &[REGISTRY];
        76 ReturnSuspense: cash::give_back, by &[REGISTRY];
        77 FundReserve: cash::fund_reserve, by &[REGISTRY, BANK_OWN],
            of bank |asked| asked.bank_id;
        78 RepayReserve: cash::repay_reserve, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        79 ReportBalance: cash::report_balance, by &[REGISTRY, BANK_OWN],
            of bank |asked| asked.bank_id;
        80 ReturnTonnes: cash::return_tonnes, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        81 ChargeTradingFees: cash::trading_fees, by &[REGISTRY], takes long;
        82 ConfirmInstruction: cash::confirm_instruction, by &[BANK_OWN],
            of bank |asked| asked.bank_id;
        83 MatchPayment: cash::match_payment, by &[BANK_OWN], of bank |asked| asked.bank_id;
    }
    InstrumentService {
        15 RegisterInstrument: instrument::register, by &[REGISTRY];
        61 SetUsableUntil: pledge::set_usable_until, by &[REGISTRY];
    }
    SettlementService {
        17 SetHolidays: settlement::set_holidays, by &[REGISTRY];
        18 OpenDay: settlement::open_day, by &[REGISTRY], takes long;
        19 SubmitTrades: asked::chunk, by &[EXCHANGE], with request;
        20 SubmitManifest: settlement::manifest, by &[EXCHANGE], takes long;
        21 ClearDay: settlement::clear_day, by &[REGISTRY], takes long;
        22 ConfirmClearing: settlement::confirm_clearing, by &[EXCHANGE], takes long;
        23 AmendTrade: settlement::amend_trade, by &[EXCHANGE], takes long;
        25 RetryHeld: settlement::retry_held, by &[REGISTRY];
        26 FailHeld: settlement::fail_held, by &[REGISTRY];
        27 IssueStatements: settlement::issue_statements, by &[REGISTRY], takes long;
        28 RaiseObjection: settlement::raise_objection, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        29 ResolveObjection: settlement::resolve_objection, by &[REGISTRY];
        30 FinalizeDay: settlement::finalize_day, by &[REGISTRY], takes long;
        33 SettleTrade: asked::single_trade, by &[EXCHANGE], with request;
        35 OpenNextDay: settlement::open_next_day, by &[EXCHANGE], takes long;
        36 SettleDay: settlement::settle_day, by &[EXCHANGE], takes long;
    }
    // Most pledge rows name no party (`of`), because only the ledger knows the parties of a pledge
    // and can check the caller against them.
    PledgeService {
        50 ProposePledge: pledge::propose, by &[FIRM_OWN],
            of account |asked| asked.pledgor_account;
        51 AcceptPledge: pledge::accept, by &[BANK];
        52 DeclinePledge: pledge::decline, by &[REGISTRY, BANK, FIRM];
        53 AddToPledge: pledge::add, by &[FIRM];
        54 ReleasePledge: pledge::release, by &[BANK];
        55 OfferSubstitution: pledge::offer_substitution, by &[FIRM];
        56 AcceptSubstitution: pledge::accept_substitution, by &[BANK];
        57 DeclineSubstitution: pledge::decline_substitution, by &[REGISTRY, BANK, FIRM];
        58 DeclareDefault: pledge::declare_default, by &[BANK];
        59 SellPledged: pledge::sell, by &[EXCHANGE];
        60 TakeProceeds: pledge::take_proceeds, by &[BANK_OWN], of bank |asked| asked.bank_id;
        62 PayClaim: pledge::pay_claim, by &[FIRM];
        63 ReleaseWholePledge: pledge::release_whole, by &[BANK];
        64 ReleasePartOfPledge: pledge::release_part, by &[BANK];
        65 CorrectClaim: pledge::correct_claim, by &[BANK];
        66 AmendPledge: amendment::amend, by &[BANK, FIRM];
        67 DeclineAmendment: amendment::decline, by &[REGISTRY, BANK, FIRM];
        68 DraftPledge: amendment::draft, by &[BANK_OWN], of bank |asked| asked.pledgee_bank;
        69 AcceptDraft: amendment::accept_draft, by &[FIRM_OWN],
            of account |asked| asked.account_id;
    }
    // Operators may handle only proposals about the cluster. Provinces, firms and the exchange may
    // handle a proposal only if its row in `controlled!` names them.
    ControlService {
        40 Propose: control::propose,
            by &[REGISTRY, OPERATOR, PROVINCE_OWN, FIRM_OWN, BANK_OWN, EXCHANGE_OWN], takes long;
        41 Approve: asked::approval, by &[REGISTRY, OPERATOR, FIRM_OWN, BANK_OWN],
            with request, takes long;
        42 Decline: control::decline, by &[REGISTRY, OPERATOR, FIRM_OWN, BANK_OWN];
        43 WithdrawProposal as Withdraw: control::withdraw,
            by &[REGISTRY, OPERATOR, PROVINCE_OWN, FIRM_OWN, BANK_OWN, EXCHANGE_OWN];
    }
    ComplianceService {
        85 AssignProvince: compliance::assign, by &[REGISTRY];
        86 RecordEmissions: compliance::record, by &[REGISTRY, PROVINCE_OWN],
            of province |asked| asked.province;
        87 ApplySurrender: compliance::apply, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        88 ApproveSurrender: compliance::approve, by &[PROVINCE_OWN],
            of province |asked| asked.province;
        89 DeclineSurrender: compliance::decline, by &[PROVINCE_OWN],
            of province |asked| asked.province;
        90 CancelUnits: compliance::cancel, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        91 AskHelp: compliance::ask_help, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        // Officers may not call `GiveHelp`, because a single officer must not be able to give one
        // holder's allowances to another holder.
        92 GiveHelp: compliance::give_help, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        93 DeclineHelp: compliance::decline_help, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
    }
    AuctionService {
        34 AnnounceAuction: trading::announce, by &[EXCHANGE];
    }
    OffsetService {
        94 ReceiveOffset: offset::receive, by &[BRIDGE];
        95 ReleaseOffset: offset::release, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        96 AnswerInstruction: offset::answer, by &[BRIDGE];
    }
    CarryOverService {
        97 ApplyCarryOver: carry_over::apply, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        98 DeclineCarryOver: carry_over::decline, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
    }
    ConsentService {
        99 SetConsent: compliance::consent, by &[FIRM_OWN],
            of account |asked| asked.account_id;
    }
    LockService {
        100 OfferLock: lock::offer, by &[FIRM_OWN], of account |asked| asked.account_id;
        101 WithdrawLock: lock::withdraw, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        102 AcceptLock: lock::accept, by &[CLEARING_OWN],
            of house |asked| asked.house_account_id;
        103 ReleaseLock: lock::release, by &[CLEARING_OWN],
            of house |asked| asked.house_account_id;
        104 TakeLock: lock::take, by &[CLEARING_OWN],
            of house |asked| asked.house_account_id;
    }
    // Officers may release reservations, so that a firm has a remedy against a wrong reservation.
    PreTradeService {
        110 Reserve: pre_trade::reserve, by &[EXCHANGE];
        111 ReleaseReservations: pre_trade::release, by &[REGISTRY, EXCHANGE], takes long;
    }
    InclusiveService {
        120 OpenInclusiveAccounts: inclusive::open, by &[PLATFORM_OWN],
            of platform |asked| &asked.platform, takes long;
        121 CreditInclusive: inclusive::credit, by &[PLATFORM_OWN],
            of platform |asked| &asked.platform, takes long;
        122 IssueVoucher: inclusive::issue_voucher, by &[PLATFORM_OWN],
            of platform |asked| &asked.platform;
        123 RedeemVoucher: inclusive::redeem_voucher, by &[BANK_OWN], of bank |asked| asked.bank_id;
    }
    RepoService {
        130 ProposeRepo: repo::propose, by &[FIRM_OWN],
            of account |asked| asked.terms.as_ref().map_or(0, |terms| terms.seller_account);
        131 AcceptRepo: repo::accept, by &[FIRM_OWN], of account |asked| asked.account_id;
        132 DeclineRepo: repo::decline, by &[FIRM_OWN], of account |asked| asked.account_id;
        133 ReturnRepo: repo::give_back, by &[REGISTRY, EXCHANGE, FIRM_OWN],
            of account |asked| asked.account_id;
    }
    // The ledger checks that a firm requests certificates only for its own pledges.
    ProofService {
        151 CertifyPledge: proof::pledge, by &[REGISTRY, BANK, FIRM];
        152 CertifyCompliance: proof::compliance, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        153 CertifyCancellation: proof::cancellation, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        154 CertifySurrender: proof::surrender, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.account_id;
        155 CertifyStatement: asked::statement, by &[REGISTRY, FIRM_OWN],
            of account |asked| asked.request.as_ref().map_or(0, |it| it.account_id),
            with request;
        // The ledger checks that a bank has the firm's intensity consent.
        156 CertifyIntensity: emissions::certify_intensity, by &[REGISTRY, BANK, FIRM_OWN],
            of account |asked| asked.account_id;
        157 CertifyMeasure: emissions::certify_measure, by &[REGISTRY, BANK, FIRM_OWN],
            of account |asked| asked.account_id;
        158 IssuePledgeCertificate: asked::dated_pledge, by &[REGISTRY, BANK, FIRM],
            with request;
    }
    EmissionsService {
        160 DeclareEmissions: emissions::declare, by &[FIRM_OWN],
            of account |asked| asked.account_id, takes long;
    }
    ComplianceFileService {
        161 BeginFile: files::begin, by &[REGISTRY, PROVINCE_OWN],
            of province |asked| files::province_of(asked.header.as_ref());
        162 UploadFilePart: files::upload, by &[REGISTRY, PROVINCE_OWN],
            of province |asked| asked.province, takes long;
        163 DiscardFile: files::discard, by &[REGISTRY, PROVINCE_OWN],
            of province |asked| asked.province, takes long;
    }
    // The ledger checks that the caller is a party to the undertaking or the pledge.
    GreenFinanceService {
        170 SetIntensityConsent: emissions::consent, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        171 RecordMeasure: emissions::measure, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        172 MakeUndertaking: products::make_undertaking, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        173 EndUndertaking: products::end_undertaking, by &[BANK, FIRM_OWN],
            of account |asked| asked.account_id;
        174 SetInsurer: products::set_insurer, by &[BANK, FIRM];
        175 TakeOverClaim: products::take_over_claim, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        176 WaiveClaim: products::waive_claim, by &[FIRM_OWN],
            of account |asked| asked.account_id;
    }
    // The ledger checks a bank's search consent, and the parties of a pledge.
    PledgeSearchService {
        180 SetSearchConsent: search::consent, by &[FIRM_OWN],
            of account |asked| asked.account_id;
        181 SearchEncumbrances: search::encumbrances, by &[REGISTRY, BANK, FIRM_OWN],
            of account |asked| asked.account_id;
        182 IssueVerificationCode: search::issue_code, by &[BANK, FIRM];
    }
    // The ledger checks that a participant suspends only its own persons.
    RosterService {
        190 SuspendPerson: roster::suspend, by &[REGISTRY, BANK, FIRM, PROVINCE];
    }
    ClusterService {
        140 AdmitNode: asked::newcomer, by &[OPERATOR], with request;
        141 SeatNode: cluster::promote_to_voter, by &[OPERATOR];
        142 RetireNode: cluster::retire_node, by &[OPERATOR];
        143 MoveNode: cluster::move_node, by &[OPERATOR];
        144 PreferCity: cluster::prefer_city, by &[OPERATOR];
    }
}

controlled! {
    1 Issuance: instrument::issuance, about account |order| order.account_id;
    2 BookLoading: account::book_loading;
    3 Suspension: settlement::suspension;
    4 Resumption: settlement::resumption;
    5 ReserveUse: cash::use_reserve;
    6 PledgeActivation: pledge::activation;
    7 PledgeEnforcement: pledge::enforcement;
    8 CourtRelease: pledge::court_release;
    9 FreezeOrder: freeze::order;
    10 FreezeLifting: freeze::lifting;
    11 FreezeExecution: freeze::execution;
    12 AccountChange: account::change, about account |change| change.account_id;
    13 ParameterChange: parameters::change;
    14 AccountRestriction: holder::restriction, of exchange |order| order.by_exchange,
        about account |order| order.account_id;
    15 RestrictionLifting: holder::lifting, of exchange |order| order.by_exchange,
        about account |order| order.account_id;
    16 AccountLimits: holder::limits, about account |order| order.account_id;
    17 AccountClosure: holder::closure, about account |order| order.account_id;
    18 FirmOrder: holder::order, of firm |order| order.account_id,
        about account |order| order.account_id;
    20 Allocation: compliance::allocation, of province |order| order.province;
    21 Recall: compliance::recall, about account |order| order.account_id;
    22 EmissionsCorrection: compliance::correction;
    23 CarryOver: compliance::carry_over, about account |order| order.account_id;
    24 NonTradeTransfer: compliance::transfer, of province |order| order.province;
    25 EntrustedSurrender: compliance::entrusted, of province |order| order.province,
        about account |order| order.account_id;
    26 CarryOverLimits: carry_over::limits;
    27 CarryOverProcessing: carry_over::processing;
    28 AuthorityAuction: trading::authority_auction, of province |order| order.province;
    29 PreviousClose: trading::previous_close, of exchange |_order| true;
    30 EarlierTotals: trading::earlier_totals;
    31 Payout: cash::payout;
    40 InclusiveQuota: inclusive::quota;
    50 CityLeave: cluster::city_leave, by operators;
    51 CityReturn: cluster::city_return, by operators;
    52 RecoveryRight: cluster::recovery_right, by operators;
    53 RecoveryOverride: cluster::recovery_override, by operators;
    54 RulesActivation: cluster::rules_activation;
    60 PolicyChange: proof::policy;
    61 SigningKeyRegistration: proof::registration;
    62 SigningKeyRevocation: proof::revocation;
    63 SignatureDemand: proof::demand;
    70 OfficerOrder: controls::order;
    71 Reversal: controls::reversal, about account |order| order.account_id;
    72 ExcessReturn: controls::excess_return;
    73 SecurityTaking: controls::security_taking,
        about account |order| order.account_id;
    74 TopupShortening: controls::topup_shortening;
    75 MaxSecuredAmount: controls::max_secured_amount;
    76 AccountSectors: controls::sectors, about account |order| order.account_id;
    77 PersonRegistration: controls::person;
    78 FreezeRenewal: freeze::renewal;
    79 FrozenMoneyPayment: freeze::payment;
    80 TradeReversal: controls::trade_reversal;
    81 PendingRecall: controls::pending_recall, about account |order| order.account_id;
    82 FileApproval: files::approval,
        of province |order| files::province_of(order.header.as_ref());
    83 Factor: emissions::factor;
    84 TimeSetback: controls::time_setback;
    85 CarriedEntitlements: controls::carried_entitlements;
    86 BankOrder: bank_order::order, of bank |order| order.bank_id;
    87 BankSecondPerson: bank_order::second_person, of bank |order| order.bank_id;
    88 PersonReinstatement: roster::reinstatement;
    89 ApplicationApproval: roster::application;
    90 TradeCorrection: controls::trade_correction;
    91 AmendmentConfirmation: amendment::confirmation;
}
