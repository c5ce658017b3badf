//! A year's compliance as lists of what was ever decided; what is owed, given
//! and gone is added up each time.

use registry_ledger::{
    AccountId, AccountKind, Allocation, AllocationKind, Cancellation, CarryOver,
    ComplianceCommand as Asked, ComplianceReceipt, ComplianceYear, Date, DayState, Emissions,
    EntryFilter, InstrumentCode, Ledger, Obligation, ParameterName as Name, ProvinceCode,
    ProvinceView, Quantity, Reason, Receipt, Retired, Sector, Surrender, SurrenderState,
};

use super::calendar::{beijing_day, date_of, day_number};
use super::compare::{Difference, same};
use super::help::helper_of;
use super::offsets::offset_of;
use super::parameters::of_year;
use super::planted::Planted;
use super::positions::{Position, fits};
use super::registration::check_positive;
use super::{Model, Outcome, Refused, check_text, refuse, written};

/// Everything ever decided.
#[derive(Clone, Debug, Default)]
pub(super) struct ComplianceBook {
    assigned: Vec<(AccountId, ProvinceCode)>,
    pub(super) allocations: Vec<Allocation>,
    pub(super) emissions: Vec<Emissions>,
    pub(super) surrenders: Vec<Surrender>,
    cancellations: Vec<Cancellation>,
    pub(super) carry_overs: Vec<CarryOver>,
}

pub(super) const QUANTITY: &str = "quantity_tco2e";

/// The year of an allowance.
pub(super) fn vintage(instrument: InstrumentCode) -> Option<u32> {
    instrument.to_string().strip_prefix("CEA-").and_then(|year| year.parse().ok())
}

pub(super) fn sum<'a>(quantities: impl Iterator<Item = &'a Quantity>) -> i128 {
    quantities.map(|quantity| i128::from(quantity.0)).sum()
}

impl Model {
    pub(super) fn comply(&mut self, command: &Asked) -> Outcome {
        match command {
            Asked::AssignProvince { account, province, document } => {
                self.assign_province(*account, *province, document)
            }
            Asked::Allocate { province, account, .. } => {
                self.check_no_deduction(*province, *account)?;
                self.allocate(command).inspect(|_| self.note_allocation())
            }
            Asked::Recall { account, instrument, quantity, document } => self
                .recall(*account, *instrument, *quantity, document)
                .inspect(|_| self.note_allocation()),
            Asked::RecordEmissions { by, account, year, verified, report_sha256 } => {
                let province = self.firm_province(*account)?;
                if by.is_some_and(|by| by != province) {
                    return refuse(Reason::OtherProvince, "province");
                }
                if verified.0 < 0 {
                    return refuse(Reason::OutOfRange, "verified_tco2e");
                }
                let this_year = super::calendar::date_of(super::calendar::beijing_day(self.now))
                    .map_or(0, |today| today.yyyymmdd() / 10_000);
                if u32::from(year.year()) > this_year
                    && !self.plants(Planted::FutureEmissionsRecorded)
                {
                    return refuse(Reason::FutureDay, "year");
                }
                if self.counting(*account, *year).is_some() {
                    return refuse(Reason::EmissionsRecorded, "year");
                }
                self.add_emissions(*account, province, *year, *verified, *report_sha256, None, "")
            }
            Asked::CorrectEmissions { corrects, verified, report_sha256, document } => {
                self.correct(*corrects, *verified, *report_sha256, document)
            }
            Asked::ApplySurrender { account, year, instrument, quantity } => {
                self.apply_surrender(*account, *year, *instrument, *quantity)
            }
            Asked::ApproveSurrender { province, surrender } => self
                .approve_surrender(*province, *surrender)
                .inspect(|_| self.note_approved_surrender(*surrender)),
            Asked::DeclineSurrender { province, surrender, reason } => {
                self.decline_surrender(*province, *surrender, reason)
            }
            Asked::AskHelp { account, helper, year, instrument, quantity } => {
                self.ask_help(*account, *helper, *year, *instrument, *quantity)
            }
            Asked::GiveHelp { helper, surrender } => self.give_help(*helper, *surrender),
            Asked::DeclineHelp { party, surrender, reason } => {
                self.decline_help(*party, *surrender, reason)
            }
            Asked::EntrustSurrender { .. } => self.entrust(command),
            Asked::CarryOver { .. } => self.carry_over(command),
            Asked::Cancel { account, instrument, quantity, beneficiary, reason } => {
                self.cancel(*account, *instrument, *quantity, beneficiary, reason)
            }
            Asked::Transfer { .. } => self.transfer(command),
        }
    }

