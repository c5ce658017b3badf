//! Who must act under `strict`: the bank, a second officer, a second representative.

use super::*;
use crate::tests::account_lifecycle::stories::{repo_offered, repo_opened, surrendered};
use crate::tests::repos;
use crate::{HolderKind, RepoTerms};

#[test]
fn only_the_bank_books_a_receipt_and_reports_its_balance() {
    sound(&all![strict(), received(BUYER, 500, "R1")]);
    only_under_basic(&[received(BUYER, 500, "R1").by(OFFICER)], "expected bank/102");
    only_under_basic(&[alone(BANK, deposit(BUYER, 500))], "Reference");

    let report =
        (EventKind::BalanceReported { bank: 102, as_of: date(DAY), balance_fen: 1 }, vec![]);
    sound(&all![strict(), alone(BANK, report.clone())]);
    only_under_basic(&[alone(OFFICER, report)], "expected bank/102");
}

#[test]
fn no_officer_acts_alone_on_value() {
    let bank = (EventKind::BankOpened { bank: 104, name: "BOC".to_owned() }, vec![]);
    let holidays = (EventKind::HolidaysSet { dates: vec![date(20_220_103)] }, vec![]);
    for change in [fee(700), bank, holidays, assigned(LOADED, HUBEI), emitted(2, 2019, 5)] {
        only_under_basic(&[alone(OFFICER, change.clone())], "Approval");
        sound(&[officers(change.clone())]);
        sound(&all![strict(), officers(change.clone())]);
        forged(&all![strict(), officers(change).by_two(A, OFFICER)], "maker of the operation");
    }
}

#[test]
fn skipping_a_trading_day_needs_two_officers() {
    let over = all![delivered(traded(SELLER, BUYER), None), finished()];
    sound(&all![strict(), over, day_opened(20_211_220)]);
    only_under_basic(&all![over, day_opened(20_211_221)], "Approval");
    sound(&all![strict(), over, day_opened(20_211_221).by_two(MAKER, OFFICER)]);
}

#[test]
fn a_firm_needs_its_second_representative_beyond_its_limits() {
    only_under_basic(&[withdrawn(1, 700)], "SecondPerson");
    sound(&all![strict(), withdrawn(1, 700).by_two(A, B)]);
    sound(&all![strict(), limited(SELLER, Some((0, 700))), withdrawn(1, 700)]);
    sound(&all![strict(), surrendered(1, 50)]);
}

#[test]
fn two_identities_of_one_person_do_not_approve_each_other() {
    let person = |person: &str, identities: &[&str]| {
        let identities = identities.iter().map(|it| (*it).to_owned()).collect();
        let (person, document) = (person.to_owned(), document());
        officers((EventKind::PersonRegistered { person, identities, document }, vec![]))
    };
    let (li, order) = (person("Li", &[A, B]), withdrawn(1, 700).by_two(A, B));
    forged(&all![li, order], "someone other than Li");
    sound(&all![li, person("Li", &[A]), order]);
    forged(&all![li, person("Wang", &[B])], "person who holds firm/1-b");
    forged(&[person("Li", &[OFFICER, MAKER])], "someone other than Li");
    forged(&[li.by(OFFICER)], "Approval");
}

#[test]
fn repo_prices_keep_to_the_block_band() {
    let offer = |opening_price_fen, return_price_fen| {
        let terms = RepoTerms { opening_price_fen, return_price_fen, ..repos::terms() };
        let what = EventKind::RepoProposed { repo: 1, terms, expires_at_ms: i64::MAX };
        alone(A, (what, vec![])).by_two(A, B)
    };
    // The last close is 43.10.
    sound(&all![strict(), offer(3_017, 5_603)]);
    only_under_basic(&[offer(3_016, 4_100)], "opening price of a repo");
    only_under_basic(&[offer(4_000, 5_604)], "return price of a repo");
    let opening = repo_opened().by_two("firm/2-a", "firm/2-b");
    sound(&all![repo_offered(BUYER), strict(), opening]);
    forged(&all![offer(4_000, 5_604), strict(), opening], "return price of a repo");
}

#[test]
fn a_firm_is_not_closed_before_its_emissions_are_recorded() {
    let firm = all![opened(HolderKind::Emitter), officers(assigned(NEW, HUBEI))];
    only_under_basic(&all![firm, closed(NEW)], "emissions of account 6 in 2020");
    sound(&all![strict(), opened(HolderKind::Institution), closed(NEW)]);
}
