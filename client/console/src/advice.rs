//! Adapts the command line's advice to people who use only the console.

use crate::forms::{Operation, name_of_command, name_of_flag};

pub(crate) const PROGRAM: &str = "registryctl ";

/// A sentence whose commands and flags were replaced.
#[derive(Default)]
struct Reworded {
    text: String,
    /// Whether it still names a command, a flag or a field path that the console does not have.
    is_technical: bool,
}

impl Reworded {
    fn new(message: &str, operation: Option<&Operation>) -> Self {
        let (mut reworded, mut rest) = (Self::default(), message);
        while let Some((before, after)) = rest.split_once('`')
            && let Some((quoted, after)) = after.split_once('`')
        {
            reworded.add_words(before, operation);
            let name = name_of_command(quoted).or_else(|| name_of_flag(quoted, operation?));
            reworded.is_technical |= name.is_none() && !is_value(quoted);
            reworded.text += &name.unwrap_or_else(|| format!("“{quoted}”"));
            rest = after;
        }
        // A message can end with a command line that is meant to be copied.
        let (before, line) = rest.split_at(rest.find(PROGRAM).unwrap_or(rest.len()));
        reworded.add_words(before, operation);
        reworded.add(name_of_command(line), line);
        reworded
    }

    fn add(&mut self, name: Option<String>, original: &str) {
        self.is_technical |= name.is_none() && !original.is_empty();
        self.text += name.as_deref().unwrap_or(original);
    }

    fn add_words(&mut self, words: &str, operation: Option<&Operation>) {
        let mut parts = words.split("--");
        self.text += parts.next().unwrap_or_default();
        for part in parts {
            let rest = part.trim_start_matches(|it: char| it.is_ascii_alphanumeric() || it == '-');
            let flag = format!("--{}", &part[..part.len() - rest.len()]);
            self.add(operation.and_then(|form| name_of_flag(&flag, form)), &flag);
            self.text += rest;
        }
    }
}

/// Returns whether a quoted text is a code or a single word, such as `CEA-2020` or `strict`.
fn is_value(quoted: &str) -> bool {
    let is_code = !quoted.contains(|letter: char| letter.is_ascii_lowercase());
    is_code || !(quoted.contains([' ', '_']) || quoted.starts_with('-'))
}

/// Replaces the commands and flags that a message names with the titles of their forms, pages and
/// fields. Other text in backticks gets quotation marks.
pub(crate) fn without_commands(message: &str, operation: Option<&Operation>) -> String {
    Reworded::new(message, operation).text
}

/// Rewords a remedy, and leaves out each sentence that can be followed only on a command line.
pub(crate) fn remedy(remedy: &str, operation: Option<&Operation>) -> String {
    let sentences = remedy.split_inclusive(". ").flat_map(|part| part.split_inclusive('。'));
    let reworded = sentences.map(|sentence| Reworded::new(sentence, operation));
    let kept: String = reworded.filter(|it| !it.is_technical).map(|it| it.text).collect();
    kept.trim_end().to_owned()
}

/// Ends an alarm before its first clause that names a command, a flag or a configuration key. The
/// cluster page links to the runbook instead.
pub(crate) fn alarm(alarm: &str) -> &str {
    const CLAUSE_STARTS: [&str; 8] = [": ", "; ", ", ", " (", "：", "；", "，", "（"];
    let clause_start = |at: usize| {
        CLAUSE_STARTS.iter().filter_map(|start| alarm.get(..at + 1)?.rfind(start)).max()
    };
    let markup = ["`", PROGRAM, " --", "_"].into_iter().flat_map(|it| alarm.match_indices(it));
    let is_in_code = |at: usize| alarm[..at].ends_with(|it: char| it.is_ascii_uppercase());
    let technical = markup.filter(|(at, found)| *found != "_" || !is_in_code(*at));
    &alarm[..technical.filter_map(|(at, _)| clause_start(at)).min().unwrap_or(alarm.len())]
}

#[cfg(test)]
mod tests {
    use registry_presentation::language::{self, Language};
    use registry_presentation::reasons;

    use super::*;

    #[test]
    fn a_remedy_keeps_only_the_sentences_that_the_console_can_follow() {
        let written = "See `control list`. Or run `pki list`. Add --wide. Choose `strict`.";
        assert_eq!(remedy(written, None), "See the Approvals page. Choose “strict”.");
    }

    #[test]
    fn an_alarm_ends_before_its_first_technical_clause() {
        for (written, shown) in [
            (
                "wh-1 is behind, by 9 entries: run `doctor`, then wait",
                "wh-1 is behind, by 9 entries",
            ),
            ("the disk is full (see storage.min_free)", "the disk is full"),
            ("磁盘已满，请运行 registryctl doctor", "磁盘已满"),
            ("writes fail: NO_QUORUM", "writes fail: NO_QUORUM"),
        ] {
            assert_eq!(alarm(written), shown);
        }
    }

    #[test]
    fn no_remedy_of_any_reason_shows_a_command_or_a_flag() {
        for language in [Language::En, Language::Zh] {
            let mut without_remedy = Vec::new();
            for (reason, _) in reasons::all().filter(|(it, _)| reasons::remedy(it).is_some()) {
                let shown = language::reading(language, || {
                    remedy(reasons::remedy(reason).expect(reason), None)
                });
                without_remedy.extend(shown.is_empty().then_some(reason));
                assert!(!["`", "--", PROGRAM].iter().any(|it| shown.contains(it)), "{shown}");
            }
            assert!(without_remedy.is_empty(), "{language:?}: {without_remedy:?}");
        }
    }
}
