//! Describes a proposed command in one sentence for the checker.

use registry_client::proto::controlled_command::Command;
use registry_client::proto::freeze_target::Target;
use registry_client::proto::{
    AccountChange, AuthorityAuction, BookLoading, EarlierTotals, FreezeOrder, NonTradeTransfer,
    OpeningHolding, ParameterChange, Payout,
};
use registry_command_context::proposals::cluster;
use registry_presentation::sentence;
use registry_presentation::words::grouped;
use registry_support::text::plain;

use super::correction_view;
use crate::holder::{self, order_view};
use crate::parameters;
use crate::pledge::bank_order;

/// Describes the command for the checker, as a phrase that completes the sentence "it would …".
pub(crate) fn does(command: &Command) -> String {
    plain(&match command {
        Command::Issuance(of) => {
            let (tonnes, instrument, account) =
                (grouped(of.quantity_tco2e), &of.instrument, of.account_id);
            sentence!("create {tonnes} t of {instrument} in account {account} ({})", of.document)
        }
        Command::BookLoading(books) => loading(books),
        Command::Suspension(of) => sentence!("suspend settlement day {}", of.date),
        Command::Resumption(of) => sentence!("resume settlement day {}", of.date),
        Command::ReserveUse(of) => sentence!(
            "deliver held trade {} of {} with money from the reserve ({})",
            of.trade_number,
            of.date,
            of.document
        ),
        Command::AccountChange(change) => renaming(change),
        Command::AccountRestriction(of) => holder::view::restricting(of),
        Command::RestrictionLifting(of) => holder::view::lifting(of),
        Command::AccountLimits(of) => holder::view::limiting(of),
        Command::AccountClosure(of) => holder::view::closing(of),
        Command::BankOrder(of) => bank_order::describe(of),
        Command::BankSecondPerson(of) => bank_order::describe_requirement(of),
        Command::FirmOrder(of) => order_view::does(of),
        Command::Allocation(of) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            sentence!(
                "allocate {tonnes} t of {instrument} from province {} to account {} ({})",
                of.province,
                of.account_id,
                of.document
            )
        }
        Command::Recall(of) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            sentence!(
                "permanently recall {tonnes} t of {instrument} from account {} ({})",
                of.account_id,
                of.document
            )
        }
        Command::EmissionsCorrection(of) => sentence!(
            "correct emissions record {} to {} t ({})",
            of.corrects_emissions_id,
            grouped(of.verified_tco2e),
            of.document
        ),
        Command::CarryOver(of) => {
            let (tonnes, from, to) =
                (grouped(of.quantity_tco2e), &of.from_instrument, &of.to_instrument);
            let (account, document) = (of.account_id, &of.document);
            sentence!("carry over {tonnes} t of {from} in account {account} into {to} ({document})")
        }
        Command::CarryOverLimits(of) => {
            let (firms, to, document) = (of.firms.len(), &of.to_instrument, &of.document);
            sentence!("set the limits for carrying over into {to} for {firms} firms ({document})")
        }
        Command::CarryOverProcessing(of) => {
            let (count, document) = (of.application_ids.len(), &of.document);
            sentence!("execute {count} carry-over applications ({document})")
        }
        Command::AuthorityAuction(order) => auctioning(order),
        Command::PreviousClose(of) => {
            let (instrument, date, price) = (&of.instrument, &of.date, &of.price_yuan);
            let document = &of.document;
            sentence!("give {instrument} the previous close of {price} yuan on {date} ({document})")
        }
        Command::EarlierTotals(totals) => counting(totals),
        Command::Payout(payout) => paying_out(payout),
        Command::OfficerOrder(of) => correction_view::order(of),
        Command::Reversal(of) => correction_view::reversal(of),
        Command::ExcessReturn(of) => correction_view::excess_return(of),
        Command::TradeCorrection(of) => correction_view::trade_correction(of),
        Command::TradeReversal(of) => correction_view::trade_reversal(of),
        Command::CarriedEntitlements(of) => {
            sentence!("record earlier allocations ({})", of.document)
        }
        Command::PendingRecall(of) => correction_view::pending_recall(of),
        Command::SecurityTaking(of) => correction_view::security_taking(of),
        Command::TopupShortening(of) => correction_view::topup_shortening(of),
        Command::MaxSecuredAmount(of) => correction_view::max_secured_amount(of),
        Command::AccountSectors(of) => correction_view::sectors(of),
        Command::PersonReinstatement(of) => crate::roster::view::reinstatement(of),
        Command::ApplicationApproval(of) => crate::roster::view::approval(of),
        Command::PersonRegistration(of) => correction_view::person(of),
        Command::CityLeave(_)
        | Command::CityReturn(_)
        | Command::RecoveryRight(_)
        | Command::RecoveryOverride(_)
        | Command::RulesActivation(_)
        | Command::TimeSetback(_) => cluster::does(command),
        Command::NonTradeTransfer(order) => transfer(order),
        Command::EntrustedSurrender(of) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            let (province, account, year) = (of.province, of.account_id, of.year);
            let document = &of.document;
            sentence!(
                "surrender {tonnes} t of {instrument} that province {province} withheld, towards \
                 the {year} obligation of account {account} ({document})"
            )
        }
        Command::ParameterChange(change) => setting(change),
        Command::PledgeActivation(of) => {
            sentence!("put pledge {} in force (filed as {})", of.pledge_id, of.filing_reference)
        }
        Command::PledgeEnforcement(of) => {
            sentence!(
                "allow the sale of the collateral of pledge {} ({})",
                of.pledge_id,
                of.document
            )
        }
        Command::AmendmentConfirmation(of) => {
            sentence!("confirm the pending amendment of pledge {} ({})", of.pledge_id, of.document)
        }
        Command::CourtRelease(of) => {
            let (pledge, document) = (of.pledge_id, &of.document);
            sentence!("release pledge {pledge} in full, by court order ({document})")
        }
        Command::FreezeOrder(order) => freeze(order),
        Command::FreezeRenewal(of) => {
            let (freeze, date, document) = (of.freeze_id, &of.expires_on_date, &of.document);
            sentence!("make {date} the last day of freeze {freeze} ({document})")
        }
        Command::FrozenMoneyPayment(of) => {
            let (yuan, freeze) = (grouped(&of.amount_yuan), of.freeze_id);
            let (payee, document) = (&of.payee, &of.document);
            sentence!(
                "pay {yuan} yuan of freeze {freeze} to {payee}, as a court orders ({document})"
            )
        }
        Command::FreezeLifting(of) => sentence!("lift freeze {} ({})", of.freeze_id, of.document),
        Command::FreezeExecution(of) => sentence!(
            "transfer {} t held under freeze {} to account {}, by court order ({})",
            grouped(of.quantity_tco2e),
            of.freeze_id,
            of.to_account_id,
            of.document
        ),
        Command::InclusiveQuota(of) => {
            let (grams, platform) = (grouped(of.quantity_grams), &of.platform);
            sentence!("let platform {platform} credit {grams} g more ({})", of.document)
        }
        Command::PolicyChange(of) => {
            let sha256 = registry_client::hex(&<sha2::Sha256 as sha2::Digest>::digest(&of.policy));
            sentence!("sign log checkpoints under the policy file with the hash {sha256}")
        }
        Command::SigningKeyRegistration(of) => {
            sentence!("let {} sign with the key {} ({})", of.holder, of.public_key, of.document)
        }
        Command::SigningKeyRevocation(of) => {
            sentence!("permanently revoke the signing key {} ({})", of.public_key, of.document)
        }
        Command::SignatureDemand(of) if of.from_date.is_empty() => {
            sentence!("stop requiring signatures from the role {} ({})", of.role, of.document)
        }
        Command::SignatureDemand(of) => {
            sentence!(
                "require signatures from the role {}, starting on {} ({})",
                of.role,
                of.from_date,
                of.document
            )
        }
        Command::FileApproval(of) => crate::compliance::files::checker::does(of),
        Command::Factor(of) => sentence!(
            "set the factor {} to {} for the years {} to {} ({})",
            of.name,
            of.value,
            of.first_year,
            of.last_year,
            of.source
        ),
    })
}

