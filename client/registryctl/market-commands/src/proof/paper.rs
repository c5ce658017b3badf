//! Renders a proof certificate as a printable page: its content in Chinese and English, its text,
//! and that text as a QR code. Only the text is signed.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use anyhow::Result;
use maud::{DOCTYPE, Html, html};
use qrcodegen::{QrCode, QrCodeEcc};
use registry_presentation::language::{self, Language};
use registry_presentation::output::{self, Record};
use registry_presentation::say;

use super::claim::Claim;

const STYLE: Html = Html::from_already_escaped_const(include_str!("paper.css"));
const HOW_TO_VERIFY: Html = Html::from_already_escaped_const(include_str!("how_to_verify.html"));
/// Maximum bytes per QR code, so that a camera can read a code that is 8 cm wide. A certificate
/// from a journal of 100 million events needs about 2,100 bytes.
const BYTES_PER_CODE: usize = 2_400;
/// Width of the white border around a QR code, in modules.
const QUIET_ZONE: i32 = 4;
/// The keys of the facts that follow the main content, as the signature of a document does.
const ISSUE_KEYS: [&str; 2] = ["issuing_body", "certified_at_ms"];
/// The keys of the facts that only locate a record. They are printed last.
const TECHNICAL_KEYS: [&str; 7] = [
    "version",
    "activated_log_index",
    "after_event",
    "through_event",
    "origin",
    "event",
    "log_index",
];

/// The English labels that the printed page and the offline page show instead of the terminal's
/// titles. Any other title only gets a capital letter.
pub(super) static LABELS: LazyLock<BTreeMap<&str, &str>> =
    LazyLock::new(|| serde_json::from_str(include_str!("labels.json")).unwrap_or_default());

fn label(title: &str) -> String {
    let mut label = LABELS.get(title).copied().unwrap_or(title).to_owned();
    if let Some(first) = label.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    label
}

/// Returns the Chinese text, followed by the English text if it differs.
fn both(chinese: &str, english: &str) -> Html {
    html! { (chinese) @if chinese != english { " " small { (english) } } }
}

fn sentence(text: &str) -> Html {
    both(&Language::Zh.say(text), text)
}

/// Returns the bilingual title and value of each cell.
fn cells(chinese: &Record, english: &Record) -> Vec<(Html, Html)> {
    let zh = language::reading(Language::Zh, || chinese.titled_words());
    let en = language::reading(Language::En, || english.titled_words());
    zh.iter().zip(en).map(|(zh, en)| (both(&zh.0, &label(&en.0)), both(&zh.1, &en.1))).collect()
}

fn list(name: &str, chinese: &[Record], english: &[Record]) -> Html {
    let rows: Vec<_> = chinese.iter().zip(english).map(|(zh, en)| cells(zh, en)).collect();
    let [zh, en] =
        [Language::Zh, Language::En].map(|it| language::reading(it, || output::title(name)));
    html! {
        @if let Some(first) = rows.first() {
            table {
                caption { (both(&zh, &label(&en))) }
                tr { @for (title, _) in first { th { (title) } } }
                @for row in &rows { tr { @for (_, value) in row { td { (value) } } } }
            }
        }
    }
}

/// Splits the text into as few QR codes as possible. It splits at line ends unless a line is too
/// long for one code, because scanners append a line break to each code.
pub(super) fn parts(text: &str) -> Vec<String> {
    let mut parts: Vec<String> = Vec::new();
    for mut line in text.split_inclusive('\n') {
        while !line.is_empty() {
            let piece;
            (piece, line) = line.split_at(line.floor_char_boundary(BYTES_PER_CODE));
            match parts.last_mut().filter(|last| last.len() + piece.len() <= BYTES_PER_CODE) {
                Some(last) => *last += piece,
                None => parts.push(piece.to_owned()),
            }
        }
    }
    parts
}

fn code(part: &str) -> Result<String> {
    let code = QrCode::encode_text(part, QrCodeEcc::Low)?;
    let modules = (0..code.size()).flat_map(|y| (0..code.size()).map(move |x| (x, y)));
    let dark = modules.filter(|(x, y)| code.get_module(*x, *y));
    let squares: String = dark.map(|(x, y)| format!("M{x},{y}h1v1h-1z")).collect();
    let side = code.size() + 2 * QUIET_ZONE;
    let path = svg::node::element::Path::new().set("d", squares);
    let picture = svg::Document::new().set("viewBox", (-QUIET_ZONE, -QUIET_ZONE, side, side));
    Ok(picture.set("shape-rendering", "crispEdges").add(path).to_string())
}

