//! Commands about pledges.

use super::{AmendmentStep, PledgeState};
use crate::base::correction::Correction;
use crate::base::rejection::Rejection;
use crate::base::types::{
    AccountId, BankId, Date, Fen, FreePosition, InstrumentCode, PledgeId, Price, Quantity, Trade,
};
use crate::entry::Entry;
use crate::facts::{Commitment, Facts};
use crate::ledger::Ledger;
use crate::receipt::Receipt;
use crate::replay::OldRule;
use crate::topics::holder::is_of_firm;
use crate::topics::outflow::{Outflow, Purpose};
use crate::topics::pledge::state::PledgeTerms;

/// A command about pledges.
///
/// Most commands state the version of the pledge that the caller last saw, and are rejected if the
/// pledge has changed since then. `ReleaseByCourt`, `Default` and `PayClaim` succeed even if it has
/// changed. So does `Enforce`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PledgeCommand {
    /// The pledgor offers allowances as collateral. They are set aside from this moment.
    Propose(Box<PledgeOffer>),
    /// The pledgee accepts the offer.
    Accept {
        pledge: PledgeId,
        /// The pledge's version that the pledgee last saw.
        version: u32,
    },
    /// The pledgor, the pledgee or an officer ends the offer before the pledge is active.
    Decline {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
    },
    /// The registry activates the pledge. Needs a checker.
    Activate {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The pledge's filing reference in the register of movable-property financing (动产融资统一登记),
        /// 1 to 200 bytes.
        filing_reference: String,
    },
    /// The pledgor adds collateral.
    Add {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The position from which the allowances are taken.
        from: FreePosition,
        /// The quantity to add, which must be positive.
        quantity: Quantity,
    },
    /// The pledgee releases collateral.
    Release {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The positive quantity to release, or `None` for all of the collateral.
        quantity: Option<Quantity>,
    },
    /// Releases all collateral on a court's order. Needs a checker.
    ReleaseByCourt {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// Reference of the order, 1 to 200 bytes.
        document: String,
    },
    /// The pledgor offers substitute collateral.
    Substitute {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The substitute collateral and its terms.
        offer: Box<SubstitutionOffer>,
    },
    /// The pledgee accepts the substitute collateral, which releases the original collateral.
    AcceptSubstitution {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
    },
    /// The pledgor, the pledgee or an officer declines the substitute collateral.
    DeclineSubstitution {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
    },
    /// The pledgee declares a default, after the pledgor's time to meet a margin call or to repay
    /// the loan has run out.
    Default {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The amount claimed, which must be positive.
        claim: Fen,
        /// SHA-256 of the pledgee's evidence.
        evidence_sha256: [u8; 32],
    },
    /// The pledgee replaces its claim. Succeeds even if the pledge has changed since `version`.
    CorrectClaim {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The whole claim, which must exceed the proceeds so far.
        claim: Fen,
        /// SHA-256 of the pledgee's evidence.
        evidence_sha256: [u8; 32],
    },
    /// Allows the collateral to be sold. Needs a checker.
    Enforce {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// Reference of the agreement or court judgment that permits the sale, 1 to 200 bytes.
        document: String,
    },
    /// The exchange reports a sale of collateral as one trade, which is delivered immediately.
    Sell {
        pledge: PledgeId,
        /// The open settlement day.
        date: Date,
        /// The trade. The seller must be the pledgor, and the seller's bank must be the pledgee.
        trade: Trade,
    },
    /// After a default, the pledgor pays all or part of the amount that the pledgee claims.
    PayClaim {
        pledge: PledgeId,
        /// The pledge's version that the caller last saw.
        version: u32,
        /// The amount, which must be positive and at most the outstanding claim.
        amount: Fen,
    },
    /// A pledgee bank withdraws the money that it has received from sales of collateral and from
    /// pledgors' payments.
    TakeProceeds {
        /// The pledgee bank.
        bank: BankId,
        /// The amount, which must be positive.
        amount: Fen,
    },
    /// The firm, its lender or an assignee proposes or accepts a change of the loan's terms.
    Amend { pledge: PledgeId, version: u32, step: AmendmentStep },
    /// A party or an officer ends the pending amendment, or else the agreed sale.
    DeclineAmendment { pledge: PledgeId, version: u32 },
    /// Confirms an amendment that changes the filing, or an early default. Needs a checker.
    ConfirmAmendment { pledge: PledgeId, version: u32, document: String },
    /// A bank drafts a contract for a firm. The offer's position is not used.
    Draft(Box<PledgeOffer>),
    /// A firm accepts the draft with this number, and gives the collateral from this position.
    AcceptDraft { account: AccountId, bank: BankId, draft: u64, from: FreePosition },
}

