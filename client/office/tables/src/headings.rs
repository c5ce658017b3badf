//! Matches the headings of a header, which may have two rows, with a table's columns.

use std::rc::Rc;

use crate::characters::key;
use crate::column::Holds;
use crate::header::Search;
use crate::scales::{Scale, Scales};
use crate::totals;
use crate::units::{self, Unit};
use crate::write::INFORMATION_ENDINGS;

/// The columns that a row of headings names.
pub(crate) struct Matches {
    /// For each column, the index of its heading.
    pub(crate) places: Vec<Option<usize>>,
    pub(crate) scales: Scales,
    /// The indexes of two headings that name the same column.
    pub(crate) twice: Option<(usize, usize)>,
    /// The index of the first heading whose unit cannot be converted.
    pub(crate) other_unit: Option<usize>,
}

impl Search {
    pub(crate) fn match_headings(&self, headings: &[String]) -> Matches {
        let (places, scales) = (vec![None; self.columns.len()], Scales::new(self.columns.len()));
        let mut found = Matches { places, scales, twice: None, other_unit: None };
        let mut unknown = Vec::new();
        let is_read = |heading: &str| !heading.is_empty() && !is_for_information(heading);
        for (place, heading) in headings.iter().enumerate().filter(|(_, name)| is_read(name)) {
            match self.name(heading) {
                Some(name) => found.add(name.column, place, name.has_unit.then(Rc::default)),
                None => unknown.push((place, heading)),
            }
        }
        // A column under its exact name takes precedence over a copy in another unit.
        let exact = found.places.clone();
        for (place, heading) in unknown {
            let Some((column, unit)) = self.split(heading) else { continue };
            if exact[column].is_none() {
                let scale = Scale::parse(unit, &self.columns[column].holds);
                let scale = scale.filter(|scale| scale.shift == 0 || self.dialect.is_none());
                if scale.is_none() && !unit.is_empty() {
                    found.other_unit.get_or_insert(place);
                }
                found.add(column, place, scale);
            }
        }
        found
    }

    /// Splits a heading such as 2025年度核定配额（万吨） into its column of amounts and its unit.
    pub(crate) fn split<'h>(&self, heading: &'h str) -> Option<(usize, &'h str)> {
        let dated = self.options.year.and_then(|year| heading.strip_prefix(&year.to_string()));
        let heading = dated.map_or(heading, |rest| rest.trim_start_matches(['年', '度', ' ']));
        let whole = key(heading);
        self.names.iter().find(|name| whole.starts_with(&name.key))?;
        heading.char_indices().map(|(at, c)| heading.split_at(at + c.len_utf8())).find_map(
            |(name, unit)| {
                let column = self.name(name)?.column;
                let holds = &self.columns[column].holds;
                // A figure can be in any unit, such as (Btu/lb).
                let is_figure = matches!(holds, Holds::Figure(_))
                    && unit.trim_start().starts_with(['(', '（', '/']);
                let is_scaled = key(unit).starts_with(['百', '千', '万', '亿']);
                let is_unit = unit.is_empty() || is_figure || is_scaled || units::is_any(unit);
                (holds.is_amount() && is_unit).then_some((column, unit))
            },
        )
    }

    /// Joins two rows of headings. Returns each column's heading, and the heading of its group.
    pub(crate) fn stack(&self, upper: &[String], lower: &[String]) -> (Vec<String>, Vec<String>) {
        let mut group = "";
        let joined = (0..upper.len().max(lower.len())).map(|place| {
            let [above, own] =
                [upper, lower].map(|row| row.get(place).map_or("", |cell| cell.trim()));
            if own.is_empty() || own == above {
                group = "";
                return (above.to_owned(), String::new());
            }
            if !above.is_empty() {
                group = above;
            }
            (self.join(group, own), group.to_owned())
        });
        joined.unzip()
    }

    fn join(&self, group: &str, own: &str) -> String {
        let ((group_name, group_unit), (name, own_unit)) = (split_unit(group), split_unit(own));
        let unit = if own_unit.is_empty() { group_unit } else { own_unit };
        match self.column(name) {
            None if totals::is_word(name) => format!("{group_name}{unit}"),
            Some(column) if column.holds.is_amount() => format!("{name}{unit}"),
            Some(_) => own.to_owned(),
            None if self.column(&format!("{name}{group_name}")).is_some() => {
                format!("{name}{group_name}{unit}")
            }
            None if Unit::parse(own).is_some() => format!("{group} {own}"),
            None if self.column(group_name).is_some() => format!("{name} {group_name}{unit}"),
            None => format!("{group_name} {name}{unit}").trim().to_owned(),
        }
    }
}

impl Matches {
    fn add(&mut self, column: usize, place: usize, scale: Option<Rc<Scale>>) {
        match self.places[column] {
            Some(first) => self.twice = Some((first, place)),
            None => (self.places[column], self.scales.own[column]) = (Some(place), scale),
        }
    }
}

/// Splits a heading before its unit, which may be empty.
pub(crate) fn split_unit(heading: &str) -> (&str, &str) {
    heading.split_at(heading.find(['(', '（', '/', '万', '亿']).unwrap_or(heading.len()))
}

/// Returns whether a heading or a sheet's name ends with one of [`INFORMATION_ENDINGS`].
pub(crate) fn is_for_information(name: &str) -> bool {
    let name = units::folded(name);
    INFORMATION_ENDINGS.iter().any(|ending| name.ends_with(units::folded(ending).trim_start()))
}
