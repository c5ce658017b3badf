//! Finds the known sentences in a text that joins several sentences.

/// The separators that join sentences: the items of a list, and an error and its cause.
pub const SEPARATORS: [&str; 2] = ["; ", ": "];
/// The most separators that one sentence in a joined text may contain.
const MAX_SEPARATORS: usize = 32;

/// A known sentence, or the text between two known sentences.
#[derive(Debug, PartialEq, Eq)]
pub struct Piece<'a, T> {
    /// The piece's text, without its separator.
    pub text: &'a str,
    /// The result of the lookup, if the piece is a known sentence.
    pub found: Option<T>,
    /// The separator after the piece. It is empty for the last piece.
    pub separator: &'a str,
}

/// Cuts a text at the separators that surround the sentences which `look_up` knows. A separator
/// inside such a sentence is never cut, because the longest sentence is chosen.
pub fn pieces<T>(text: &str, look_up: impl Fn(&str) -> Option<T>) -> Vec<Piece<'_, T>> {
    if let Some(found) = look_up(text) {
        return vec![Piece { text, found: Some(found), separator: "" }];
    }
    let separators = SEPARATORS.iter().flat_map(|separator| text.match_indices(separator));
    let mut ends: Vec<(usize, &str)> = separators.chain([(text.len(), "")]).collect();
    ends.sort_unstable();
    let (mut pieces, mut rest) = (Vec::<Piece<'_, T>>::new(), ends.as_slice());
    let (mut next_start, mut start) = (0, 0);
    while !rest.is_empty() {
        let mut candidates = rest.iter().take(MAX_SEPARATORS + 1).enumerate().rev();
        let longest =
            candidates.find_map(|(at, (end, _))| Some((at, look_up(&text[next_start..*end])?)));
        let (at, found) = longest.map_or((0, None), |(at, found)| (at, Some(found)));
        let (end, separator) = rest[at];
        // Neighbouring unknown parts stay together, because they may be one sentence.
        if found.is_some() || pieces.pop_if(|last| last.found.is_none()).is_none() {
            start = next_start;
        }
        pieces.push(Piece { text: &text[start..end], found, separator });
        (next_start, rest) = (end + separator.len(), &rest[at + 1..]);
    }
    pieces
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_separator_inside_a_known_sentence_is_not_cut() {
        let known = ["cannot read a", "cannot read a: b; c.csv"];
        let joined = "first: second: cannot read a: b; c.csv: third; fourth";
        let found = pieces(joined, |text| known.iter().position(|it| *it == text));
        let found = found.iter().map(|it| (it.text, it.found, it.separator));
        assert_eq!(
            found.collect::<Vec<_>>(),
            [("first: second", None, ": "), (known[1], Some(1), ": "), ("third; fourth", None, "")]
        );
    }
}
