//! Carry-over by application. The firm's allowances are set aside when it applies, and become the
//! later vintage when two officers process a batch of applications.

use std::collections::{BTreeMap, BTreeSet};

use super::carry_over::check_vintages;
use super::carry_over_limit::check_count;
use super::{
    CarryOver, CarryOverApplication, CarryOverCommand, CarryOverLimit, CarryOverState,
    ComplianceEvent, QUANTITY, into_control_account, less_of, messages, more_of, plus, record,
};
use crate::base::rejection::{Reason, Rejection};
use crate::base::types::{AccountId, InstrumentCode, Quantity};
use crate::base::validation::text;
use crate::journal::{GoodsControl, Position};
use crate::ledger::Ledger;
use crate::market_receipt::MarketReceipt;
use crate::receipt::Receipt;
use crate::topics::cluster::Series;
use crate::topics::instrument::from_issuance;
use crate::topics::outflow::{Outflow, Purpose};

const ACCOUNT: &str = "account_id";

impl Ledger {
    pub(crate) fn execute_carry_over_command(
        &mut self,
        command: &CarryOverCommand,
    ) -> Result<Receipt, Rejection> {
        match command {
            CarryOverCommand::FixLimits { to, cut_off, firms, document } => {
                self.fix_carry_over_limits(*to, *cut_off, firms, document)
            }
            CarryOverCommand::Apply { account, from, to, quantity } => {
                self.apply_carry_over(*account, *from, *to, *quantity)
            }
            CarryOverCommand::Decline { account, application, reason } => {
                self.decline_carry_over(*account, *application, reason)
            }
            CarryOverCommand::Process { applications, document } => {
                self.process_carry_overs(applications, document)
            }
        }
    }

    /// Records a firm's application for a carry-over. It is accepted even after the old vintage's
    /// last usable day, because firms normally apply after that day.
    fn apply_carry_over(
        &mut self,
        account: AccountId,
        from: InstrumentCode,
        to: InstrumentCode,
        quantity: Quantity,
    ) -> Result<Receipt, Rejection> {
        self.known_balances(account, ACCOUNT)?;
        let outflow = Outflow::new(account, Purpose::CarryOver).of_registered(from, quantity);
        self.check_outflow(outflow, ACCOUNT)?;
        self.known_instrument(from, "from_instrument")?;
        plus(self.known_instrument(to, "to_instrument")?.issued, quantity)?;
        let vintage = check_vintages(from, to)?;
        self.registered(account, from, quantity)?;
        let is_one_instrument = from.published() == to.published();
        if !is_one_instrument {
            self.require_may_carry_over(account, vintage)?;
            let limit = self.fixed_limit(account, to)?;
            let deadline = self.carry_over_terms(vintage).deadline;
            let deadline = limit.figures.apply_until.map_or(deadline, |own| own.max(deadline));
            if self.today() > deadline {
                let message = messages::applications_ended(to, deadline);
                return Err(Rejection::new(Reason::DeadlineMissed, "to_instrument", message));
            }
            Self::check_within_carry_over_limit(
                limit,
                self.carry_over_used(account, to)?,
                quantity,
            )?;
        }

        let mut application = CarryOverApplication {
            number: self.next_number(Series::CarryOverApplication),
            account,
            from,
            to,
            quantity,
            state: CarryOverState::Pending,
            applied_at: self.now(),
            decided_at: None,
            reason: String::new(),
        };
        let number = application.number;
        self.put(record::CarryOverApplication(number), application.clone());
        let postings = vec![
            less_of(account, from, Position::Registered, quantity),
            more_of(account, from, Position::PendingOut, quantity),
        ];
        let what =
            ComplianceEvent::CarryOverApplied { application: number, account, from, to, quantity };
        self.post_and_record(what, postings);
        if is_one_instrument {
            application = self.execute_application(&application, &to.published());
        }
        Ok(MarketReceipt::Application { application }.into())
    }

    fn fixed_limit(
        &self,
        account: AccountId,
        to: InstrumentCode,
    ) -> Result<&CarryOverLimit, Rejection> {
        self.compliance.carry_over_limits.get(&(account, to)).ok_or_else(|| {
            let message = messages::limit_not_fixed(account.0, to);
            Rejection::new(Reason::CarryOverLimit, "to_instrument", message)
        })
    }

    fn decline_carry_over(
        &mut self,
        account: AccountId,
        number: u64,
        reason: &str,
    ) -> Result<Receipt, Rejection> {
        let open = self.pending_application(number, Some(account), "application_id")?;
        text::check_line(reason, "reason")?;

        let application = self.end_application(&open, CarryOverState::Declined, reason);
        let postings = vec![
            less_of(account, open.from, Position::PendingOut, open.quantity),
            more_of(account, open.from, Position::Registered, open.quantity),
        ];
        let what =
            ComplianceEvent::CarryOverDeclined { application: number, reason: reason.to_owned() };
        self.post_and_record(what, postings);
        Ok(MarketReceipt::Application { application }.into())
    }