/// Describes the command as `does` does, and appends the account holder's current name if it is
/// known.
pub(crate) fn does_to(command: &Command, present_name: Option<&str>) -> String {
    let does = does(command);
    match present_name.map(plain) {
        Some(name) => sentence!("{does}; the holder's current name is {name}"),
        None => does,
    }
}

fn loading(books: &BookLoading) -> String {
    let held = books.accounts.iter().flat_map(|account| &account.holdings);
    let tonnes = held.map(|held: &OpeningHolding| {
        i128::from(held.registered_tco2e) + i128::from(held.trading_tco2e)
    });
    let (accounts, tonnes) = (grouped(books.accounts.len()), grouped(tonnes.sum::<i128>()));
    sentence!(
        "open {accounts} accounts with opening balances of {tonnes} t in total ({})",
        books.document
    )
}

fn auctioning(order: &AuthorityAuction) -> String {
    let (province, notice) = (order.province, order.notice.clone().unwrap_or_default());
    let (tonnes, instrument) = (grouped(notice.quantity_tco2e), &notice.instrument);
    let (date, price, reference) = (&notice.date, &notice.lowest_price_yuan, &notice.reference);
    sentence!(
        "let province {province} auction {tonnes} t of {instrument} on {date}, at {price} yuan or \
         more ({reference})"
    )
}

