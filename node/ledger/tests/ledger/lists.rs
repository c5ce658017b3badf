//! Compares every indexed list with a plain scan. The seeded tests call [`check_lists`].

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use registry_ledger::calendar::{beijing_date, beijing_day_end};
use registry_ledger::{
    AccountId, BankId, ComplianceGroup, ComplianceSummary, ComplianceYear, Date, EntryFilter,
    FreezeId, Ledger, LedgerTime, ParameterName, PlatformId, PledgeFilter, PledgeId, ProposalId,
    ProvinceCode, Quantity, RepoId, RepoState, Scope, SearchText, StatusFilter, SurrenderState,
    TradeStatus, Value, VoucherFilter, VoucherStatus, WithdrawalFilter,
};

use crate::fixture::*;

const BANKS: [Option<BankId>; 4] = [None, Some(ICBC), Some(ABC), Some(BankId(104))];

fn accounts(ledger: &Ledger) -> Vec<Option<AccountId>> {
    [None].into_iter().chain((1..=ledger.account_count()).map(|id| Some(AccountId(id)))).collect()
}

fn accepts<T: PartialEq>(filter: Option<T>, value: T) -> bool {
    filter.is_none_or(|wanted| wanted == value)
}

/// Checks the whole list, a short page from its middle, and the empty page after the last number.
#[track_caller]
fn check_pages<T: Clone + Debug + PartialEq>(
    all: &[T],
    number: impl Fn(&T) -> u64,
    is_wanted: impl Fn(&T) -> bool,
    page: impl Fn(u64, usize) -> Vec<T>,
) {
    let middle = all.get(all.len() / 2).map_or(0, &number);
    for (after, limit) in [(0, usize::MAX), (middle, 2), (u32::MAX.into(), 1)] {
        let later = all.iter().filter(|it| number(it) > after && is_wanted(it));
        let expected: Vec<_> = later.take(limit).cloned().collect();
        assert_eq!(page(after, limit), expected, "{limit} after {after}");
    }
}

pub(crate) fn check_lists(ledger: &Ledger) {
    check_pledges(ledger);
    check_repos(ledger);
    check_vouchers(ledger);
    check_trades(ledger);
    check_by_bank(ledger);
    check_by_holder(ledger);
    for year in [2020, 2021].map(year) {
        check_obligations(ledger, year);
        for today in ["2021-12-16", "2021-12-18", "2021-12-21", "2022-03-01"].map(date) {
            assert_eq!(ledger.public_figures(year, today).summary(), summary(ledger, year, today));
            assert_eq!(ledger.unpublished_surrenders(cea(), today), unpublished(ledger, today));
        }
    }
}

fn check_pledges(ledger: &Ledger) {
    let all: Vec<_> = (1..).map_while(|id| ledger.pledge_view(PledgeId(id))).collect();
    let pledges: Vec<_> = all.iter().map(|view| view.pledge.clone()).collect();
    let ids: Vec<_> = pledges.iter().map(|it| it.id).collect();
    assert_eq!(ledger.pledge_page(&ids).read().unwrap(), all);
    assert!(pledges.iter().all(|it| ledger.pledge_parties(it.id) == Some(it.to_ref())));
    for pledgor in accounts(ledger) {
        for (pledgee, open_only) in BANKS.into_iter().flat_map(|it| [(it, false), (it, true)]) {
            let filter = PledgeFilter { pledgor, pledgee, open_only };
            check_pages(
                &pledges,
                |it| it.id.0,
                |it| {
                    accepts(pledgor, it.pledgor)
                        && accepts(pledgee, it.pledgee)
                        && (it.state.is_open() || !open_only)
                },
                |after, limit| ledger.pledges_after(filter, PledgeId(after), limit),
            );
        }
    }
    let filed = pledges.iter().filter(|it| it.filing_reference == "filing");
    let found = SearchText::of("filing").unwrap();
    let found = ledger.pledges_filed_as(&found, PledgeId(0));
    assert!(found.eq(filed.map(|it| (it.id, it.pledgor))));
}

