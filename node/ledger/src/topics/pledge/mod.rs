//! Pledges (质押): allowances as collateral for a bank loan. Both cities share one record of each
//! pledge and value it at the same price.
//!
//! Collateral stays in the pledgor's account, in the position `pledged`. That position also holds
//! any allowances that secure a debt to the reserve.

mod agreed_sale;
mod amendment;
mod borrower;
mod ceiling;
mod check;
mod claim_correction;
mod command;
mod cover;
mod disclosure;
mod draft;
mod enforcement;
mod events;
mod exposure;
mod goods;
mod insurance;
mod invariants;
mod life;
mod loan;
mod margin_price;
pub(crate) mod messages;
mod offer;
mod payment;
mod products;
mod queries;
mod records;
mod repayment;
mod sale_reversal;
mod state;
mod substitution;
mod tables;
mod undertaking;
mod verification_code;
mod watch;

pub use self::events::PledgeEvent;
pub(crate) use self::tables::{PledgeTables, record};

pub use amendment::AmendmentStep;
pub use borrower::{BorrowerRisks, UncoveredSurrender};
pub use command::{PledgeCommand, PledgeOffer, SubstitutionOffer};
pub use cover::{PledgeCover, PledgeView};
pub use disclosure::{DisclosureCommand, SearchConsent};
pub use draft::PledgeDraft;
pub use exposure::{Exposure, PriceFall};
pub use insurance::Insurance;
pub use loan::{AgreedSale, Amendment, EarlierLoan, Loan, LoanParty, PendingAmendment};
pub use offer::{CURE_PERIOD_LIMIT_MS, OFFER_LIFE_LIMIT_MS};
pub use products::PledgeProductCommand;
pub use queries::PledgePage;
pub use state::{Pledge, PledgeFilter, PledgeRef, PledgeState, PledgeTerms, Substitution};
pub use undertaking::{UNDERTAKINGS_LIMIT, UndertakingTerms};
pub use verification_code::VerificationCode;

pub(crate) use state::{PledgeNumbers, Pledges};
pub(crate) use undertaking::Undertaking;
