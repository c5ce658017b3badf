//! The rules that decide which events are exceptions. Each rule sees the history from before its
//! event.

mod compliance;
mod contracts;
mod money;
mod trading;

pub(super) use compliance::over_allocations;
pub(super) use money::{overdue_deposits, reserve_debts};
pub(super) use trading::check_trade;

use registry_wording::text;

use super::history::History;
use super::kind::Kind;
use super::line::Exception;
use crate::controls::actors::is_officer;
use crate::journal::code::{AllocationKind, ClusterChange, RestrictionScope};
use crate::journal::event::{Event, EventKind as E};
use crate::journal::posting::Posting;
use crate::parameters::WHOLE_BP;

/// A price is far from the close if it differs by more than this share of the close. The share
/// lies between the default bands of listed trades (10 %) and block trades (30 %).
const FAR_FROM_CLOSE_BP: i64 = 2_000;

/// Returns the exceptions of an event. If there are none, `alone::line` may still list the event as
/// performed by one person.
pub(super) fn check(event: &Event, history: &History) -> Vec<Exception> {
    let line = |kind, description: &str| Exception::new(kind, event, description);
    let one = |kind, description: &str| vec![line(kind, description)];
    let accounts = &history.accounts;
    let mut lines = match &event.what {
        // Money.
        E::BalanceReported { bank, as_of, balance_fen } => {
            money::balance_report(event, history, *bank, *as_of, *balance_fen)
        }
        E::FeeCharged { .. } => one(
            Kind::ManualFee,
            "an officer entered this fee by hand, instead of having it computed from the \
                 fee rate",
        ),
        E::WithdrawalConfirmed { withdrawal }
            if event
                .postings
                .iter()
                .filter_map(Posting::giver)
                .any(|id| accounts.is_frozen(id)) =>
        {
            let text =
                text!("withdrawal {withdrawal} was confirmed after a court froze the account");
            one(Kind::FrozenWithdrawal, &text)
        }
        E::ReserveUsed { trade, .. } => money::reserve_payment(event, history, *trade),
        E::ReserveToppedUp { trade, .. } => one(
            Kind::ReserveDraw,
            &text!("fees were moved into the reserve, which could not pay for trade {trade}"),
        ),
        E::TonnesCovered { trade, seller, .. } => money::tonnes_cover(event, *trade, *seller),
        E::SecurityTaken { account, bank, claim_fen, .. } => {
            let text = "the reserve took the security for an overdue debt, and the amount shown is \
                 still owed";
            vec![line(Kind::SecurityTaken, text).account(*account).bank(*bank).fen(*claim_fen)]
        }
        E::LockedProceedsTaken { instrument, owed, .. } => {
            vec![money::proceeds_taken(event).goods(*instrument, *owed)]
        }

        // Freezes.
        E::FreezeExpirySet { freeze, expires_on, document, .. } if !document.is_empty() => {
            one(Kind::Override, &text!("the last day of freeze {freeze} is now {expires_on}"))
        }
        E::FreezeExpired { freeze, .. } => {
            one(Kind::Override, &text!("freeze {freeze} expired after its last day"))
        }
        E::FrozenMoneyPaid { freeze, .. } => {
            one(Kind::Override, &text!("money under freeze {freeze} was paid out of the market"))
        }

        // Reversals.
        E::TradeReversed { date, trade, .. } => vec![trading::reversal(event, *date, *trade)],
        E::TradeCorrected { date, trade, .. } => {
            vec![Exception::new(
                Kind::Reversal,
                event,
                text!("trade {trade} of {date} was corrected"),
            )]
        }
        E::PendingRecallSet { instrument, tonnes, .. } => {
            let (kind, text) = match tonnes {
                0 => (Kind::Override, "a pending recall was ended by an official order"),
                _ => (Kind::Reversal, "the allowances shown are still to be recalled"),
            };
            vec![line(kind, text).goods(*instrument, *tonnes)]
        }
        E::Reversed { reversed, .. } => {
            one(Kind::Reversal, &text!("event {reversed} was reversed"))
        }
        E::ExcessReturned { surrender, account, .. } => {
            let text = text!("allowances of surrender {surrender} were returned as an excess");
            vec![line(Kind::Reversal, &text).account(*account)]
        }
        E::SuspenseReturned { .. } => {
            one(Kind::Reversal, "money in suspense was returned to its sender")
        }
        E::Allocated { allocated: AllocationKind::Recall, .. } => {
            one(Kind::Reversal, "allocated allowances were recalled")
        }
        E::DeductionOrdered { account, tonnes: tonnes @ ..0, document, .. } => {
            let line = line(Kind::Reversal, "a deduction was cancelled in whole or in part");
            vec![Exception { document: document.clone(), ..line.account(*account).tonnes(*tonnes) }]
        }
        E::TradeAmended { date, before, after, .. } => {
            vec![trading::amendment(event, *date, before, after.as_ref())]
        }
        E::EmissionsCorrected { corrects, account, tonnes, .. } => {
            compliance::correction(event, history, *account, *corrects, *tonnes)
        }

        // The settlement day.
        E::DayOpened { date, topup_window_ms } => {
            trading::opening(event, history, *date, *topup_window_ms)
        }
        E::HeldTradesTried { results, .. } => trading::failures(event, history, results),
        E::DayFinal { date } => compliance::deadline_purchases(event, history, *date),

        // Pledges and repos.
        E::PledgeProposed { pledge, pledgee, instrument, tonnes, terms, .. } => {
            contracts::pledge_offer(event, history, *pledge, (*instrument, *tonnes), terms)
                .map(|line| vec![line.bank(*pledgee)])
                .unwrap_or_default()
        }
        E::PledgeDefaulted { parties, claim_fen, .. }
        | E::ClaimCorrected { parties, claim_fen, .. } => {
            vec![contracts::pledge_default(event, history, parties, *claim_fen)]
        }
        E::RepoOpened { repo, .. } | E::RepoReturned { repo, .. } | E::RepoFailed { repo, .. } => {
            contracts::repo_step(event, history, *repo)
        }

        // Accounts and compliance.
        E::Issued { .. } => match accounts.earlier_issuance(event) {
            Some(earlier) => one(
                Kind::DuplicateIssuance,
                &text!("event {earlier} already issued to this account under the same document"),
            ),
            None => Vec::new(),
        },
        E::ProvinceAssigned { account, province, .. } => match accounts.provinces.get(account) {
            Some(former) if former != province => one(
                Kind::ProvinceReassigned,
                &text!("the account was moved from province {former} to province {province}"),
            ),
            _ => Vec::new(),
        },
        E::EmissionsRecorded { year, tonnes, .. } if is_officer(&event.actor) => {
            let text = text!("an officer, and not the province, entered the emissions of {year}");
            vec![line(Kind::EmissionsByOfficer, &text).tonnes(*tonnes)]
        }
        E::AccountClosed { account, .. } => compliance::closure(event, history, *account),
        E::FilePartApplied { file, part, refused } => {
            compliance::refused_rows(event, history, (*file, *part), refused)
        }
        E::EntitlementCarried { instrument, given, .. } => {
            let text = "officers stated what the firm was allocated before its import";
            vec![line(Kind::Override, text).goods(*instrument, *given)]
        }
        E::CarryOverLimitFixed { limit } => compliance::carry_over_limit(event, history, limit),

        // Parameters.
        E::ParameterSet { name, instrument, year, value, valid_from, .. } => {
            let scope = instrument.map(|code| code.to_string()).or(year.map(|y| y.to_string()));
            let text = match scope {
                Some(scope) => text!(
                    "the parameter {name} for {scope} was set to {value}, with effect from {valid_from}"
                ),
                None => {
                    text!("the parameter {name} was set to {value}, with effect from {valid_from}")
                }
            };
            match history.calendar.relaxes_controls(*name, value, *valid_from) {
                true => one(Kind::ControlsRelaxed, &text),
                false => one(Kind::ParameterChange, &text),
            }
        }
        E::HolidaysSet { .. } => one(Kind::ParameterChange, "the list of holidays was replaced"),
        E::UsableUntilSet { instrument, .. } => {
            one(Kind::ParameterChange, &text!("the last usable day of {instrument} was changed"))
        }
        E::LimitsSet { .. } => one(
            Kind::ParameterChange,
            "the daily limits up to which one person may act alone for the account were \
                 changed",
        ),
        E::SectorsSet { .. } => one(Kind::ParameterChange, "the account's sectors were recorded"),
        E::FactorSet { .. } => {
            one(Kind::ParameterChange, "an emission factor or a benchmark was set")
        }
        E::PersonReinstated { identity, .. } => {
            one(Kind::ParameterChange, &text!("the suspended person {identity} was reinstated"))
        }
        E::ApplicationAccepted { participant, .. } => one(
            Kind::ParameterChange,
            &text!(
                "an application of {participant} for an account, a person or limits was accepted"
            ),
        ),
        E::PersonRegistered { .. } => {
            one(Kind::ParameterChange, "the identities of a person were recorded")
        }
        E::PolicySet { .. } | E::SignaturesDemanded { .. } => {
            one(Kind::ParameterChange, "the requirements for signatures were changed")
        }
        E::ClusterChanged { change: ClusterChange::RulesActivated, .. } => {
            one(Kind::ParameterChange, "a new version of the rules was activated")
        }

        what => {
            override_description(what).map(|text| one(Kind::Override, text)).unwrap_or_default()
        }
    };
    lines.extend(money::unconfirmed_deposits(event));
    if let Some(account) = restricted_giver(event, history) {
        let text = "allowances were encumbered or moved while the account was restricted";
        lines.push(line(Kind::RestrictedOutflow, text).account(account));
    }
    lines
}

