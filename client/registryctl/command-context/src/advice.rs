//! Advice that tells the user how to respond to an error.

use registry_client::{CERTIFICATE_ENDED, ClientError};
use registry_presentation::reasons;
use registry_presentation::say;

use crate::operations;
use crate::task::Task;

/// The kind of command and the caller's role, which together select the advice.
#[derive(Clone, Debug)]
pub struct AdviceContext {
    pub task: Task,
    /// The caller's role, or empty if it is unknown.
    pub role: String,
}

/// Whether a request was rejected before or after it was written to the Raft log. This decides
/// which request id the corrected request must use.
///
/// If the request is in the log, every retry with its id returns the same rejection, so the
/// corrected request needs a new id. If the request never reached the log, the caller must keep the
/// id, because a previous attempt with that id may have been applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RejectionPoint {
    BeforeTheLog,
    ByTheLog,
}

/// The advice that is printed when an import is interrupted or a write's outcome is unknown.
pub(crate) const RESUME_IMPORT: &str = "run the same import again, which books only the missing \
    payments. Do not book them by hand";
/// The advice that is printed when the submission of a compliance file is interrupted.
pub(crate) const RESUME_FILE: &str = "run the same command again: it continues where it stopped, \
     and never proposes or applies a file twice";

/// The advice for a refused trade whose time is not on the given date.
const TRADE_OF_ANOTHER_DAY: &str = "give the trade's own date with --date, and never change its \
     time to fit another day, because that day would book it again";

/// Returns the advice for a message whose reason code also has other causes.
fn for_message(id: &str) -> Option<&'static str> {
    Some(match id {
        "cash.payment_short" | "controls.fees_short" | "controls.booking_partly_used" => {
            "find the bookings that used this money with `events list --bank`, and reverse a wrong one first"
        }
        "cash.instruction_differs" | "cash.unknown_instruction" => {
            "nothing was confirmed; take the number and the amount from `cash instructions`"
        }
        "compliance.allocation_being_recalled" => {
            "use `compliance pending-recall --quantity 0`, then approve the reversal again"
        }
        "compliance.reversal_short" => {
            "have the allowances returned to the registered position, then approve the reversal again"
        }
        "controls.event_already_reversed" => {
            "do not book anything; the checker declines this proposal with `control decline`"
        }
        "controls.no_objection" => "have the buyer or the seller run `day objection raise` first",
        "pledge.no_search_consent" => {
            "nothing was searched; the firm allows a search with `consent give --search`, and no other scope does"
        }
        "pledge.no_consent_to_withdraw" => "find the bank with `search-consent list`",
        "pledge.early_default_pending" => "wait until the registry has decided the request",
        "pledge.reversal_during_early_default" => {
            "have the lender withdraw its request with `pledge decline-amendment`, approve the reversal again, and let the lender claim the restored debt; a confirmed default makes the sale final"
        }
        "settlement.outside_trading_hours" => {
            "the trade breaks a market rule; the exchange must correct it"
        }
        "pledge.claim_below_debt" => {
            "claim at least the debt; `pledge show` explains it, including any reversed sale whose proceeds your bank has returned"
        }
        "pledge.claim_below_debt_unconfirmed" => {
            "the bank corrects the claim with `pledge correct-claim`, or two officers confirm it with `pledge enforce`"
        }
        "pledge.certificate_private" => "ask the firm or its lender for the certificate",
        "pledge.pledge_private" => {
            "ask the firm for its consent with `search-consent give`; a code from `pledge code` works only with `pledge verify --code`"
        }
        "pledge.claim_exceeds_ceiling" => {
            "check the claim and the maximum secured amount with `pledge verify`"
        }
        "controls.two_staff_members_needed" => {
            "only two staff members of that bank can decide this, with personal TLS certificates such as bank-102-li"
        }
        "pledge.wrong_code" => "the firm or its lender gets a new code with `pledge code`",
        "pre_trade.allowances_short" | "pre_trade.money_short" => {
            "refuse the order; `pre-trade show` has the amount that can be reserved"
        }
        "pre_trade.unknown_order"
        | "pre_trade.order_at_other_bank"
        | "pre_trade.reserved_for_named_orders" => "see the reserved orders: `pre-trade orders`",
        _ => return None,
    })
}

