//! An account's life: a market in which firm 1 can do every deed, and
//! the commands that the tests below share.

mod closure;
mod limits;
mod orders;
pub(crate) mod persons;
mod reorganisation;
mod restrictions;

use registry_ledger::{
    AccountId, Authority, Command, ComplianceCommand, DailyTotals, DayState, Fen, HolderCommand,
    PledgeCommand, PledgeId, ProvinceCode, Quantity, Reason, RepoTerms, Restricted, Succession,
    Trade, TransferCause, calendar,
};

use crate::compliance::{apply, cancel, record};
use crate::fixture::*;
use crate::pledge::{self, done, offer, offered};
use crate::repo;

/// Noon of [`monday`].
///
/// Firm 1 of Hubei has tonnes and money, owes 1,000 t, has
/// an active pledge 1 and a defaulted pledge 2, is asked for help by firm 3 and is offered repo 1
/// by firm 2.
pub(crate) fn firms_before() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| {
        let mut world = at_least(7, with_provinces());
        world.ok(open_account(EMPTY.0));
        world.ok(assign(EMPTY, hubei()));
        world.ok(open_day(today()));
        world.stream(&[trade(1)]);
        world.advance(DayState::Final);
        world.ok(issue(SELLER, Quantity(10_000)));
        world.ok(deposit(SELLER, 10_000_000));
        world.ok(record(SELLER, 2020, 1_000));
        world.ok(record(POOR, 2020, 500));
        world.ok(ask_help(POOR, SELLER));
        pledge_twice(&mut world);
        world.ok(open_day(monday()));
        world.ok(repo_offer(BUYER, SELLER));
        world
    });
    BUILT.get()
}

/// Returns [`firms_before`]. A replay gets it under version 8 or later.
pub(crate) fn firms() -> World {
    at_least(8, firms_before())
}

/// The second loan is overdue by [`monday`], to which the time moves.
fn pledge_twice(world: &mut World) {
    let mut short = offer();
    short.terms.maturity = date("2021-12-17");
    short.terms.cure_period_ms = if is_replay() { HOUR_MS } else { DAY_MS };
    for (pledge, offer) in [(PledgeId(1), offer()), (PledgeId(2), short)] {
        done(world, PLEDGOR, offered(offer));
        done(world, PLEDGEE, Command::Pledge(PledgeCommand::Accept { pledge, version: 1 }));
        let filing_reference = format!("filing {}", pledge.0);
        let activation = PledgeCommand::Activate { pledge, version: 2, filing_reference };
        controlled(world, Command::Pledge(activation)).unwrap();
    }
    world.now.0 = calendar::beijing_midnight(monday()).0 + 12 * HOUR_MS;
    let (pledge, claim, evidence_sha256) = (PledgeId(2), Fen(2_100_000), [9; 32]);
    let default = PledgeCommand::Default { pledge, version: 3, claim, evidence_sha256 };
    done(world, PLEDGEE, Command::Pledge(default));
}

/// One kind of deed, as firm 1 can do it in [`firms`].
pub(crate) struct Deed {
    pub(crate) command: Command,
    pub(crate) commits: DailyTotals,
    /// Beside `all`, which forbids what any scope does.
    pub(crate) forbidden_by: &'static [Restricted],
    /// Whether two officers may order it.
    pub(crate) of_officers: bool,
}

pub(crate) fn deeds() -> [Deed; 10] {
    use Restricted::{Cash, Trading, Units};
    let deed = |command, commits, forbidden_by: &'static [Restricted], of_officers| Deed {
        command,
        commits,
        forbidden_by,
        of_officers,
    };
    [
        deed(apply(SELLER, 2020, cea(), 100), allowance(100, 0), &[], true),
        deed(cancel(SELLER, cea(), 70), allowance(70, 0), &[Units], true),
        deed(give_help(SELLER, 1), allowance(100, 0), &[Units], false),
        deed(offered(offer()), allowance(1_000, 0), &[Units], false),
        deed(pledge::add(3, 30), allowance(30, 0), &[Units], false),
        deed(pledge::substitute(3, pledge::other_tonnes(990)), allowance(990, 0), &[Units], false),
        deed(repo_offer(SELLER, BUYER), allowance(100, 10_000), &[Trading, Units, Cash], false),
        deed(withdraw(SELLER, ICBC, Fen(5_000)), allowance(0, 5_000), &[Cash], true),
        deed(pay(2, 4, 7_000), allowance(0, 7_000), &[Cash], false),
        deed(repo::accept(1, SELLER), allowance(0, 400_000), &[Trading, Cash], false),
    ]
}

/// For 100 t of 2020.
pub(crate) fn ask_help(account: AccountId, helper: AccountId) -> Command {
    let (year, instrument, quantity) = (year(2020), cea(), Quantity(100));
    Command::Compliance(ComplianceCommand::AskHelp { account, helper, year, instrument, quantity })
}

