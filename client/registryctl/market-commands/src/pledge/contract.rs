//! A loan's contract: a firm offers it, or a bank drafts it and the firm accepts it.

use anyhow::Result;
use clap::Args;
use registry_client::amount::parse_fen;
use registry_client::proto::firm_order::Order;
use registry_client::proto::{AcceptDraftRequest, PledgeTerms, ProposePledgeRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::duration::{self, Period};
use registry_command_context::global::Global;
use registry_command_context::{notes, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::stamp;
use registry_support::date::Day;

use super::party::{Lines, Reference, Tonnes};
use super::stepped;
use crate::holder::account::From;
use crate::holder::order::{self, SecondPerson};

/// The terms of a loan besides its collateral and its lines.
#[derive(Debug, Args)]
struct Loan {
    /// Reference of the loan contract.
    ///
    /// At most 200 letters or 66 Chinese characters.
    #[arg(long)]
    contract: String,
    /// Amount of the loan, in yuan with at most two decimals.
    #[arg(long, allow_hyphen_values = true)]
    principal: String,
    /// Day on which the loan is due, YYYY-MM-DD.
    #[arg(long)]
    maturity: Day,
    /// Maximum loan-to-value ratio, in basis points: 5000 is 50%.
    #[arg(long)]
    loan_to_value_bp: u32,
    /// Cure period: the time that the firm has to add collateral after a margin call, or to repay
    /// after the loan is due, such as 3d. Maximum: 90 days.
    #[arg(
        long,
        value_name = "DURATION",
        conflicts_with = "cure_period_ms",
        required_unless_present = "cure_period_ms"
    )]
    cure_period: Option<Period>,
    /// The value of --cure-period as a number of milliseconds.
    #[arg(long)]
    cure_period_ms: Option<i64>,
    /// Maximum secured amount, in yuan; the registry requires it.
    #[arg(long, value_name = "YUAN", default_value = "", hide_default_value = true)]
    max_secured: String,
}

#[derive(Debug, Args)]
pub struct Propose {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of the bank that lends, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    #[command(flatten)]
    tonnes: Tonnes,
    /// Position from which the collateral is taken.
    #[arg(long, value_enum)]
    from: From,
    #[command(flatten)]
    reference: Reference,
    #[command(flatten)]
    lines: Lines,
    #[command(flatten)]
    loan: Loan,
    #[command(flatten)]
    second: SecondPerson,
}

#[derive(Debug, Args)]
pub struct Draft {
    /// Account of the firm that borrows.
    #[arg(long)]
    account: AccountArg,
    #[command(flatten)]
    tonnes: Tonnes,
    #[command(flatten)]
    lines: Lines,
    #[command(flatten)]
    loan: Loan,
}

#[derive(Debug, Args)]
pub struct AcceptDraft {
    /// Number of your own account. Default: the account in your TLS certificate.
    #[arg(long)]
    account: Option<AccountArg>,
    /// Code of the bank that lends, three digits, as `bank list` shows it.
    #[arg(long)]
    bank: u32,
    /// Number of the draft, as `inbox` and `pledge list` show it.
    #[arg(long)]
    draft: u64,
    /// Position from which the collateral is taken.
    #[arg(long, value_enum, default_value = "registered")]
    from: From,
    #[command(flatten)]
    second: SecondPerson,
}

impl Loan {
    /// Returns the contract without its parties.
    fn request(
        &self,
        tonnes: &Tonnes,
        lines: &Lines,
        reference: &Reference,
    ) -> ProposePledgeRequest {
        let (reference_price_yuan, reference_date) = reference.price_and_date();
        ProposePledgeRequest {
            instrument: tonnes.instrument.clone(),
            quantity_tco2e: tonnes.quantity,
            at_last_close: reference.is_omitted(),
            terms: Some(PledgeTerms {
                contract: self.contract.clone(),
                principal_yuan: self.principal.clone(),
                maturity_date: self.maturity.to_string(),
                reference_price_yuan,
                reference_date,
                loan_to_value_bp: self.loan_to_value_bp,
                warning_price_yuan: lines.warning_price.clone(),
                disposal_price_yuan: lines.disposal_price.clone(),
                cure_period_ms: duration::CURE_PERIOD
                    .ms(self.cure_period, self.cure_period_ms.unwrap_or_default()),
            }),
            time_to_live_ms: tonnes.time_to_live_ms(),
            max_secured_yuan: self.max_secured.clone(),
            ..Default::default()
        }
    }
}

impl Propose {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ProposePledgeRequest {
            request_id: self.second.request_id(global),
            pledgor_account: own::account(self.account.as_ref(), global).await?,
            pledgee_bank: self.bank,
            from: self.from.to_proto(),
            ..self.loan.request(&self.tonnes, &self.lines, &self.reference)
        };
        if self.second.propose {
            return order::propose(global, request.pledgor_account, Order::Pledge(request)).await;
        }
        Ok(stepped(&global.firm()?.propose_pledge(request).await?))
    }
}

impl Draft {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ProposePledgeRequest {
            request_id: global.write_id(),
            pledgor_account: self.account.number(global).await?,
            pledgee_bank: own::bank(None, global)?,
            ..self.loan.request(&self.tonnes, &self.lines, &Reference::default())
        };
        let amounts =
            parse_fen(&self.loan.principal).ok().zip(parse_fen(&self.loan.max_secured).ok());
        if amounts.is_some_and(|(principal, maximum)| principal.saturating_mul(10) < maximum) {
            notes::warn(&say!(
                "the principal is less than a tenth of the maximum secured amount; if it is mistyped, draft the loan again"
            ));
        }
        let at = global.bank()?.draft_pledge(request).await?.stamp;
        let headline =
            "drafted, and nothing is locked yet: the firm accepts with `pledge accept-draft`";
        let record = Record::default().with("draft_id", at.map(|it| it.log_index));
        Ok(Page::default().with_headline(headline.to_owned()).one(record).stamp(stamp(at)))
    }
}

impl AcceptDraft {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = AcceptDraftRequest {
            request_id: self.second.request_id(global),
            account_id: own::account(self.account.as_ref(), global).await?,
            bank_id: self.bank,
            draft_id: self.draft,
            from: self.from.to_proto(),
        };
        if self.second.propose {
            return order::propose(global, request.account_id, Order::DraftAcceptance(request))
                .await;
        }
        Ok(stepped(&global.firm()?.accept_draft(request).await?))
    }
}