    pub(super) fn province_of(&self, account: AccountId) -> Option<ProvinceCode> {
        let of = self.compliance.assigned.iter().filter(|(of, _)| *of == account);
        of.map(|(_, province)| *province).next_back()
    }

    pub(super) fn kind_of(&self, account: AccountId) -> Option<AccountKind> {
        let place = usize::try_from(account.0).ok()?.checked_sub(1)?;
        self.accounts.get(place).map(|account| account.kind)
    }

    fn accounts_of(&self, province: ProvinceCode, kind: AccountKind) -> Vec<AccountId> {
        (1..=self.last_account().0)
            .map(AccountId)
            .filter(|id| self.kind_of(*id) == Some(kind) && self.province_of(*id) == Some(province))
            .collect()
    }

    pub(super) fn own_account(&self, province: ProvinceCode) -> Option<AccountId> {
        self.accounts_of(province, AccountKind::Province).first().copied()
    }

    pub(super) fn assign_province(
        &mut self,
        account: AccountId,
        province: ProvinceCode,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        let kind = self.kind_of(account);
        check_text(document, 200, "document")?;
        if matches!(kind, Some(AccountKind::Institution | AccountKind::Person)) {
            return refuse(Reason::AccountKind, "account_id");
        }
        let own = self.own_account(province);
        if kind == Some(AccountKind::Province) && own.is_some_and(|own| own != account) {
            return refuse(Reason::ProvinceTaken, "province");
        }
        self.compliance.assigned.push((account, province));
        Ok(Receipt::Done)
    }

    /// The province of an account that is an emitter's.
    pub(super) fn firm_province(&self, account: AccountId) -> Result<ProvinceCode, Refused> {
        self.check_open(account, "account_id")?;
        match self.kind_of(account) {
            Some(AccountKind::Emitter) => {
                let province = self.province_of(account);
                province.ok_or((Reason::ProvinceMissing, "account_id".to_owned()))
            }
            _ => refuse(Reason::AccountKind, "account_id"),
        }
    }

    /// Account, instrument, amount, and that so much is registered.
    pub(super) fn check_registered(
        &self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
    ) -> Result<i128, Refused> {
        self.check_open(account, "account_id")?;
        if !self.instruments.contains_key(&instrument) {
            return refuse(Reason::WrongInstrument, "instrument");
        }
        check_positive(quantity.0, QUANTITY)?;
        let tonnes = i128::from(quantity.0);
        if self.positions.goods(account, instrument, Position::Registered) < tonnes {
            return refuse(Reason::InsufficientHolding, QUANTITY);
        }
        Ok(tonnes)
    }

    pub(super) fn post(
        &mut self,
        account: AccountId,
        of: InstrumentCode,
        at: Position,
        tonnes: i128,
    ) {
        self.positions.post_goods(account, of, at, tonnes);
    }

    /// The account from which a province gives for one of its firms.
    pub(super) fn account_that_allocates(
        &self,
        province: ProvinceCode,
        firm: AccountId,
    ) -> Result<AccountId, Refused> {
        if self.firm_province(firm)? != province {
            return refuse(Reason::OtherProvince, "province");
        }
        let Some(own) = self.own_account(province) else {
            return refuse(Reason::ProvinceMissing, "province");
        };
        if !self.plants(Planted::FrozenProvinceAllocates) {
            self.refuse_frozen(own, "province")?;
        }
        Ok(own)
    }

    /// What a firm may still be pre-allocated of a vintage; none where there is no limit.
    pub(super) fn may_pre_allocate(&self, firm: AccountId, of: InstrumentCode) -> Option<i128> {
        let year = vintage(of)?;
        let mut earlier = (2019..year).rev().filter_map(ComplianceYear::from_year);
        let verified = earlier.find_map(|year| self.counting(firm, year))?.verified;
        let mut has = self.carried_steps(firm, of).map_or(0, |it| i128::from(it.given.0.max(0)));
        let all = self.lasting_allocations();
        for entry in all.filter(|entry| (entry.account, entry.instrument) == (firm, of)) {
            match entry.kind {
                AllocationKind::PreAllocation => has += i128::from(entry.quantity.0),
                AllocationKind::Recall => has -= has.min(entry.quantity.0.into()),
                AllocationKind::TrueUp => {}
            }
        }
        Some(self.pre_allocation_limit(firm, year, verified.0.into()) - has)
    }

