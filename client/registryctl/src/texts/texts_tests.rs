//! Every text that users see has a Chinese translation.
//!
//! `make generate` adds an empty entry to `zh/*.po`
//! for each new text, and removes unused entries. Then translate the empty entries.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use polib::catalog::Catalog;
use polib::message::Message;
use polib::metadata::CatalogMetadata;
use polib::po_file;
use prost_reflect::DescriptorPool;
use registry_audit::Finding;
use registry_client::ClientError;
use registry_presentation::language::catalogue::{
    self, COMMANDS, FIELDS, FORMS, PAGES, SENTENCES, VERIFIER,
};
use registry_presentation::language::template::Template;
use registry_presentation::language::{Language, messages};

use super::found_texts::{self, Found};
use crate::help;

/// The sources that format their texts with `say!` and `sentence!`.
const COMMAND_LINE: &[&str] = &[
    "client/registryctl/src",
    "client/registryctl/presentation/src",
    "client/registryctl/command-context/src",
    "client/registryctl/market-commands/src",
    "client/registryctl/operator-commands/src",
    "client/console/src",
    "client/office/bank-statements/src",
];
/// The sources of each catalogue of sentences.
const SOURCES: [(&str, &[&str]); 4] = [
    (COMMANDS, COMMAND_LINE),
    (
        "client.po",
        &[
            "client/src",
            "proto/core/src",
            "client/audit/src",
            "proto/keys/src",
            "proto/proof/src",
            "client/office/tables/src",
            "client/office/market-files/src",
            "client/support/src",
            "client/operations/cluster/src",
            "client/operations/pki/src",
            "client/operations/drill/src",
            "client/operations/offsite/src",
            "client/office/notifier/src",
        ],
    ),
    ("node.po", &["node/src"]),
    ("ledger.po", &["node/ledger/src"]),
];
/// The sources whose texts reach only developers or a node's own log.
const NOT_HEARD: &[&str] = &[
    "/planted",
    "/invariants",
    "/encoding",
    "/codec",
    "/records",
    "/eviction/store",
    "/cluster/notes",
    "_records",
    "/account_trades",
    "/consensus_types",
    "/storage",
    "/config",
    "/metrics",
    "/recent_log",
    "node/src/main",
    "/fake_node",
    "/language/",
    "/texts/",
    "/help/told",
    "/help/line",
    "/help/usage",
    "/console/src/assets",
    "/console/src/guard",
    // The forms have a catalogue of their own.
    "/console/src/forms/catalogue",
    "/console/src/forms/wording",
    // This source's texts are already Chinese.
    "/views/event_chinese",
    // This source has fixed texts in both languages.
    "/compliance/document/text",
    // These texts are the names of Excel's formats and colours.
    "/containers/style",
    "/containers/xls.rs",
    // These texts are words that are recognized in users' files.
    "/review/wording",
    "/tables/src/units",
    "/emissions/exemption",
];

fn root() -> PathBuf {
    PathBuf::from("../..")
}

/// Collects the help texts of a command and its subcommands.
fn help_of(command: &clap::Command, path: &str, found: &mut Found) {
    let mut note = |text: Option<&clap::builder::StyledStr>| {
        if let Some(text) = text {
            found.entry(text.to_string()).or_insert_with(|| path.to_owned());
        }
    };
    note(command.get_about());
    note(command.get_long_about());
    for argument in command.get_arguments() {
        note(argument.get_help());
        note(argument.get_long_help());
        for value in argument.get_possible_values() {
            note(value.get_help());
        }
    }
    for inner in command.get_subcommands() {
        help_of(inner, &format!("{path} {}", inner.get_name()), found);
    }
}

fn told() -> Vec<(&'static str, Found)> {
    let mut texts = Found::new();
    help_of(&help::command(), "registryctl", &mut texts);
    for (purpose, command) in help::purposes() {
        texts.entry(purpose.to_owned()).or_insert_with(|| command.to_owned());
    }
    let mut told = vec![("help.po", texts)];
    for (name, folders) in SOURCES {
        let mut found = Found::new();
        for folder in folders {
            found_texts::in_folder(&root(), folder, NOT_HEARD, &mut found);
        }
        told.push((name, found));
    }
    // The exceptions report has its own file. The commands' texts stay together.
    let is_about = |_: &String, source: &mut String| source.contains("exceptions");
    let others = told.iter_mut().filter(|(file, _)| *file != COMMANDS);
    let found = others.flat_map(|(_, found)| found.extract_if(.., is_about)).collect();
    told.push(("exceptions.po", found));
    told
}