fn check_repos(ledger: &Ledger) {
    use RepoState::{Declined, Expired, Failed, Open, Proposed, Returned};
    let all: Vec<_> = (1..).map_while(|id| ledger.known_repo(RepoId(id)).ok()).collect();
    let states = [Proposed, Open, Returned, Failed, Declined, Expired].map(Some);
    for account in accounts(ledger) {
        for state in [None].into_iter().chain(states) {
            check_pages(
                &all,
                |it| it.id.0,
                |it| {
                    (accepts(account, it.terms.seller) || accepts(account, it.terms.buyer))
                        && accepts(state, it.state)
                },
                |after, limit| ledger.repos_after(account, state, after, limit),
            );
        }
    }
}

fn check_vouchers(ledger: &Ledger) {
    use VoucherStatus::{Expired, Issued, Redeemed};
    let all = ledger.vouchers_after(VoucherFilter::default(), 0, usize::MAX);
    assert!(all.iter().zip(1..).all(|(voucher, number)| voucher.id.0 == number));
    for bank in BANKS {
        for platform in [None, Some(PlatformId(1)), Some(PlatformId(2))] {
            for status in [None, Some(Issued), Some(Redeemed), Some(Expired)] {
                let filter = VoucherFilter { bank, platform, status };
                check_pages(
                    &all,
                    |it| it.id.0.into(),
                    |it| {
                        accepts(bank, it.bank)
                            && accepts(platform, it.platform)
                            && accepts(status, it.status)
                    },
                    |after, limit| ledger.vouchers_after(filter, after as u32, limit),
                );
            }
        }
    }
}

fn filter_of(status: TradeStatus) -> StatusFilter {
    match status {
        TradeStatus::Accepted => StatusFilter::Accepted,
        TradeStatus::Delivered => StatusFilter::Delivered,
        TradeStatus::Held(_) => StatusFilter::Held,
        TradeStatus::Failed(_) => StatusFilter::Failed,
        TradeStatus::Voided => StatusFilter::Voided,
        TradeStatus::Covered => StatusFilter::Covered,
    }
}

/// Checks the last day's trades by status, and the held trades in every account's overview.
pub(crate) fn check_trades(ledger: &Ledger) {
    use StatusFilter::{Accepted, Covered, Delivered, Failed, Held, Voided};
    let Some(date) = ledger.last_day().map(|day| day.date) else { return };
    let all = ledger.trades_after(date, None, 0, usize::MAX).unwrap();
    for status in [Accepted, Delivered, Held, Failed, Voided, Covered] {
        check_pages(
            &all,
            |it| it.sequence,
            |it| filter_of(it.status) == status,
            |after, limit| ledger.trades_after(date, Some(status), after, limit).unwrap(),
        );
    }
    let held: Vec<_> = all.into_iter().filter(|it| filter_of(it.status) == Held).collect();
    for account in accounts(ledger).into_iter().flatten() {
        let own = held.iter().filter(|it| [it.trade.buyer, it.trade.seller].contains(&account));
        let overview = ledger.overview(account).unwrap();
        assert_eq!(overview.held_count, own.clone().count() as u64);
        assert_eq!(overview.held_trades, own.take(100).map(|it| (date, *it)).collect::<Vec<_>>());
    }
}

