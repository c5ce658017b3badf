//! Decodes a text file in any of the encodings that spreadsheets commonly save.

use std::io::Read;

use encoding_rs::{Decoder, DecoderResult, Encoding, GB18030, UTF_8};

use crate::fault::Problem;

/// Number of bytes read at a time. The encoding is detected from the first block that has a
/// non-ASCII character, so the block must be large enough for a reliable guess.
const PIECE_BYTES: u64 = 1 << 18;

/// Decodes a file piece by piece.
pub(crate) struct Text<'r> {
    input: &'r mut dyn Read,
    /// The decoder, or `None` while only ASCII has been read.
    decoder: Option<Decoder>,
    is_first: bool,
    bytes: Vec<u8>,
}

impl<'r> Text<'r> {
    pub(crate) fn new(input: &'r mut dyn Read) -> Self {
        Self { input, decoder: None, is_first: true, bytes: Vec::new() }
    }

    /// Appends the next piece to `text`, and returns `false` at the end of the file. Text decoded
    /// before an error is appended too.
    pub(crate) fn more(&mut self, text: &mut String) -> Result<bool, Problem> {
        self.bytes.clear();
        let count = (&mut *self.input).take(PIECE_BYTES).read_to_end(&mut self.bytes)?;
        let mut bytes = self.bytes.as_slice();
        if std::mem::take(&mut self.is_first) {
            if let Some((encoding, mark_bytes)) = Encoding::for_bom(bytes) {
                self.decoder = Some(encoding.new_decoder_without_bom_handling());
                bytes = &bytes[mark_bytes..];
            } else if bytes.iter().take(4).any(|byte| *byte == 0) {
                return Err(Problem::Encoding);
            }
        }
        if self.decoder.is_none()
            && let Ok(plain) = std::str::from_utf8(bytes)
            && plain.is_ascii()
        {
            text.push_str(plain);
            return Ok(count > 0);
        }
        let decoder = match &mut self.decoder {
            Some(decoder) => decoder,
            none => none.insert(encoding_of(bytes)?.new_decoder_without_bom_handling()),
        };
        let room = decoder.max_utf8_buffer_length_without_replacement(bytes.len());
        text.reserve(room.unwrap_or_default());
        match decoder.decode_to_string_without_replacement(bytes, text, count == 0) {
            (DecoderResult::InputEmpty, _) => Ok(count > 0),
            _ => Err(Problem::Encoding),
        }
    }
}

/// Detects the encoding of text without a byte order mark: UTF-8 if plausible, otherwise GB18030,
/// which Chinese Windows uses.
fn encoding_of(bytes: &[u8]) -> Result<&'static Encoding, Problem> {
    match std::str::from_utf8(bytes) {
        Ok(text) => of_valid_utf_8(text),
        // Only the last character is incomplete.
        Err(error) if error.error_len().is_none() => {
            let (whole, _) = bytes.split_at(error.valid_up_to());
            std::str::from_utf8(whole).map_or(Err(Problem::Encoding), of_valid_utf_8)
        }
        Err(_) if has_common_hanzi(bytes) && !is_damaged(bytes) => Ok(GB18030),
        Err(_) => Err(Problem::Encoding),
    }
}

/// Decides whether text that is valid UTF-8 is actually GB18030.
///
/// The GB18030 bytes of a few Chinese characters are valid UTF-8 by chance: 同煤 has the same bytes
/// as `ͬú`.
///
/// A run of non-ASCII characters that is not a word of another language is therefore treated as
/// Chinese. If the run is a word in a non-Latin alphabet, the encoding is ambiguous.
fn of_valid_utf_8(text: &str) -> Result<&'static Encoding, Problem> {
    // In GB18030 a Chinese character has two bytes. For the characters used in names, the second
    // byte is 0xA1 or above.
    let may_be_hanzi = |c: char| c.len_utf8() == 2 && u32::from(c) & 0x3f >= 0x21;
    if text.chars().any(|c| !c.is_ascii() && !may_be_hanzi(c)) {
        return Ok(UTF_8);
    }
    let (mut is_chinese, mut is_foreign) = (false, false);
    let mut rest = text;
    while let Some(begin) = rest.find(|c: char| !c.is_ascii()) {
        let (before, run) = rest.split_at(begin);
        let end = run.find(|c: char| c.is_ascii()).unwrap_or(run.len());
        let (run, behind) = run.split_at(end);
        rest = behind;
        let is_in_word = before.ends_with(|c: char| c.is_ascii_lowercase())
            || behind.starts_with(|c: char| c.is_ascii_lowercase());
        match run.chars().count() {
            // A single non-ASCII character, as in `Société` or `·`, is not Chinese: real files have
            // no isolated Chinese characters.
            1 => {}
            _ if is_in_word && run.chars().all(is_latin) => {}
            _ if is_word(run) => is_foreign = true,
            _ => is_chinese = true,
        }
    }
    match (is_chinese, is_foreign) {
        (true, _) => Ok(GB18030),
        (false, true) => Err(Problem::TwoEncodings),
        (false, false) => Ok(UTF_8),
    }
}