fn catalog(text: &str) -> Catalog {
    catalogue::read(text).expect("a catalogue as gettext has it")
}

/// Iterates over every English sentence or template with its Chinese.
fn chinese_sentences() -> impl Iterator<Item = (String, String)> {
    let files = SENTENCES.into_iter().flat_map(|(_, file)| catalogue::entries(file));
    files.chain(messages::chinese_by_sentence())
}

fn chinese_catalog() -> Catalog {
    let mut metadata = CatalogMetadata::new();
    metadata.language = "zh_CN".to_owned();
    Catalog::new(metadata)
}

/// Returns a catalogue of exactly the found texts, sorted by their source. A text that has moved
/// from another catalogue keeps its translation.
fn written(found: &Found, before: &Catalog) -> Catalog {
    let elsewhere: BTreeMap<String, String> = chinese_sentences().collect();
    let mut texts: Vec<(&String, &String)> = found.iter().collect();
    texts.sort_by_key(|(text, source)| (*source, *text));
    let mut after = chinese_catalog();
    for (text, source) in texts {
        let zh = before.find_message(None, text, None).and_then(|found| found.msgstr().ok());
        let mut message = Message::build_singular();
        message.with_source(source.clone()).with_msgid(text.clone());
        message.with_msgstr(
            zh.or(elsewhere.get(text).map(String::as_str)).unwrap_or_default().to_owned(),
        );
        after.append_or_update(message.done());
    }
    after
}

fn assert_translated(files: &[(&str, Found, &str)]) {
    let is_written = std::env::var_os("WRITE_TEXTS").is_some();
    let mut missing = Vec::new();
    for (name, found, text) in files {
        let before = catalog(text);
        let path = root().join("client/registryctl/presentation/zh").join(name);
        if is_written {
            po_file::write_to_file(&written(found, &before), &path).expect("writable");
        }
        let translated = before.messages().filter(|message| message.is_translated());
        let translated: BTreeSet<&str> = translated.map(|message| message.msgid()).collect();
        let is_missing = |text: &&String| !translated.contains(text.as_str());
        missing.extend(found.keys().filter(is_missing).map(|text| format!("{name}: {text}")));
        let stale = translated.into_iter().filter(|text| !found.contains_key(*text));
        missing.extend(stale.map(|text| format!("{name}, nothing says it: {text}")));
    }
    assert!(
        missing.is_empty(),
        "{} texts; note them with `make generate` and translate them: {missing:#?}",
        missing.len()
    );
}

#[test]
fn whatever_is_told_has_a_chinese_text() {
    let files = told().into_iter().zip(SENTENCES);
    let files: Vec<_> = files
        .map(|((name, found), (file, text))| {
            assert_eq!(name, file);
            (name, found, text)
        })
        .collect();
    assert_translated(&files);
}

/// The templates of the current sources are not matched, so a template in `format!` would stay
/// English. The ledger has none of these macros, so it must declare each such sentence as a message.
#[test]
fn every_sentence_with_arguments_is_formatted_by_a_macro_that_keeps_its_template() {
    for (name, folders) in SOURCES {
        let macros: &[&str] =
            if name == COMMANDS { &["say", "sentence"] } else { &["text", "label"] };
        let mut found = Found::new();
        for folder in folders {
            found_texts::outside_macros(&root(), folder, NOT_HEARD, macros, &mut found);
        }
        found.retain(|text, _| Template::parse(text).is_some_and(|it| !it.arguments().is_empty()));
        assert_eq!(found, Found::new(), "use one of {macros:?}, or #[error_texts]");
    }
}

#[test]
fn a_librarys_sentence_is_translated_by_its_origin_and_is_never_matched() {
    registry_wording::remember(1 << 20);
    let sentence = |name: &str| format!("the voter {name} is missing from the target file");
    assert_eq!(Language::Zh.say(&sentence("wh-9")), sentence("wh-9"));
    let name = "wh-9: no pledge 3; {0}";
    let formatted = registry_wording::text!("the voter {} is missing from the target file", name);
    let chinese = Language::Zh.say(&format!("sh-1: {formatted}; serving")).into_owned();
    assert!(chinese.contains(name) && !chinese.contains("voter"), "{chinese}");
    assert!(chinese.starts_with("sh-1: ") && chinese.ends_with("; 正常服务"), "{chinese}");
}

