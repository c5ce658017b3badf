//! What programs read of every message, against what earlier releases gave them.

use prost::{Message, Name};
use prost_reflect::{
    DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, Value,
};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AccountChange, ControlledCommand, Event, FirmOrder, OfficerOrder, Proposal,
};
use registry_command_context::proposals::display;
use registry_presentation::language::{Language, reading};
use registry_presentation::views::{cluster, event};

use crate::controls::{proposal_view, proposal_words};

/// A line for each view and message: a name, and the JSON of a message in which every field
/// has a value.
const SHOWN: &str = include_str!("released/shown.txt");

fn protos() -> DescriptorPool {
    DescriptorPool::decode(registry_proto::SCHEMA).expect("our own protos")
}

fn filled(descriptor: MessageDescriptor, depth: u32) -> DynamicMessage {
    let mut message = DynamicMessage::new(descriptor.clone());
    for field in descriptor.fields() {
        if depth == 0 && matches!(field.kind(), Kind::Message(_)) {
            continue;
        }
        // Of alternatives the first one stays.
        let is_taken = field
            .containing_oneof()
            .is_some_and(|of| of.fields().any(|other| other != field && message.has_field(&other)));
        if !is_taken {
            let value = value(&field, depth);
            message
                .set_field(&field, if field.is_list() { Value::List(vec![value]) } else { value });
        }
    }
    message
}

fn value(field: &FieldDescriptor, depth: u32) -> Value {
    let number = field.number();
    match field.kind() {
        Kind::Message(inside) => Value::Message(filled(inside, depth - 1)),
        Kind::Enum(_) => Value::EnumNumber(1),
        Kind::Bool => Value::Bool(true),
        Kind::String => Value::String(format!("a {}", field.name())),
        Kind::Bytes => Value::Bytes(vec![u8::try_from(number).expect("a small number"); 32].into()),
        Kind::Uint32 => Value::U32(100 + number),
        Kind::Uint64 => Value::U64(1_000 + u64::from(number)),
        Kind::Int64 => Value::I64(-i64::from(number)),
        Kind::Int32 => Value::I32(7),
        other => panic!("no field of ours is {other:?}"),
    }
}

fn message<M: Message + Name + Default>() -> M {
    let descriptor = protos().get_message_by_name(&M::full_name()).expect("known");
    M::decode(&*filled(descriptor, 4).encode_to_vec()).expect("it fits")
}

/// A message with each of its alternatives in turn.
fn alternatives<M: Message + Name + Default>(one_of: &str) -> Vec<(String, M)> {
    let descriptor = protos().get_message_by_name(&M::full_name()).expect("known");
    let one_of = descriptor.oneofs().find(|found| found.name() == one_of).expect("alternatives");
    let with = |field: FieldDescriptor| {
        let mut message = DynamicMessage::new(descriptor.clone());
        message.set_field(&field, value(&field, 4));
        (field.name().to_owned(), M::decode(&*message.encode_to_vec()).expect("it fits"))
    };
    one_of.fields().map(with).collect()
}

macro_rules! views {
    ($($module:ident::$view:ident),+ $(,)?) => {
        vec![$((
            concat!(stringify!($module), "::", stringify!($view)).to_owned(),
            serde_json::Value::Object($module::$view(&message()).into_json()),
        )),+]
    };
}

/// Each order, and what is decided about an account, with every field filled.
fn commands_about_accounts() -> Vec<Command> {
    let orders =
        alternatives::<FirmOrder>("order").into_iter().map(|(_, of)| Command::FirmOrder(of));
    let others = [
        Command::AccountRestriction(message()),
        Command::RestrictionLifting(message()),
        Command::AccountLimits(message()),
        Command::AccountLimits(Default::default()),
        Command::AccountClosure(message()),
        Command::AccountClosure(Default::default()),
        Command::NonTradeTransfer(message()),
        Command::CarryOverLimits(message()),
        Command::CarryOverProcessing(message()),
        Command::AuthorityAuction(message()),
        Command::PreviousClose(message()),
        Command::EarlierTotals(message()),
        Command::Payout(message()),
        Command::Reversal(message()),
        Command::ExcessReturn(message()),
        Command::SecurityTaking(message()),
        Command::TopupShortening(message()),
        Command::MaxSecuredAmount(message()),
        Command::AccountSectors(message()),
        Command::PersonRegistration(message()),
        Command::TimeSetback(message()),
        Command::CarriedEntitlements(message()),
        Command::BankOrder(message()),
        Command::BankSecondPerson(message()),
    ];
    let of_officers = alternatives::<OfficerOrder>("order").into_iter();
    orders.chain(of_officers.map(|(_, of)| Command::OfficerOrder(of))).chain(others).collect()
}

