//! Decides who may read a pledge, and builds each reader's view of it.

use std::collections::BTreeMap;

use registry_ledger::amount::{format_price, format_yuan};
use registry_ledger::{
    BankId, Ledger, Pledge, PledgeId, PledgeRef, PledgeState, PledgeView, Rejection,
};
use registry_proto::registry as proto;

use crate::security::{Caller, Role};
use crate::services::encode::pledges;
use crate::services::encode::wire_field::OnWire as _;
use crate::services::parameters::today;

/// The right by which a caller reads a pledge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::services) enum Reader {
    /// The pledgor, the pledgee, an invited assignee, an officer or an auditor, who see the loan too.
    Party,
    /// Another bank with the firm's search consent, which sees the collateral.
    WithConsent,
    /// Another bank with the verification code, which sees the collateral and the lender.
    WithCode,
    /// The exchange while it may sell the collateral. It sees the collateral, the lender and the
    /// unpaid claim, so that it sells no more than necessary.
    Seller,
}

impl Reader {
    /// Returns the right of a caller that gives no verification code, or `None` if it has no right.
    ///
    /// # Errors
    /// Rejects another bank without a consent, and tells it how to get access.
    pub(in crate::services) fn of(
        ledger: &Ledger,
        caller: &Caller,
        pledge: PledgeRef,
    ) -> Result<Option<Self>, Rejection> {
        let is = |id: u64| caller.principal.id() == Some(id);
        Ok(match caller.principal.role {
            Role::Registry | Role::Auditor => Some(Self::Party),
            Role::Firm if is(pledge.pledgor.0.into()) => Some(Self::Party),
            Role::Bank if is_lender(ledger, caller, pledge) => Some(Self::Party),
            Role::Bank => {
                let bank = caller.principal.id().and_then(|id| u16::try_from(id).ok());
                let bank = BankId(bank.unwrap_or_default());
                ledger.check_pledge_reader(bank, pledge.id, today(ledger))?;
                Some(Self::WithConsent)
            }
            Role::Exchange
                if ledger.open_pledge(pledge.id).is_some_and(|it| is_for_sale(ledger, it)) =>
            {
                Some(Self::Seller)
            }
            _ => None,
        })
    }

    pub(in crate::services) fn sees_lender(self) -> bool {
        matches!(self, Self::Party | Self::WithCode | Self::Seller)
    }

    pub(in crate::services) fn view(
        self,
        view: &PledgeView,
    ) -> (proto::Pledge, proto::PledgeValue) {
        let pledge = &view.pledge;
        let (pledgee_bank, sale) = (pledge.pledgee.0.into(), pledge.loan.sale);
        let shown = match self {
            Self::Party => return (pledges::pledge(pledge), pledges::value(view)),
            Self::WithConsent => collateral(view),
            Self::WithCode => proto::Pledge { pledgee_bank, ..collateral(view) },
            Self::Seller => proto::Pledge {
                pledgee_bank,
                claim_yuan: format_yuan(pledge.claim),
                proceeds_yuan: format_yuan(pledge.proceeds),
                sale_tco2e: sale.map_or(0, |it| it.0.quantity.0),
                sale_lowest_price_yuan: sale
                    .map(|it| format_price(it.0.lowest_price))
                    .unwrap_or_default(),
                sale_expires_at_ms: sale.map_or(0, |it| it.1.0),
                ..collateral(view)
            },
        };
        // The loan-to-value ratio is not shown, because it would reveal the principal.
        let value = proto::PledgeValue {
            price_yuan: format_price(view.price),
            price_date: view.price_date.map(|date| date.to_string()).unwrap_or_default(),
            value_yuan: format_yuan(view.value),
            debt_yuan: if self == Self::Seller {
                format_yuan(pledge.debt())
            } else {
                String::new()
            },
            ..Default::default()
        };
        (shown, value)
    }
}

/// Returns whether the caller is the pledgee, or the bank that is asked to take the pledge over.
pub(in crate::services) fn is_lender(ledger: &Ledger, caller: &Caller, pledge: PledgeRef) -> bool {
    let assignee = ledger.open_pledge(pledge.id).and_then(Pledge::invited_assignee);
    [pledge.pledgee].into_iter().chain(assignee).any(|bank| caller.is(Role::Bank, bank.0.into()))
}

fn is_for_sale(ledger: &Ledger, pledge: &Pledge) -> bool {
    let is_agreed = pledge.loan.sale.is_some_and(|(_, ends)| ledger.now() < ends);
    pledge.state == PledgeState::Enforcing || (is_agreed && !pledge.awaits_early_default())
}

/// Returns the borrowers' risks that a party may see, by pledge.
pub(in crate::services) fn risks(
    ledger: &Ledger,
    caller: &Caller,
    ids: &[PledgeId],
) -> BTreeMap<PledgeId, proto::BorrowerRisks> {
    let (is_bank, today) = (caller.principal.role == Role::Bank, today(ledger));
    let open = ids.iter().filter_map(|id| ledger.open_pledge(*id));
    let shown = open.filter(|it| {
        pledges::is_recognised(it.state) && (!is_bank || ledger.lender_sees_risks(it, today))
    });
    let mut by_borrower = BTreeMap::<_, proto::BorrowerRisks>::new();
    let mut risks_of = |account| {
        by_borrower
            .entry(account)
            .or_insert_with(|| ledger.borrower_risks(account).on_wire())
            .clone()
    };
    shown.map(|it| (it.id, risks_of(it.pledgor))).collect()
}

fn collateral(PledgeView { pledge, .. }: &PledgeView) -> proto::Pledge {
    proto::Pledge {
        pledge_id: pledge.id.0,
        pledgor_account: pledge.pledgor.0.into(),
        instrument: pledge.instrument.to_string(),
        quantity_tco2e: pledge.quantity.0,
        contract_quantity_tco2e: pledge.contract_quantity.0,
        from: pledges::position(pledge.from).into(),
        status: pledges::status(pledge.state).into(),
        version: pledge.version,
        expires_at_ms: pledge.expires_at.0,
        filing_reference: pledge.filing_reference.clone(),
        activated_log_index: pledge.activated_log_index,
        cure_deadline_ms: pledge.cure_deadline.map_or(0, |deadline| deadline.0),
        court_stays: pledge.stays,
        ..Default::default()
    }
}