/// An argument with one of these names is a sentence from a library or a node.
#[test]
fn a_commands_template_translates_the_cause_that_it_quotes() {
    let commands = SENTENCES.into_iter().filter(|(name, _)| *name == COMMANDS);
    let mut entries = Vec::from_iter(commands.flat_map(|(_, file)| catalogue::entries(file)));
    entries.retain(|(_, zh)| {
        let is_copied =
            |name| zh.contains(&format!("{{{name}")) && !zh.contains(&format!("{{{name}!"));
        ["why", "cause", "error}", "error:"].into_iter().any(is_copied)
    });
    assert_eq!(entries, [], "mark the argument with `!`");
}

#[test]
fn a_write_that_no_node_accepted_is_explained_in_chinese() {
    let cause = "sh-1:7100: SHUTTING_DOWN: this node is stopping; try another node".to_owned();
    let error = ClientError::Unavailable { call: "open_day", write: true, cause }.to_string();
    let chinese = Language::Zh.say(&error);
    assert!(!chinese.contains("node") && !chinese.contains("attempt"), "{chinese}");
}

/// A node's test keeps `proto/messages.txt` in step with the declarations.
#[test]
fn every_declared_message_has_a_chinese_template() {
    let declared = std::fs::read_to_string(root().join("proto/messages.txt")).expect("the list");
    let before = catalog(messages::CHINESE);
    let mut after = chinese_catalog();
    let mut missing = Vec::new();
    for line in declared.lines().filter(|line| !line.starts_with('#')) {
        let (signature, english) = line.split_once(" = ").expect(line);
        let (id, _) = signature.split_once('(').expect(line);
        let entry = before.messages().find(|entry| entry.msgctxt() == Some(id));
        let chinese = entry.and_then(|entry| entry.msgstr().ok()).unwrap_or_default();
        if chinese.is_empty() || entry.is_some_and(|entry| entry.msgid() != english) {
            missing.push(id);
        }
        let mut message = Message::build_singular();
        message.with_msgctxt(id.to_owned()).with_msgid(english.to_owned());
        after.append_or_update(message.with_msgstr(chinese.to_owned()).done());
    }
    if std::env::var_os("WRITE_TEXTS").is_some() {
        let path = root().join("client/registryctl/presentation/zh/messages.po");
        po_file::write_to_file(&after, &path).expect("writable");
    }
    assert_eq!(missing, [""; 0], "note them with `make generate` and translate them");
    assert_eq!(before.count(), after.count(), "remove unused entries with `make generate`");
}

#[test]
fn whatever_a_page_of_the_console_says_has_a_chinese_text() {
    let mut found = Found::new();
    found_texts::in_pages(&root(), "client/browser/web", &mut found);
    assert_translated(&[("console.po", found, PAGES)]);
}

#[test]
fn whatever_a_page_with_a_form_says_has_a_chinese_text() {
    let source = "client/console/src/forms/catalogue";
    let texts = registry_console::form_texts().into_iter();
    assert_translated(&[(
        "forms.po",
        texts.map(|text| (text.to_owned(), source.to_owned())).collect(),
        FORMS,
    )]);
}

#[test]
fn whatever_a_page_for_offline_verification_says_has_a_chinese_text() {
    let mut found = Found::new();
    found_texts::in_pages(&root(), "client/browser/verifier", &mut found);
    assert_translated(&[("verifier.po", found, VERIFIER)]);
}

#[test]
fn both_languages_have_the_same_arguments() {
    for (file, text) in SENTENCES.into_iter().chain([
        ("console.po", PAGES),
        ("verifier.po", VERIFIER),
        ("messages.po", messages::CHINESE),
    ]) {
        for (en, zh) in catalogue::entries(text) {
            let (Some(of_en), Some(of_zh)) = (Template::parse(&en), Template::parse(&zh)) else {
                assert_eq!(Template::parse(&zh), None, "{file}: {zh}");
                continue;
            };
            assert_eq!(of_zh.arguments(), of_en.arguments(), "{file}: {en}\n{zh}");
        }
    }
}

/// The protocol's names for a node and its role in the cluster.
const STATES: [&str; 13] = [
    "leader",
    "follower",
    "candidate",
    "learner",
    "aside",
    "fenced",
    "repairing",
    "voter",
    "retired",
    "superseded",
    "unreachable",
    "denied",
    "other cluster",
];

