//! The effects of setting a factor: the value that it replaces, and the figures that depend on it.

use std::collections::BTreeSet;

use registry_client::proto::{Factor, ListFactorsRequest};
use registry_command_context::proposals::display::Effects;
use registry_presentation::sentence;

use super::EffectLookup;

impl EffectLookup<'_> {
    pub(super) async fn factor(&self, factor: &Factor) -> Effects {
        let Factor { name, value, first_year, last_year, .. } = factor;
        let mut effects = Vec::new();
        for year in BTreeSet::from([*first_year, *last_year]) {
            let request = ListFactorsRequest { year, consistency: self.global.consistency() };
            let factors = self.reads.list_factors(request).await?.factors;
            effects.push(match factors.into_iter().find(|it| it.name == *name) {
                Some(Factor { value: before, source, .. }) => {
                    sentence!(
                        "for {year}, the factor {name} changes from {before} ({source}) to {value}"
                    )
                }
                None => {
                    sentence!("for {year}, the factor {name} has no value yet, and becomes {value}")
                }
            });
        }
        let is_of_plan = ["benchmark/", "heat-benchmark/", "balance", "plan/"]
            .iter()
            .any(|start| name.starts_with(start));
        effects.push(match is_of_plan {
            true => "forecasts and recomputed allocations use the new value immediately, and no allowances move",
            false => "firms compute later declarations with the new value, and recorded declarations stay as they are",
        }.to_owned());
        Ok(effects)
    }
}