fn check_by_bank(ledger: &Ledger) {
    let withdrawals = ledger.withdrawals_after(WithdrawalFilter::default(), 0, usize::MAX);
    let consents: Vec<_> = ledger.consents_after(None, AccountId(0)).collect();
    for bank in BANKS {
        let filter = WithdrawalFilter { bank, account: None };
        check_pages(
            &withdrawals,
            |it| it.number,
            |it| accepts(bank, it.bank),
            |after, limit| ledger.withdrawals_after(filter, after, limit),
        );
        check_pages(
            &consents,
            |(account, ..)| account.0.into(),
            |(_, of, _)| accepts(bank, *of),
            |after, limit| {
                ledger.consents_after(bank, AccountId(after as u32)).take(limit).collect()
            },
        );
        let cursors = ledger.claims().map(|(account, bank, _)| (account, bank));
        for after in cursors.chain([(AccountId(0), BankId(0))]) {
            let later = ledger.claims().filter(|it| (it.0, it.1) > after && accepts(bank, it.1));
            assert!(ledger.claims_after(bank, after.0, after.1).eq(later));
        }
    }
}

fn check_by_holder(ledger: &Ledger) {
    let freezes: Vec<_> = ledger.freezes_after(None, FreezeId(0)).collect();
    for account in accounts(ledger) {
        check_pages(
            &freezes,
            |it| it.id.0,
            |it| accepts(account, it.account),
            |after, limit| ledger.freezes_after(account, FreezeId(after)).take(limit).collect(),
        );
    }
    for (key, of) in ledger.signing_keys_after(None, None) {
        for after in [None, Some(*key)] {
            let own = ledger.signing_keys_after(None, after).filter(|it| it.1.holder == of.holder);
            assert!(ledger.signing_keys_after(Some(&of.holder), after).eq(own));
        }
    }
    let proposals: Vec<_> = ledger.proposals_after(ProposalId(0)).cloned().collect();
    for (actor, own) in [("firm/1-a", "firm/1-"), ("firm/2", "firm/2-"), ("bank/102", "none")] {
        check_pages(
            &proposals,
            |it| it.id.0,
            |it| !it.maker.starts_with("firm/") || format!("{}-", it.maker).starts_with(own),
            |after, limit| {
                let found = ledger.proposals_for(actor, ProposalId(after));
                found.iter().take(limit).map(|it| (**it).clone()).collect()
            },
        );
    }
}

fn check_obligations(ledger: &Ledger, year: ComplianceYear) {
    let firms = accounts(ledger).into_iter().flatten();
    let all: Vec<_> = firms.filter_map(|firm| ledger.obligation(firm, year, None).ok()).collect();
    let surrenders = ledger.surrenders_after(EntryFilter::default(), 0, usize::MAX);
    let of = |it: &registry_ledger::Surrender| {
        [(None, None), (Some(it.account), None), (None, Some(it.province))]
    };
    for (account, province) in surrenders.iter().take(4).flat_map(of) {
        let filter = EntryFilter { account, province };
        let mut open = ledger.surrenders_after(filter, 1, usize::MAX);
        open.retain(|it| it.decided_at.is_none());
        assert_eq!(
            ledger.open_surrender_page(filter, 1, usize::MAX).read().unwrap(),
            open,
            "{filter:?}"
        );
    }
    for province in [None, Some(hubei()), Some(shanghai())] {
        for short in [false, true] {
            check_pages(
                &all,
                |it| it.account.0.into(),
                |it| accepts(province, it.province) && (it.shortfall().0 > 0 || !short),
                |after, limit| {
                    ledger.obligations_after(year, province, short, AccountId(after as u32), limit)
                },
            );
        }
        for account in accounts(ledger) {
            check_pages(
                &surrenders,
                |it| it.number,
                |it| accepts(province, it.province) && accepts(account, it.account),
                |after, limit| {
                    ledger.surrenders_after(EntryFilter { account, province }, after, limit)
                },
            );
        }
    }
    let summary = ledger.compliance_summary(year, date("2022-03-01"));
    for group in summary.groups.iter().filter(|group| group.province.is_some()) {
        let own = || all.iter().filter(|it| Some(it.province) == group.province);
        assert_eq!(group.firms, own().count() as u64);
        assert_eq!(group.verified.0, own().map(|it| it.verified.0).sum::<i64>());
        assert!(accepts(group.shortfall, Quantity(own().map(|it| it.shortfall().0).sum())));
    }
    let published: u64 = summary.groups.iter().map(|group| group.firms).sum();
    assert_eq!(published + summary.left_out, all.len() as u64);
}

