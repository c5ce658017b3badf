//! Compares a node's pledges and freezes, page by page, with those derived from the events.

use registry_proto::registry as wire;
use registry_proto::registry::freeze_target::Target;
use registry_wording::text;

use crate::auditor::Auditor;
use crate::books::Books;
use crate::finding::{CheckResult, Violation, same};
use crate::freeze::Freeze;
use crate::journal::code::FreePart;
use crate::journal::terms::{FreezeTarget, OtherTonnes, PledgeTerms};
use crate::pledge::{Pledge, Stage};
use registry_core::amount::format_fen;

/// Compares two values field by field, so that a finding names the field that differs.
macro_rules! same_fields {
    ($what:expr, $expected:expr, $found:expr; $($field:ident)+) => {
        $(same(
            format!(concat!(stringify!($field), " of {}"), $what),
            format!("{:?}", $expected.$field),
            format!("{:?}", $found.$field),
        )?;)+
    };
}

impl Auditor {
    /// Compares the next page of a node's pledges with the books. `compared` is the number of the
    /// last pledge on earlier pages. Returns the number of the last pledge on this page.
    pub(crate) fn compare_pledges(
        &self,
        compared: u64,
        found: &[wire::PledgeWithValue],
    ) -> CheckResult<u64> {
        let mut id = compared;
        for with_value in found {
            id = self.pledges.all.number_after(id);
            let found = with_value.pledge.clone().unwrap_or_default();
            same("next pledge on the node", id, found.pledge_id)?;
            let Some(pledge) = self.pledges.all.find(id) else {
                return Err(Violation::new(
                    "number of pledges on the node",
                    self.pledges.all.len(),
                    id,
                ));
            };
            let (what, expected) = (text!("pledge {id}"), listed(pledge));
            same_fields!(what, expected, found;
                pledgor_account pledgee_bank instrument quantity_tco2e contract_quantity_tco2e
                from terms status version expires_at_ms filing_reference activated_log_index
                cure_deadline_ms court_stays claim_yuan proceeds_yuan substitution
                amendment_awaits amendment_expires_at_ms sale_tco2e sale_expires_at_ms former_pledgee_banks);
            let expected = value(pledge, self.controls.ceilings.get(&id).copied(), &self.books);
            let found = with_value.value.clone().unwrap_or_default();
            same_fields!(what, expected, found;
                price_yuan price_date value_yuan loan_to_value_bp max_secured_yuan);
            // A node of 1.0.0 does not state the debt.
            if !found.debt_yuan.is_empty() {
                same_fields!(what, expected, found; debt_yuan);
            }
        }
        Ok(id)
    }

    /// Checks, after the last page, that no pledge is missing.
    pub(crate) fn all_pledges(&self, compared: u64) -> CheckResult {
        same(
            "number of pledges on the node",
            self.pledges.all.len(),
            self.pledges.all.count_through(compared),
        )
    }

    /// Compares one page of a node's active freezes with the books. The page starts after the
    /// freeze number `after`. If `is_last` is set, the books must have no later freeze.
    pub(crate) fn compare_freezes(
        &self,
        after: u64,
        found: &[wire::Freeze],
        is_last: bool,
    ) -> CheckResult {
        let mut standing = self.freezes.active_after(after);
        for found in found {
            let Some((id, freeze)) = standing.next() else {
                return Err(Violation::new(
                    "freezes on the node",
                    "no more entries",
                    found.freeze_id,
                ));
            };
            same("next freeze on the node", *id, found.freeze_id)?;
            let (what, expected) = (text!("freeze {id}"), listed_freeze(*id, freeze));
            same_fields!(what, expected, found;
                account_id target court document imposed_at_ms from_registered_tco2e
                from_trading_tco2e stayed_pledge_ids frozen_yuan queued_yuan queued_tco2e
                expires_on_date);
        }
        match standing.next().filter(|_| is_last) {
            None => Ok(()),
            Some((id, _)) => {
                Err(Violation::new("freezes on the node", id, "no such entry in the node's list"))
            }
        }
    }
}

/// Converts a pledge to the form in which a node lists it.
fn listed(pledge: &Pledge) -> wire::Pledge {
    let (pending, sale) = (pledge.amendments.pending.as_ref(), pledge.amendments.sale);
    let former = pledge.amendments.former_pledgees.iter();
    wire::Pledge {
        pledge_id: pledge.parties.pledge,
        pledgor_account: pledge.parties.pledgor,
        pledgee_bank: u32::try_from(pledge.parties.pledgee).unwrap_or(u32::MAX),
        instrument: pledge.instrument.to_string(),
        quantity_tco2e: pledge.tonnes,
        contract_quantity_tco2e: pledge.agreed_tonnes,
        from: position(pledge.from).into(),
        terms: Some(terms(&pledge.terms)),
        status: status(pledge.stage).into(),
        version: pledge.version,
        expires_at_ms: pledge.expires_at_ms,
        filing_reference: pledge.filing_reference.clone(),
        activated_log_index: pledge.activated_log_index,
        cure_deadline_ms: pledge.cure_deadline_ms.unwrap_or(0),
        court_stays: u32::try_from(pledge.stays).unwrap_or(u32::MAX),
        claim_yuan: format_fen(pledge.claim_fen),
        proceeds_yuan: format_fen(pledge.proceeds_fen),
        substitution: pledge.other.as_ref().map(substitution),
        amendment_awaits: pending.map_or(0, |it| it.1 as i32 + 1),
        amendment_expires_at_ms: pending.map_or(0, |it| it.2),
        sale_tco2e: sale.map_or(0, |it| it.0),
        sale_expires_at_ms: sale.map_or(0, |it| it.2),
        former_pledgee_banks: former.map(|it| u32::try_from(it.0).unwrap_or(u32::MAX)).collect(),
        ..Default::default()
    }
}