/// Returns one sentence of advice for a failed call.
pub(crate) fn for_error(error: &ClientError, asked: &AdviceContext) -> String {
    match error {
        _ if operations::is_from_older_node(error, &asked.role) => {
            "the node runs an older release: use an upgraded node (--endpoints)".to_owned()
        }
        ClientError::Rejected(rejected)
            if rejected.reason == "POSITION_AHEAD" && rejected.field == "after_event" =>
        {
            "check the event number. If you did receive that event, the registry was restored \
             to an earlier state. In that case, ask the registry for the number of the last \
             event that survived the restore. Reconcile the later events that you received, and \
             resume from that number"
                .to_owned()
        }
        ClientError::Rejected(rejected)
            if rejected.reason == "POSITION_AHEAD" && rejected.field == "history" =>
        {
            "ask the registry for the number of the last event that both ledgers have. Reconcile \
             the later events that you received, and resume from that number"
                .to_owned()
        }
        ClientError::Rejected(rejected) if rejected.field == "bank_entry.date" => {
            "nothing was booked; check the date in the bank's statement".to_owned()
        }
        ClientError::Rejected(rejected)
            if rejected.reason == "FIGURES_DIFFER" && rejected.field.ends_with("amount_yuan") =>
        {
            "nothing was paid; check the outstanding claim with `insurer pledges`".to_owned()
        }
        ClientError::Rejected(rejected) => {
            if let Some(advice) = rejected.metadata.get("message_id").and_then(|id| for_message(id))
            {
                return advice.to_owned();
            }
            // Only a rejection that went through the Raft log has a log index. The ledger remembers
            // such a rejection, and returns it for every retry with the same request id.
            let refused = match rejected.metadata.contains_key("log_index") {
                true => RejectionPoint::ByTheLog,
                false => RejectionPoint::BeforeTheLog,
            };
            for_reason(&rejected.reason, refused, asked).to_owned()
        }
        ClientError::Denied { reason, .. } if reason == "NO_IDENTITY" => {
            "the registry does not accept this TLS certificate: ask the registry's officers"
                .to_owned()
        }
        ClientError::Denied { .. } => {
            if let Some(roles) = operations::roles_of_denied_call(error) {
                let roles = roles.join(", ");
                return say!(
                    "only these roles may do this: {roles}; use --as to choose an identity with \
                     one of these roles"
                );
            }
            "use an identity whose role may do this; `registryctl runbook access` lists the \
             roles for each call"
                .to_owned()
        }
        error if error.is_not_known_here() => {
            for_reason("NOT_KNOWN_HERE", RejectionPoint::BeforeTheLog, asked).to_owned()
        }
        ClientError::Unavailable { .. } if asked.task.has_several_steps() => {
            "earlier steps may have been applied; run the same command again, and it continues \
             where it stopped"
                .to_owned()
        }
        ClientError::Unavailable { .. } if asked.may_see_cluster() => {
            "check `cluster status`, then retry".to_owned()
        }
        ClientError::Unavailable { .. } => "retry, or call the operators".to_owned(),
        ClientError::Unknown { request_id, .. } => unknown(request_id, asked),
        ClientError::Protocol(_) => {
            "check whether registryctl and the node are from different releases".to_owned()
        }
        ClientError::Setup(told) if told.contains(CERTIFICATE_ENDED) => {
            "have a new certificate issued for the same role and name, then retry".to_owned()
        }
        ClientError::Setup(told) if told.contains(registry_client::SIGNING_FAILED) => {
            "repair the hardware module, test it with `signing check-key`, then repeat the command"
                .to_owned()
        }
        ClientError::Setup(told) if told.contains("--request-id") => {
            "remove the cause that the message names, then run the same command again".to_owned()
        }
        ClientError::Setup(_) => {
            "correct the endpoint, or give a CA, certificate and key that the nodes accept: \
             --as, --identity, or --ca, --cert and --key"
                .to_owned()
        }
    }
}

/// Returns advice on how to resolve the unknown outcome of the write with this request id.
pub(crate) fn unknown(request_id: &str, asked: &AdviceContext) -> String {
    match asked.task {
        Task::Submit => match request_id.split_once(":chunk:") {
            Some((run, _)) => say!(
                "repeat the command with --run {run}, the same file and the same \
                 --chunk-trades; no chunk is accepted twice"
            ),
            None => "see `day show` for the last accepted chunk, then continue after it with \
                 --first-chunk"
                .to_owned(),
        },
        Task::Load | Task::SettleDay => {
            "repeat the command with the same files, flags and --run; nothing is applied twice"
                .to_owned()
        }
        Task::Deliver => "repeat the command; nothing is delivered twice".to_owned(),
        Task::File => RESUME_FILE.to_owned(),
        Task::Import => RESUME_IMPORT.to_owned(),
        _ if request_id.is_empty() || asked.task.is_read() => {
            "before you repeat the command, check with `cluster status` whether it took effect"
                .to_owned()
        }
        _ => say!(
            "repeat the command with --request-id {request_id}; the registry then reports the \
             outcome, and never applies the request twice"
        ),
    }
}