/// The time, the firm and the tonnes of an entry of emissions or of an approved surrender.
type Figure = (LedgerTime, AccountId, i64);

fn minimum_group(ledger: &Ledger, on: Date) -> usize {
    let value = ledger.parameter(ParameterName::MinimumGroup, Scope::All, on);
    let Value::Whole(minimum) = value else { panic!("{value:?}") };
    minimum as usize
}

/// Keeps the figures that are before their publication cut-off.
fn published(ledger: &Ledger, figures: Vec<Figure>, today: Date) -> Vec<Figure> {
    let day_of = |figure: &Figure| beijing_date(figure.0).unwrap();
    let days: BTreeSet<_> = figures.iter().map(day_of).collect();
    let (mut cut_off, mut changed) = (LedgerTime(i64::MIN), BTreeSet::new());
    for day in days.range(..today) {
        changed.extend(figures.iter().filter(|it| day_of(it) == *day).map(|it| it.1));
        if changed.len() >= minimum_group(ledger, *day) {
            (cut_off, changed) = (beijing_day_end(*day), BTreeSet::new());
        }
    }
    figures.into_iter().filter(|it| it.0 < cut_off).collect()
}

fn approvals(
    ledger: &Ledger,
    is_wanted: impl Fn(&registry_ledger::Surrender) -> bool,
) -> Vec<Figure> {
    let all = ledger.surrenders_after(EntryFilter::default(), 0, usize::MAX).into_iter();
    let approved = all.filter(|it| it.state == SurrenderState::Approved && is_wanted(it));
    approved.map(|it| (it.decided_at.unwrap(), it.account, it.quantity.0)).collect()
}

fn unpublished(ledger: &Ledger, today: Date) -> Quantity {
    let all = approvals(ledger, |it| it.instrument == cea());
    let sum = |figures: &[Figure]| figures.iter().map(|it| it.2).sum::<i64>();
    Quantity(sum(&all) - sum(&published(ledger, all.clone(), today)))
}

fn summary(ledger: &Ledger, year: ComplianceYear, today: Date) -> ComplianceSummary {
    let mut emissions = ledger.emissions_after(EntryFilter::default(), 0, usize::MAX);
    emissions.retain(|it| it.year == year);
    // A firm stays in the group of its first entry.
    let first: BTreeMap<_, _> =
        emissions.iter().rev().map(|it| (it.account, it.province)).collect();
    let minimum = minimum_group(ledger, today);
    let group = |province: ProvinceCode| {
        let own = emissions.iter().filter(|it| first[&it.account] == province);
        let own = own.map(|it| (it.recorded_at, it.account, it.verified.0)).collect();
        let mut owed: BTreeMap<_, _> =
            published(ledger, own, today).into_iter().map(|it| (it.1, it.2)).collect();
        let verified = Quantity(owed.values().sum());
        let paid = approvals(ledger, |it| it.year == year && first[&it.account] == province);
        for (_, firm, tonnes) in published(ledger, paid, today) {
            owed.entry(firm).and_modify(|left| *left = (*left - tonnes).max(0));
        }
        let short = owed.values().filter(|left| **left > 0).count();
        let shortfall = (short == 0 || short >= minimum).then(|| Quantity(owed.values().sum()));
        let (province, firms) = (Some(province), owed.len() as u64);
        (owed.len() >= minimum).then_some(ComplianceGroup { province, firms, verified, shortfall })
    };
    let provinces: BTreeSet<_> = emissions.iter().map(|it| it.province).collect();
    let groups: Vec<_> = provinces.into_iter().filter_map(group).collect();
    let left_out = (first.len() as u64).saturating_sub(groups.iter().map(|it| it.firms).sum());
    ComplianceSummary { minimum_group: minimum, groups, left_out }
}