    pub(super) fn allocate(&mut self, command: &Asked) -> Outcome {
        let Asked::Allocate { province, account, instrument, kind, quantity, document } = command
        else {
            unreachable!("an allocation")
        };
        if *kind == AllocationKind::Recall {
            return refuse(Reason::Malformed, "kind");
        }
        let own = self.account_that_allocates(*province, *account)?;
        let tonnes = self.check_registered(own, *instrument, *quantity)?;
        check_text(document, 200, "document")?;
        self.check_allocation_is_new((*account, *instrument, *kind), document)?;
        self.check_still_due(
            *account,
            *instrument,
            tonnes,
            *kind == AllocationKind::PreAllocation,
        )?;
        if *kind == AllocationKind::PreAllocation
            && self.may_pre_allocate(*account, *instrument).is_some_and(|may| tonnes > may)
        {
            return refuse(Reason::PreAllocationLimit, QUANTITY);
        }
        self.forget_excess_recalls(*account, *instrument);
        self.post(own, *instrument, Position::Registered, -tonnes);
        self.post(*account, *instrument, Position::Registered, tonnes);
        Ok(self.add_allocation(*province, *account, *instrument, *kind, *quantity, document))
    }

    pub(super) fn recall(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        document: &str,
    ) -> Outcome {
        self.check_open(account, "account_id")?;
        let Some(province) = self.province_of(account) else {
            return refuse(Reason::ProvinceMissing, "account_id");
        };
        let tonnes = i128::from(quantity.0);
        if tonnes <= 0 || tonnes > self.recallable(account, instrument) {
            self.check_registered(account, instrument, quantity)?;
        }
        check_text(document, 200, "document")?;
        let kind = AllocationKind::Recall;
        self.check_allocation_is_new((account, instrument, kind), document)?;
        let missing = tonnes - self.positions.goods(account, instrument, Position::Registered);
        if missing > 0 {
            self.shift(account, instrument, missing, (Position::Trading, Position::Registered));
        }
        self.post(account, instrument, Position::Registered, -tonnes);
        self.reduce_pending_recall(account, instrument, quantity);
        Ok(self.add_allocation(province, account, instrument, kind, quantity, document))
    }

    pub(super) fn add_allocation(
        &mut self,
        province: ProvinceCode,
        account: AccountId,
        instrument: InstrumentCode,
        kind: AllocationKind,
        quantity: Quantity,
        document: &str,
    ) -> Receipt {
        let allocation = Allocation {
            number: self.compliance.allocations.len() as u64 + 1,
            province,
            account,
            instrument,
            kind,
            quantity,
            document: document.to_owned(),
            decided_at: self.now,
        };
        self.compliance.allocations.push(allocation.clone());
        if kind != AllocationKind::Recall {
            self.make_undertakings_due(account, instrument);
        }
        let holding = self.positions.holding(account, instrument);
        ComplianceReceipt::Allocated { allocation, holding }.into()
    }

    /// The entry that counts.
    pub(super) fn counting(&self, account: AccountId, year: ComplianceYear) -> Option<&Emissions> {
        let mut of = self.compliance.emissions.iter();
        of.rfind(|entry| (entry.account, entry.year) == (account, year))
    }

    #[allow(clippy::too_many_arguments, reason = "an entry has so many parts")]
    fn add_emissions(
        &mut self,
        account: AccountId,
        province: ProvinceCode,
        year: ComplianceYear,
        verified: Quantity,
        report_sha256: [u8; 32],
        corrects: Option<u64>,
        document: &str,
    ) -> Outcome {
        let emissions = Emissions {
            number: self.compliance.emissions.len() as u64 + 1,
            account,
            province,
            year,
            verified,
            report_sha256,
            corrects,
            document: document.to_owned(),
            recorded_at: self.now,
        };
        self.compliance.emissions.push(emissions.clone());
        Ok(ComplianceReceipt::Emissions { emissions }.into())
    }

