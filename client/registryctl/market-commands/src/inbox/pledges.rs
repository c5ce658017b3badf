//! Pledges: offers, activation, substitute collateral, margin calls, defaults and maturity.

use std::sync::OnceLock;

use anyhow::Result;
use registry_client::proto::{
    ListPledgesRequest, Pledge, PledgeStatus, PledgeTerms, PledgeValue, PledgeWithValue,
};
use registry_presentation::sentence;
use registry_presentation::words::{grouped, moment};

use super::action::Action;
use super::item::{Findings, Item, List, Step};
use super::loans;
use super::reader::{Entries, PAGE_SIZE, Reader, Role, end_of};
use crate::controls::effect::is_low_claim;
use crate::pledge::loan_view;

pub(super) async fn read(reader: &Reader) -> Result<Findings> {
    let first_page = &OnceLock::new();
    let pledges = Entries::read(|after_pledge_id| async move {
        let request = ListPledgesRequest {
            pledgor_account: reader.role.account(),
            pledgee_bank: reader.role.bank(),
            open_only: true,
            after_pledge_id,
            page_size: PAGE_SIZE,
            consistency: reader.consistency,
            ..Default::default()
        };
        let page = reader.reads.list_pledges(request).await?;
        first_page.get_or_init(|| (page.drafts, page.assignments));
        Ok((page.pledges, page.next_after_pledge_id, page.stamp))
    });
    let Entries { entries: listed, stamp, is_cut } = pledges.await?;
    let (role, now_ms) = (reader.role, reader.now_ms);
    let missing = loans::missing_vintages(reader, &listed).await?;
    let mut entries = Vec::new();
    for PledgeWithValue { pledge, value } in listed {
        let pledge = pledge.unwrap_or_default();
        let (terms, value) = (pledge.terms.clone().unwrap_or_default(), value.unwrap_or_default());
        if value.claim_taken_over && matches!(role, Role::Bank(_)) {
            continue;
        }
        let has_low_claim = pledge.status() == PledgeStatus::Defaulted
            && is_low_claim(&pledge.claim_yuan, &terms.principal_yuan)
            && !value.claim_taken_over;
        entries.push(OpenPledge { pledge, terms, value, has_low_claim, role, now_ms });
    }
    let pledges = Entries { entries, stamp, is_cut };
    let mut findings = pledges.findings(|open| {
        let risks = loans::risks(&open.pledge, &open.value, role, missing.as_ref());
        open.items().into_iter().chain(risks)
    });
    if let Some((drafts, assignments)) = first_page.get() {
        findings.items.extend(drafts.iter().filter_map(|it| loans::draft(it, role)));
        let offered = assignments.iter().filter_map(|it| it.pledge.as_ref());
        findings.items.extend(offered.filter_map(|it| loans::amendment(it, role)));
    }
    findings.items.iter_mut().for_each(|item| item.is_about_pledge = true);
    Ok(findings)
}

/// A pledge that holds collateral, as the pledgor, the pledgee or an officer sees it.
struct OpenPledge {
    pledge: Pledge,
    terms: PledgeTerms,
    value: PledgeValue,
    /// Whether the claim is probably mistyped, is not confirmed by officers, and can be corrected.
    has_low_claim: bool,
    role: Role,
    now_ms: i64,
}

impl OpenPledge {
    fn items(&self) -> Vec<Item> {
        let mut items = match (self.pledge.status(), self.role) {
            (PledgeStatus::Accepted, _) => vec![self.activation()],
            (PledgeStatus::Defaulted, _) => vec![self.default()],
            (_, Role::Registry) => Vec::new(),
            (PledgeStatus::Proposed, _) => self.offer().into(),
            (PledgeStatus::Active, _) => vec![self.maturity()],
            (PledgeStatus::MarginCall, _) => {
                let has_run_out = self.pledge.cure_deadline_ms <= self.now_ms;
                let turn = List::by_turn(!self.is_bank() || has_run_out);
                vec![self.margin_call(turn), self.margin_call(List::Deadlines), self.maturity()]
            }
            (PledgeStatus::Enforcing, _) => vec![self.default()],
            _ => Vec::new(),
        };
        items.extend(loans::amendment(&self.pledge, self.role));
        if self.role != Role::Registry {
            items.extend(loans::agreed_sale(&self.pledge));
            items.extend(self.substitution().into_iter().flatten());
        }
        items.extend(self.has_low_claim.then(|| self.low_claim()));
        items
    }