fn is_latin(c: char) -> bool {
    matches!(c, '\u{c0}'..='\u{24f}') && c.is_alphabetic()
}

/// Returns whether the text consists of letters of one non-Latin alphabet: Greek, Cyrillic,
/// Armenian, Hebrew or Arabic.
fn is_word(run: &str) -> bool {
    const ALPHABETS: [std::ops::RangeInclusive<char>; 5] = [
        '\u{370}'..='\u{3ff}',
        '\u{400}'..='\u{52f}',
        '\u{531}'..='\u{58f}',
        '\u{5d0}'..='\u{5ff}',
        '\u{620}'..='\u{6ff}',
    ];
    let of_one = |letters: &std::ops::RangeInclusive<char>| {
        run.chars().all(|c| letters.contains(&c) && c.is_alphabetic())
    };
    ALPHABETS.iter().any(of_one)
}

/// Returns whether this is UTF-8 with a few corrupt bytes, which GB18030 would decode to the wrong
/// characters.
fn is_damaged(bytes: &[u8]) -> bool {
    let text = String::from_utf8_lossy(bytes);
    let wrong = text.chars().filter(|c| *c == char::REPLACEMENT_CHARACTER).count();
    text.chars().filter(|c| *c >= '\u{800}').count() > 2 * wrong
}

/// Returns whether the bytes contain a common Chinese character (level 1 of GB 2312). Any real
/// Chinese text has such a character. Western text in a single-byte encoding, such as `Société`,
/// does not.
fn has_common_hanzi(bytes: &[u8]) -> bool {
    bytes.windows(2).any(|pair| (0xb0..=0xd7).contains(&pair[0]) && pair[1] >= 0xa1)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn text(bytes: &[u8]) -> Result<String, Problem> {
        let (mut input, mut text) = (bytes, String::new());
        let mut file = Text::new(&mut input);
        while file.more(&mut text)? {}
        Ok(text)
    }

    fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn text_is_the_same_in_every_encoding() {
        let told = "名称,杭州示例发电有限公司 𬭊é";
        let (gb18030, _, _) = GB18030.encode(told);
        let files = [
            told.as_bytes().to_vec(),
            format!("\u{feff}{told}").into_bytes(),
            gb18030.into_owned(),
            utf_16(told, u16::to_le_bytes),
            utf_16(told, u16::to_be_bytes),
        ];
        for file in files {
            assert_eq!(text(&file).expect("text"), told, "{file:?}");
        }
    }

    #[test]
    fn chinese_names_that_are_valid_utf_8_by_chance_are_read_as_chinese() {
        for name in ["同煤", "茂煤", "ABC同煤 No. 1"] {
            let told = format!("code,name\nA1,{name}\n");
            let (bytes, _, _) = GB18030.encode(&told);
            assert!(std::str::from_utf8(&bytes).is_ok(), "{name} is an example");
            assert_eq!(text(&bytes).expect("text"), told);
        }
    }

    #[test]
    fn names_of_other_languages_stay_as_they_are() {
        let names = [
            "Société Générale",
            "Víðir",
            "Jean·Paul",
            "Łódź",
            "Газпром",
            "Ελλάδα",
            "25 °C ± 1",
            "Müller & Söhne",
            "同煤",
        ];
        for name in names {
            let told = format!("code,name\nA1,{name}\n");
            assert_eq!(text(told.as_bytes()).expect(name), told);
        }
        // These bytes are ambiguous: they are база in UTF-8, and 斜邪蟹邪 in GB18030.
        let told = text("code,name\nA1,база\n".as_bytes());
        assert!(matches!(told, Err(Problem::TwoEncodings)), "{told:?}");
        assert_eq!(text("\u{feff}база".as_bytes()).expect("marked"), "база");
    }

    #[test]
    fn a_character_may_lie_across_two_pieces() {
        let piece = usize::try_from(PIECE_BYTES).expect("small");
        for told in ["名", "称"].map(|last| format!("{}名{last}", "x".repeat(piece - 4))) {
            assert_eq!(text(told.as_bytes()).expect("text"), told);
        }
    }

    #[test]
    fn bytes_of_no_known_encoding_are_no_text() {
        let western = b"name\nSoci\xe9t\xe9 G\xe9n\xe9rale\n";
        let unmarked = utf_16("name", u16::to_le_bytes)[2..].to_vec();
        let mut damaged = "杭州示例发电有限公司".as_bytes().to_vec();
        damaged.remove(4);
        for bytes in [&western[..], &unmarked, &damaged, b"\x89PNG\r\n\x1a\n", b"\xc3\xa9\nx\xff"] {
            let told = text(bytes);
            assert!(matches!(told, Err(Problem::Encoding)), "{told:?}");
        }
    }
}