/// Returns a table row for each fact whose key is selected.
fn fact_rows(chinese: &Record, english: &Record, is_selected: impl Fn(&str) -> bool) -> Html {
    html! {
        @for (key, (title, value)) in english.shown_keys().zip(cells(chinese, english)) {
            @if is_selected(key) { tr { th { (title) } td { (value) } } }
        }
    }
}

/// Returns the sentence that opens a search report or a pledge certificate.
fn statement(facts: &Record) -> String {
    let [actor, name] = ["searched_by", "name"].map(|key| facts.words(key));
    if actor.is_empty() {
        return pledge_statement(facts);
    }
    say!(
        "This certifies that, at the time of issue, a search by {actor} found the following \
         records of the allowances of {name}."
    )
}

/// States the parties, the collateral and the effective date of a pledge that is in force.
fn pledge_statement(facts: &Record) -> String {
    if facts.get("recognised").and_then(|cell| cell.value.as_bool()) != Some(true) {
        return String::new();
    }
    let [pledgor, bank, tonnes, instrument, since] =
        ["pledgor_name", "pledgee_name", "quantity_tco2e", "instrument", "activated_at_ms"]
            .map(|key| facts.words(key));
    if since.is_empty() {
        return say!(
            "This certifies that, at the time of issue, {pledgor} has pledged {tonnes} tonnes \
             of {instrument} to {bank}."
        );
    }
    say!(
        "This certifies that, at the time of issue, {pledgor} has pledged {tonnes} tonnes of \
         {instrument} to {bank}. The pledge took effect in this registry on {since}."
    )
}

/// Names the issuing body. If the signed event names no issuer, the log's signed name is used.
fn issuer(facts: &Record) -> String {
    let (name, origin) = (facts.words("issuing_body"), facts.words("origin"));
    if name.is_empty() { say!("The registry that keeps the public log {origin}") } else { name }
}

/// Renders the page. `claim` is called once for each language.
pub(super) fn page(claim: impl Fn() -> Claim, certificate: &str) -> Result<String> {
    let [zh, en] = [Language::Zh, Language::En].map(|it| language::reading(it, &claim));
    let bilingual = |text: fn(&Record) -> String| {
        let chinese = language::reading(Language::Zh, || text(&zh.record));
        both(&chinese, &language::reading(Language::En, || text(&en.record)))
    };
    let is_main = |key: &str| !ISSUE_KEYS.contains(&key) && !TECHNICAL_KEYS.contains(&key);
    let codes: String = parts(certificate).iter().map(|part| code(part)).collect::<Result<_>>()?;
    let page = html! {
        (DOCTYPE)
        html lang="zh-CN" {
            meta charset="utf-8";
            meta http-equiv="Content-Security-Policy"
                content=r"default-src 'none'; style-src 'unsafe-inline'";
            title { (Language::Zh.say(en.title)) }
            style { (STYLE) }
            h1 { (sentence(en.title)) }
            p.statement { (bilingual(statement)) }
            table { (fact_rows(&zh.record, &en.record, is_main)) }
            @for (zh, en) in zh.lists.iter().zip(&en.lists) { (list(zh.0, &zh.1, &en.1)) }
            p.issue {
                (both("出具机构", r"Issuing body")) "：" b { (bilingual(issuer)) } br;
                (both("出具时间", r"Time of issue")) "：" (en.record.words("certified_at_ms"))
            }
            h2 { (both("说明", r"Notes")) }
            ul { @for limit in en.limits.iter() { li { (sentence(limit)) } } }
            (HOW_TO_VERIFY)
            h2 { (both("技术信息", r"Technical details")) }
            table.technical {
                (fact_rows(&zh.record, &en.record, |key| TECHNICAL_KEYS.contains(&key)))
            }
            section { div { (Html::from_already_escaped(codes)) } pre { (certificate) } }
        }
    };
    Ok(page.into_string())
}
