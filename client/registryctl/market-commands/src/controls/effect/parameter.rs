//! The effects of a parameter change: the value that it replaces, and the entries that override it.

use std::collections::{BTreeMap, BTreeSet};

use registry_client::proto::{
    ListParametersReply, ListParametersRequest, Parameter, ParameterChange, ParameterName,
};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::EffectLookup;
use crate::parameters::view::{meaning, measured, scope};

impl EffectLookup<'_> {
    pub(super) async fn parameter_change(&self, change: &ParameterChange) -> Effects {
        let date = match change.name() {
            // Query the last day of the changed year, because a node returns the closed days
            // (holidays) of the year that contains the queried date.
            ParameterName::ClosedDays => format!("{}-12-31", change.year),
            _ => change.valid_from_date.clone(),
        };
        let request = ListParametersRequest {
            date,
            instrument: change.instrument.clone(),
            year: change.year,
            consistency: self.global.consistency(),
        };
        let now = self.reads.list_parameters(request).await?;
        let mut effects = replaced(change, &now);
        if change.name() == ParameterName::SurrenderDeadline {
            effects.extend(self.late_firms(change.year, &change.value, &now.date).await?);
        }
        Ok(effects)
    }
}

fn replaced(change: &ParameterChange, now: &ListParametersReply) -> Vec<String> {
    let scope_of = |row: &Parameter| scope(&row.instrument, row.year);
    let (what, own_scope) = (meaning(change.name()), scope(&change.instrument, change.year));
    let mut effects = Vec::new();
    if let Some(stands) = now.in_force.iter().find(|row| row.name == change.name) {
        let (before, after) = (&stands.value, &change.value);
        let [before, after] = [before, after].map(|value| measured(change.name(), value));
        effects.push(sentence!("{what} changes from {before} to {after}"));
    }
    let rows = || now.rows.iter().filter(|row| row.name == change.name);
    let begins =
        if change.valid_from_date.is_empty() { &now.date } else { &change.valid_from_date };
    let later = rows().filter(|row| scope_of(row) == own_scope && row.valid_from_date > *begins);
    // If several rows begin on one day, the row that was entered last applies.
    let scheduled: BTreeMap<_, _> = later.map(|row| (&row.valid_from_date, &row.value)).collect();
    if let Some((day, value)) = scheduled.into_iter().find(|(_, value)| **value != change.value) {
        let value = measured(change.name(), value);
        effects.push(sentence!(
            "warning: the value {value} is already scheduled for {day} and will replace this \
             value, unless you also set this value with that date in --from"
        ));
    }
    let apart: BTreeSet<String> = rows().filter_map(scope_of).collect();
    if own_scope.is_none() && !apart.is_empty() {
        let apart = Vec::from_iter(apart).join(", ");
        effects.push(sentence!(
            "this value does not apply to these instruments or years, which have their own \
             values: {apart}"
        ));
    }
    effects
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_for_all_says_what_it_replaces_and_what_goes_before_it() {
        let name = ParameterName::ListedBand.into();
        let row = |instrument: &str, value: &str, from: &str| Parameter {
            name,
            instrument: instrument.to_owned(),
            value: value.to_owned(),
            valid_from_date: from.to_owned(),
            ..Default::default()
        };
        let now = ListParametersReply {
            date: "2026-12-01".to_owned(),
            in_force: vec![row("", "10", "")],
            rows: vec![row("CCER", "20", "2026-01-05"), row("", "5", "2027-01-04")],
            ..Default::default()
        };
        let change = ParameterChange { name, value: "7.5".to_owned(), ..Default::default() };
        let expected = [
            "the price band of listed trades changes from 10% to 7.5%",
            "warning: the value 5% is already scheduled for 2027-01-04 and will replace this \
             value, unless you also set this value with that date in --from",
            "this value does not apply to these instruments or years, which have their own \
             values: CCER",
        ];
        assert_eq!(replaced(&change, &now), expected);
        let mut cancelled = now.clone();
        cancelled.rows.push(row("", "7.5", "2027-01-04"));
        assert_eq!(replaced(&change, &cancelled), [expected[0], expected[2]]);
        let of_one = ParameterChange { instrument: "CCER".to_owned(), ..change };
        assert_eq!(replaced(&of_one, &now).len(), 1);
    }
}
