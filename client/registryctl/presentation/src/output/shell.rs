//! Quotes commands that users copy from the output: for PowerShell on Windows, and for `sh`
//! elsewhere.

use registry_support::text;

/// Joins words into a quoted command line. Returns `None` if a word has invisible characters,
/// because a shell would receive something other than the displayed text.
pub(super) fn command<'a>(words: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let words: Vec<&str> = words.into_iter().collect();
    match words.iter().any(|word| word.contains(text::is_invisible)) {
        true => None,
        false if cfg!(windows) => powershell_command(&words),
        false => shlex::try_join(words).ok(),
    }
}

/// Joins words for PowerShell. Returns `None` if Windows PowerShell 5.1 would change a word while
/// passing it to a program, however the word is quoted.
fn powershell_command(words: &[&str]) -> Option<String> {
    let is_changed = |word: &&str| {
        word.is_empty() || word.contains('"') || (word.contains(' ') && word.ends_with('\\'))
    };
    if words.iter().any(is_changed) {
        return None;
    }
    let quoted: Vec<String> = words.iter().map(|word| powershell_word(word)).collect();
    let line = quoted.join(" ");
    // A line that starts with a quoted word is a string, unless the call operator precedes it.
    Some(if words.len() > 1 && line.starts_with('\'') { format!("& {line}") } else { line })
}

fn powershell_word(word: &str) -> String {
    // PowerShell splits a word such as `-a.b` or `-a:b`.
    let punctuation = if word.starts_with('-') { "-_" } else { r"-_./\:" };
    if word.chars().all(|letter| letter.is_alphanumeric() || punctuation.contains(letter)) {
        return word.to_owned();
    }
    let mut quoted = String::from('\'');
    for letter in word.chars() {
        // Typographic single quotes, which Chinese text uses, also end a string.
        if matches!(letter, '\'' | '\u{2018}'..='\u{201b}') {
            quoted.push(letter);
        }
        quoted.push(letter);
    }
    quoted + "'"
}

/// Quotes one word of a command, such as a path.
pub fn word(text: &str) -> String {
    command([text]).unwrap_or_else(|| text::plain(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_gets_back_what_was_meant() {
        let words = ["registryctl", "--platform", "it's $HOME; 浙江", "--after", "7"];
        let told = command(words).expect("nothing unseen");
        assert_eq!(shlex::split(&told).expect("well quoted"), words);
        assert_eq!(command(["list", "a\x1b[2J"]), None);
        assert_eq!(word("/tmp/a b"), "'/tmp/a b'");
    }

    #[test]
    fn powershell_gets_literal_strings() {
        for (word, quoted) in [
            (r"C:\配额\a.csv", r"C:\配额\a.csv"),
            ("--after", "--after"),
            ("--out=a.csv", "'--out=a.csv'"),
            ("a:1,b:2", "'a:1,b:2'"),
            ("it's $HOME; `x` @y", "'it''s $HOME; `x` @y'"),
            ("‘浙江’", "'‘‘浙江’’'"),
        ] {
            assert_eq!(powershell_command(&[word]).as_deref(), Some(quoted));
        }
        let called = powershell_command(&[r"C:\Program Files\registryctl.exe", "whoami"]);
        assert_eq!(called.as_deref(), Some(r"& 'C:\Program Files\registryctl.exe' whoami"));
        for changed in ["", r#"a"b"#, r"C:\a b\"] {
            assert_eq!(powershell_command(&["registryctl", changed]), None, "{changed}");
        }
    }
}
