//! Accounts for everything that a person sees in a file besides the values that are read.
//!
//! Every such text passes through [`Review::examine`]. A unit that is understood is applied. A text
//! that could change a number, a row or the period becomes a [`Doubt`].

mod mentions;
#[cfg(test)]
mod tests;
mod unused;
mod wording;

use self::mentions::Role;
pub(crate) use self::unused::UnusedCells;
use self::wording::has_any;
use crate::annotation::Annotation;
use crate::doubt::{Concern, Doubt};
use crate::fault::{Fault, Place, Problem, REPORT_LIMIT, shortened};
use crate::note::Note;
use crate::row::Head;
use crate::scales::{Scales, names};
use crate::table::Options;
use crate::units;

/// Maximum size of a text that is classified. A longer text is a doubt.
const TEXT_LIMIT: usize = 8192;
/// Maximum size of all classified texts of a workbook, in which a few bytes can repeat a long text.
/// Every further text is a doubt.
const WORKBOOK_TEXT_LIMIT: usize = 32 << 20;

/// Returns whether a heading names another period than the period of the import.
pub(crate) fn names_other_period(heading: &str, options: Options) -> bool {
    wording::names_other_period(&units::folded(heading), options, false)
}

/// The part of a file in which a text stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Source {
    /// A row above the header, or the sheet's name.
    Title,
    /// A row below the header that has no values.
    Footer,
    /// A text box or a printed page header. It may be a title or a remark.
    TextBox,
    /// A comment on a cell.
    Remark,
    /// A row of totals.
    Total,
    /// The upper row of a header, or the title of another sheet. Only its period counts.
    Caption,
}

/// The findings about a file so far.
#[derive(Debug)]
pub(crate) struct Review {
    pub(crate) scales: Scales,
    /// Whether rows were read with the scales, which therefore cannot change any more.
    pub(crate) is_settled: bool,
    is_confirmed: bool,
    doubts: Vec<Doubt>,
    notes: Vec<Note>,
    /// The number of doubts and notes beyond the limit.
    omitted: u64,
    examined_bytes: usize,
}

impl Review {
    pub(crate) fn new(head: &Head) -> Self {
        let (scales, is_confirmed) = (head.header.scales.clone(), head.options.confirmed);
        let (doubts, notes) = (Vec::new(), Vec::new());
        Self {
            scales,
            is_settled: false,
            is_confirmed,
            doubts,
            notes,
            omitted: 0,
            examined_bytes: 0,
        }
    }

    /// Examines the sheet's name, the titles, and any statement of units in the header.
    pub(crate) fn examine_head(&mut self, head: &Head) -> Result<(), Fault> {
        let header = &head.header;
        let sheet = head.sheet.iter().map(|name| (Source::Title, None, name));
        let titles = header.texts.iter().map(|(line, text)| (Source::Title, Some(*line), text));
        let stated = header.left_out.iter().filter(|heading| units::is_declaration(heading));
        let stated = stated.map(|text| (Source::Title, Some(header.line), text));
        let groups = header.groups.iter().map(|text| (Source::Caption, Some(header.line), text));
        for (source, line, text) in sheet.chain(titles).chain(stated).chain(groups) {
            let text = text.trim_matches([',', ';', '\t', ' ']);
            self.examine(head, source, text, head.locate(line, None, text))?;
        }
        Ok(())
    }

    /// Classifies a text, and applies the units that it declares. Returns `false` for a doubt.
    pub(crate) fn examine(
        &mut self,
        head: &Head,
        source: Source,
        text: &str,
        place: Place,
    ) -> Result<bool, Fault> {
        match self.classify(head, source, text) {
            Ok(None) => Ok(true),
            Ok(Some(concern)) => {
                self.doubt(concern, place);
                Ok(false)
            }
            Err(problem) => Err(Fault { problem, place: Box::new(place) }),
        }
    }