pub(crate) fn give_help(helper: AccountId, surrender: u64) -> Command {
    Command::Compliance(ComplianceCommand::GiveHelp { helper, surrender })
}

/// 100 t at 40.00, back on Friday at 41.00.
pub(crate) fn repo_terms(seller: AccountId, buyer: AccountId) -> RepoTerms {
    let return_date = date("2021-12-24");
    RepoTerms { seller, buyer, seller_bank: ICBC, return_date, ..repo::terms() }
}

pub(crate) fn repo_offer(seller: AccountId, buyer: AccountId) -> Command {
    repo::propose_for(repo_terms(seller, buyer), 2 * DAY_MS)
}

pub(crate) fn pay(pledge: u64, version: u32, fen: i64) -> Command {
    Command::Pledge(PledgeCommand::PayClaim { pledge: PledgeId(pledge), version, amount: Fen(fen) })
}

pub(crate) fn at_once(trade: Trade) -> Command {
    Command::SettleTrade { date: monday(), trade }
}

pub(crate) fn first_chunk(trades: &[Trade]) -> Command {
    let trades = trades.to_vec();
    Command::SubmitTrades(registry_ledger::Chunk { date: monday(), number: 1, trades })
}

/// Of 10 t.
pub(crate) fn transfer(
    cause: TransferCause,
    [from, to]: [AccountId; 2],
    province: Option<ProvinceCode>,
    liable: Option<AccountId>,
) -> Command {
    Command::Compliance(ComplianceCommand::Transfer {
        cause,
        from,
        to,
        part: Some((cea(), Quantity(10))),
        document: "deed 5".to_owned(),
        document_sha256: [8; 32],
        succession: Succession { province, liable },
    })
}

pub(crate) fn lift(account: AccountId, restriction: u64, by: Authority) -> Command {
    Command::Holder(HolderCommand::Lift {
        account,
        restriction,
        by,
        document: "order 2".to_owned(),
    })
}

/// [`firms`] after commands of an officer.
pub(crate) fn after(commands: impl IntoIterator<Item = Command>) -> World {
    firms().after(commands)
}

fn without_document(command: Command) -> Command {
    let Command::Holder(mut command) = command else { unreachable!() };
    match &mut command {
        HolderCommand::Restrict { document, .. }
        | HolderCommand::Lift { document, .. }
        | HolderCommand::SetLimits { document, .. }
        | HolderCommand::Close { document, .. } => document.clear(),
        HolderCommand::Order { .. } => unreachable!(),
    }
    Command::Holder(command)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::UnknownAccount, "account_id", || (firms(), restrict(NOBODY, Restricted::All))),
    (Reason::FieldMissing, "reason", || {
        (firms(), restriction(SELLER, Authority::Exchange, Restricted::All, ["", "order 1"]))
    }),
    (Reason::FieldMissing, "document", || {
        (firms(), without_document(restrict(SELLER, Restricted::All)))
    }),
    (Reason::AccountRestricted, "account_id", || {
        (after([restrict(SELLER, Restricted::Cash)]), withdraw(SELLER, ICBC, Fen(1)))
    }),
    (Reason::UnknownAccount, "account_id", || (firms(), lift(NOBODY, 1, Authority::Registry))),
    (Reason::FieldMissing, "document", || {
        (firms(), without_document(lift(SELLER, 1, Authority::Registry)))
    }),
    (Reason::UnknownRestriction, "restriction_id", || {
        (firms(), lift(SELLER, 1, Authority::Registry))
    }),
    (Reason::UnknownAccount, "account_id", || (firms(), set_limits(NOBODY, None))),
    (Reason::OutOfRange, "limits.daily_tco2e", || {
        (firms(), set_limits(SELLER, Some(allowance(-1, 0))))
    }),
    (Reason::OutOfRange, "limits.daily_yuan", || {
        (firms(), set_limits(SELLER, Some(allowance(0, -1))))
    }),
    (Reason::FieldMissing, "document", || (firms(), without_document(set_limits(SELLER, None)))),
    (Reason::SecondPersonNeeded, "account_id", || (firms(), cancel(SELLER, cea(), 1))),
    (Reason::UnknownAccount, "account_id", || (firms(), cancel(NOBODY, cea(), 1))),
    (Reason::WrongDeciders, "province", || {
        (firms(), transfer(TransferCause::Merger, [SELLER, BUYER], None, Some(BUYER)))
    }),
    (Reason::UnknownAccount, "account_id", || (firms(), close(NOBODY, None))),
    (Reason::UnknownAccount, "successor_account_id", || (firms(), close(EMPTY, Some(NOBODY)))),
    (Reason::SelfTransfer, "successor_account_id", || (firms(), close(EMPTY, Some(EMPTY)))),
    (Reason::FieldMissing, "document", || (firms(), without_document(close(EMPTY, None)))),
    (Reason::AccountInUse, "account_id", || (firms(), close(OWN, None))),
    (Reason::AccountClosed, "account_id", || (after([close(EMPTY, None)]), deposit(EMPTY, 1))),
];