fn counting(totals: &EarlierTotals) -> String {
    let EarlierTotals { instrument, through_date: date, document, listed, block, auction } = totals;
    let volumes = [listed, block, auction].into_iter().flatten();
    let tonnes = grouped(volumes.map(|volume| i128::from(volume.quantity_tco2e)).sum::<i128>());
    sentence!("count {tonnes} t of {instrument} as traded through {date} ({document})")
}

fn paying_out(payout: &Payout) -> String {
    let (yuan, bank, document) = (grouped(&payout.amount_yuan), payout.bank_id, &payout.document);
    match payout.from_reserve {
        true => sentence!("pay out {yuan} yuan of the reserve at bank {bank} ({document})"),
        false => sentence!("pay out {yuan} yuan of the fees at bank {bank} ({document})"),
    }
}

fn renaming(change: &AccountChange) -> String {
    let AccountChange { account_id, name, uscc, document } = change;
    match (name.as_str(), uscc.as_str()) {
        (name, "") => sentence!("rename the holder of account {account_id} to {name} ({document})"),
        ("", code) => {
            sentence!("give the holder of account {account_id} the credit code {code} ({document})")
        }
        (name, code) => sentence!(
            "rename the holder of account {account_id} to {name}, with the credit code {code} \
             ({document})"
        ),
    }
}

fn setting(change: &ParameterChange) -> String {
    let (what, document) = (parameters::view::meaning(change.name()), &change.document);
    let value = parameters::view::measured(change.name(), &change.value);
    let day = match change.valid_from_date.as_str() {
        "" => parameters::view::FIRST_FREE_DAY,
        day => day,
    };
    match parameters::view::scope(&change.instrument, change.year) {
        Some(scope) => {
            sentence!("set {what} to {value} for {scope}, beginning on {day} ({document})")
        }
        None => sentence!("set {what} to {value}, beginning on {day} ({document})"),
    }
}

fn transfer(order: &NonTradeTransfer) -> String {
    let moving = moving(order);
    match order.liable_account_id {
        0 => moving,
        liable => {
            sentence!("{moving}, with account {liable} liable for the sender's open obligations")
        }
    }
}