    fn correct(
        &mut self,
        corrects: u64,
        verified: Quantity,
        report_sha256: [u8; 32],
        document: &str,
    ) -> Outcome {
        const FIELD: &str = "corrects_emissions_id";
        let found = self.compliance.emissions.iter().find(|entry| entry.number == corrects);
        let Some(before) = found.cloned() else {
            return refuse(Reason::UnknownEmissions, FIELD);
        };
        if self.compliance.emissions.iter().any(|entry| entry.corrects == Some(corrects)) {
            return refuse(Reason::EmissionsSuperseded, FIELD);
        }
        self.check_open(before.account, FIELD)?;
        if verified.0 < 0 {
            return refuse(Reason::OutOfRange, "verified_tco2e");
        }
        check_text(document, 200, "document")?;
        let verified = match self.plants(Planted::CorrectionAdded) {
            true => Quantity(verified.0.saturating_add(before.verified.0)),
            false => verified,
        };
        let (account, year) = (before.account, before.year);
        let province = self.province_of(account).unwrap_or(before.province);
        self.remember_correction((account, year), None);
        let corrects = Some(corrects);
        self.add_emissions(account, province, year, verified, report_sha256, corrects, document)
    }

    /// A frozen account gives nothing away by its holder's will.
    pub(super) fn check_own_will(&self, account: AccountId, field: &str) -> Result<(), Refused> {
        if self.plants(Planted::FrozenAccountGives) {
            return Ok(());
        }
        self.refuse_frozen(account, field)
    }

    /// Sold less bought over some days, of vintages before one.
    pub(super) fn net_sold(&self, account: AccountId, before: u32, from: Date, to: Date) -> i128 {
        let days = self.days.values().filter(|day| day.date >= from && day.date <= to);
        let deals = days.flat_map(|day| self.lasting_deals(day));
        let counts = |of: InstrumentCode| vintage(of).is_some_and(|year| year < before);
        deals
            .filter(|deal| counts(deal.trade.instrument))
            .map(|deal| {
                let tonnes = i128::from(deal.trade.quantity.0);
                let sold = if deal.trade.seller == account { tonnes } else { 0 };
                let bought = if deal.trade.buyer == account { tonnes } else { 0 };
                sold - bought
            })
            .sum()
    }

    /// What an account may still carry over into a vintage.
    pub(super) fn may_carry(&self, account: AccountId, to: InstrumentCode, sold: i128) -> i128 {
        let into = of_year(vintage(to).unwrap_or_default());
        let base = self.carry_over_base(account, Sector::Power, to);
        let share = match self.plants(Planted::CarryOverRoundedUp) {
            true => {
                let share = written::hundredths(&self.parameter_today(Name::CarryOverShare, into));
                (share * sold.max(0) + 9_999) / 10_000
            }
            false => self.share_today(Name::CarryOverShare, into, sold.max(0)),
        };
        base + share - self.carried(account, to)
    }

    /// The day after the last one is too late.
    pub(super) fn check_not_over(
        &self,
        instrument: InstrumentCode,
        field: &str,
    ) -> Result<(), Refused> {
        let last = self.pledges.usable_until.get(&instrument).map(|date| day_number(*date));
        let over = last.is_some_and(|last| beijing_day(self.now) > last);
        if over && !self.plants(Planted::LastDayForgotten) {
            return refuse(Reason::VintageExpiring, field);
        }
        Ok(())
    }

    /// Whether one of these days can still be opened.
    pub(super) fn trades_may_come(&self, from: Date, to: Date) -> bool {
        let opened = self.days.keys().next_back().map_or(0, |last| day_number(*last));
        let mut left = day_number(from).max(opened + 1)..=day_number(to);
        left.any(|day| date_of(day).is_some_and(|date| self.is_trading_day(date)))
    }

