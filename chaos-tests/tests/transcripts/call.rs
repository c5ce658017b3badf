//! Parses a command of a transcript or a scenario: `[option]... USER ARGUMENT...`.

use anyhow::{Context as _, bail};

use crate::pattern::Detail;

#[derive(Clone)]
pub(crate) struct Call {
    pub(crate) kind: Kind,
    pub(crate) user: String,
    pub(crate) arguments: Vec<String>,
    pub(crate) detail: Detail,
    /// Repeat the command until this JSON pointer, or `exit`, has this value.
    pub(crate) until: Option<(String, String)>,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A command of `registryctl` that ends.
    Command,
    /// A command of `registryctl` that never ends, so only its first line is read.
    Feed,
    /// A gRPC method that `registryctl` does not use.
    Grpc,
}

impl Call {
    pub(crate) fn parse(command: &str) -> anyhow::Result<Self> {
        let (mut kind, mut detail, mut until) = (Kind::Command, Detail::Values, None);
        let mut rest = command;
        while let Some((option, after)) = rest.strip_prefix('[').and_then(|it| it.split_once("] "))
        {
            match (option, option.strip_prefix("until ").and_then(|it| it.split_once('='))) {
                ("keys", _) => detail = Detail::Keys,
                ("stored", _) => detail = Detail::Stored,
                ("feed", _) => kind = Kind::Feed,
                ("grpc", _) => kind = Kind::Grpc,
                (_, Some((pointer, value))) => until = Some((pointer.to_owned(), value.to_owned())),
                _ => bail!("unknown option [{option}]"),
            }
            rest = after;
        }
        let (user, line) = rest.split_once(' ').context("a user and a command")?;
        let arguments = shlex::split(line).context("unbalanced quotes")?;
        Ok(Self { kind, user: user.to_owned(), arguments, detail, until })
    }
}