/// Returns the report's description of an override: an event that lifts a safeguard or bypasses the
/// normal procedure. Returns `None` for other events.
fn override_description(what: &E) -> Option<&'static str> {
    Some(match what {
        E::DaySuspended { .. } => "the settlement day was suspended",
        E::DayResumed { .. } => "the suspended settlement day was resumed",
        E::PreviousCloseSet { .. } => "the previous close was set by hand",
        E::TopupsShortened { .. } => "the top-up window was shortened",
        E::BankSecondPersonSet { required: false, .. } => {
            "a bank stopped requiring a second person"
        }
        E::TimeSetBack { .. } => "ledger time was set back",
        E::PledgeCeilingSet { document, .. } if !document.is_empty() => {
            "the maximum secured amount of a pledge was set by an official order"
        }
        E::RestrictionLifted { .. } => "a restriction of the account was lifted",
        E::FreezeLifted { .. } => "a court's freeze was lifted",
        E::PledgeReleased { document, .. } if !document.is_empty() => {
            "a pledge was released by an official order, not by its pledgee"
        }
        E::CarriedOver { .. } => {
            "allowances were carried over by an official order, without an application"
        }
        E::PaidOut { .. } => "fee income or reserve money was paid out of the market",
        E::Restored { .. } => "the registry was restored from a backup",
        E::ClusterChanged { change, .. } => match change {
            ClusterChange::OverrideIssued => "a sealed override for a failover was issued",
            ClusterChange::RecoveryRightMoved => "the right to fail over moved to another city",
            ClusterChange::CityLeft => "a city was removed from the quorum",
            ClusterChange::Recovered => "the cluster failed over after losing a city",
            _ => return None,
        },
        _ => return None,
    })
}

/// Returns the restricted account whose allowances an event encumbers or moves.
fn restricted_giver(event: &Event, history: &History) -> Option<u64> {
    use RestrictionScope::{Trading, Units};
    let (account, scopes): (u64, &[RestrictionScope]) = match &event.what {
        E::PledgeAccepted { parties }
        | E::PledgeActivated { parties, .. }
        | E::Substituted { parties, .. } => (parties.pledgor, &[Units]),
        E::LockAccepted { parties } | E::LockTaken { parties, .. } => (parties.holder, &[Units]),
        E::TonnesCovered { seller, .. }
            if event.postings.iter().any(|posting| posting.giver() == Some(*seller)) =>
        {
            (*seller, &[Units, Trading])
        }
        _ => return None,
    };
    scopes.iter().any(|scope| history.accounts.is_restricted(account, *scope)).then_some(account)
}

/// Returns whether a price differs from a base price by more than `share_bp` of the base price.
fn differs(price_fen: i64, base_fen: i64, share_bp: i64) -> bool {
    let difference = i128::from(price_fen.abs_diff(base_fen));
    difference * i128::from(WHOLE_BP) > i128::from(base_fen) * i128::from(share_bp)
}