    /// Processes a batch of applications atomically.
    ///
    /// Each application is validated again. The whole batch is rejected if, for example, a firm's
    /// limit has since been lowered, the firm has missed a surrender deadline, or its account is
    /// frozen.
    fn process_carry_overs(
        &mut self,
        numbers: &[u64],
        document: &str,
    ) -> Result<Receipt, Rejection> {
        check_count(numbers.len(), "application_ids")?;
        text::check_line(document, "document")?;
        let (mut seen, mut open) = (BTreeSet::new(), Vec::with_capacity(numbers.len()));
        let (mut carried, mut issued) = (BTreeMap::new(), BTreeMap::new());
        for (index, number) in numbers.iter().enumerate() {
            let field = format!("application_ids[{index}]");
            let application = self.pending_application(*number, None, &field)?;
            if !seen.insert(*number) {
                let message = messages::application_repeated(number);
                return Err(Rejection::new(Reason::Malformed, field, message));
            }
            let CarryOverApplication { account, from, to, quantity, .. } = application;
            self.check_outflow(Outflow::new(account, Purpose::CarryOver), &field)?;
            self.require_may_carry_over(account, check_vintages(from, to)?)
                .map_err(|refused| Rejection { field: field.clone(), ..refused })?;
            let used = carried.entry((account, to));
            let used = used.or_insert_with(|| self.compliance.books.carried_into(account, to));
            Self::check_within_carry_over_limit(self.fixed_limit(account, to)?, *used, quantity)
                .map_err(|refused| Rejection { field, ..refused })?;
            *used = plus(*used, quantity)?;
            let all = issued.entry(to).or_insert(self.known_instrument(to, QUANTITY)?.issued);
            *all = plus(*all, quantity)?;
            open.push(application.clone());
        }

        let applications = open.iter().map(|it| self.execute_application(it, document)).collect();
        Ok(MarketReceipt::Processed { applications }.into())
    }

    /// Executes an application that has already been checked.
    fn execute_application(
        &mut self,
        open: &CarryOverApplication,
        document: &str,
    ) -> CarryOverApplication {
        let CarryOverApplication { account, from, to, quantity, .. } = *open;
        let today = self.today();
        let limit = self.compliance.carry_over_limits.get(&(account, to));
        let carry_over = CarryOver {
            number: self.next_number(Series::CarryOver),
            account,
            from,
            to,
            quantity,
            sold_from: limit.map_or(today, |limit| limit.sold_from),
            sold_to: limit.map_or(today, |limit| limit.cut_off),
            net_sold: limit.map(|limit| limit.figures.net_sold).unwrap_or_default(),
            document: document.to_owned(),
            decided_at: self.now(),
        };
        let what = ComplianceEvent::CarryOverProcessed {
            application: open.number,
            carry_over: carry_over.number,
            document: document.to_owned(),
        };
        self.put(record::CarryOver(carry_over.number), carry_over);
        self.retire(from, quantity);
        self.change_instrument(to, |minted| {
            minted.issued = minted.issued.checked_add(quantity).unwrap_or_default();
            minted.held = minted.held.checked_add(quantity).unwrap_or_default();
        });
        let postings = vec![
            less_of(account, from, Position::PendingOut, quantity),
            into_control_account(from, GoodsControl::CarriedOut, quantity),
            more_of(account, to, Position::Registered, quantity),
            from_issuance(to, quantity),
        ];
        self.post_and_record(what, postings);
        self.end_application(open, CarryOverState::Done, "")
    }

    fn end_application(
        &mut self,
        open: &CarryOverApplication,
        state: CarryOverState,
        reason: &str,
    ) -> CarryOverApplication {
        let (decided_at, reason) = (Some(self.now()), reason.to_owned());
        let ended = CarryOverApplication { state, decided_at, reason, ..open.clone() };
        self.put(record::CarryOverApplication(open.number), ended.clone());
        ended
    }

    /// Returns a pending application. If `of` is given, another account's application is reported
    /// as unknown.
    fn pending_application(
        &self,
        number: u64,
        of: Option<AccountId>,
        field: &str,
    ) -> Result<CarryOverApplication, Rejection> {
        let found = self.compliance.books.applications.get(number);
        let (reason, message) = match found.filter(|it| of.is_none_or(|of| it.account == of)) {
            Some(found) if found.state == CarryOverState::Pending => {
                let (claim, of) =
                    (|| messages::application_claim(number), (found.account, found.from));
                self.require_reserved(claim, of, Position::PendingOut, found.quantity)?;
                return Ok(found);
            }
            Some(_) => (Reason::ApplicationClosed, messages::application_closed(number)),
            None => (Reason::UnknownApplication, messages::unknown_application(number)),
        };
        Err(Rejection::new(reason, field, message))
    }
}