    fn classify(
        &mut self,
        head: &Head,
        source: Source,
        text: &str,
    ) -> Result<Option<Concern>, Problem> {
        self.examined_bytes = self.examined_bytes.saturating_add(text.len());
        let is_exhausted = head.sheet.is_some() && self.examined_bytes > WORKBOOK_TEXT_LIMIT;
        if text.len() > TEXT_LIMIT || is_exhausted {
            return Ok(Some(Concern::Remark));
        }
        let (text, is_title) = (
            wording::without_standard_phrases(units::folded(text)),
            matches!(source, Source::Title | Source::Caption | Source::TextBox),
        );
        let period = wording::names_other_period(&text, head.options, is_title);
        let period = period.then_some(Concern::Period);
        if source == Source::Caption {
            return Ok(period);
        }
        let unit = self.classify_units(head, source, &text)?;
        let is_margin = matches!(source, Source::Title | Source::Footer);
        // A bank prints disclaimers on every statement. Its balances and totals vouch for the rows.
        let is_disclaimer = (is_margin || is_title) && head.dialect.is_some();
        let is_changed = has_any(&text, wording::WITHDRAWALS)
            || (source != Source::Title && has_any(&text, wording::CORRECTIONS))
            || (!is_title && source != Source::Total && wording::states_amount(&text))
            || (matches!(source, Source::Footer | Source::TextBox) && wording::names_row(&text))
            || (source == Source::Remark && wording::spells_amount(&text))
            || wording::states_measurement(&text)
            || (!is_margin && has_any(&text, wording::REFUSALS))
            || (!is_margin && ["例", "示例", "样例", "example"].contains(&&*text));
        Ok(unit.or(period).or((is_changed && !is_disclaimer).then_some(Concern::Remark)))
    }

    fn classify_units(
        &mut self,
        head: &Head,
        source: Source,
        text: &str,
    ) -> Result<Option<Concern>, Problem> {
        let is_margin = matches!(source, Source::Title | Source::Footer);
        let mut concern = mentions::has_unknown_unit(text).then_some(Concern::Unit);
        if source != Source::Total
            && head.has_money()
            && text.split(',').any(units::mentions_other_money)
        {
            if is_margin {
                return Err(Problem::Currency);
            }
            concern = Some(Concern::Unit);
        }
        for mention in mentions::find(text) {
            let found = match mention.role {
                Role::Declared(subject) if is_margin => {
                    // In 某省预分配（单位：万吨）, the subject is the table, unless it is a heading.
                    let is_heading = |heading: &String| names(subject, heading);
                    let is_table = source == Source::Title
                        && text.matches("(单位").count() == 1
                        && !head.header.headings.iter().any(is_heading);
                    let subject = if is_table { "" } else { subject };
                    let mut scales = self.scales.clone();
                    let is_understood =
                        scales.declare(head, mention.unit, mention.text, subject)?;
                    self.rescale(scales)?;
                    (!is_understood).then_some(Concern::Unit)
                }
                Role::Quantity => {
                    let is_remark = source == Source::Remark
                        || (matches!(source, Source::Footer | Source::TextBox)
                            && head.dialect.is_none());
                    let is_read = || Scales::shifts(head, mention.unit).next().is_some();
                    // A total, a rounding rule or a description such as 2×660MW corrects nothing.
                    let is_descriptive = mention.unit.dimension == units::Dimension::Power
                        || (is_margin && has_any(text, &["共", "合计", "总", "total"]))
                        || (is_margin && has_any(text, &["取整", "四舍五入", "精确到"]));
                    (is_remark && !is_descriptive && is_read()).then_some(Concern::Remark)
                }
                _ => self.scales.differs(head, mention.unit).then_some(Concern::Unit),
            };
            concern = concern.or(found);
        }
        Ok(concern)
    }

    /// Replaces the scales, unless rows were already read with different scales.
    pub(crate) fn rescale(&mut self, scales: Scales) -> Result<(), Problem> {
        if self.is_settled && !scales.reads_like(&self.scales) {
            return Err(Problem::Unit);
        }
        self.scales = scales;
        Ok(())
    }

