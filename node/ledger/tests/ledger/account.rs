//! Another name or credit code of a holder.

use registry_ledger::journal::{EventKind, HolderEvent};
use registry_ledger::{AccountId, AccountKind, Command, Reason, Receipt};

use crate::fixture::*;

fn change(account: AccountId, name: Option<&str>, uscc: Option<&str>) -> Command {
    let [name, uscc] = [name, uscc].map(|text| text.map(str::to_owned));
    Command::ChangeAccount { account, name, uscc, document: "licence 2".to_owned() }
}

fn refusing(command: Command) -> (World, Command) {
    (World::market(), command)
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::UnknownAccount, "account_id", || refusing(change(AccountId(4), Some("x"), None))),
    (Reason::BadCharacter, "name", || refusing(change(SELLER, Some("a\nb"), None))),
    (Reason::CheckCharacter, "uscc", || refusing(change(SELLER, None, Some("914403001922038217")))),
    (Reason::AccountExists, "uscc", || refusing(change(SELLER, None, Some(&credit_code(2))))),
    (Reason::FieldMissing, "document", || {
        let (name, document) = (Some("x".to_owned()), String::new());
        refusing(Command::ChangeAccount { account: SELLER, name, uscc: None, document })
    }),
];

#[test]
fn a_holder_has_another_name_and_code_and_its_event_says_what_they_were() {
    let mut world = World::market();
    let before = world.ledger.account(SELLER).unwrap();
    world.ledger.take_events();
    world.ok(change(SELLER, Some("华中碳汇"), None));
    let renamed = world.ledger.account(SELLER).unwrap();
    assert_eq!((&*renamed.name, &renamed.uscc), ("华中碳汇", &before.uscc));
    world.ok(change(SELLER, None, Some(&credit_code(70))));
    let now = world.ledger.account(SELLER).unwrap();
    assert_eq!((&*now.name, &now.uscc), ("华中碳汇", &credit_code(70)));
    assert_eq!((now.kind, now.holdings, now.cash), (before.kind, before.holdings, before.cash));

    world.ledger.seal();
    let events = world.ledger.take_events();
    let last = decoded(&events.last().unwrap().bytes);
    let expected = EventKind::Holder(HolderEvent::AccountChanged {
        account: SELLER,
        uscc: credit_code(70),
        name: "华中碳汇".to_owned(),
        former_uscc: before.uscc,
        former_name: "华中碳汇".to_owned(),
        document: "licence 2".to_owned(),
    });
    assert_eq!((last.what, last.postings.len()), (expected, 0));
}

#[test]
fn a_code_that_nobody_has_any_more_is_free_wherever_a_node_begins() {
    let mut live = World::market();
    live.ok(change(SELLER, None, Some(&credit_code(70))));
    live.ledger.seal();
    let again = World { ledger: loaded(&live.ledger), ..live.clone() };
    for mut world in [live, again] {
        assert_eq!(world.refused(open_account(70)).reason, Reason::AccountExists);
        assert_eq!(world.ok(open_account(1)), Receipt::Account(AccountId(4)));
        // Its former holder cannot have it back, nor anybody else.
        for account in [SELLER, BUYER] {
            let taken = change(account, None, Some(&credit_code(1)));
            assert_eq!(world.refused(taken).reason, Reason::AccountExists);
        }
        // Its own code is no other's.
        world.ok(change(SELLER, Some("x"), Some(&credit_code(70))));
        assert_eq!(world.ledger.account(SELLER).unwrap().kind, AccountKind::Emitter);
    }
}
