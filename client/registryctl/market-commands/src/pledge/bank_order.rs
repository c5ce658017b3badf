//! The proposals that one staff member of a bank makes and another approves.

use anyhow::Result;
use clap::{Args, ValueEnum};
use registry_client::ClientError;
use registry_client::proto::bank_order::Order;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{BankOrder, BankSecondPerson, PledgeReply, PledgeStatus};
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_presentation::output::Page;
use registry_presentation::words::grouped;
use registry_presentation::{say, sentence};
use registry_support::errors::Usage;

use super::stepped;
use crate::controls::control;
use crate::controls::officer_order::propose_after_rejection;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Requirement {
    /// Two staff members are needed.
    On,
    /// One person is enough.
    Off,
}

#[derive(Debug, Args)]
pub struct SetSecondPerson {
    /// Whether the bank requires a second person.
    #[arg(long, value_enum)]
    set: Requirement,
    /// Reference of the bank's decision.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    document: String,
}

impl SetSecondPerson {
    pub(crate) async fn propose(&self, global: &Global) -> Result<Page> {
        if !is_staff_member(global)? {
            let advice = say!(
                "only a staff member of a bank can propose this: use a personal TLS \
                 certificate, such as bank-102-li"
            );
            return Err(Usage(advice).into());
        }
        let setting = BankSecondPerson {
            bank_id: own::bank(None, global)?,
            is_required: self.set == Requirement::On,
            document: self.document.clone(),
        };
        Box::pin(control::propose(global, Command::BankSecondPerson(setting))).await
    }
}

/// Returns whether the caller is a bank's named staff member. Nobody could approve a bank's
/// proposal from any other caller.
fn is_staff_member(global: &Global) -> Result<bool> {
    Ok(global.holder()?.is_some_and(|it| it.role == "bank" && it.name != it.number()))
}

/// Returns the result of an order, with a headline if the pledge's status does not explain it.
fn executed(reply: &PledgeReply, order: &Order) -> Page {
    let page = stepped(reply);
    let step = reply.pledge.unwrap_or_default();
    match order {
        Order::PartialRelease(it) if step.status() != PledgeStatus::Released => {
            let (released, left) = (grouped(it.quantity_tco2e), grouped(step.quantity_tco2e));
            page.with_headline(sentence!("{released} t were released, and {left} t remain pledged"))
        }
        Order::ClaimCorrection(it) => {
            let yuan = grouped(&it.claim_yuan);
            page.with_headline(sentence!("the claim was corrected to {yuan} yuan"))
        }
        _ => page,
    }
}

/// Shows the result of a pledgee's request, or proposes it as `order` if the bank requires a second
/// person.
pub(super) async fn show_or_propose(
    global: &Global,
    reply: Result<PledgeReply, ClientError>,
    order: Order,
) -> Result<Page> {
    let page = reply.map(|reply| executed(&reply, &order));
    page_or_propose(global, page, order).await
}

/// Returns the page of a direct request, or proposes `order` if the ledger asked for a second person.
pub(super) async fn page_or_propose(
    global: &Global,
    page: Result<Page, ClientError>,
    mut order: Order,
) -> Result<Page> {
    let needs_two = page.as_ref().is_err_and(|it| it.is_rejected_with("SECOND_PERSON_NEEDED"));
    if !needs_two || !is_staff_member(global)? {
        return Ok(page?);
    }
    match &mut order {
        Order::WholeRelease(it) | Order::SubstitutionAcceptance(it) => it.request_id.clear(),
        Order::PartialRelease(it) => it.request_id.clear(),
        Order::DefaultDeclaration(it) | Order::ClaimCorrection(it) => it.request_id.clear(),
        Order::UndertakingEnd(it) => it.request_id.clear(),
        Order::InsurerRemoval(_) | Order::PledgeAmendment(_) => {}
    }
    let order = BankOrder { bank_id: own::bank(None, global)?, order: Some(order) };
    propose_after_rejection(global, Command::BankOrder(order)).await
}

/// Completes the sentence "it would …" for an order.
pub(crate) fn describe(order: &BankOrder) -> String {
    match &order.order {
        None => {
            "perform an operation that this release does not know; upgrade before you approve it"
                .to_owned()
        }
        Some(Order::WholeRelease(it)) => {
            sentence!("release all the collateral of pledge {}", it.pledge_id)
        }
        Some(Order::PartialRelease(it)) => {
            let (pledge, tonnes) = (it.pledge_id, grouped(it.quantity_tco2e));
            sentence!("release {tonnes} t of the collateral of pledge {pledge}")
        }
        Some(Order::DefaultDeclaration(it)) => {
            let (pledge, yuan) = (it.pledge_id, grouped(&it.claim_yuan));
            sentence!("declare pledge {pledge} in default with a claim of {yuan} yuan")
        }
        Some(Order::ClaimCorrection(it)) => {
            let (pledge, yuan) = (it.pledge_id, grouped(&it.claim_yuan));
            sentence!("correct the claim of pledge {pledge} to {yuan} yuan")
        }
        Some(Order::SubstitutionAcceptance(it)) => {
            sentence!("accept the substitute collateral for pledge {}", it.pledge_id)
        }
        Some(Order::UndertakingEnd(it)) => {
            let (undertaking, account) = (it.undertaking_id, it.account_id);
            sentence!("end undertaking {undertaking} of account {account}")
        }
        Some(Order::PledgeAmendment(it)) => super::loan_view::describe(it),
        Some(Order::InsurerRemoval(it)) => {
            sentence!("remove the insurer of pledge {}", it.pledge_id)
        }
    }
}

/// Completes the sentence "it would …" for a change of the requirement.
pub(crate) fn describe_requirement(setting: &BankSecondPerson) -> String {
    let bank = setting.bank_id;
    match setting.is_required {
        true => sentence!(
            "require two staff members of bank {bank} to give up security or state a claim"
        ),
        false => sentence!("let one person of bank {bank} give up security or state a claim"),
    }
}
