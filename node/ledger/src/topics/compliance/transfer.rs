//! Transfers without a trade: merger, division, succession and court order.

use super::{
    ComplianceEvent, ComplianceReceipt, TransferCause, less_of, messages, minus, more_of, plus,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::Position;
use crate::ledger::Ledger;
use crate::receipt::{Holding, Receipt};
use crate::topics::holder::Succession;
use crate::topics::outflow::Outflow;

impl Ledger {
    pub(super) fn transfer(
        &mut self,
        cause: TransferCause,
        [from, to]: [AccountId; 2],
        part: Option<(InstrumentCode, Quantity)>,
        document: &str,
        document_sha256: &[u8; 32],
        succession: Succession,
    ) -> Result<Receipt, Rejection> {
        const FROM: &str = "from_account_id";
        let inside = |refused: Rejection| match refused.field.as_str() {
            "account_id" => Rejection { field: FROM.to_owned(), ..refused },
            _ => refused,
        };
        self.known_balances(from, FROM)?;
        let takes = self.known_balances(to, "to_account_id")?;
        if from == to {
            let message = messages::self_transfer(from.0);
            return Err(Rejection::new(Reason::SelfTransfer, "to_account_id", message));
        }
        self.check_outflow(Outflow::of_transfer(from, cause, part), FROM)?;
        let moved = match part {
            Some((instrument, quantity)) => {
                self.registered(from, instrument, quantity).map_err(inside)?;
                vec![(instrument, quantity)]
            }
            None => self.all_registered(from)?,
        };
        text::check_line(document, "document")?;
        self.check_succession(cause, [from, to], succession)?;
        let gives = self.known_balances(from, FROM)?;
        let mut changes = Vec::with_capacity(moved.len());
        for (instrument, quantity) in &moved {
            let (gives, takes) = (gives.holding(*instrument), takes.holding(*instrument));
            changes.push((
                *instrument,
                Holding { registered: minus(gives.registered, *quantity)?, ..gives },
                Holding { registered: plus(takes.registered, *quantity)?, ..takes },
            ));
        }

        for (instrument, less, more) in changes {
            self.set_holding(from, instrument, less);
            self.set_holding(to, instrument, more);
        }
        let lines = moved.iter().flat_map(|(instrument, quantity)| {
            [
                less_of(from, *instrument, Position::Registered, *quantity),
                more_of(to, *instrument, Position::Registered, *quantity),
            ]
        });
        let document_sha256 = *document_sha256;
        let what =
            ComplianceEvent::Transferred { cause, document: document.to_owned(), document_sha256 };
        self.record(what, lines.collect());
        self.publish_reorganisation(cause, [from, to], succession, document);
        self.pass_transferred_entitlements(cause, [from, to], &moved);
        Ok(ComplianceReceipt::Transferred { from, to, moved }.into())
    }

    /// Returns the quantity of each instrument in an account's `registered` position. Rejects an
    /// account whose `registered` positions are all empty.
    fn all_registered(
        &self,
        account: AccountId,
    ) -> Result<Vec<(InstrumentCode, Quantity)>, Rejection> {
        let held = self.known_balances(account, "from_account_id")?.holdings();
        let registered = held.map(|(instrument, holding)| (instrument, holding.registered));
        let all: Vec<_> = registered.filter(|(_, quantity)| quantity.0 > 0).collect();
        if all.is_empty() {
            let message = messages::nothing_registered(account.0);
            return Err(Rejection::new(Reason::InsufficientHolding, "from_account_id", message));
        }
        Ok(all)
    }
}
