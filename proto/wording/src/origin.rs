//! A sentence's template and arguments, and their transfer to another process.

use crate::{memory, pieces};

/// The deepest nesting of sentences that is exported.
const MAX_DEPTH: usize = 6;

/// The template and the arguments from which a sentence was formatted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The English template, in the syntax of `format!`.
    pub template: String,
    /// The name and the formatted value of each argument. A positional argument has its position
    /// as its name.
    pub arguments: Vec<(String, String)>,
}

impl Origin {
    /// Fills in the arguments. Only the template is searched for braces, so a user's text stays text.
    pub(crate) fn sentence(&self) -> String {
        let (mut sentence, mut rest, mut unnamed) = (String::new(), self.template.as_str(), 0..);
        while let Some(at) = rest.find(['{', '}']) {
            sentence.push_str(&rest[..at]);
            let (brace, after) = rest[at..].split_at(1);
            if let Some(after) = after.strip_prefix(brace) {
                sentence.push_str(brace);
                rest = after;
                continue;
            }
            let (placeholder, after) = after.split_once('}').unwrap_or_default();
            let name = match placeholder.split(':').next() {
                None | Some("") => unnamed.next().unwrap_or(0_usize).to_string(),
                Some(name) => name.to_owned(),
            };
            let argument = self.arguments.iter().find(|(known, _)| *known == name);
            sentence.push_str(argument.map_or("", |(_, value)| value));
            rest = after;
        }
        sentence + rest
    }
}

/// Encodes the origins of the sentences in a text, for a process that will translate that text.
///
/// Each line has a template and then each argument as `name=value`, separated by tabs.
#[must_use]
pub fn export(text: &str) -> String {
    let mut lines = Vec::new();
    add_lines(text, MAX_DEPTH, &mut lines);
    lines.join("\n")
}

fn add_lines(text: &str, depth: usize, lines: &mut Vec<String>) {
    let Some(depth) = depth.checked_sub(1) else { return };
    for Origin { template, arguments } in
        pieces(text, memory::origin).into_iter().filter_map(|it| it.found)
    {
        let fields = arguments.iter().map(|(name, value)| format!("\t{name}={value}"));
        lines.push(fields.fold(template, |line, field| line + &field));
        for (_, value) in &arguments {
            add_lines(value, depth, lines);
        }
    }
}

/// Remembers the origins that another process has [exported](export).
///
/// An origin is remembered for the sentence that it produces. A damaged or forged line therefore
/// cannot change the translation of any other sentence.
pub fn import(exported: &str) {
    for line in exported.lines() {
        let (template, fields) = line.split_once('\t').unwrap_or((line, ""));
        let fields = fields.split('\t').filter_map(|field| field.split_once('='));
        let arguments = fields.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let origin = Origin { template: template.to_owned(), arguments: arguments.collect() };
        memory::insert(&origin.sentence(), origin);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{origin, remember, text};

    #[test]
    fn the_macro_formats_as_format_does() {
        let (name, share) = ("a\"{b}", 0.125);
        assert_eq!(
            text!("{{{name:?}}} {share:.1} {:>3} {} {1} {other}", 7, "x", other = name),
            format!("{{{name:?}}} {share:.1} {:>3} {} {1} {other}", 7, "x", other = name),
        );
    }

    #[test]
    fn an_export_has_the_joined_and_the_nested_sentences() {
        remember(1 << 20);
        let cause = text!("node {} is silent", 7);
        let both = format!("{}; not known; {}", text!("no copy: {cause}"), text!("{} left", 2));
        let lines = ["no copy: {cause}\tcause=node 7 is silent", "node {} is silent\t0=7"];
        assert_eq!(export(&both), format!("{}\n{}\n{{}} left\t0=2", lines[0], lines[1]));
    }

    #[test]
    fn an_imported_origin_belongs_only_to_the_sentence_that_it_produces() {
        remember(1 << 20);
        import("bank {bank} has paid\tbank=a=b\nbroken {\t\t=\n}");
        let found = origin("bank a=b has paid").expect("imported");
        assert_eq!(found.arguments, [("bank".to_owned(), "a=b".to_owned())]);
        assert_eq!(origin("bank c has paid"), None);
    }
}
