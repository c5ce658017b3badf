//! Messages: the explanation in a rejection, as an id with typed arguments.
//!
//! Each topic declares its messages in a [`messages!`](crate::messages) table. From version 16 of
//! the rules, the ledger stores a message's id and arguments, so a template can be reworded without
//! changing a digest. Under earlier versions it stores the sentence from `frozen.txt`.
//!
//! People read the declared template, which `registryctl` finds by the id. Programs still get the
//! frozen sentence, because released clients translate a rejection by matching that sentence.

mod argument;
mod declare;
mod frozen;

use std::fmt;

pub use argument::{Argument, kinds};
pub(crate) use declare::diagnostic;

/// The declaration of a message.
#[derive(Debug, PartialEq, Eq)]
pub struct Template {
    /// The stable id, such as `lock.not_accepted`.
    pub id: &'static str,
    /// The name and the kind of each argument.
    pub parameters: &'static [(&'static str, &'static str)],
    /// The English text, with the name of each argument in braces.
    pub text: &'static str,
}

/// The explanation in a rejection. It is displayed as the English sentence that programs get.
#[derive(Clone, PartialEq, Eq)]
pub struct Message(pub(crate) Form);

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Form {
    Declared(&'static Template, Box<[Argument]>),
    /// A sentence that was decided under a version of the rules before 16.
    Sentence(Box<str>),
}

impl Message {
    /// Creates a message. Only the functions that [`messages!`](crate::messages) declares call
    /// this, because they guarantee that the arguments fit the template.
    #[doc(hidden)]
    #[cold]
    #[must_use]
    pub fn declared(template: &'static Template, arguments: Box<[Argument]>) -> Self {
        Self(Form::Declared(template, arguments))
    }

    /// Returns the message's id. A sentence from before version 16 of the rules has no id.
    #[must_use]
    pub fn id(&self) -> Option<&'static str> {
        match &self.0 {
            Form::Declared(template, _) => Some(template.id),
            Form::Sentence(_) => None,
        }
    }

    /// Iterates over the name and the value of each argument.
    pub fn arguments(&self) -> impl Iterator<Item = (&'static str, &Argument)> {
        let (parameters, values) = match &self.0 {
            Form::Declared(template, values) => (template.parameters, &**values),
            Form::Sentence(_) => Default::default(),
        };
        parameters.iter().map(|(name, _)| *name).zip(values)
    }

    /// Replaces the id and the arguments with the sentence.
    #[cold]
    pub(crate) fn freeze(&mut self) {
        self.0 = Form::Sentence(self.to_string().into());
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = match &self.0 {
            Form::Declared(template, _) => frozen::template(template.id).unwrap_or(template.text),
            Form::Sentence(sentence) => return f.write_str(sentence),
        };
        // Only the template is searched for braces, so a user's text stays text.
        let mut pieces = text.split('{');
        f.write_str(pieces.next().unwrap_or_default())?;
        for (name, literal) in pieces.filter_map(|piece| piece.split_once('}')) {
            if let Some((_, value)) = self.arguments().find(|(of, _)| *of == name) {
                write!(f, "{value}")?;
            }
            f.write_str(literal)?;
        }
        Ok(())
    }
}

impl fmt::Debug for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.to_string().fmt(f)
    }
}
