//! The stored form of a message.
//!
//! Before version 16 of the rules, a message is stored as its sentence, which is never empty. From
//! version 16, an empty sentence is followed by the message's id and its arguments.

use crate::base::encoding::codec::{Problem, Reader, Writer, known};
use crate::base::encoding::stored::Stored;
use crate::base::message::{Argument, Form, Message, Template};
use crate::base::rejection::Rejection;
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// Iterates over the templates of all messages that the ledger can store.
pub fn templates() -> impl Iterator<Item = &'static Template> {
    const TABLES: &[&[&Template]] = &[
        crate::base::amount::messages::ALL,
        crate::topics::cash::messages::ALL,
        crate::topics::cluster::messages::ALL,
        crate::command::messages::ALL,
        crate::topics::compliance::messages::ALL,
        crate::topics::controls::messages::ALL,
        crate::topics::emissions::messages::ALL,
        crate::faults::messages::ALL,
        crate::topics::freeze::messages::ALL,
        crate::topics::history::messages::ALL,
        crate::topics::holder::messages::ALL,
        crate::topics::inclusive::messages::ALL,
        crate::topics::instrument::messages::ALL,
        crate::topics::lock::messages::ALL,
        crate::topics::roster::messages::ALL,
        crate::topics::outflow::messages::ALL,
        crate::topics::parameters::messages::ALL,
        crate::topics::pledge::messages::ALL,
        crate::topics::pre_trade::messages::ALL,
        crate::topics::proof::messages::ALL,
        crate::topics::query::messages::ALL,
        crate::base::rejection::messages::ALL,
        crate::topics::repo::messages::ALL,
        crate::requests::messages::ALL,
        crate::rules::messages::ALL,
        crate::topics::settlement::messages::ALL,
        crate::base::uscc::messages::ALL,
        crate::base::validation::messages::ALL,
    ];
    TABLES.iter().copied().flatten().copied()
}

impl Ledger {
    /// Gives a rejection's message the form that the rules in force store.
    pub(crate) fn in_stored_form(&self, mut rejection: Rejection) -> Rejection {
        if self.replays(OldRule::MessagesAreSentences) {
            rejection.message.freeze();
        }
        rejection
    }
}

impl Message {
    /// Writes the message. Records encode a text in two ways, so `write_text` writes the sentence.
    pub(super) fn write_with(&self, writer: &mut Writer, write_text: fn(&mut Writer, &str)) {
        match &self.0 {
            Form::Sentence(sentence) => write_text(writer, sentence),
            Form::Declared(template, arguments) => {
                write_text(writer, "");
                template.id.to_owned().write(writer);
                arguments.iter().for_each(|argument| argument.write(writer));
            }
        }
    }

    /// Reads the rest of a message whose sentence has been read.
    pub(super) fn read_after(sentence: String, reader: &mut Reader<'_>) -> Result<Self, Problem> {
        if !sentence.is_empty() {
            return Ok(Self(Form::Sentence(sentence.into())));
        }
        let id = String::read(reader)?;
        let template = known(templates().find(|template| template.id == id), "message")?;
        let arguments = template.parameters.iter().map(|(_, kind)| Argument::read(kind, reader));
        Ok(Self(Form::Declared(template, arguments.collect::<Result<_, _>>()?)))
    }
}

impl Stored for Message {
    fn write(&self, writer: &mut Writer) {
        self.write_with(writer, |writer, text| text.to_owned().write(writer));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Self::read_after(String::read(reader)?, reader)
    }
}

/// An argument is stored without its kind, which the template declares.
impl Argument {
    fn write(&self, writer: &mut Writer) {
        match self {
            Self::Integer(number) => number.to_be_bytes().write(writer),
            Self::Yuan(amount) => amount.write(writer),
            Self::Day(date) => date.write(writer),
            Self::Instrument(instrument) => instrument.write(writer),
            Self::Text(text) => text.write(writer),
            Self::Phrase(message) => message.write(writer),
        }
    }

    fn read(kind: &str, reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(match kind {
            "Integer" => Self::Integer(i128::from_be_bytes(Stored::read(reader)?)),
            "Yuan" => Self::Yuan(Stored::read(reader)?),
            "Day" => Self::Day(Stored::read(reader)?),
            "Instrument" => Self::Instrument(Stored::read(reader)?),
            "Text" | "Quoted" => Self::Text(Stored::read(reader)?),
            "Phrase" => Self::Phrase(Stored::read(reader)?),
            _ => return known(None, "kind of argument"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::types::{Date, Fen, InstrumentCode};

    fn example(kind: &str) -> Argument {
        match kind {
            "Integer" => Argument::Integer(i128::MIN),
            "Yuan" => Argument::Yuan(Fen(-1)),
            "Day" => Argument::Day(Date::from_yyyymmdd(20_211_216).unwrap()),
            "Instrument" => Argument::Instrument(InstrumentCode::CCER),
            "Phrase" => Argument::Phrase(crate::topics::lock::messages::claim(7_u64)),
            _ => Argument::Text("湖北: {account}".to_owned()),
        }
    }

    #[test]
    fn every_message_is_read_back_in_both_stored_forms() {
        for template in templates() {
            let arguments = template.parameters.iter().map(|(_, kind)| example(kind)).collect();
            let declared = Message::declared(template, arguments);
            let mut frozen = declared.clone();
            frozen.freeze();
            for message in [declared, frozen] {
                let mut writer = Writer::default();
                message.write(&mut writer);
                let mut reader = Reader::new(writer.as_slice());
                assert_eq!(Message::read(&mut reader), Ok(message), "{}", template.id);
                assert!(reader.is_empty(), "{}", template.id);
            }
        }
    }
}