fn terms(terms: &PledgeTerms) -> wire::PledgeTerms {
    wire::PledgeTerms {
        contract: terms.contract.clone(),
        principal_yuan: format_fen(terms.principal_fen),
        maturity_date: terms.maturity.to_string(),
        reference_price_yuan: format_fen(terms.reference_price_fen),
        reference_date: terms.reference_date.to_string(),
        loan_to_value_bp: u32::try_from(terms.loan_to_value_bp).unwrap_or(u32::MAX),
        warning_price_yuan: format_fen(terms.warning_price_fen),
        disposal_price_yuan: format_fen(terms.disposal_price_fen),
        cure_period_ms: terms.cure_period_ms,
    }
}

fn substitution(other: &OtherTonnes) -> wire::Substitution {
    wire::Substitution {
        terms: Some(wire::SubstitutionTerms {
            instrument: other.instrument.to_string(),
            quantity_tco2e: other.tonnes,
            from: position(other.from).into(),
            reference_price_yuan: format_fen(other.reference_price_fen),
            reference_date: other.reference_date.to_string(),
            warning_price_yuan: format_fen(other.warning_price_fen),
            disposal_price_yuan: format_fen(other.disposal_price_fen),
            time_to_live_ms: 0,
        }),
        expires_at_ms: other.expires_at_ms,
    }
}

/// Values a pledge's collateral at the latest closing price.
fn value(pledge: &Pledge, ceiling_fen: Option<i64>, books: &Books) -> wire::PledgeValue {
    let known = books.instruments.get(&pledge.instrument).copied().unwrap_or_default();
    let value_fen = i128::from(pledge.tonnes) * i128::from(known.last_close_fen);
    let lent = i128::from(pledge.terms.principal_fen) * 10_000;
    let loan_to_value_bp = match value_fen {
        0 => 0,
        // Rounded up. A ratio that does not fit in 32 bits is shown as 0.
        _ => u32::try_from((lent + value_fen - 1) / value_fen).unwrap_or(0),
    };
    let has_debt = !matches!(pledge.stage, Stage::Released | Stage::Declined | Stage::Expired);
    wire::PledgeValue {
        max_secured_yuan: ceiling_fen.map(format_fen).unwrap_or_default(),
        price_yuan: format_fen(known.last_close_fen),
        price_date: known.last_close_date.map(|date| date.to_string()).unwrap_or_default(),
        value_yuan: format_fen(i64::try_from(value_fen).unwrap_or(i64::MAX)),
        loan_to_value_bp,
        debt_yuan: format_fen(if has_debt { pledge.due_fen() } else { 0 }),
        // The margin calls that follow from the cover are audited as events.
        ..Default::default()
    }
}

fn status(stage: Stage) -> wire::PledgeStatus {
    match stage {
        Stage::Proposed => wire::PledgeStatus::Proposed,
        Stage::Accepted => wire::PledgeStatus::Accepted,
        Stage::Active => wire::PledgeStatus::Active,
        Stage::MarginCall => wire::PledgeStatus::MarginCall,
        Stage::Defaulted => wire::PledgeStatus::Defaulted,
        Stage::Enforcing => wire::PledgeStatus::Enforcing,
        Stage::Disposed => wire::PledgeStatus::Disposed,
        Stage::Released => wire::PledgeStatus::Released,
        Stage::Declined => wire::PledgeStatus::Declined,
        Stage::Expired => wire::PledgeStatus::Expired,
    }
}

fn position(part: FreePart) -> wire::Position {
    match part {
        FreePart::Registered => wire::Position::Registered,
        FreePart::Trading => wire::Position::Trading,
    }
}

fn listed_freeze(freeze_id: u64, freeze: &Freeze) -> wire::Freeze {
    let target = match freeze.target {
        FreezeTarget::Account { account } => Target::AccountId(account),
        FreezeTarget::Tonnes { account, instrument, tonnes } => {
            Target::Tonnes(wire::FrozenTonnes {
                account_id: account,
                instrument: instrument.to_string(),
                quantity_tco2e: tonnes,
            })
        }
        FreezeTarget::Pledge { pledge } => Target::PledgeId(pledge),
        FreezeTarget::Money { account, bank, fen } => Target::Money(wire::FrozenMoney {
            account_id: account,
            bank_id: u32::try_from(bank).unwrap_or(u32::MAX),
            amount_yuan: format_fen(fen),
        }),
    };
    let is_of_money = matches!(freeze.target, FreezeTarget::Money { .. });
    let yuan = |fen| if is_of_money { format_fen(fen) } else { String::new() };
    wire::Freeze {
        freeze_id,
        account_id: freeze.account,
        target: Some(wire::FreezeTarget { target: Some(target) }),
        court: freeze.court.clone(),
        document: freeze.document.clone(),
        imposed_at_ms: freeze.imposed_at_ms,
        from_registered_tco2e: freeze.registered,
        from_trading_tco2e: freeze.trading,
        stayed_pledge_ids: freeze.stayed.iter().map(|parties| parties.pledge).collect(),
        frozen_yuan: yuan(freeze.fen),
        queued_yuan: yuan(freeze.queued),
        queued_tco2e: if is_of_money { 0 } else { freeze.queued },
        expires_on_date: freeze.expires_on.map(|date| date.to_string()).unwrap_or_default(),
    }
}