#[test]
fn what_is_proposed_about_an_account_is_told_in_chinese_too() {
    let renaming =
        Command::AccountChange(AccountChange { name: "N".to_owned(), ..Default::default() });
    let describe = || {
        let mut sentences = vec![proposal_words::does_to(&renaming, Some("M"))];
        sentences.extend(commands_about_accounts().iter().map(proposal_words::does));
        sentences
    };
    for does in reading(Language::Zh, describe) {
        let told = Language::Zh.say(&does);
        let is_english = |word: &&str| told.contains(&format!("{word} "));
        assert!(!["account", "the", "of"].iter().any(is_english), "{does}\n{told}");
    }
}

#[test]
fn programs_read_what_they_always_read() {
    // The recorded file names each view by these aliases.
    use crate::cash::view as cash;
    use crate::compliance::carry_over::view as carry_over;
    use crate::compliance::offset_view as offset;
    use crate::compliance::view as compliance;
    use crate::holder::account::view as account;
    use crate::holder::view as holder;
    use crate::inclusive::view as inclusive;
    use crate::lock::view as lock;
    use crate::parameters::view as parameter;
    use crate::pledge::view as pledge;
    use crate::query::view as query;
    use crate::repo::view as repo;
    use crate::settlement::day::view as day;
    use crate::settlement::market_view as market;

    let mut all = views![
        account::account,
        account::account_line,
        account::holding,
        account::cash,
        account::bank,
        account::instrument,
        cash::withdrawal,
        cash::pots,
        cash::reconciliation,
        cash::claim,
        cluster::topology,
        cluster::restoration,
        compliance::allocation,
        compliance::emissions,
        compliance::surrender,
        compliance::cancellation,
        compliance::carry_over,
        compliance::obligation,
        compliance::transfer,
        compliance::entrusted,
        day::day,
        day::bank,
        day::trade,
        day::trade_record,
        day::statement_line,
        day::result,
        event::event,
        holder::standing,
        holder::restriction,
        holder::reorganisation,
        inclusive::platform,
        inclusive::account,
        inclusive::voucher,
        market::price,
        parameter::parameter,
        pledge::step,
        pledge::terms,
        pledge::substitution,
        pledge::freeze,
        query::step,
        query::holder,
        query::totals,
        query::candle,
        repo::repo,
        repo::terms,
        carry_over::limit,
        carry_over::standing,
        carry_over::application,
        compliance::consent,
        lock::lock,
        market::auction,
        offset::offset,
        offset::instruction,
    ];
    let of_pledge = pledge::pledge(&message(), Some(&message()));
    all.push(("pledge::pledge".to_owned(), of_pledge.into_json().into()));
    for (name, found) in alternatives::<Event>("what") {
        let (kind, content) = event::what(&found);
        assert_eq!(kind, name);
        all.push((format!("event {name}"), content.into()));
    }
    for (name, content) in alternatives::<ControlledCommand>("command") {
        let found = Proposal { content: content.encode_to_vec().into(), ..Default::default() };
        let mut shown = proposal_view::content(&found).expect("known").into_json();
        shown.insert("command".to_owned(), display::line(&found).into_json()["command"].clone());
        all.push((format!("proposal {name}"), shown.into()));
    }
    let shown = all.into_iter().map(|(name, json)| format!("{name} {json}\n")).collect::<String>();
    if std::env::var_os("WRITE_SHOWN").is_some() {
        // It only grows: what was shown is a promise.
        for before in SHOWN.lines() {
            let (name, before) = before.split_once(" {").expect("a name and an object");
            let now = shown.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" {"));
            let [before, now] = [before, now.expect(name)].map(|object| {
                let object = format!("{{{object}");
                serde_json::from_str::<serde_json::Map<_, serde_json::Value>>(&object)
                    .expect("JSON")
            });
            for (key, value) in before {
                assert_eq!(now.get(&key), Some(&value), "{key} of {name}");
            }
        }
        std::fs::write("src/released/shown.txt", &shown).expect("written");
        return;
    }
    for (shown, before) in shown.lines().zip(SHOWN.lines()) {
        assert_eq!(shown, before);
    }
    assert_eq!(shown.lines().count(), SHOWN.lines().count());
}

#[test]
fn no_event_is_shown_in_chinese_with_a_field_name_a_code_or_json() {
    use registry_presentation::language::{Language, reading};
    for (name, found) in alternatives::<Event>("what") {
        let (record, kind) = reading(Language::Zh, || {
            let record = event::event(&found);
            let kind = record.words("kind");
            (record, kind)
        });
        assert!(!kind.is_ascii(), "{name} has no Chinese title");
        let text = record.sentences().join(" ");
        for (before, after) in text.split('=').zip(text.split('=').skip(1)) {
            let title =
                before.rsplit([' ', '（']).find(|word| !word.is_empty()).unwrap_or_default();
            let is_code = after.chars().take(3).all(|letter| letter.is_ascii_uppercase());
            assert!(!title.contains('_') && !is_code && !after.starts_with('{'), "{name}: {text}");
        }
        assert_eq!(record.into_json(), event::event(&found).into_json(), "{name}");
    }
}