impl AdviceContext {
    /// Returns whether the caller has one of these roles, or an unknown role.
    fn may(&self, roles: &[&str]) -> bool {
        self.role.is_empty() || roles.contains(&self.role.as_str())
    }

    fn may_see_cluster(&self) -> bool {
        self.may(&["registry", "exchange", "operator", "auditor"])
    }

    /// Returns `advice` if the caller's role is one of `roles` or is unknown. Otherwise returns
    /// `other`.
    fn either(&self, roles: &[&str], advice: &'static str, other: &'static str) -> &'static str {
        if self.may(roles) { advice } else { other }
    }
}

const REGISTRY: &[&str] = &["registry"];
const ACCOUNTS: &[&str] = &["registry", "auditor"];
const DAYS: &[&str] = &["registry", "exchange", "auditor"];
const ASK_REGISTRY: &str = "ask the registry";
const ASK_REGISTRY_TO_DO_IT: &str = "the registry must do this step first";

pub(crate) fn for_reason(
    reason: &str,
    refused: RejectionPoint,
    asked: &AdviceContext,
) -> &'static str {
    match reason {
        "FIELD_MISSING" | "NOT_A_DECIMAL" | "TOO_MANY_DECIMALS" | "NOT_POSITIVE"
        | "OUT_OF_RANGE" | "TOO_LONG" | "BAD_CHARACTER" | "BAD_DATE" | "CHECK_CHARACTER"
        | "MALFORMED" => malformed(asked.task, refused),
        "REQUEST_ID_REUSED" => reused(asked),
        "NOT_BOOTSTRAPPED" if asked.may(&["operator"]) => {
            "bootstrap the cluster first: `cluster bootstrap`"
        }
        "NOT_BOOTSTRAPPED" => "an operator must bootstrap the cluster first",
        "ALREADY_BOOTSTRAPPED" => "nothing to do: the cluster exists",
        "UNKNOWN_ACCOUNT" | "ACCOUNT_EXISTS" => asked.either(
            ACCOUNTS,
            "look up the account with `account find` or `account list`",
            ASK_REGISTRY,
        ),
        "UNKNOWN_BANK" | "BANK_EXISTS" => "look up the bank with `bank list`",
        "WRONG_INSTRUMENT" | "INSTRUMENT_EXISTS" => asked.either(
            DAYS,
            "look up the instrument with `instrument list`",
            "check the code with `query instruments`",
        ),
        "INSUFFICIENT_HOLDING" => asked.either(
            &["registry", "auditor", "firm"],
            "check the available holding: `account get`",
            ASK_REGISTRY,
        ),
        "GOODS_SHORT" | "CASH_SHORT" => short(reason, asked),
        "NOT_TRADING_DAY" => "choose a trading day; `day holidays` sets the calendar",
        "PREVIOUS_DAY_UNRESOLVED" if asked.role == "exchange" => {
            "settle the previous day first. If it has held trades (`day held`), wait for their top-up or its deadline, and run this command again"
        }
        "PREVIOUS_DAY_UNRESOLVED" => {
            "finalize the previous settlement day first (`day show`, `day finalize`); for a \
             carry-over, the last day on which sales are counted must already be finalized"
        }
        "FUTURE_DAY" | "DAY_ORDER" => {
            "settlement days must be opened in order, and not before their date"
        }
        "TOO_MANY_FILES" => "list the files with `year list`, and remove one with `year discard`",
        "UNKNOWN_FILE" => "look up the file's number with `year list`",
        "FILE_STATE" => "check the file's state with `year show`",
        "ROWS_REFUSED" => {
            "list the refused rows with `year show`, and remove their causes before the approval"
        }
        "DEDUCTION_REMAINS" => "allocate with `year submit`, which withholds the deduction",
        "UNKNOWN_DAY" if asked.task == Task::Prices => {
            "there is no settlement day on that date; `price list` shows the days that have a \
             price"
        }
        "UNKNOWN_DAY" if asked.task.is_read() => "list the settlement days: `day list`",
        "UNKNOWN_DAY" => asked.either(
            REGISTRY,
            "open the settlement day first: `day open`",
            ASK_REGISTRY_TO_DO_IT,
        ),
        "DAY_STATE" | "DAY_CLOSED" => {
            asked.either(DAYS, "check the state of the day: `day show`", ASK_REGISTRY)
        }
        "CHUNK_GAP" => {
            "find the last accepted chunk with `day show`, then continue from the next chunk \
             with --first-chunk"
        }
        "CHUNK_CONFLICT" => {
            "a different chunk with this number was already accepted. Either use the same file \
             and --chunk-trades as before, or continue after the last chunk that `day show` \
             shows"
        }
        "TRADE_CONFLICT" => "trade numbers are unique per day; check the file",
        "TRADE_DUPLICATE" => "do not renumber this trade: it was already sent, or is listed twice",
        "TICK" | "PRICE_LIMIT" | "TRADE_SIZE" | "SELF_TRADE" => {
            "the trade breaks a market rule; the exchange must correct it"
        }
        "TRADE_TIME" => TRADE_OF_ANOTHER_DAY,
        "MANIFEST_MISMATCH" => {
            "compare the file with the accepted trades: `day trades`; trades that were settled \
             immediately are not part of the manifest"
        }
        "UNKNOWN_TRADE" => asked.either(
            DAYS,
            "list the day's trades: `day trades`",
            "check the trade's number and date",
        ),
        "TRADE_NOT_HELD" => "see which trades are held: `day held`",
        "TOPUP_OPEN" => "wait for the top-up deadline that `day show` shows",
        "TOPUP_DEADLINE" => {
            "the top-up deadline has passed; record the held trades as failed with `day \
             fail-held`"
        }
        "TRADES_HELD" => {
            "list the held trades with `day held`, then retry them with `day retry-held` or \
             fail them with `day fail-held`"
        }
        "STATEMENTS_MISSING" => "issue the day's statements first: `day statements`",
        "OBJECTION_OPEN" => "resolve the objection: `day objection resolve`",
        "SELF_APPROVAL" => "the checker must be a different person from the maker",
        "INSUFFICIENT_CASH" => asked.either(
            &["registry", "auditor", "firm"],
            "check the available cash: `account get`",
            ASK_REGISTRY,
        ),
        "UNKNOWN_WITHDRAWAL" | "WITHDRAWAL_CLOSED" | "WITHDRAWALS_OPEN" => {
            "list the open withdrawals: `cash withdrawals`"
        }
        "PAYMENT_BOOKED" => {
            "if this is the payment that was already booked, there is nothing to do. If the bank \
             has used the reference again on a later day, append that date to the reference, as in \
             0001@2027-01-05: `bank import` recognises only that form. If the earlier booking is wrong, \
             officers reverse it with `cash reverse`"
        }
        "UNKNOWN_PAYMENT" => "list the payments received: `events list --bank`",
        "CLAIM_EXCEEDED" if asked.role == "firm" => {
            "check the outstanding claim: `pledge verify`, or `query overview` for a debt to \
             the reserve"
        }
        "SUSPENSE_SHORT" | "UNKNOWN_CLAIM" | "CLAIM_EXCEEDED" | "REPORT_OLDER" => asked.either(
            &["registry", "auditor", "bank"],
            "check the current balances: `cash reconciliation`",
            ASK_REGISTRY,
        ),
        "NOT_KNOWN_HERE" => {
            "do not rely on this result, because the record may still exist. Retry without \
             --stale-ok, and list the nodes of both cities in --endpoints"
        }
        "UNKNOWN_PLEDGE" | "PLEDGE_NOT_ACTIVE" if asked.task == Task::SettleTrade => {
            "the pledge may have ended; ask the lender for its number, and whether a sale is agreed or its enforcement is approved"
        }
        "UNKNOWN_PLEDGE" => "list the pledges: `pledge list`",
        "COVER_BELOW_CONTRACT" => {
            "release fewer allowances or offer more collateral, and check the cover: `pledge verify`"
        }
        "STALE_VERSION"
        | "PLEDGE_NOT_ACTIVE"
        | "RELEASE_EXCEEDS_PLEDGED"
        | "SUBSTITUTION_OPEN"
        | "NO_SUBSTITUTION"
        | "NO_AMENDMENT"
        | "OVER_DISPOSAL" => "check the pledge's status and version: `pledge verify`",
        "UNKNOWN_DRAFT" => "list the open drafts with `pledge list`",
        "PRICE_STALE" => asked.either(
            DAYS,
            "check the latest settled closing price: `instrument list`",
            "check the latest settled closing price: `price list`",
        ),
        "COURT_STAY" | "ACCOUNT_FROZEN" | "UNKNOWN_FREEZE" => asked.either(
            &["registry", "auditor", "firm"],
            "list the court freezes: `freeze list`",
            ASK_REGISTRY,
        ),
        "RESERVE_EXHAUSTED" => "add funds to the reserve: `cash reserve fund`",
        "RESERVE_NOT_NEEDED" => {
            "the buyer has enough cash without the reserve; retry the trade with `day retry-held`"
        }
        "UNKNOWN_PROVINCE" | "OTHER_PROVINCE" | "PROVINCE_TAKEN" | "PROVINCE_MISSING" => asked
            .either(
                &["registry", "auditor", "province"],
                "check which firms belong to the province: `compliance province`",
                ASK_REGISTRY,
            ),
        "EMISSIONS_RECORDED" | "UNKNOWN_EMISSIONS" | "EMISSIONS_SUPERSEDED" => {
            "list the recorded emissions: `compliance emissions`"
        }
        "NO_OBLIGATION" => asked.either(
            &["registry", "province"],
            "the emissions must be verified first: `compliance record-emissions`",
            "check the year, or ask the province to record the verified emissions",
        ),
        "OVER_SURRENDER" | "CCER_SHARE" => {
            "check the remaining obligation: `compliance obligation`"
        }
        "UNKNOWN_SURRENDER" | "SURRENDER_CLOSED" => {
            "list the pending surrenders: `compliance surrenders`"
        }
        "VINTAGE_NOT_ALLOWED" => {
            "check with `compliance obligation` which vintages can be surrendered for that \
             year; for a carry-over, choose a later vintage as the target"
        }
        "HELP_NOT_GIVEN" => {
            "wait until the firm that was asked for help has provided the allowances; \
             `compliance surrenders` shows the state"
        }
        "TOO_MANY_REQUESTS" => {
            "list your pending requests for help with `compliance surrenders`, then withdraw \
             some of them with `compliance decline-help`"
        }
        "OBLIGATION_OPEN" => {
            "check the remaining obligation with `compliance obligation`; until it is \
             fulfilled, you can get only a notice (`compliance notice`), not a certificate"
        }
        "PRE_ALLOCATION_LIMIT" => {
            "check the earlier allocations with `compliance allocations`; after the emissions \
             are verified, allocate the rest with `--kind true-up`"
        }
        "PARAMETER_IN_USE" => {
            "propose the change again, and either set --from to the date in the error message \
             or omit --from"
        }
        "SWITCHED_OFF" => {
            "`parameter list` shows the parameter of this feature, which only two registry officers \
             can switch on"
        }
        "CARRY_OVER_LIMIT" => {
            "check the remaining limit and earlier carry-overs: `carry-over limit`, `compliance carry-overs`"
        }
        "UNKNOWN_OFFSET" | "OFFSET_NOT_ELIGIBLE" => "list the offsets: `offset list`",
        "UNKNOWN_APPLICATION" | "APPLICATION_CLOSED" => {
            "list the pending applications: `carry-over applications`"
        }
        "FIGURES_DIFFER" => "compare the figures with `carry-over limit`, and propose again",
        "NO_CONSENT" => "only the firm can let you see this, with `consent give`",
        "UNKNOWN_MEASURE" => "the firm finds the measure's number with `measure list`",
        "UNKNOWN_UNDERTAKING" => {
            "list the open undertakings with `undertaking list`; this undertaking may have ended \
             or become an offer"
        }
        "UNKNOWN_LOCK" | "LOCK_STATE" => "check the state of the locks: `lock list`",
        "ORDER_EXISTS" => "see the reserved orders: `pre-trade orders`",
        "RESERVED_FOR_ORDERS" | "NOT_RESERVED" => "see what is reserved: `pre-trade show`",
        "BANK_SHORT" => "ask the bank or the registry when the balance will be reconciled",
        "FEES_OWED" => "withdraw less, so that the trading fees stay in the account",
        "RESERVE_OWED" => {
            "first repay the debt to the reserve: `cash reserve repay` for money, `cash \
             return-tonnes` for allowances"
        }
        "PERIOD_REVERSED" => "swap the start and the end of the period",
        "POSITION_AHEAD" | "POSITION_BEFORE_RECORDS" => {
            "choose an event or a time that is between the registry's first event and the \
             present"
        }
        "MESSAGE_TOO_LARGE" => match asked.task {
            Task::Submit | Task::SettleDay => "send smaller chunks: --chunk-trades",
            _ => "send less data in each request",
        },
        "UNKNOWN_PLATFORM" | "QUOTA_EXCEEDED" | "BATCH_OUT_OF_ORDER" => asked.either(
            &["registry", "auditor", "platform"],
            "check the quota and the last batch: `inclusive platforms`; the registry grants \
             more quota with `inclusive quota`",
            ASK_REGISTRY,
        ),
        "UNKNOWN_REPO" | "NOT_REPO_PARTY" | "REPO_STATE" | "REPO_EXPIRED" | "RETURN_NOT_DUE"
        | "TOO_MANY_REPOS" => "check the repo's state: `repo list`",
        "RETURN_DATE_PASSED" => "propose a repo with a later return date: `repo propose`",
        // The advice says to open the account with 0 grams. If the user opened it with the grams
        // from the rejected file, and then sent that file again, the person would be credited
        // twice.
        "UNKNOWN_INCLUSIVE_ACCOUNT" => {
            "open the personal account first: run `inclusive load` with a file that lists the \
             person with 0 grams"
        }
        "INSUFFICIENT_GRAMS" => "check the balance: `inclusive get`",
        "UNKNOWN_VOUCHER" | "VOUCHER_REDEEMED" | "VOUCHER_EXPIRED" => {
            "check the voucher's status: `inclusive vouchers`"
        }
        _ => about_accounts(reason, asked)
            .or_else(|| reasons::remedy(reason))
            .unwrap_or("`registryctl explain` describes the reason codes"),
    }
}

