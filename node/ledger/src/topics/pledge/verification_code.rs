//! The code with which a party lets another bank verify one pledge.

use std::fmt;

use super::messages;
use crate::base::rejection::{Reason, Rejection};
use crate::topics::holder::search::SearchText;

/// A random number of 64 bits, which is written like `3F0A-91C2-77DE-0B45`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VerificationCode(pub(super) u64);

impl VerificationCode {
    /// Returns the code that the event `VerificationCodeIssued` with this salt issued.
    #[must_use]
    pub fn of_salt(salt: &[u8]) -> Self {
        Self(u64::from_be_bytes(salt.first_chunk().copied().unwrap_or_default()))
    }

    /// Reads a code. Case, character width, spaces and hyphens are ignored.
    ///
    /// # Errors
    /// Rejects the field `verification_code` unless it has 16 hexadecimal digits.
    pub fn parse(typed: &str) -> Result<Self, Rejection> {
        let text = SearchText::parse(typed).ok();
        let bytes = text.iter().flat_map(SearchText::as_bytes);
        let digits: String = bytes.filter(|it| **it != b'-').map(|it| char::from(*it)).collect();
        let is_complete = digits.len() == 16 && digits.chars().all(|it| it.is_ascii_hexdigit());
        let code = u64::from_str_radix(&digits, 16).ok().filter(|_| is_complete);
        code.map(Self).ok_or_else(|| {
            Rejection::new(Reason::Malformed, "verification_code", messages::code_malformed())
        })
    }
}

impl fmt::Display for VerificationCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let groups = [48, 32, 16, 0].map(|bits| format!("{:04X}", (self.0 >> bits) & 0xffff));
        f.write_str(&groups.join("-"))
    }
}
