//! Errors, and the details that can be attached to any error.

use std::fmt;

/// A usage error, such as flags that contradict each other.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Usage(pub String);

/// A command-line value that a node would reject. The command fails as if a node had rejected it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Malformed {
    pub reason: &'static str,
    pub text: String,
}

/// A problem that a command found and reports after printing its complete result, such as a cluster
/// without a quorum. It sets the exit code.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Alarm {
    pub text: String,
    pub exit_code: u8,
    pub hint: String,
}

/// An error of this program with a reason code of its own, which `docs/reference/errors.md` lists.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct Coded {
    pub reason: &'static str,
    pub text: String,
    pub hint: &'static str,
}

/// The location in a file to which an error refers. It is printed on a separate line, so that the
/// error message still starts with the reason code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place(pub String);

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// Advice that is attached to one particular error. It is printed instead of the general advice for
/// the error's reason code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Advice(pub String);

impl fmt::Display for Advice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The other errors that were found in the same file. They are printed after the first error.
#[derive(Debug, thiserror::Error)]
#[error("{first}")]
pub struct FurtherErrors {
    /// The text of the first error, so that attaching the other errors does not change it.
    first: String,
    pub errors: Vec<anyhow::Error>,
}

/// The most errors that are reported after the first error of a file.
const FURTHER_LIMIT: usize = 49;

/// Attaches the other errors of a file to its first error.
pub fn with_further(
    first: anyhow::Error,
    others: impl Iterator<Item = anyhow::Error>,
) -> anyhow::Error {
    let errors: Vec<_> = others.take(FURTHER_LIMIT).collect();
    if errors.is_empty() {
        return first;
    }
    let further = FurtherErrors { first: first.to_string(), errors };
    first.context(further)
}