    fn is_bank(&self) -> bool {
        matches!(self.role, Role::Bank(_))
    }

    fn item(
        &self,
        list: List,
        kind: &'static str,
        sentence: impl FnOnce(&str, &str) -> String + Send + 'static,
    ) -> Item {
        let parties = (self.pledge.pledgor_account, self.pledge.pledgee_bank);
        let item = Item::of_firm_and_bank(list, kind, parties, sentence);
        item.about(self.pledge.pledge_id).dated(self.pledge.expires_at_ms)
    }

    fn action(&self, verb: &str) -> Action {
        loans::action(&self.pledge, verb)
    }

    /// Returns the pledge's number, its quantity, its instrument and the loan's principal.
    fn facts(&self) -> (u64, String, String, String) {
        let Pledge { pledge_id, quantity_tco2e, instrument, .. } = &self.pledge;
        let principal = grouped(&self.terms.principal_yuan);
        (*pledge_id, grouped(quantity_tco2e), instrument.clone(), principal)
    }

    fn offer(&self) -> [Item; 2] {
        let (id, tonnes, instrument, yuan) = self.facts();
        let (date, time) = (self.terms.maturity_date.clone(), moment(self.pledge.expires_at_ms));
        let verbs: &[&str] = if self.is_bank() { &["accept", "decline"] } else { &["take-back"] };
        let offer = self.item(List::by_turn(self.is_bank()), "pledge_offer", move |firm, bank| {
            sentence!(
                "{firm} offers {tonnes} t of {instrument} to {bank} as pledge {id}, for a loan of \
                 {yuan} yuan until {date}"
            )
        });
        let expiry = self.item(List::Deadlines, "pledge_offer_expiry", move |firm, bank| {
            sentence!(
                "the offer of pledge {id} by {firm} expires at {time} unless {bank} accepts it"
            )
        });
        [offer, expiry].map(|item| {
            item.due(self.pledge.expires_at_ms)
                .with_actions(verbs.iter().map(|verb| self.action(verb)))
        })
    }

    fn activation(&self) -> Item {
        let (id, tonnes, instrument, yuan) = self.facts();
        let list = List::by_turn(self.role == Role::Registry);
        let item = self.item(list, "pledge_activation", move |firm, bank| {
            sentence!(
                "pledge {id} of {tonnes} t of {instrument} by {firm}, for a loan of {yuan} yuan, \
                 was accepted by {bank} and awaits activation by the registry"
            )
        });
        match self.role {
            Role::Registry => item
                .with_actions([self.action("activate"), self.action("decline")])
                .unless_proposed(Step::Activation { pledge: id, version: self.pledge.version }),
            Role::Bank(_) => item.with_actions([self.action("decline")]),
            _ => item.with_actions([self.action("take-back")]),
        }
    }

    fn substitution(&self) -> Option<[Item; 2]> {
        let substitution = self.pledge.substitution.as_ref()?;
        let offered = substitution.terms.clone().unwrap_or_default();
        let (new_tonnes, new_instrument) = (grouped(offered.quantity_tco2e), offered.instrument);
        let (id, tonnes, instrument, _) = self.facts();
        let time = moment(substitution.expires_at_ms);
        let verbs: &[&str] = match self.is_bank() {
            true => &["accept-substitution", "decline-substitution"],
            false => &["take-back-substitution"],
        };
        let offer = self.item(List::by_turn(self.is_bank()), "substitution", move |firm, bank| {
            sentence!(
                "{firm} offers {new_tonnes} t of {new_instrument} to {bank} as a substitute for \
                 the {tonnes} t of {instrument} in pledge {id}"
            )
        });
        let offer = offer.with_details(loan_view::substitution(&self.pledge));
        let expiry = self.item(List::Deadlines, "substitution_expiry", move |firm, bank| {
            sentence!(
                "the substitute collateral that {firm} offers for pledge {id} is returned at \
                 {time} unless {bank} accepts it"
            )
        });
        Some([offer, expiry].map(|item| {
            item.due(substitution.expires_at_ms)
                .with_actions(verbs.iter().map(|verb| self.action(verb)))
        }))
    }

