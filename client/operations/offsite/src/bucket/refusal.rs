//! Interprets the errors of an object store.

use std::error::Error;
use std::fmt;

use object_store::RetryError;
use registry_support::errors::Coded;
use registry_wording::text;
use serde::Deserialize;

use super::STORE_FAILED;

/// The body of an S3 error response.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Refusal {
    code: String,
    message: String,
}

/// An XML document whose root element is `Error`.
#[derive(Deserialize)]
enum Document {
    Error(Refusal),
}

impl Refusal {
    pub(super) fn parse(body: &str) -> Option<Self> {
        quick_xml::de::from_str(body).ok().map(|Document::Error(refusal)| refusal)
    }

    /// Returns the refusal behind an error, if the server responded with a status of the class 4xx.
    pub(super) fn behind(error: &object_store::Error) -> Option<Self> {
        let mut causes = std::iter::successors(Some(error as &dyn Error), |&cause| cause.source());
        let response = causes.find_map(|cause| cause.downcast_ref::<RetryError>())?;
        let is_refusal = response.status()?.is_client_error();
        is_refusal.then(|| response.body().and_then(Self::parse).unwrap_or_default())
    }

    /// Returns whether the same request could succeed later. A wrong digest means that the content
    /// was damaged on its way.
    pub(super) fn is_transient(&self) -> bool {
        let codes = [
            "BadDigest",
            "IncompleteBody",
            "InternalError",
            "OperationAborted",
            "RequestTimeout",
            "ServiceUnavailable",
            "SlowDown",
            "XAmzContentSHA256Mismatch",
        ];
        codes.contains(&self.code.as_str())
    }

    /// Returns whether the object is in an archive storage class, from which it cannot be read.
    pub(super) fn is_archived(&self) -> bool {
        self.code == "InvalidObjectState"
    }

    /// Returns whether a retention period protects the object. Servers share no code for that, and
    /// some use the code of a missing permission, so the message counts too.
    pub(super) fn is_lock(&self) -> bool {
        let message = self.message.to_ascii_lowercase();
        let mut words = message.split(|it: char| !it.is_ascii_alphabetic());
        ["Immutable", "Locked", "Worm"].iter().any(|part| self.code.contains(part))
            || words.any(|word| ["immutable", "lock", "retention", "worm"].contains(&word))
    }
}

/// Marks the error about an object in an archive storage class.
#[derive(Debug)]
pub(crate) struct Archived;

impl fmt::Display for Archived {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InvalidObjectState")
    }
}

pub(super) fn archived(url: &str) -> anyhow::Error {
    anyhow::Error::msg(Archived).context(Coded {
        reason: STORE_FAILED,
        text: text!("{url} is in an archive storage class, so it cannot be read"),
        hint: "restore the object with the store's own tools, or choose another backup with --backup",
    })
}

/// Describes a failed request with its innermost cause, such as a refused connection.
pub(super) fn describe(error: &anyhow::Error) -> anyhow::Error {
    let (outer, root) = (error.to_string(), error.root_cause().to_string());
    let cause = if outer.contains(&root) { outer } else { format!("{outer}: {root}") };
    let hint = match cause.contains("RequestTimeTooSkewed") {
        true => {
            "correct the clock of this machine or of the object store, and run the command again"
        }
        false => {
            "check that the server is reachable, that the bucket exists, and that the access key is \
             valid and has the necessary permissions"
        }
    };
    let text = text!("a request to the object store failed: {cause}");
    Coded { reason: STORE_FAILED, text, hint }.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lock_is_told_from_a_missing_permission() {
        for (code, message, is_lock) in [
            ("FileImmutable", "", true),
            ("InvalidRequest", "Object is WORM protected and cannot be overwritten", true),
            ("AccessDenied", "Access Denied because object protected by object lock.", true),
            ("AccessDenied", "Access Denied", false),
            ("AccountBlocked", "The account is blocked or locked", false),
        ] {
            let body = format!(
                "<?xml version=\"1.0\"?>\n<Error><Code>{code}</Code><Message>{message}</Message>\
                 <Key>worm/lock</Key></Error>"
            );
            assert_eq!(Refusal::parse(&body).expect("an error").is_lock(), is_lock, "{body}");
        }
        assert!(Refusal::parse("<Result><Code>SlowDown</Code></Result>").is_none());
    }
}