/// Returns advice for rejections about an account's limits, restrictions and closure.
fn about_accounts(reason: &str, asked: &AdviceContext) -> Option<&'static str> {
    let of_account = |advice| asked.either(&["registry", "auditor", "firm"], advice, ASK_REGISTRY);
    Some(match reason {
        "SECOND_PERSON_NEEDED" | "WRONG_DECIDERS" if asked.role == "bank" => {
            "use the personal TLS certificates of two staff members, such as bank-102-li; the \
             bank's shared certificate does not count as a person"
        }
        // The advice first tells the user to check whether the operation was already applied. An
        // earlier attempt at the same operation may have used up the daily limit.
        "SECOND_PERSON_NEEDED" => {
            "first see whether the operation was already applied or proposed (`events list`, \
             `control list`); if not, add --propose and use a new request id, so that a second \
             person can approve it"
        }
        "WRONG_DECIDERS" => {
            "only the people named in the error message may propose and approve this; before it \
             is proposed again, the maker must withdraw this proposal with `control withdraw`"
        }
        "ACCOUNT_RESTRICTED" => {
            of_account("check who restricted the account, and why: `account get`")
        }
        "UNKNOWN_RESTRICTION" => of_account(
            "list the restrictions in force: `account get`; use --by-exchange to lift a \
             restriction by the exchange",
        ),
        "ACCOUNT_IN_USE" => {
            of_account("check the account's remaining assets and obligations: `query overview`")
        }
        "ACCOUNT_CLOSED" => of_account("see whether the account has a successor: `account get`"),
        _ => return None,
    })
}