    fn margin_call(&self, list: List) -> Item {
        let (id, tonnes, instrument, _) = self.facts();
        let (due, cover) =
            (self.pledge.cure_deadline_ms, self.value.cover.clone().unwrap_or_default());
        let (worth, required) = (grouped(&cover.margin_value_yuan), grouped(&cover.required_yuan));
        let (missing, time) = (grouped(&cover.shortfall_yuan), moment(due));
        let item = self.item(list, "margin_call", move |firm, bank| {
            sentence!(
                "{firm} must meet the margin call on pledge {id} to {bank} by {time}, because the \
                 {tonnes} t of {instrument} are worth {worth} yuan and must be worth {required} \
                 yuan, so {missing} yuan are missing"
            )
        });
        let action = match self.is_bank() {
            true => (due <= self.now_ms).then(|| self.action("default")),
            false if cover.cure_tco2e > 0 => {
                Some(self.action("add").flag("quantity", cover.cure_tco2e))
            }
            false => Some(self.action("add")),
        };
        let (price, date) = (cover.margin_price_yuan, cover.margin_price_date);
        let cure = grouped(cover.cure_tco2e);
        let basis =
            sentence!("at the margin price of {price} yuan on {date}, {cure} t more end the call");
        item.due(due).with_details([basis]).with_actions(action)
    }

    fn default(&self) -> Item {
        let (id, tonnes, instrument, _) = self.facts();
        let unpaid = &self.value.debt_yuan;
        let yuan = grouped(unpaid);
        let is_enforced = self.pledge.status() == PledgeStatus::Enforcing;
        let list = List::by_turn(!self.is_bank());
        // The sentences name no creditor, because an insurer may have taken over the bank's claim.
        let item = self.item(list, "pledge_default", move |firm, bank| match is_enforced {
            true => sentence!(
                "{firm} still owes {yuan} yuan after the default on its pledge {id} to {bank}, and \
                 the exchange may now sell the {tonnes} t of {instrument}"
            ),
            false => sentence!(
                "{firm} owes {yuan} yuan after the default on its pledge {id} to {bank}, and the \
                 registry can allow the sale of the {tonnes} t of {instrument}"
            ),
        });
        match self.role {
            Role::Registry => {
                item.with_actions([self.action("enforce")]).unless_proposed(Step::Enforcement(id))
            }
            Role::Bank(_) => item,
            // The ledger rejects the full payment of such a claim.
            _ if self.has_low_claim => item,
            _ => item.with_actions([self.action("pay").flag("amount", unpaid)]),
        }
    }

    fn low_claim(&self) -> Item {
        let (id, _, _, yuan) = self.facts();
        let claim = grouped(&self.pledge.claim_yuan);
        let item = self.item(List::by_turn(self.is_bank()), "low_claim", move |firm, bank| {
            sentence!(
                "the claim of {claim} yuan on pledge {id} by {firm} may be mistyped, because the \
                 principal is {yuan} yuan, so {bank} should check the claim before it is paid"
            )
        });
        item.with_actions(self.is_bank().then(|| self.action("correct-claim")))
    }

    fn maturity(&self) -> Item {
        let (id, tonnes, instrument, yuan) = self.facts();
        let (date, due) = (self.terms.maturity_date.clone(), end_of(&self.terms.maturity_date));
        let item = self.item(List::Deadlines, "loan_maturity", move |firm, bank| {
            sentence!(
                "the loan of {yuan} yuan from {bank} to {firm} has the maturity date {date}, and \
                 pledge {id} secures it with {tonnes} t of {instrument}"
            )
        });
        let may_default = due.is_some_and(|due| due + self.terms.cure_period_ms < self.now_ms);
        item.due(due).with_actions((self.is_bank() && may_default).then(|| self.action("default")))
    }
}
