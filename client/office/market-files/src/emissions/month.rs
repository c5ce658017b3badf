//! Adds up the lines of one installation and month.

use std::collections::BTreeMap;

use registry_client::proto::{Activity, Installation, MonthFigures};
use registry_tables::{Fault, Place, Problem};
use registry_wording::text;
use rust_decimal::Decimal;

use super::entry::Entry;
use super::formulas::rounded;
use super::items::{Product, Role};
use super::line::{LARGEST_FIGURE, Line};
use super::measured::{MEASURED, unusable};

/// One installation's month, as computed from the detailed file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComputedMonth {
    /// The installation as it is registered.
    pub installation: Installation,
    /// The month, from 1 to 12.
    pub month: u32,
    /// The tonnes and the output.
    pub activity: Activity,
    /// The month's first line in the file.
    pub line: u64,
}

impl ComputedMonth {
    /// Returns the month as a request has it. `corrects_number` is 0 unless it is a correction.
    #[must_use]
    pub fn figures(&self, corrects_number: u32) -> MonthFigures {
        let (installation, activity) =
            (self.installation.name.clone(), Some(self.activity.clone()));
        MonthFigures { installation, month: self.month, activity, corrects_number }
    }
}

/// The sums of a month's lines so far.
#[derive(Debug, Default)]
pub(super) struct MonthSums {
    /// The line of each item, by the cells that distinguish it from the month's other items.
    lines: BTreeMap<(bool, Vec<String>), u64>,
    by_formulas: Decimal,
    own_tonnes: Option<Decimal>,
    has_inputs: bool,
    output: Option<Decimal>,
    has_unnamed_output: bool,
    has_named_output: bool,
    heat: Decimal,
    hours: Decimal,
    exemption: String,
}

impl MonthSums {
    pub(super) fn add(&mut self, row: &Entry, line: &Line) -> Result<(), Fault> {
        self.check_is_new(row, line)?;
        self.by_formulas += line.tonnes;
        match &line.role {
            Role::Fuel(_) | Role::Material(_) | Role::Substitute(_) | Role::Anodes => {
                self.has_inputs = true
            }
            Role::Emissions => self.own_tonnes = Some(line.amount),
            Role::Heat => self.heat = rounded(line.amount, 2),
            Role::Hours => self.hours = rounded(line.amount, 2),
            Role::Output(product) => {
                let decimals = if *product == Product::Electricity { 3 } else { 2 };
                *self.output.get_or_insert_default() += rounded(line.amount, decimals);
                self.has_unnamed_output |= *product == Product::Unnamed;
                self.has_named_output |= *product != Product::Unnamed;
            }
        }
        if self.has_inputs && self.own_tonnes.is_some() {
            let why = "the month has both its emissions and the fuels or materials that cause them";
            let remedy =
                "remove the line of the emissions, or the lines of the fuels and materials";
            return Err(unusable(row, "item", why, remedy));
        }
        match row.text("exemption") {
            "" => {}
            reason if self.exemption.is_empty() => reason.clone_into(&mut self.exemption),
            reason if reason == self.exemption => {}
            _ => return Err(row.refuse("exemption", "give one reason for all lines of the month")),
        }
        Ok(())
    }

    /// Refuses a repeated item, because a line that was pasted twice would double its emissions.
    fn check_is_new(&mut self, row: &Entry, line: &Line) -> Result<(), Fault> {
        let item = match line.role {
            Role::Output(Product::Electricity | Product::OfProcess) => "output",
            _ => row.text("item").trim(),
        };
        let measured =
            MEASURED.iter().filter(|_| item.starts_with("other-")).map(|it| row.text(it));
        let cells = [item].into_iter().chain(measured).map(str::to_owned).collect();
        self.lines.insert((line.leaves, cells), row.line()).map_or(Ok(()), |first| {
            let why = text!("line {first} has the same installation, month and item");
            Err(unusable(row, "item", why, "give each item once a month, with the month's total"))
        })
    }

    pub(super) fn finish(
        self,
        installation: &Installation,
        month: u32,
    ) -> Result<ComputedMonth, Fault> {
        let (name, line) = (&installation.name, self.lines.values().copied().min());
        let refuse = |why: String, remedy: &str| {
            let problem = Problem::Unusable { why, remedy: remedy.to_owned() };
            Err(Fault { problem, place: Box::new(Place { line, ..Place::default() }) })
        };
        let Some(output) = self.output else {
            let why = text!("month {month} of {name} has no line for its output");
            return refuse(
                why,
                "add the electricity or the product, with 0 if there was no output",
            );
        };
        if self.has_unnamed_output && (self.has_named_output || self.own_tonnes.is_none()) {
            let why =
                text!("the formula for month {month} of {name} needs the name of the product");
            return refuse(why, "write the product, such as clinker, instead of the item output");
        }
        let has_run = !(output.is_zero() && self.heat.is_zero());
        if has_run && !self.has_inputs && self.own_tonnes.is_none() {
            let why = text!("month {month} of {name} has an output, but no fuel or material");
            return refuse(
                why,
                "add the fuels and materials, or the emissions that the plant computed",
            );
        }
        let tonnes = rounded(self.own_tonnes.unwrap_or(self.by_formulas), 2);
        if !(Decimal::ZERO..=LARGEST_FIGURE.into()).contains(&tonnes) {
            let why = text!(
                "the lines of month {month} of {name} add up to the impossible figure of {tonnes} t"
            );
            return refuse(why, "check the amounts, the units and the directions");
        }
        let [emissions, output, heat, running_hours] =
            [tonnes, output, self.heat, self.hours].map(|figure| figure.normalize().to_string());
        let activity =
            Activity { emissions, output, heat, running_hours, exemption: self.exemption };
        Ok(ComputedMonth {
            installation: installation.clone(),
            month,
            activity,
            line: line.unwrap_or_default(),
        })
    }
}