    /// Examines a sheet's strike-through, comments and text boxes.
    pub(crate) fn examine_marks(&mut self, head: &Head, marks: &[Annotation]) -> Result<(), Fault> {
        for mark in marks {
            let (line, place, text) = match mark {
                Annotation::Struck { line, place } => {
                    // A struck-through name withdraws its row, even if names are not read.
                    let place = head.locate(Some(*line), Some(*place), "");
                    let is_repeated = |last: &Doubt| {
                        last.concern == Concern::Struck && last.place.line == place.line
                    };
                    if !self.doubts.last().is_some_and(is_repeated) {
                        self.doubt(Concern::Struck, place);
                    }
                    continue;
                }
                Annotation::Comment { line, place, text } => (Some(*line), Some(*place), text),
                Annotation::TextBox(text) => (None, None, text),
            };
            let is_on_amount = line > Some(head.header.line)
                && head.amount_columns().any(|column| Some(head.header.places[column]) == place);
            let source = if line.is_some() { Source::Remark } else { Source::TextBox };
            let located = head.locate(line, place, text);
            // A spreadsheet begins a comment with its author, such as user1.
            let author =
                text.split_once(":\n").filter(|(name, _)| name.starts_with(char::is_alphabetic));
            if is_on_amount && author.map_or(&**text, |(_, body)| body).contains(char::is_numeric) {
                self.doubt(Concern::Remark, located);
            } else if self.examine(head, source, text, located)? {
                let text = shortened(text);
                self.show(match line {
                    Some(line) => Note::Remark { line, text },
                    None => Note::TextBox(text),
                });
            }
        }
        Ok(())
    }

    /// Records a doubt, unless it repeats an earlier doubt.
    pub(crate) fn doubt(&mut self, concern: Concern, place: Place) {
        let is_repeated = |known: &Doubt| {
            let is_same_text = known.place.found == place.found;
            (known.concern, &known.place.heading) == (concern, &place.heading)
                && match concern {
                    Concern::Unit | Concern::Period => is_same_text,
                    _ => is_same_text && known.place.line == place.line,
                }
        };
        if self.doubts.iter().any(is_repeated) {
            return;
        }
        // Many doubts of one kind must not hide a doubt of another kind.
        if self.doubts.iter().filter(|known| known.concern == concern).count() < REPORT_LIMIT {
            self.doubts.push(Doubt { concern, place });
        } else {
            self.omitted += 1;
        }
    }

    /// Adds another value to the doubt about the column whose first value is at `first`.
    fn quote_further(&mut self, first: &Place, value: &str) {
        let is_it = |doubt: &&mut Doubt| {
            (doubt.concern, doubt.place.line, &doubt.place.heading)
                == (Concern::Column, first.line, &first.heading)
        };
        let doubt = self.doubts.iter_mut().find(is_it);
        if let Some(found) = doubt.and_then(|doubt| doubt.place.found.as_mut()) {
            found.extend([" | ", &shortened(value)]);
        }
    }

    /// Records a note about a text that was not read.
    pub(crate) fn show(&mut self, note: Note) {
        if self.notes.len() < REPORT_LIMIT {
            self.notes.push(note);
        } else {
            self.omitted += 1;
        }
    }

    /// Returns the notes, or refuses the file if it has doubts that the user has not confirmed.
    pub(crate) fn finish(mut self) -> Result<Vec<Note>, Fault> {
        if let Some(first) = self.doubts.first().filter(|_| !self.is_confirmed) {
            let place = Box::new(first.place.clone());
            return Err(Fault { problem: Problem::Unconfirmed(self.doubts), place });
        }
        self.notes.extend(self.doubts.into_iter().map(Note::Confirmed));
        self.notes.extend((self.omitted > 0).then_some(Note::Omitted { count: self.omitted }));
        Ok(self.notes)
    }
}
