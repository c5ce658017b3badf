//! A contract that a bank drafts, and that the firm accepts. A draft holds no collateral.

use super::check::require_party;
use super::{PledgeEvent, PledgeOffer, PledgeState, PledgeTerms, messages, record};
use crate::base::encoding::stored::stored_struct;
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{
    AccountId, BankId, Fen, FreePosition, InstrumentCode, LedgerTime, PledgeId, Price, Quantity,
};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::topics::cluster::Series;

/// The most drafts in one list.
const LIST_LIMIT: usize = 1_000;

/// A bank's latest draft for a firm.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PledgeDraft {
    /// The log index of the draft, by which the firm names the terms that it accepts.
    pub number: u64,
    pub instrument: InstrumentCode,
    pub quantity: Quantity,
    pub terms: PledgeTerms,
    pub ceiling: Fen,
    pub expires_at: LedgerTime,
}

stored_struct!(PledgeDraft: number, instrument, quantity, terms, ceiling, expires_at);

impl Ledger {
    /// Returns the first 1,000 drafts of a firm or a bank that have not expired.
    #[must_use]
    pub fn open_drafts(
        &self,
        account: Option<AccountId>,
        bank: Option<BankId>,
    ) -> Vec<(AccountId, BankId, PledgeDraft)> {
        let first = (account.unwrap_or(AccountId(0)), BankId(0));
        let own = self
            .pledge
            .drafts
            .after(bank, first)
            .take_while(|it| account.is_none_or(|own| own == it.0));
        own.filter(|it| it.2.expires_at > self.now()).take(LIST_LIMIT).collect()
    }

    /// Replaces the bank's draft for this firm. It checks no holding, because the bank may not see it.
    pub(super) fn draft_pledge(
        &mut self,
        actor: &str,
        offer: &PledgeOffer,
        number: u64,
    ) -> Result<Receipt, Rejection> {
        let PledgeOffer { pledgor: account, pledgee: bank, instrument, quantity, .. } = *offer;
        require_party(actor, "bank", bank.0.into())?;
        self.known_balances(account, "pledgor_account")?;
        let terms = self.checked_terms(offer)?;
        let ceiling = offer.ceiling.unwrap_or_default();
        let expires_at = LedgerTime(self.now().0.saturating_add(offer.time_to_live_ms));
        let draft = PledgeDraft { number, instrument, quantity, terms, ceiling, expires_at };

        self.put(record::Draft(account, bank), draft.clone());
        self.record(
            PledgeEvent::PledgeDrafted { account, bank, draft: Box::new(draft) },
            Vec::new(),
        );
        Ok(Receipt::Done)
    }

    /// Turns a draft into a pledge that both parties have accepted, at the last close.
    pub(super) fn accept_draft(
        &mut self,
        actor: &str,
        (account, bank): (AccountId, BankId),
        number: u64,
        from: FreePosition,
    ) -> Result<Receipt, Rejection> {
        self.require_firm(actor, account)?;
        let draft = self.pledge.drafts.get(&(account, bank));
        let Some(draft) = draft.filter(|it| it.number == number && it.expires_at > self.now())
        else {
            let message = messages::unknown_draft(bank.0, number);
            return Err(Rejection::new(Reason::UnknownDraft, "draft_id", message));
        };
        let offer = PledgeOffer {
            pledgor: account,
            pledgee: bank,
            instrument: draft.instrument,
            quantity: draft.quantity,
            from,
            terms: PledgeTerms { reference_price: Price(0), ..draft.terms.clone() },
            ceiling: Some(draft.ceiling),
            time_to_live_ms: 1,
        };

        let pledge = PledgeId(self.next_number(Series::Pledge));
        self.record(PledgeEvent::DraftAccepted { account, bank, pledge }, Vec::new());
        // A rejected offer records nothing, so the last event is still the one above.
        self.propose_pledge(actor, &offer).inspect_err(|_| self.unrecord())?;
        self.change(record::Pledge(pledge), |it| it.state = PledgeState::Accepted);
        self.remove(record::Draft(account, bank));
        self.pledge_receipt(pledge)
    }
}