fn malformed(task: Task, refused: RejectionPoint) -> &'static str {
    match (task, refused) {
        (Task::Read | Task::Prices | Task::Deliver | Task::Import | Task::File, _) => {
            "correct the field that the error names"
        }
        (Task::Submit | Task::Load | Task::SettleDay, RejectionPoint::BeforeTheLog) => {
            "correct the file and repeat the command with the same --run"
        }
        (Task::Submit | Task::Load | Task::SettleDay, RejectionPoint::ByTheLog) => {
            "correct the file and choose another --run: the same --run will always return this \
             rejection"
        }
        (Task::Write | Task::SettleTrade, RejectionPoint::BeforeTheLog) => {
            "correct the field that the error names and repeat the command, with the same \
             --request-id if you gave one"
        }
        (Task::Write | Task::SettleTrade, RejectionPoint::ByTheLog) => {
            "correct the field that the error names and send again under a new request id: the \
             same request id will always return this rejection"
        }
    }
}

/// Returns advice for `REQUEST_ID_REUSED`. The operation may already have been applied, so the
/// advice must tell the caller to check that before sending it again.
fn reused(asked: &AdviceContext) -> &'static str {
    match asked.task {
        Task::Load => {
            "this --run was already used with another file or other flags. To continue that \
             run, use its file and flags. To load a different file, first see what is already \
             loaded (`account list`, `inclusive platforms`), then choose another --run"
        }
        Task::Submit | Task::SettleDay => {
            "this --run was already used with different trades. Either use the same file and \
             --chunk-trades as before, or find the last accepted chunk (`day show`) and \
             continue after it with --first-chunk"
        }
        _ if asked.may(&["registry", "auditor", "bank", "firm"]) => {
            "an earlier request used this request id, and the error message gives its outcome. \
             First see whether your operation was already applied (`events list`). Only if it \
             was not, send it under a new id"
        }
        _ if asked.may(&["exchange"]) => {
            "an earlier request used this request id, and the error message gives its outcome. \
             First see whether your operation was already applied (`query request`, `day show`, \
             `day trades`). Only if it was not, send it under a new id"
        }
        _ if asked.may(&["platform"]) => {
            "an earlier request used this request id, and the error message gives its outcome. \
             First see whether your operation was already applied (`inclusive vouchers`). Only \
             if it was not, send it under a new id"
        }
        _ if asked.may(&["province"]) => {
            "an earlier request used this request id, and the error message gives its outcome. \
             First see whether your operation was already applied (`compliance surrenders`, \
             `compliance emissions`). Only if it was not, send it under a new id"
        }
        _ => {
            "an earlier request used this request id, and the error message gives its outcome. \
             First see whether your operation was already applied (`cluster record`). Only if \
             it was not, send it under a new id"
        }
    }
}

