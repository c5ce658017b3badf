//! Whose signatures are enough (c2sp.org/tlog-policy).
//!
//! Nodes read the policies of their log with this, old entries too: what it took once it must
//! take for ever.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;

use crate::checkpoint::SignedCheckpoint;
use crate::note::{KeyKind, NamedKey};
use crate::{Malformed, number};

/// Room for about a hundred keys.
pub const POLICY_BYTES_LIMIT: usize = 16 << 10;

/// Who cosigns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Witness {
    /// As the policy's groups call it.
    pub name: String,
    /// What its signatures are checked with.
    pub key: NamedKey,
    /// Where one from outside is asked; a node has none.
    pub url: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Group {
    name: String,
    needs: usize,
    members: Vec<String>,
}

/// The keys of one log and of its witnesses, and how many of these must agree.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    /// At least one, all of one name.
    logs: Vec<NamedKey>,
    witnesses: Vec<Witness>,
    /// Each behind its members.
    groups: Vec<Group>,
    quorum: String,
}

/// Why a text is no policy.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PolicyError {
    /// Of one line, counted from 1.
    #[error("line {0}: {1}")]
    Line(usize, Malformed),
    /// Of the whole.
    #[error(transparent)]
    Whole(Malformed),
}

/// Why a checkpoint is not to be believed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Unmet {
    /// Its origin, and the policy's.
    #[error("it is of the log {0}, and the policy is of the log {1}")]
    OtherLog(String, String),
    /// A line names a key of the policy, which did not sign this.
    #[error("the signature of {0} does not fit: the text was changed")]
    Forged(String),
    /// No key of the log signed it.
    #[error("the log's key in this policy did not sign it")]
    NotByLog,
    /// The first group that is needed and falls short.
    #[error("too few have signed it: {group} has {has} of the {needs} signatures needed")]
    TooFew {
        /// Its name.
        group: String,
        /// Members that signed.
        has: usize,
        /// Members that must.
        needs: usize,
    },
}

/// A witness that signed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cosigned {
    /// As the policy calls it.
    pub witness: String,
    /// By its own clock, s since 1970-01-01 UTC.
    pub at_s: u64,
}

impl Policy {
    /// The log's name.
    #[must_use]
    pub fn origin(&self) -> &str {
        self.logs.first().map_or("", NamedKey::name)
    }

    /// Any of them signs for the log.
    #[must_use]
    pub fn log_keys(&self) -> &[NamedKey] {
        &self.logs
    }

    /// All of them, needed or not.
    #[must_use]
    pub fn witnesses(&self) -> &[Witness] {
        &self.witnesses
    }

    /// Who has signed a checkpoint, if the log has, and enough of them.
    ///
    /// # Errors
    /// Says what is wrong with it.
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

    /// Whether these witnesses are enough.
    ///
    /// # Errors
    /// [`Unmet::TooFew`].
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

    /// How few witnesses can be enough.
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
            true => Err(Malformed("this name is taken")),
            false => Ok(name.to_owned()),
        }
    }

    /// One holder of a key must not count twice.
    fn new_key(&self, text: &str, kind: KeyKind) -> Result<NamedKey, Malformed> {
        let key: NamedKey = text.parse()?;
        if key.kind() != kind {
            return Err(Malformed("the keys of a log and of a witness are of different kinds"));
        }
        let mut all = self.logs.iter().chain(self.witnesses.iter().map(|it| &it.key));
        match all.any(|known| known.public() == key.public()) {
            true => Err(Malformed("this key stands in the policy already")),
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
        let needs = needs.ok_or(Malformed("a group needs all, any, or a number of its members"))?;
        let mut group = Group { name: self.new_name(name)?, needs, members: Vec::new() };
        for member in members {
            if !self.is_defined(member) {
                return Err(Malformed("a member of the group is not named in a line above"));
            }
            let has_it = |it: &Group| it.members.iter().any(|known| known == member);
            if has_it(&group) || self.groups.iter().any(has_it) {
                return Err(Malformed("a member of the group is in a group already"));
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
                    return Err(Malformed("a policy is of one log, and this is another"));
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
                return Err(Malformed("one line names the quorum: a witness or a group above it"));
            }
            _ => return Err(Malformed("it is no line of a log, a witness, a group or the quorum")),
        }
        Ok(())
    }
}

/// `quorum none` is refused: the log's key, which every node has, proves nothing alone.
impl FromStr for Policy {
    type Err = PolicyError;

    fn from_str(text: &str) -> Result<Self, PolicyError> {
        if text.len() > POLICY_BYTES_LIMIT {
            return Err(PolicyError::Whole(Malformed("it is longer than 16 KiB")));
        }
        let (logs, witnesses, groups, quorum) = Default::default();
        let mut policy = Self { logs, witnesses, groups, quorum };
        for (number, line) in (1..).zip(text.lines()) {
            let words: Vec<&str> = line.split([' ', '\t']).filter(|it| !it.is_empty()).collect();
            policy.add(&words).map_err(|why| PolicyError::Line(number, why))?;
        }
        match policy.logs.is_empty() || policy.quorum.is_empty() {
            true => Err(PolicyError::Whole(Malformed("it lacks the line of a log or the quorum"))),
            false => Ok(policy),
        }
    }
}
