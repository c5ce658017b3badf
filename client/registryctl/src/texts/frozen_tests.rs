//! People read plain English where programs get a frozen sentence of the ledger.

use std::collections::BTreeSet;

use registry_command_context::advice::AdviceContext;
use registry_command_context::exit;
use registry_command_context::task::Task;
use registry_presentation::language::catalogue::{self, SENTENCES};
use registry_presentation::language::template::Template;
use registry_presentation::language::{Language, messages, say};

/// Returns the sentences of the current sources. Another test keeps the Chinese catalogues in step
/// with the sources.
fn current_sentences() -> BTreeSet<String> {
    let current = SENTENCES.into_iter().flat_map(|(_, file)| catalogue::entries(file));
    current.chain(messages::chinese_by_sentence()).map(|(source, _)| source).collect()
}

/// Fills each placeholder with a value that shows the placeholder's name.
fn example(text: &str) -> Option<String> {
    let template = Template::parse(text)?;
    let names = template.arguments();
    let values: Vec<String> = names.iter().map(|name| format!("<{name}>")).collect();
    let arguments: Vec<_> = names.into_iter().zip(values.iter().map(String::as_str)).collect();
    Some(template.filled(&arguments, str::to_owned))
}

/// Some texts pass through `say` twice, so the plain wording must not match an entry itself.
#[test]
fn every_reworded_sentence_is_found_and_is_reworded_only_once() {
    let mut wrong = Vec::new();
    for (frozen, plain) in messages::english_by_sentence() {
        let [frozen, plain] = [&frozen, &plain].map(|text| example(text).expect(text));
        let shown = [&frozen, &plain].map(|text| Language::En.say(text).into_owned());
        wrong.extend(shown.into_iter().filter(|shown| *shown != plain));
    }
    assert_eq!(wrong, [""; 0]);
}

#[test]
fn other_sentences_are_not_reworded() {
    let reworded = messages::english_by_sentence().into_iter().map(|(frozen, _)| frozen);
    let reworded: BTreeSet<String> = reworded.collect();
    let current = current_sentences();
    let others = current.difference(&reworded).filter_map(|text| example(text));
    let changed: Vec<String> = others.filter(|text| Language::En.say(text) != **text).collect();
    assert_eq!(changed, [""; 0]);
}

#[test]
fn a_sentence_after_a_separator_is_reworded() {
    assert_eq!(
        say("Permission denied (os error 13): lock 2 holds nothing any more"),
        "Permission denied (os error 13): lock 2 has no allowances left"
    );
}

#[test]
fn a_json_error_keeps_the_sentence_that_the_ledger_stored() {
    let stored = "INVALID (bank_id): bank 102 stands in this account twice";
    let error = anyhow::anyhow!(stored);
    let asked = AdviceContext { task: Task::Read, role: String::new() };
    let shown = exit::for_people(&error, &asked);
    assert!(shown.contains("INVALID (bank_id): bank 102 appears twice in this account"), "{shown}");
    assert_eq!(exit::as_json(&error, &asked)["message"], stored);
}

#[test]
fn rejections_that_a_node_composes_from_words_are_shown_whole() {
    let cases = [
        (
            "trade 7 is held for goods, which no money replaces, on 2021-12-16",
            "trade 7 of 2021-12-16 is held for missing allowances, which money cannot replace",
            "2021-12-16 的成交 7 因配额不足暂缓交收，不能以资金垫付",
        ),
        (
            "5 t in a block trade; listed trades are below 100000 t, block trades are not",
            "a block trade cannot be for 5 t: a listed trade must be below 100000 t, and a block \
             trade must be at least that quantity",
            "该笔大宗协议成交的数量为 5 吨；挂牌协议成交须低于 100000 吨，大宗协议成交不得低于该数量",
        ),
    ];
    for (stored, plain, chinese) in cases {
        assert_eq!(Language::En.say(stored), plain);
        assert_eq!(Language::Zh.say(stored), chinese);
    }
}