    fn carry_over(&mut self, command: &Asked) -> Outcome {
        let Asked::CarryOver { account, from, to, quantity, sold_from, sold_to, document } =
            command
        else {
            unreachable!("a carry-over")
        };
        self.check_open(*account, "account_id")?;
        self.check_own_will(*account, "account_id")?;
        self.check_recall_allows_carry_over(*account, Some((*from, *quantity)), "account_id")?;
        for (instrument, field) in [(from, "from_instrument"), (to, "to_instrument")] {
            if !self.instruments.contains_key(instrument) {
                return refuse(Reason::WrongInstrument, field);
            }
        }
        check_positive(quantity.0, QUANTITY)?;
        check_text(document, 200, "document")?;
        let Some(old) = vintage(*from) else {
            return refuse(Reason::VintageNotAllowed, "from_instrument");
        };
        let Some(new) = vintage(*to).filter(|new| *new > old) else {
            return refuse(Reason::VintageNotAllowed, "to_instrument");
        };
        self.check_not_over(*from, "from_instrument")?;
        if sold_from > sold_to {
            return refuse(Reason::OutOfRange, "sold_to_date");
        }
        if day_number(*sold_to) >= beijing_day(self.now) {
            return refuse(Reason::FutureDay, "sold_to_date");
        }
        let mut days =
            self.days.values().filter(|day| day.date >= *sold_from && day.date <= *sold_to);
        if days.any(|day| day.state != DayState::Final) {
            return refuse(Reason::PreviousDayUnresolved, "sold_to_date");
        }
        if !self.plants(Planted::SalesStillToCome) && self.trades_may_come(*sold_from, *sold_to) {
            return refuse(Reason::PreviousDayUnresolved, "sold_to_date");
        }
        let tonnes = self.check_registered(*account, *from, *quantity)?;
        let sold = self.net_sold(*account, new, *sold_from, *sold_to);
        let by_repo = self.held_by_repo(*account, *to, (*sold_from, *sold_to));
        if tonnes > self.may_carry(*account, *to, sold - by_repo) {
            return refuse(Reason::CarryOverLimit, QUANTITY);
        }
        self.check_not_excluded(*account, *to, "account_id")?;
        if self.left_of_limit(*account, *to).is_some_and(|left| tonnes > left) {
            return refuse(Reason::CarryOverLimit, QUANTITY);
        }
        if self.issued(*to) + tonnes > i128::from(i64::MAX) {
            return refuse(Reason::OutOfRange, QUANTITY);
        }
        self.post(*account, *from, Position::Registered, -tonnes);
        self.post(*account, *to, Position::Registered, tonnes);
        self.issues.push((*to, tonnes));
        let carry_over = CarryOver {
            number: self.compliance.carry_overs.len() as u64 + 1,
            account: *account,
            from: *from,
            to: *to,
            quantity: *quantity,
            sold_from: *sold_from,
            sold_to: *sold_to,
            net_sold: Quantity(fits(sold)),
            document: document.clone(),
            decided_at: self.now,
        };
        self.compliance.carry_overs.push(carry_over.clone());
        let holding = |of| self.positions.holding(*account, of);
        let (from, to) = (holding(*from), holding(*to));
        Ok(ComplianceReceipt::CarriedOver { carry_over, from, to }.into())
    }

    fn cancel(
        &mut self,
        account: AccountId,
        instrument: InstrumentCode,
        quantity: Quantity,
        beneficiary: &str,
        reason: &str,
    ) -> Outcome {
        let tonnes = self.check_registered(account, instrument, quantity)?;
        self.check_own_will(account, "account_id")?;
        check_text(beneficiary, 200, "beneficiary")?;
        check_text(reason, 200, "reason")?;
        self.post(account, instrument, Position::Registered, -tonnes);
        let cancellation = Cancellation {
            number: self.compliance.cancellations.len() as u64 + 1,
            account,
            instrument,
            quantity,
            beneficiary: beneficiary.to_owned(),
            reason: reason.to_owned(),
            cancelled_at: self.now,
        };
        self.compliance.cancellations.push(cancellation.clone());
        let holding = self.positions.holding(account, instrument);
        Ok(ComplianceReceipt::Cancelled { cancellation, holding }.into())
    }

    /// Where an instrument's tonnes went.
    pub(super) fn retired(&self, instrument: InstrumentCode) -> Retired {
        let book = &self.compliance;
        let surrendered = book.surrenders.iter().filter(|entry| {
            entry.instrument == instrument
                && entry.state == SurrenderState::Approved
                && offset_of(entry).is_none()
        });
        let cancelled = book.cancellations.iter().filter(|entry| entry.instrument == instrument);
        let carried = book.carry_overs.iter().filter(|entry| entry.from == instrument);
        let recalled = book
            .allocations
            .iter()
            .filter(|entry| entry.instrument == instrument && entry.kind == AllocationKind::Recall);
        Retired {
            surrendered: Quantity(fits(sum(surrendered.map(|entry| &entry.quantity)))),
            cancelled: Quantity(fits(sum(cancelled.map(|entry| &entry.quantity)))),
            carried_out: Quantity(fits(sum(carried.map(|entry| &entry.quantity)))),
            recalled: Quantity(fits(sum(recalled.map(|entry| &entry.quantity)))),
        }
    }

    pub(super) fn cancellations(&self) -> &[Cancellation] {
        &self.compliance.cancellations
    }