/// The roles that a TLS certificate can name.
const ROLES: &str =
    "node exchange registry bank firm operator auditor province platform display bridge";

/// The package that callers see.
const PUBLIC: &str = "registry.v1";

/// The keys of tables and the names of enumerated values, from the protos and from the code.
fn fields() -> Found {
    let mut found = Found::new();
    let protos = DescriptorPool::decode(registry_proto::DESCRIPTORS).expect("our own protos");
    for message in protos.all_messages().filter(|of| of.package_name() == PUBLIC) {
        for field in message.fields() {
            found.entry(field.name().to_owned()).or_insert_with(|| message.name().to_owned());
        }
    }
    for values in protos.all_enums().filter(|of| of.package_name() == PUBLIC) {
        for value in values.values() {
            found.insert(value.name().to_owned(), values.name().to_owned());
        }
    }
    for state in STATES {
        found.insert(state.to_owned(), "proto/registry/v1/cluster.proto".to_owned());
    }
    for role in ROLES.split(' ') {
        found.insert(format!("role_{role}"), "docs/reference/access.md".to_owned());
    }
    for reason in registry_presentation::output::HELD_FOR {
        found.insert(reason.to_owned(), "docs/reference/errors.md".to_owned());
    }
    for key in registry_market_commands::query::view::STATEMENT_BALANCES.as_flattened() {
        found.insert(
            (*key).to_owned(),
            "client/registryctl/market-commands/src/query/view.rs".to_owned(),
        );
    }
    for folder in COMMAND_LINE {
        found_texts::keys_in_folder(&root(), folder, &mut found);
    }
    found
}

#[test]
fn every_field_and_state_has_a_chinese_title() {
    assert_translated(&[("fields.po", fields(), FIELDS)]);
}

/// Most messages are composed of several sentences.
#[test]
fn composed_texts_are_told_sentence_by_sentence() {
    use registry_wording::text;
    registry_wording::remember(1 << 20);
    // The libraries format these parts of the cases, which records their origins.
    let (account_id, line, file) = (17, 6, "/home/clerk/the books of last year/books-total.csv");
    let (voters, needed) = (3, 2);
    let left = |cities: &str, left: u32| {
        text!("{cities}: {left} of {voters} voters would be left, and {needed} are needed")
    };
    let _ = [text!("deposit to account {account_id}"), text!("line {line} of {file}")];
    let _ = [left("shanghai", 1), left("wuhan", 3)];
    let cases = [
        ("UNKNOWN_PLEDGE (pledge_id): no pledge 3", "UNKNOWN_PLEDGE (pledge_id): 质押 3 不存在"),
        (
            "deposit to account 17: UNKNOWN_BANK (bank_id): no settlement bank 102",
            "为账户 17 入金: UNKNOWN_BANK (bank_id): 结算银行 102 不存在",
        ),
        ("Example: a firm of Wuhan", "Example: a firm of Wuhan"),
        ("serving", "正常服务"),
        (
            "voters left: shanghai: 1 of 3 voters would be left, and 2 are needed; wuhan: 3 of 3 \
             voters would be left, and 2 are needed",
            "剩余投票节点: shanghai：3 个投票节点中将剩余 1 个，至少需要 2 个; wuhan：3 个投票节点中将剩余 3 个，至少需要 2 个",
        ),
        (
            "shanghai: 1 of 3 voters would be left, and 2 are needed; wuhan: 3 of 3 voters would \
             be left, and 2 are needed",
            "shanghai：3 个投票节点中将剩余 1 个，至少需要 2 个; wuhan：3 个投票节点中将剩余 3 个，至少需要 2 个",
        ),
        (
            "line 6 of /home/clerk/the books of last year/books-total.csv",
            "/home/clerk/the books of last year/books-total.csv 第 6 行",
        ),
    ];
    for (en, zh) in cases {
        assert_eq!(Language::Zh.say(en), zh);
    }
}