impl PledgeCommand {
    pub(crate) fn facts(&self, ledger: &Ledger, actor: &str) -> Facts {
        let own = |id: &PledgeId| ledger.pledge(*id).filter(|it| is_of_firm(actor, it.pledgor));
        let offers = |pledgor, instrument, from, quantity| {
            Facts::limited(Commitment::tonnes(pledgor, quantity))
                .requests(Outflow::of_collateral(pledgor, instrument, from, quantity))
        };
        let is_accepted = |id: &PledgeId| {
            !ledger.replays(OldRule::OneOfficerDeclinesPledges)
                && ledger.pledge(*id).is_some_and(|it| it.state == PledgeState::Accepted)
        };
        match self {
            Self::Propose(offer) if is_of_firm(actor, offer.pledgor) => {
                offers(offer.pledgor, offer.instrument, offer.from, offer.quantity)
            }
            Self::Add { pledge, from, quantity, .. } => own(pledge)
                .map_or(Facts::OTHER_PARTY, |it| {
                    offers(it.pledgor, it.instrument, *from, *quantity)
                }),
            Self::Substitute { pledge, offer, .. } => own(pledge)
                .map_or(Facts::OTHER_PARTY, |it| {
                    offers(it.pledgor, offer.instrument, offer.from, offer.quantity)
                }),
            Self::PayClaim { pledge, amount, .. } => own(pledge).map_or(Facts::OTHER_PARTY, |it| {
                let payment = Outflow::new(it.pledgor, Purpose::PledgeClaimPayment);
                Facts::limited(Commitment::money(it.pledgor, *amount))
                    .requests(payment.of_money(it.pledgee, *amount))
            }),
            // A firm's agreement commits the whole collateral again.
            Self::Amend { pledge, .. } => own(pledge)
                .map_or(Facts::ONE_PERSON, |it| {
                    Facts::limited(Commitment::tonnes(it.pledgor, it.quantity))
                })
                .checked_by_rule(&[Purpose::PledgeAcceptance]),
            Self::AcceptDraft { account, bank, from, .. } if is_of_firm(actor, *account) => {
                match ledger.pledge.drafts.get(&(*account, *bank)) {
                    Some(draft) => offers(*account, draft.instrument, *from, draft.quantity),
                    None => Facts::limited(Commitment::tonnes(*account, Quantity(0))),
                }
            }
            Self::Propose(_) | Self::AcceptDraft { .. } => Facts::OTHER_PARTY,
            Self::Accept { .. } | Self::AcceptSubstitution { .. } => {
                Facts::ONE_PERSON.checked_by_rule(&[Purpose::PledgeAcceptance])
            }
            Self::Activate { .. } | Self::ConfirmAmendment { .. } => {
                Facts::CHECKER.checked_by_rule(&[Purpose::PledgeAcceptance])
            }
            Self::ReleaseByCourt { .. } | Self::Enforce { .. } => Facts::CHECKER,
            Self::Sell { .. } => Facts::ONE_PERSON.checked_by_rule(&[
                Purpose::TradeAcceptance,
                Purpose::ImmediateTrade,
                Purpose::Delivery,
            ]),
            Self::Decline { pledge, .. } if is_accepted(pledge) => Facts::SECOND_OFFICER,
            Self::Decline { .. }
            | Self::Release { .. }
            | Self::DeclineSubstitution { .. }
            | Self::Default { .. }
            | Self::CorrectClaim { .. }
            | Self::DeclineAmendment { .. }
            | Self::Draft(_)
            | Self::TakeProceeds { .. } => Facts::ONE_PERSON,
        }
    }

    pub(crate) fn correction(&self) -> Correction {
        match self {
            Self::Propose(_) | Self::AcceptDraft { .. } => Correction::UndoneBy("DeclinePledge"),
            Self::Decline { .. } => Correction::UndoneBy("ProposePledge"),
            Self::Add { .. } => Correction::UndoneBy("ReleasePledge"),
            Self::Substitute { .. } => Correction::UndoneBy("DeclineSubstitution"),
            Self::DeclineSubstitution { .. } => Correction::UndoneBy("OfferSubstitution"),
            Self::Default { .. } => Correction::UndoneBy("ReleasePledge"),
            Self::CorrectClaim { .. } => Correction::UndoneBy("CorrectClaim"),
            Self::Accept { .. }
            | Self::Activate { .. }
            | Self::Enforce { .. }
            | Self::Amend { .. }
            | Self::DeclineAmendment { .. }
            | Self::ConfirmAmendment { .. }
            | Self::Draft(_) => Correction::MovesNoValue,
            Self::Release { .. } | Self::AcceptSubstitution { .. } => Correction::FREES_COLLATERAL,
            Self::ReleaseByCourt { .. } => Correction::COURT_ORDER,
            Self::Sell { .. } => Correction::TradeReversal,
            Self::PayClaim { .. } => Correction::PAYS_DEBT,
            Self::TakeProceeds { .. } => Correction::Reversal,
        }
    }
}