fn moving(order: &NonTradeTransfer) -> String {
    let (from, to) = (order.from_account_id, order.to_account_id);
    let document = &order.document;
    match order.instrument.as_str() {
        "" => sentence!(
            "transfer all registered holdings of account {from} to account {to} ({document})"
        ),
        instrument => {
            let tonnes = grouped(order.quantity_tco2e);
            sentence!(
                "transfer {tonnes} t of {instrument} from account {from} to account {to} \
                 ({document})"
            )
        }
    }
}

fn freeze(order: &FreezeOrder) -> String {
    let (court, document) = (&order.court, &order.document);
    match order.target.as_ref().and_then(|target| target.target.as_ref()) {
        Some(Target::AccountId(account)) => {
            sentence!("freeze all of account {account} for {court} ({document})")
        }
        Some(Target::Tonnes(of)) => {
            let (tonnes, instrument) = (grouped(of.quantity_tco2e), &of.instrument);
            let account = of.account_id;
            sentence!(
                "freeze {tonnes} t of {instrument} in account {account} for {court} ({document})"
            )
        }
        Some(Target::Money(of)) => {
            let (yuan, account, bank) = (grouped(&of.amount_yuan), of.account_id, of.bank_id);
            sentence!(
                "freeze {yuan} yuan of account {account} at bank {bank} for {court} ({document})"
            )
        }
        Some(Target::PledgeId(pledge)) => {
            sentence!("freeze pledge {pledge} for {court} ({document})")
        }
        None => "freeze something that this version does not know: do not approve it".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use registry_client::proto::{Issuance, OpeningBooks, ParameterName};
    use registry_presentation::language::{Language, reading};

    use super::*;

    #[test]
    fn a_new_value_is_told_with_its_unit_scope_and_day_in_both_languages() {
        let for_all = ParameterChange {
            name: ParameterName::ListedBand.into(),
            value: "7.5".to_owned(),
            document: "N 1".to_owned(),
            ..Default::default()
        };
        let for_one = ParameterChange {
            instrument: "CCER".to_owned(),
            valid_from_date: "2027-01-04".to_owned(),
            ..for_all.clone()
        };
        let rows = [
            (
                for_all,
                "set the price band of listed trades to 7.5%, beginning on the first day for \
                 which the value can still change (N 1)",
                "自首个尚未确定的日期起，将挂牌协议交易涨跌幅设为 7.5%（N 1）",
            ),
            (
                for_one,
                "set the price band of listed trades to 7.5% for CCER, beginning on 2027-01-04 (N 1)",
                "自2027-01-04起，将 CCER 的挂牌协议交易涨跌幅设为 7.5%（N 1）",
            ),
        ];
        for (change, en, zh) in rows {
            let change = Command::ParameterChange(change);
            assert_eq!(does(&change), en);
            assert_eq!(reading(Language::Zh, || does(&change)), zh);
        }
    }

    #[test]
    fn a_sentence_has_what_would_change_on_one_line() {
        let issuance = Issuance {
            account_id: 17,
            instrument: "CEA-2021".to_owned(),
            quantity_tco2e: 12_000,
            document: "decision 7\nforged line".to_owned(),
        };
        let told = does(&Command::Issuance(issuance));
        assert_eq!(told, "create 12,000 t of CEA-2021 in account 17 (decision 7\\nforged line)");
        let holding = |registered_tco2e, trading_tco2e| OpeningHolding {
            instrument: "CCER".to_owned(),
            registered_tco2e,
            trading_tco2e,
        };
        let holdings = vec![holding(1_000, 5), holding(0, 1)];
        let accounts = vec![OpeningBooks { holdings, ..Default::default() }; 2];
        let books = BookLoading { document: "D".to_owned(), accounts };
        let told = does(&Command::BookLoading(books));
        assert_eq!(told, "open 2 accounts with opening balances of 2,012 t in total (D)");
    }
}
