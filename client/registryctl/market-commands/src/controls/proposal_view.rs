//! Proposals and their content.

use anyhow::{Context as _, Result};
use prost::Message as _;
use registry_client::hex;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{ControlledCommand, Proposal};
use registry_command_context::proposals::display::{command, line};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::{self, columns};
use registry_presentation::views::word;
use registry_presentation::words::moment;
use sha2::{Digest as _, Sha256};

use super::{correction_view, proposal_words};
use crate::holder::order_view;
use crate::settlement::market_view;
use crate::{compliance, parameters, pledge};

/// The maximum number of accounts that are listed when a proposal to import opening balances is
/// shown. Further accounts appear only in the total count and in the content hash.
const ACCOUNTS_SHOWN: usize = 20;

/// Returns the record of an open proposal, with its description and the command that the caller can
/// run next.
pub(crate) fn waiting(proposal: &Proposal, caller: &str, present_name: Option<&str>) -> Record {
    let id = proposal.proposal_id;
    let command = command(proposal);
    let does = command.as_ref().map(|command| proposal_words::does_to(command, present_name));
    let told = does.clone().unwrap_or_else(|| {
        "perform an operation that this release does not know; upgrade before you approve it"
            .to_owned()
    });
    let (maker, until) = (&proposal.maker, moment(proposal.expires_at_ms));
    let sha256 = hex(&Sha256::digest(&proposal.content));
    let next = match caller.split('/').next() {
        _ if proposal.expired => None,
        _ if caller == maker => Some(sentence!("registryctl control withdraw --proposal {id}")),
        Some(role)
            if command.as_ref().and_then(|command| approver(command, maker)) == Some(role) =>
        {
            Some(sentence!(
                "registryctl control approve --proposal {id} --sha256 {}",
                &sha256[..SHOWN_DIGITS]
            ))
        }
        _ => None,
    };
    let sentence = match (proposal.expired, caller == maker) {
        (true, _) => sentence!("proposal {id} by {maker} expired at {until}; it would {told}"),
        (false, true) if is_of_a_firm(maker) || maker.starts_with("bank/") => sentence!(
            "your proposal {id} awaits approval by another representative until {until}; it \
             would {told}; to withdraw it:"
        ),
        (false, true) => sentence!(
            "your proposal {id} awaits approval by another officer until {until}; it would \
             {told}; to withdraw it:"
        ),
        (false, false) => {
            sentence!("proposal {id} by {maker} awaits approval until {until}; it would {told}")
        }
    };
    let record = line(proposal)
        .with_detail("does", does)
        .with_detail("parties", parties(proposal))
        .with_detail("next_command", next.clone())
        .with_detail("about_pledge", command.as_ref().is_some_and(pledge::view::concerns_pledge))
        .with_text(sentence);
    match next {
        Some(next) => record.with_text(next),
        None => record,
    }
}

fn is_of_a_firm(maker: &str) -> bool {
    maker.starts_with("firm/")
}

/// Returns the role that may approve the command, or `None` if no role may.
pub(crate) fn approver(command: &Command, maker: &str) -> Option<&'static str> {
    match command {
        Command::CityLeave(_)
        | Command::CityReturn(_)
        | Command::RecoveryRight(_)
        | Command::RecoveryOverride(_) => Some("operator"),
        Command::FirmOrder(of) if is_of_a_firm(maker) => of.order.as_ref().map(|_| "firm"),
        Command::FirmOrder(of) => {
            of.order.as_ref().is_some_and(order_view::is_open_to_officers).then_some("registry")
        }
        Command::BankOrder(_) | Command::BankSecondPerson(_) => {
            maker.starts_with("bank/").then_some("bank")
        }
        _ => Some("registry"),
    }
}

/// The number of digits of a proposal's hash that are shown in the suggested `control approve`
/// command. An approval needs at least this many.
const SHOWN_DIGITS: usize = 16;

/// Returns the accounts and banks that a proposal names, such as `account:17` and `bank:102`.
pub(crate) fn parties(proposal: &Proposal) -> Vec<String> {
    content(proposal).map(|it| it.parties()).unwrap_or_default()
}

