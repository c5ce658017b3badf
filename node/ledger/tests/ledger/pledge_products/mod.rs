//! Undertakings to pledge a future allocation, and the insurers of pledges.

mod bank_orders;
mod claim_corrections;
mod claims;
mod fulfilment;
mod insurers;
mod limits;
mod outflows;
mod undertakings;

use registry_ledger::history::Source as _;
use registry_ledger::journal::EventKind;
use registry_ledger::{
    AccountId, Command, ComplianceStep, DayState, Fen, FileCommand, FileHeader, FirmRow, Pledge,
    PledgeCommand, PledgeId, PledgeProductCommand as Product, Quantity, Reason, UndertakingTerms,
};

use crate::fixture::*;
use crate::pledge::{CLAIM, offer, offered};

/// The firm of the account [`EMPTY`], which makes the undertakings.
pub(crate) const BORROWER: &str = "firm/6";
/// The firm of the account [`FUND`].
pub(crate) const INSURER: &str = "firm/5";
pub(crate) const ACTIVE: PledgeId = PledgeId(1);
pub(crate) const DEFAULTED: PledgeId = PledgeId(2);
/// The reasons that these tests provoke. `rejections.rs` has no row for them, because its rows are
/// all sent by an officer.
pub(crate) const REASONS: [Reason; 4] =
    [Reason::UnknownUndertaking, Reason::InsurerNamed, Reason::NotInsured, Reason::ClaimTakenOver];

/// Noon of Monday, whose settlement day is open. The last close is Thursday's 43.06 yuan. Firm 1 has
/// two pledges of 1,000 t, and the insurer has exactly the claim at the pledgee bank.
fn with_pledges(has_insurer: bool) -> World {
    let mut world = at_least(15, with_provinces()).after([
        open_account(EMPTY.0),
        assign(EMPTY, hubei()),
        issue(SELLER, Quantity(10_000)),
        deposit(SELLER, 10_000_000),
        deposit(FUND, CLAIM),
    ]);
    world = world.after((!is_replay()).then(|| unlimited(EMPTY))).day(
        "2021-12-16",
        &[trade(1)],
        DayState::Final,
    );
    let mut short = offer();
    short.terms.maturity = date("2021-12-17");
    short.terms.cure_period_ms = if is_replay() { HOUR_MS } else { DAY_MS };
    for (pledge, offer) in [(ACTIVE, offer()), (DEFAULTED, short)] {
        ok_as(&mut world, PLEDGOR, offered(offer));
        ok_as(&mut world, PLEDGEE, Command::Pledge(PledgeCommand::Accept { pledge, version: 1 }));
        let filing_reference = format!("filing {}", pledge.0);
        world.ok(Command::Pledge(PledgeCommand::Activate { pledge, version: 2, filing_reference }));
        if has_insurer {
            ok_as(&mut world, PLEDGOR, name_insurer(pledge, FUND));
        }
    }
    world = world.on("2021-12-20").later(-4 * HOUR_MS).after([open_day(monday())]);
    let (pledge, claim, evidence_sha256) = (DEFAULTED, Fen(CLAIM), [9; 32]);
    let default = PledgeCommand::Default { pledge, version: 3, claim, evidence_sha256 };
    ok_as(&mut world, PLEDGEE, Command::Pledge(default));
    world
}

pub(crate) fn market() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| with_pledges(false));
    BUILT.get()
}

/// Both pledges have the insurer [`FUND`].
pub(crate) fn insured() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| with_pledges(true));
    BUILT.get()
}

fn taken_over() -> World {
    let mut world = insured();
    ok_as(&mut world, INSURER, take_over(FUND, DEFAULTED, CLAIM));
    world
}

/// Returns a world with an undertaking of [`EMPTY`], and the undertaking's id.
fn undertaken(terms: UndertakingTerms) -> (World, u64) {
    let mut world = market();
    let id = event_of(ok_as(&mut world, BORROWER, undertake(EMPTY, terms)));
    (world, id)
}

/// 1,000 t for a loan of 20,000 yuan. At the close of 43.06, half of their value is 21,530 yuan.
pub(crate) fn terms() -> UndertakingTerms {
    UndertakingTerms {
        bank: ICBC,
        instrument: cea(),
        quantity: Quantity(1_000),
        contract: "贷款 7".to_owned(),
        principal: Fen(2_000_000),
        ceiling: Fen(2_400_000),
        maturity: date("2022-06-30"),
        loan_to_value_bp: 5_000,
        warning_bp: 9_000,
        disposal_bp: 7_500,
        cure_period_ms: 3 * DAY_MS,
    }
}

pub(crate) fn undertake(account: AccountId, terms: UndertakingTerms) -> Command {
    Command::PledgeProduct(Product::MakeUndertaking { account, terms: Box::new(terms) })
}

pub(crate) fn end_undertaking(account: AccountId, undertaking: u64) -> Command {
    Command::PledgeProduct(Product::EndUndertaking { account, undertaking })
}

pub(crate) fn name_insurer(pledge: PledgeId, insurer: AccountId) -> Command {
    Command::PledgeProduct(Product::NameInsurer { pledge, insurer, policy: "P-1".to_owned() })
}

pub(crate) fn remove_insurer(pledge: PledgeId) -> Command {
    Command::PledgeProduct(Product::RemoveInsurer { pledge })
}

pub(crate) fn take_over(insurer: AccountId, pledge: PledgeId, fen: i64) -> Command {
    Command::PledgeProduct(Product::TakeOverClaim { insurer, pledge, amount: Fen(fen) })
}

pub(crate) fn waive(insurer: AccountId, pledge: PledgeId) -> Command {
    Command::PledgeProduct(Product::WaiveClaim { insurer, pledge })
}

pub(crate) fn row(account: AccountId, tonnes: i64) -> FirmRow {
    FirmRow { uscc: credit_code(account.0), quantity: Quantity(tonnes), ..FirmRow::default() }
}

/// Applies a file of Hubei that has one row.
pub(crate) fn apply_file(world: &mut World, step: ComplianceStep, of: u32, row: FirmRow) {
    let (province, document) = (hubei(), format!("file {}", world.log_index));
    let header =
        FileHeader { province, step, year: year(of), document, file_sha256: [1; 32], row_count: 1 };
    let file = event_of(world.ok(begin_file(header.clone())));
    world.ok(upload_part(file, 1, &[row]));
    let rows_sha256 = world.ledger.compliance_file(province, file).unwrap().rows_sha256;
    world.ok(Command::File(FileCommand::Approve { file, header, rows_sha256 }));
    world.ok(Command::ExpireDue);
    assert_eq!(world.ledger.file_part(province, file, 1).unwrap().rows[0].result.refusal, None);
}

fn pledge(world: &World, id: PledgeId) -> Pledge {
    world.ledger.pledge(id).unwrap().into_owned()
}

fn open_undertakings(world: &World) -> Vec<u64> {
    world.ledger.undertakings_from(AccountId(0)).map(|(_, id, _)| id).collect()
}

/// Returns the events of a command that must succeed.
#[track_caller]
fn events_as(it: &mut Checked, actor: &str, command: Command) -> Vec<EventKind> {
    let before = it.end().event;
    it.outcome(actor, command).unwrap();
    (before + 1..=it.end().event).map(|ordinal| it.event(ordinal).unwrap().what).collect()
}

#[track_caller]
fn assert_rejected(world: &mut World, actor: &str, command: Command, expected: (Reason, &str)) {
    assert_eq!(why(&world.refused_as(actor, command.clone())), expected, "{actor}: {command:?}");
}
