//! Policies, which define the signatures that a log checkpoint needs (c2sp.org/tlog-policy).
//!
//! Nodes use this parser for the policies in their Raft log, including old entries. It must
//! therefore keep accepting every text that it has ever accepted.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use registry_wording::error_texts;

use crate::checkpoint::SignedCheckpoint;
use crate::note::{KeyKind, NamedKey};
use crate::{Malformed, number};

/// Maximum size of a policy, which is enough for about a hundred keys.
pub const POLICY_BYTES_LIMIT: usize = 16 << 10;

/// A cosigner of log checkpoints: a node or an external witness.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The name by which the policy's groups refer to the witness.
    pub name: String,
    /// The key that verifies the witness's signatures.
    pub key: NamedKey,
    /// The URL of an external witness. `None` for a node.
    pub url: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Group {
    name: String,
    needs: usize,
    members: Vec<String>,
}

/// The keys of one log and of its witnesses, and the quorum of witnesses that must cosign.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// The log's keys. There is at least one, and all have the same name.
    logs: Vec<NamedKey>,
    witnesses: Vec<Witness>,
    /// The groups, each listed after its members.
    groups: Vec<Group>,
    quorum: String,
}

/// Why a text is not a valid policy.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// An error in one line. Lines are numbered from 1.
    #[error("line {0}: {1}")]
    Line(usize, Malformed),
    /// An error in the policy as a whole.
    #[error(transparent)]
    Whole(Malformed),
}

/// Why a log checkpoint does not satisfy a policy.
#[error_texts]
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unmet {
    /// The checkpoint belongs to another log. Contains the checkpoint's origin and the policy's
    /// origin.
    #[error("the log checkpoint belongs to the log {0}, but the policy is for the log {1}")]
    OtherLog(String, String),
    /// A signature line names a key of the policy, but the signature is invalid.
    #[error("the signature of {0} does not match: the text was changed")]
    Forged(String),
    /// None of the log's keys signed the checkpoint.
    #[error("the log checkpoint is not signed with any log key that the policy lists")]
    NotByLog,
    /// Too few witnesses signed. Describes the first required group that is short of signatures.
    #[error("too few signatures: {group} has {has} of the {needs} signatures needed")]
    TooFew {
        /// The group's name.
        group: String,
        /// Number of members that signed.
        has: usize,
        /// Number of members that must sign.
        needs: usize,
    },
}

/// A witness that signed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cosigned {
    /// The witness's name in the policy.
    pub witness: String,
    /// Time of signing by the witness's own clock, in Unix seconds.
    pub at_s: u64,
}

impl Policy {
    /// Returns the log's name.
    #[must_use]
    pub fn origin(&self) -> &str {
        self.logs.first().map_or("", NamedKey::name)
    }

    /// Returns the log's keys. A signature by any one of them is sufficient for the log.
    #[must_use]
    pub fn log_keys(&self) -> &[NamedKey] {
        &self.logs
    }

    /// Returns all witnesses, whether or not the quorum needs them.
    #[must_use]
    pub fn witnesses(&self) -> &[Witness] {
        &self.witnesses
    }

    /// Checks that the log and a quorum of witnesses signed a checkpoint. Returns the witnesses
    /// that cosigned.
    ///
    /// # Errors
    /// Fails if the checkpoint is from another log, a signature is invalid, or required signatures
    /// are missing.
    pub fn check(&self, signed: &SignedCheckpoint) -> Result<Vec<Cosigned>, Unmet> {
        let origin = &signed.checkpoint.origin;
        if origin != self.origin() {
            return Err(Unmet::OtherLog(origin.clone(), self.origin().to_owned()));
        }
        let text = signed.checkpoint.to_string();
        let signed_at_s = |key: &NamedKey| {
            let line = signed.signatures.iter().find(|line| key.is_named_by(line));
            let forged = || Unmet::Forged(key.name().to_owned());
            line.map(|line| key.signed_at_s(&text, line).ok_or_else(forged)).transpose()
        };
        let by_logs = self.logs.iter().map(signed_at_s).collect::<Result<Vec<_>, _>>()?;
        if by_logs.iter().all(Option::is_none) {
            return Err(Unmet::NotByLog);
        }
        let mut cosigned = Vec::new();
        for Witness { name, key, .. } in &self.witnesses {
            cosigned.extend(signed_at_s(key)?.map(|at_s| Cosigned { witness: name.clone(), at_s }));
        }
        self.is_met_by(&cosigned.iter().map(|it| it.witness.as_str()).collect())?;
        Ok(cosigned)
    }

    /// Checks whether these witnesses form a quorum.
    ///
    /// # Errors
    /// Returns [`Unmet::TooFew`] if the witnesses do not form a quorum.
    pub fn is_met_by(&self, witnesses: &BTreeSet<&str>) -> Result<(), Unmet> {
        let mut met = witnesses.clone();
        let has = |group: &Group, met: &BTreeSet<&str>| {
            group.members.iter().filter(|member| met.contains(member.as_str())).count()
        };
        for group in &self.groups {
            if has(group, &met) >= group.needs {
                met.insert(&group.name);
            }
        }
        if met.contains(self.quorum.as_str()) {
            return Ok(());
        }
        let short = |name: &String| {
            self.groups.iter().find(|group| group.name == *name && !met.contains(name.as_str()))
        };
        let inner = |group: &&Group| group.members.iter().find_map(short);
        Err(match std::iter::successors(short(&self.quorum), inner).last() {
            Some(it) => {
                Unmet::TooFew { group: it.name.clone(), has: has(it, &met), needs: it.needs }
            }
            None => Unmet::TooFew { group: self.quorum.clone(), has: 0, needs: 1 },
        })
    }