/// Returns advice for a shortage of allowances or cash. A trade for immediate settlement is not
/// kept for a later retry, so the advice for such a trade is to send it again.
fn short(reason: &str, asked: &AdviceContext) -> &'static str {
    let goods = reason == "GOODS_SHORT";
    match (asked.task == Task::SettleTrade, goods, asked.may(REGISTRY)) {
        (true, true, _) => {
            "the trade was not settled and will not be retried: have the registry or the seller \
             top up the trading position, then send the trade again under a new request id"
        }
        (true, false, _) => {
            "the trade was not settled and will not be retried: have the buyer's bank book a \
             deposit, then send the trade again under a new request id"
        }
        (false, true, true) => {
            "add allowances to the seller's trading position with `account move`, then run `day \
             retry-held`"
        }
        (false, false, true) => "have the buyer's bank book a deposit, then run `day retry-held`",
        (false, true, false) => {
            "the seller must top up its allowances; the registry then retries the held trades"
        }
        (false, false, false) => {
            "the buyer must top up its cash; the registry then retries the held trades"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TASKS: [Task; 8] = [
        Task::Read,
        Task::Prices,
        Task::Write,
        Task::SettleTrade,
        Task::Submit,
        Task::Deliver,
        Task::Load,
        Task::SettleDay,
    ];
    const ROLES: [&str; 10] = [
        "", "registry", "exchange", "bank", "firm", "operator", "auditor", "province", "platform",
        "node",
    ];

    fn hint(reason: &str, task: Task, role: &str) -> &'static str {
        for_reason(reason, RejectionPoint::ByTheLog, &AdviceContext { task, role: role.to_owned() })
    }

    #[test]
    fn hints_fit_the_job() {
        let cases = [
            ("SECOND_PERSON_NEEDED", Task::Write, "firm", "add --propose", "ask the registry"),
            ("CLAIM_EXCEEDED", Task::Write, "firm", "`pledge verify`", "reconciliation"),
            ("ACCOUNT_RESTRICTED", Task::Submit, "exchange", "registry", "account get"),
            ("CASH_SHORT", Task::SettleTrade, "exchange", "new request id", "retry-held"),
            ("UNKNOWN_PLEDGE", Task::SettleTrade, "exchange", "ask the lender", "pledge list"),
            ("CASH_SHORT", Task::Write, "registry", "retry-held", "new request id"),
            ("UNKNOWN_TRADE", Task::Write, "exchange", "`day trades`", "day held"),
            ("UNKNOWN_TRADE", Task::Read, "firm", "number and date", "day trades"),
            ("NO_OBLIGATION", Task::Read, "firm", "ask the province", "record-emissions"),
            ("MANIFEST_MISMATCH", Task::Write, "exchange", "`day trades`", "day show"),
            ("UNKNOWN_DAY", Task::Prices, "firm", "no settlement day", "day open"),
            ("UNKNOWN_DAY", Task::Submit, "exchange", "registry", "`day open`"),
            ("BAD_DATE", Task::Read, "auditor", "correct", "request id"),
            ("UNKNOWN_ACCOUNT", Task::Submit, "exchange", "registry", "account list"),
            ("UNKNOWN_ACCOUNT", Task::Write, "", "account list", "ask the registry"),
            ("REQUEST_ID_REUSED", Task::Load, "registry", "`account list`", "--request-id"),
            ("REQUEST_ID_REUSED", Task::Submit, "exchange", "--chunk-trades", "--request-id"),
            ("REQUEST_ID_REUSED", Task::Write, "registry", "`events list`", "leave"),
            ("REQUEST_ID_REUSED", Task::SettleTrade, "exchange", "`day trades`", "events list"),
            ("REQUEST_ID_REUSED", Task::Write, "exchange", "`query request`", "events list"),
        ];
        for (reason, task, role, has, has_not) in cases {
            let hint = hint(reason, task, role);
            assert!(hint.contains(has) && !hint.contains(has_not), "{reason} {task:?}: {hint}");
        }
    }

    /// Returns the position in the advice at which it suggests a different request id or `--run`,
    /// if it does.
    fn asks_anew(hint: &str) -> Option<usize> {
        let anew = [
            "new request id",
            "new id",
            "another id",
            "another --run",
            "--run of its own",
            "without --request-id",
            "leave --request-id",
        ];
        anew.iter().filter_map(|words| hint.find(words)).min()
    }

    /// Advice that suggests a new request id must first name a command that checks whether an
    /// earlier attempt was applied.
    ///
    /// The exception is a rejection that is recorded in the Raft log, because it proves that no
    /// attempt was applied.
    #[test]
    fn no_hint_leads_to_booking_twice() {
        let is_safe = |hint: &str, reason: &str, refused: RejectionPoint| {
            let Some(place) = asks_anew(hint) else { return true };
            let before = hint[..place].to_lowercase();
            let looks_first = before.contains("see ") && before.contains('`');
            let is_ruled_out = refused == RejectionPoint::ByTheLog && reason != "REQUEST_ID_REUSED";
            looks_first || is_ruled_out || is_decided_by_the_log_only(reason)
        };
        for (reason, _) in reasons::all() {
            for (task, role) in TASKS.into_iter().flat_map(|task| ROLES.map(|role| (task, role))) {
                let asked = AdviceContext { task, role: role.to_owned() };
                for refused in [RejectionPoint::BeforeTheLog, RejectionPoint::ByTheLog] {
                    let hint = for_reason(reason, refused, &asked);
                    let told = format!("{reason} {refused:?} {task:?} {role}: {hint}");
                    assert!(is_safe(hint, reason, refused), "{told}");
                }
            }
            // errors.md gives one remedy whether the request was rejected before or after it
            // reached the Raft log. The remedy must therefore be safe for a rejection before the
            // log, when an earlier attempt may have been applied.
            let remedy = reasons::remedy(reason).unwrap_or_default();
            assert!(
                is_safe(remedy, reason, RejectionPoint::BeforeTheLog),
                "errors.md, {reason}: {remedy}"
            );
        }
    }

    /// Returns whether nodes give this reason code only for a request that was written to the Raft
    /// log.
    fn is_decided_by_the_log_only(reason: &str) -> bool {
        matches!(reason, "GOODS_SHORT" | "CASH_SHORT" | "CHUNK_GAP" | "QUOTA_EXCEEDED")
    }

    #[test]
    fn an_unknown_outcome_keeps_its_id() {
        for (task, role) in TASKS.into_iter().flat_map(|task| ROLES.map(|role| (task, role))) {
            let asked = AdviceContext { task, role: role.to_owned() };
            for id in ["", "a1", "a1:chunk:2021-12-16:7"] {
                let error = ClientError::Unknown {
                    call: "deposit",
                    request_id: id.to_owned(),
                    cause: "x".to_owned(),
                };
                let hint = for_error(&error, &asked);
                assert!(!hint.is_empty() && asks_anew(&hint).is_none(), "{task:?} {id}: {hint}");
            }
        }
    }

    #[test]
    fn an_unknown_outcome_is_resolved_by_the_same_run() {
        let error = ClientError::Unknown {
            call: "submit_trades",
            request_id: "a1:chunk:2021-12-16:7".to_owned(),
            cause: "x".to_owned(),
        };
        let asked = AdviceContext { task: Task::Submit, role: String::new() };
        assert!(for_error(&error, &asked).contains("--run a1,"));
    }
}