    pub(super) fn surrenders(&self) -> &[Surrender] {
        &self.compliance.surrenders
    }

    pub(super) fn emissions(&self) -> &[Emissions] {
        &self.compliance.emissions
    }

    /// Every obligation there is.
    pub(super) fn obligations(&self) -> Vec<Obligation> {
        let superseded =
            |number| self.compliance.emissions.iter().any(|entry| entry.corrects == Some(number));
        let counting = self.compliance.emissions.iter().filter(|entry| !superseded(entry.number));
        let obligation = |entry: &Emissions| Obligation {
            account: entry.account,
            province: self.province_of(entry.account).expect("a firm of a province"),
            year: entry.year,
            emissions: entry.number,
            verified: entry.verified,
            surrendered: self.means(entry.account, entry.year, SurrenderState::Approved),
            pending: self.applied_for(entry.account, entry.year),
        };
        let mut all: Vec<_> = counting.map(obligation).collect();
        all.sort_by_key(|line| (line.year, line.account));
        all
    }
}

/// Entries, obligations and provinces, whole and in pages.
pub(super) fn compare_compliance(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let book = &model.compliance;
    let all = EntryFilter::default();
    macro_rules! entries {
        ($($entries:ident: $found:ident, $also_of:expr;)+) => {$(
            let found: Vec<_> = ledger.$found(all, 0, usize::MAX);
            same(|| stringify!($entries).to_owned(), &book.$entries, &found)?;
            if let Some(middle) = book.$entries.get(book.$entries.len() / 2) {
                let account = Some(middle.account);
                let also_of: fn(&_) -> Option<AccountId> = $also_of;
                let own = book.$entries.iter().filter(|entry| {
                    entry.account == middle.account || also_of(*entry) == account
                });
                let expected: Vec<_> = own.take(2).cloned().collect();
                let filter = EntryFilter { account, ..all };
                let found: Vec<_> = ledger.$found(filter, 0, 2);
                same(|| format!("{} of {account:?}", stringify!($entries)), &expected, &found)?;
            }
        )+};
    }
    entries! {
        allocations: allocations_after, |_| None;
        emissions: emissions_after, |_| None;
        surrenders: surrenders_after, helper_of;
        cancellations: cancellations_after, |_| None;
        carry_overs: carry_overs_after, |_| None;
    }
    compare_obligations(model, ledger)?;
    for account in (1..=model.last_account().0).map(AccountId) {
        let (expected, found) = (model.province_of(account), ledger.province_of(account));
        same(|| format!("province of account {}", account.0), &expected, &found)?;
    }
    for province in [11, 31, 42].into_iter().filter_map(ProvinceCode::from_code) {
        let firms = model.accounts_of(province, AccountKind::Emitter).len() as u64;
        let expected = ProvinceView { province, account: model.own_account(province), firms };
        same(|| format!("province {province}"), &expected, &ledger.province(province))?;
        let of_province = EntryFilter { province: Some(province), ..all };
        let expected: Vec<_> =
            book.surrenders.iter().filter(|entry| entry.province == province).cloned().collect();
        let found: Vec<_> = ledger.surrenders_after(of_province, 0, usize::MAX);
        same(|| format!("surrenders of province {province}"), &expected, &found)?;
    }
    Ok(())
}

fn compare_obligations(model: &Model, ledger: &Ledger) -> Result<(), Difference> {
    let all = model.obligations();
    for year in (2019..=2026).filter_map(ComplianceYear::from_year) {
        for province in [None, ProvinceCode::from_code(42), ProvinceCode::from_code(31)] {
            for short in [false, true] {
                let wanted = |line: &&Obligation| {
                    line.year == year
                        && province.is_none_or(|province| line.province == province)
                        && (!short || i128::from(line.verified.0) > line.surrendered.total())
                };
                let expected: Vec<_> = all.iter().filter(wanted).copied().collect();
                let mut found = Vec::new();
                loop {
                    let after = found.last().map_or(AccountId(0), |line: &Obligation| line.account);
                    let page = ledger.obligations_after(year, province, short, after, 3);
                    if page.is_empty() {
                        break;
                    }
                    found.extend(page);
                }
                same(|| format!("obligations of {year}, {province:?}"), &expected, &found)?;
            }
        }
    }
    for line in &all {
        let found = ledger.obligation(line.account, line.year, None).ok();
        same(|| format!("obligation of {}", line.account.0), &Some(*line), &found)?;
    }
    Ok(())
}