#[test]
fn an_audit_finding_with_a_one_word_label_is_told_in_chinese() {
    registry_wording::remember(1 << 20);
    let mut labels = Vec::new();
    found_texts::each_source(&root(), "client/audit/src", ".rs", &mut |_, source| {
        let calls = source.split("Violation::new(").skip(1);
        let quoted = calls.filter_map(|call| call.trim_start().strip_prefix('"')?.split_once('"'));
        labels.extend(quoted.map(|(label, _)| label.to_owned()).filter(|of| !of.contains(' ')));
    });
    assert!(labels.iter().any(|label| label == "pledge"), "{labels:?}");
    labels.retain(|label| {
        let (expected, found) = ("1".to_owned(), "2".to_owned());
        let finding = Finding { event: 7, kind: "", what: label.clone(), expected, found };
        Language::Zh.say(&finding.to_string()).contains(label.as_str())
    });
    assert_eq!(labels, [""; 0], "add them to words.po");
    assert_eq!(Language::Zh.say("platform"), "platform", "a value that users type");
}

#[test]
fn every_cluster_change_has_a_chinese_name() {
    let source = root().join("node/ledger/src/topics/cluster/topology.rs");
    let source = std::fs::read_to_string(source).expect("the source");
    let quoted = source.split("=> \"").skip(1).filter_map(|rest| rest.split('"').next());
    let codes: Vec<&str> = quoted.filter(|code| *code == code.to_uppercase()).collect();
    assert!(codes.contains(&"RULES_ACTIVATED"), "{codes:?}");
    for code in codes {
        assert!(!Language::Zh.say(code).is_ascii(), "add {code} to words.po");
    }
}

/// A template in the catalogue is useful only if it matches the messages that are formatted from it.
#[test]
fn every_text_is_found_again_with_long_arguments() {
    const LONG: &str = "/home/clerk/2021/december/books-of-2021-12-16.csv";
    let mut lost = Vec::new();
    for (en, _) in messages::chinese_by_sentence() {
        let Some(template) = Template::parse(&en) else { continue };
        let arguments: Vec<_> = template.arguments().into_iter().map(|name| (name, LONG)).collect();
        if catalogue::sentence(&template.filled(&arguments, str::to_owned)).is_none() {
            lost.push(en);
        }
    }
    assert_eq!(lost, [""; 0]);
}

#[test]
fn what_others_say_is_translated_whole_or_not_at_all() {
    let foreign = [
        "Device or resource busy (os error 16)",
        "read or write",
        "failed to lookup address information",
        "no such host is known",
        "in the middle of a frame",
        "node went away",
    ];
    for text in foreign {
        assert_eq!(Language::Zh.say(text), text);
    }
    let missing = std::fs::read(root().join("nofile.csv")).expect_err("no such file");
    assert_eq!(Language::Zh.say(&missing.to_string()), "没有该文件或目录（系统错误 2）");
}

#[test]
fn a_title_has_the_unit_of_its_key() {
    let is_bare = |(key, zh): &(String, String)| {
        let is_ms = key.ends_with("_ms") && !registry_presentation::output::is_time_or_period(key);
        (is_ms && !zh.contains("毫秒")) || (key.ends_with("_bp") && !zh.contains("基点"))
    };
    let bare: Vec<_> = catalogue::entries(FIELDS).into_iter().filter(is_bare).collect();
    assert_eq!(bare, []);
}

/// Each row has the glossary's term, and the synonyms that must not replace it.
const TERMS: &[(&str, &[&str])] = &[
    ("结算日", &["交收日"]),
    ("试算", &["预览"]),
    ("严格内控", &["严格管控", "严格控制"]),
    ("基本内控", &["基本管控", "基础内控"]),
    ("请求号", &["请求编号"]),
    ("追加担保通知", &["补足通知", "追加通知", "追保"]),
    ("补足期限", &["补救期"]),
    ("收回", &["\"回收", "已回收"]),
    ("发放", &["发行"]),
    ("业务流水", &["事件日志"]),
    ("质物", &["质押物", "担保品"]),
    ("复核单", &["提案"]),
    ("登记人员", &["登记机构人员", "登记员"]),
    ("交易所", &["交易机构"]),
    ("日志序号", &["日志位置"]),
    ("有恢复权的城市", &["恢复城市"]),
    ("出金", &["提现", "取款"]),
];

#[test]
fn each_concept_has_one_chinese_term() {
    let others = [("fields.po", FIELDS), ("console.po", PAGES), ("forms.po", FORMS)];
    let more = [("verifier.po", VERIFIER), ("messages.po", messages::CHINESE)];
    for (file, text) in SENTENCES.into_iter().chain(others).chain(more) {
        let text = text.replace("\"\n\"", "");
        for (term, synonyms) in TERMS {
            let used = synonyms.iter().find(|synonym| text.contains(*synonym));
            assert_eq!(used, None, "{file}: say {term}");
        }
    }
}