/// Returns the content that an approval would execute.
pub(crate) fn content(proposal: &Proposal) -> Result<Record> {
    let decoded = ControlledCommand::decode(&proposal.content[..])
        .context("the proposal's content cannot be decoded; do not approve it")?;
    let unknown = "this release of registryctl does not know the proposed operation; upgrade before \
         approving it";
    let command = decoded.command.clone().context(unknown)?;
    Ok(match command {
        Command::BookLoading(books) => {
            let shown = books.accounts.iter().take(ACCOUNTS_SHOWN).map(|account| {
                let kind = word(account.kind().as_str_name(), "ACCOUNT_KIND_");
                format!("{} {} {kind}", account.uscc, account.name)
            });
            let tonnes = |held: &registry_client::proto::OpeningHolding| {
                i128::from(held.registered_tco2e) + i128::from(held.trading_tco2e)
            };
            let holdings = books.accounts.iter().flat_map(|account| &account.holdings);
            Record::default()
                .with("accounts", books.accounts.len())
                .with("tonnes", holdings.map(tonnes).sum::<i128>().to_string())
                .with("document", books.document.clone())
                .with("first_accounts", shown.collect::<Vec<_>>())
        }
        Command::FreezeOrder(order) => {
            pledge::view::target(order.target.as_ref().and_then(|target| target.target.as_ref()))
                .with("court", order.court)
                .with("document", order.document)
                .with("expires_on_date", Some(order.expires_on_date).filter(|it| !it.is_empty()))
                .with("queue", order.queue)
        }
        Command::NonTradeTransfer(order) => compliance::view::transfer_order(&order),
        Command::FirmOrder(of) => order_view::content(&of).context(unknown)?,
        Command::BankOrder(of) => {
            order_view::flattened(&of, "bank_id", of.bank_id.into()).context(unknown)?
        }
        Command::OfficerOrder(of) => correction_view::order_content(&of).context(unknown)?,
        Command::AccountRestriction(order) => {
            columns(&order, &["account_id", "scope", "reason", "document", "by_exchange"])
        }
        Command::CarriedEntitlements(order) => columns(&order, &["document"]),
        Command::CarryOverLimits(order) => {
            columns(&order, &["to_instrument", "cut_off_date", "document"])
                .with("firm_count", order.firms.len())
        }
        Command::AuthorityAuction(order) => columns(&order, &["province"])
            .and(market_view::notice(&order.notice.unwrap_or_default())),
        Command::FileApproval(approval) => {
            let header = approval.header.clone().unwrap_or_default();
            columns(&approval, &["file_id"])
                .and(columns(&header, &["province", "step", "year", "document", "row_count"]))
                .and(columns(&approval, &["rows_sha256"]))
        }
        Command::TradeCorrection(order) => columns(&order, &["date", "document"])
            .and(crate::settlement::day::view::trade(&order.trade.unwrap_or_default())),
        Command::EarlierTotals(totals) => market_view::earlier_totals(&totals),
        Command::ParameterChange(change) => parameters::view::change(&change),
        Command::Allocation(order) => columns(
            &order,
            &["province", "account_id", "kind", "instrument", "quantity_tco2e", "document"],
        ),
        Command::AccountChange(change) => {
            // In a proposed change, an empty field means that the current value is kept.
            let given = |text: String| (!text.is_empty()).then_some(text);
            Record::default()
                .with("account_id", change.account_id)
                .with("name", given(change.name))
                .with("uscc", given(change.uscc))
                .with("document", change.document)
        }
        // For all remaining kinds of proposal, show every field.
        _ => message::alternative_record(&decoded, "command"),
    })
}

#[cfg(test)]
mod tests {
    use registry_client::proto::firm_order::Order;
    use registry_client::proto::{CityLeave, FirmOrder, RulesActivation};

    use super::*;

    #[test]
    fn only_who_may_approve_is_told_how() {
        let of_cities = Command::CityLeave(CityLeave::default());
        let of_rules = Command::RulesActivation(RulesActivation::default());
        let order = |order| Command::FirmOrder(FirmOrder { account_id: 17, order: Some(order) });
        let withdrawal = order(Order::Withdrawal(Default::default()));
        let pledge = order(Order::Pledge(Default::default()));
        let (firm, officer) = ("firm/17-a", "registry/officer-1");
        let cases = [
            (&withdrawal, firm, "firm/17-b", true),
            (&withdrawal, firm, "firm/17-a", false),
            (&withdrawal, firm, "registry/officer-2", false),
            (&withdrawal, officer, "registry/officer-2", true),
            (&withdrawal, officer, "firm/17-b", false),
            (&pledge, officer, "registry/officer-2", false),
            (&of_cities, "x", "operator/2", true),
            (&of_cities, "x", "registry/officer-2", false),
            (&of_rules, "x", "registry/officer-2", true),
            (&of_rules, "x", "operator/2", false),
            (&of_rules, "x", "province/42", false),
        ];
        for (command, maker, caller, may) in cases {
            let content = ControlledCommand { command: Some(command.clone()) }.encode_to_vec();
            let proposal =
                Proposal { content: content.into(), maker: maker.to_owned(), ..Default::default() };
            let next = waiting(&proposal, caller, None).into_json();
            let approves =
                next["next_command"].as_str().is_some_and(|next| next.contains("control approve"));
            assert_eq!(approves, may, "{command:?} {caller}");
        }
    }
}