    /// Returns the smallest number of witnesses that can form a quorum.
    #[must_use]
    pub fn fewest_witnesses(&self) -> usize {
        let mut fewest = BTreeMap::new();
        for group in &self.groups {
            let of = |member| fewest.get(member).copied().unwrap_or(1);
            let mut members: Vec<usize> = group.members.iter().map(of).collect();
            members.sort_unstable();
            fewest.insert(&group.name, members.iter().take(group.needs).sum());
        }
        fewest.get(&self.quorum).copied().unwrap_or(1)
    }

    fn is_defined(&self, name: &str) -> bool {
        self.witnesses.iter().any(|it| it.name == name)
            || self.groups.iter().any(|it| it.name == name)
    }

    fn new_name(&self, name: &str) -> Result<String, Malformed> {
        match name == "none" || self.is_defined(name) {
            true => Err(Malformed("this name is already in use")),
            false => Ok(name.to_owned()),
        }
    }

    /// Parses a key and refuses duplicates, so that one key holder cannot count twice.
    fn new_key(&self, text: &str, kind: KeyKind) -> Result<NamedKey, Malformed> {
        let key: NamedKey = text.parse()?;
        if key.kind() != kind {
            return Err(Malformed(
                "the key is of the wrong kind: log keys and witness keys are not interchangeable",
            ));
        }
        let mut all = self.logs.iter().chain(self.witnesses.iter().map(|it| &it.key));
        match all.any(|known| known.public() == key.public()) {
            true => Err(Malformed("this key is already in the policy")),
            false => Ok(key),
        }
    }

    fn add_group(&mut self, name: &str, needs: &str, members: &[&str]) -> Result<(), Malformed> {
        let needs = match needs {
            "all" => Some(members.len()),
            "any" => Some(1),
            digits => number(digits).and_then(|needs| usize::try_from(needs).ok()),
        };
        let needs = needs.filter(|needs| (1..=members.len()).contains(needs));
        let needs = needs.ok_or(Malformed(
            "a group's threshold must be all, any, or a number from 1 to its member count",
        ))?;
        let mut group = Group { name: self.new_name(name)?, needs, members: Vec::new() };
        for member in members {
            if !self.is_defined(member) {
                return Err(Malformed("a member of the group is not defined in an earlier line"));
            }
            let has_it = |it: &Group| it.members.iter().any(|known| known == member);
            if has_it(&group) || self.groups.iter().any(has_it) {
                return Err(Malformed("a member of the group is already in a group"));
            }
            group.members.push((*member).to_owned());
        }
        self.groups.push(group);
        Ok(())
    }

    fn add(&mut self, words: &[&str]) -> Result<(), Malformed> {
        match *words {
            [] => {}
            [first, ..] if first.starts_with('#') => {}
            ["log", key] | ["log", key, _] => {
                let key = self.new_key(key, KeyKind::Log)?;
                if !self.logs.is_empty() && key.name() != self.origin() {
                    return Err(Malformed(
                        "a policy covers only one log, and this key belongs to a different log",
                    ));
                }
                self.logs.push(key);
            }
            ["witness", name, key, ref url @ ..] if url.len() < 2 => {
                let (name, key) = (self.new_name(name)?, self.new_key(key, KeyKind::Cosigner)?);
                let url = url.first().map(|url| (*url).to_owned());
                self.witnesses.push(Witness { name, key, url });
            }
            ["group", name, needs, ref members @ ..] => self.add_group(name, needs, members)?,
            ["quorum", name] if self.quorum.is_empty() && self.is_defined(name) => {
                name.clone_into(&mut self.quorum);
            }
            ["quorum", ..] => {
                return Err(Malformed(
                    "there must be one quorum line, which names a witness or group defined \
                     above it",
                ));
            }
            _ => return Err(Malformed("this is not a valid log, witness, group or quorum line")),
        }
        Ok(())
    }
}

/// Refuses `quorum none`: every node has the log's key, so its signature alone proves nothing.
impl FromStr for Policy {
    type Err = PolicyError;

    fn from_str(text: &str) -> Result<Self, PolicyError> {
        if text.len() > POLICY_BYTES_LIMIT {
            return Err(PolicyError::Whole(Malformed("the policy is longer than 16 KiB")));
        }
        let (logs, witnesses, groups, quorum) = Default::default();
        let mut policy = Self { logs, witnesses, groups, quorum };
        for (number, line) in (1..).zip(text.lines()) {
            let words: Vec<&str> = line.split([' ', '\t']).filter(|it| !it.is_empty()).collect();
            policy.add(&words).map_err(|why| PolicyError::Line(number, why))?;
        }
        match policy.logs.is_empty() || policy.quorum.is_empty() {
            true => {
                Err(PolicyError::Whole(Malformed("the policy needs a log line and a quorum line")))
            }
            false => Ok(policy),
        }
    }
}