/// A pledgor's offer of a pledge.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PledgeOffer {
    /// The account that owns the collateral.
    pub pledgor: AccountId,
    /// The lending bank.
    pub pledgee: BankId,
    pub instrument: InstrumentCode,
    /// The quantity, which must be positive.
    pub quantity: Quantity,
    /// The position from which the allowances are taken.
    pub from: FreePosition,
    /// The terms of the loan contract.
    pub terms: PledgeTerms,
    /// The maximum secured amount, which is at least the principal.
    pub ceiling: Option<Fen>,
    /// Time during which the pledgee may accept, in milliseconds, from 1 ms to 30 days.
    pub time_to_live_ms: i64,
}

/// An offer of substitute collateral. It includes new reference, warning and disposal prices,
/// because the instrument may differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SubstitutionOffer {
    pub instrument: InstrumentCode,
    /// The quantity, which must be positive.
    pub quantity: Quantity,
    /// The position from which the allowances are taken.
    pub from: FreePosition,
    /// The substitute instrument's last closing price, which becomes the contract's reference
    /// price.
    pub reference_price: Price,
    /// The date of the closing price in `reference_price`.
    pub reference_date: Date,
    /// The new warning price. See [`PledgeTerms`].
    pub warning_price: Price,
    /// The new disposal price. See [`PledgeTerms`].
    pub disposal_price: Price,
    /// Time during which the pledgee may accept, in milliseconds, from 1 ms to 30 days.
    pub time_to_live_ms: i64,
}

impl Ledger {
    pub(crate) fn execute_pledge_command(
        &mut self,
        entry: &Entry,
        command: &PledgeCommand,
    ) -> Result<Receipt, Rejection> {
        let actor = &*entry.actor;
        match command {
            PledgeCommand::Propose(offer) => self.propose_pledge(actor, offer),
            PledgeCommand::Accept { pledge, version } => {
                self.accept_pledge(actor, *pledge, *version)
            }
            PledgeCommand::Decline { pledge, version } => {
                self.decline_pledge(actor, *pledge, *version)
            }
            PledgeCommand::Activate { pledge, version, filing_reference } => {
                self.activate_pledge(*pledge, *version, filing_reference, entry.log_index)
            }
            PledgeCommand::Add { pledge, version, from, quantity } => {
                self.add_to_pledge(actor, *pledge, *version, *from, *quantity)
            }
            PledgeCommand::Release { pledge, version, quantity } => {
                self.release_pledge(actor, *pledge, *version, *quantity)
            }
            PledgeCommand::ReleaseByCourt { pledge, version, document } => {
                self.release_by_court(*pledge, *version, document)
            }
            PledgeCommand::Substitute { pledge, version, offer } => {
                self.offer_substitution(actor, *pledge, *version, offer)
            }
            PledgeCommand::AcceptSubstitution { pledge, version } => {
                self.accept_substitution(actor, *pledge, *version)
            }
            PledgeCommand::DeclineSubstitution { pledge, version } => {
                self.decline_substitution(actor, *pledge, *version)
            }
            PledgeCommand::Default { pledge, version, claim, evidence_sha256 } => {
                self.default_pledge(actor, *pledge, *version, *claim, *evidence_sha256)
            }
            PledgeCommand::CorrectClaim { pledge, version, claim, evidence_sha256 } => {
                self.correct_claim(actor, *pledge, *version, *claim, *evidence_sha256)
            }
            PledgeCommand::Enforce { pledge, version, document } => {
                self.enforce_pledge(*pledge, *version, document)
            }
            PledgeCommand::Sell { pledge, date, trade } => {
                self.sell_pledged(*pledge, *date, trade, entry.log_index)
            }
            PledgeCommand::PayClaim { pledge, version, amount } => {
                self.pay_claim(actor, *pledge, *version, *amount)
            }
            PledgeCommand::TakeProceeds { bank, amount } => self.take_proceeds(*bank, *amount),
            PledgeCommand::Amend { pledge, version, step } => {
                self.amend_pledge(actor, *pledge, *version, step)
            }
            PledgeCommand::DeclineAmendment { pledge, version } => {
                self.decline_amendment(actor, *pledge, *version)
            }
            PledgeCommand::ConfirmAmendment { pledge, version, document } => {
                self.confirm_amendment(*pledge, *version, document)
            }
            PledgeCommand::Draft(offer) => self.draft_pledge(actor, offer, entry.log_index),
            PledgeCommand::AcceptDraft { account, bank, draft, from } => {
                self.accept_draft(actor, (*account, *bank), *draft, *from)
            }
        }
    }
}
