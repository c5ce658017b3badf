//! Quotes commands that users copy from the output.

use super::words;

/// Joins words into a quoted command line. Returns `None` if a word has invisible characters,
/// because a shell would receive something other than the displayed text.
pub(super) fn command<'a>(words: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let words: Vec<&str> = words.into_iter().collect();
    match words.iter().any(|word| word.contains(words::is_invisible)) {
        true => None,
        false => shlex::try_join(words).ok(),
    }
}

/// Quotes one word of a command, such as a path.
pub(crate) fn word(text: &str) -> String {
    command([text]).unwrap_or_else(|| words::plain(text))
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
}
