//! Computes what one line of the detailed file adds to its installation's month.

use registry_client::proto::InstallationClass as Class;
use registry_tables::Fault;
use registry_wording::text;
use rust_decimal::Decimal;

use super::Factors;
use super::entry::Entry;
use super::formulas::{anode_effects, anodes, by_factor, combustion};
use super::items::{ITEMS, Product, Role, is_steel, usually_leaves};
use super::measured::{EMISSION_FACTOR, Values, number, unusable};

/// The largest decimal that the registry accepts.
pub(super) const LARGEST_FIGURE: u64 = 9_999_999_999;

/// A line whose item, amount and unit are valid.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) role: Role,
    /// The amount in the unit of the formulas.
    pub(super) amount: Decimal,
    /// Whether the item leaves a steelworks or its process, so that its carbon is subtracted.
    pub(super) leaves: bool,
    /// The emissions by the formulas. They are negative for carbon that is subtracted.
    pub(super) tonnes: Decimal,
}

impl Line {
    pub(super) fn read(row: &Entry, class: Class, factors: &Factors) -> Result<Self, Fault> {
        let item = row.text("item").trim();
        let role =
            Role::of(item, class, factors).ok_or_else(|| unknown_item(row, class, factors))?;
        let (amount, leaves) = (amount(row, &role)?, leaves(row, class, &role)?);
        // A fuel that was not used needs no factors. Forms often show zeros in their place.
        let tonnes = match amount.is_zero() {
            true => Decimal::ZERO,
            false => emissions(&role, amount, &Values { row, factors })?,
        };
        let is_subtracted = leaves || matches!(role, Role::Substitute(_));
        Ok(Self { role, amount, leaves, tonnes: if is_subtracted { -tonnes } else { tonnes } })
    }
}

fn unknown_item(row: &Entry, class: Class, factors: &Factors) -> Fault {
    let accepted = ITEMS.iter().filter(|(name, _)| Role::of(name, class, factors).is_some());
    let is_chinese = !row.heading("item").is_ascii();
    let names = accepted.map(|(name, also)| *also.first().filter(|_| is_chinese).unwrap_or(name));
    let names = names.collect::<Vec<_>>().join(", ");
    unusable(
        row,
        "item",
        "the formula of this installation has no such item",
        text!("write one of the items {names}"),
    )
}

fn amount(row: &Entry, role: &Role) -> Result<Decimal, Fault> {
    let refused =
        || row.refuse("amount", "write a number from 0 to 9,999,999,999, without its unit");
    let is_in_range = |amount: &Decimal| *amount <= LARGEST_FIGURE.into();
    let amount = number(row.text("amount")).filter(is_in_range).ok_or_else(refused)?;
    let dimension = role.dimension();
    let converted = dimension.converted(amount, row.text("unit")).ok_or_else(|| {
        let units = dimension.listed();
        unusable(
            row,
            "unit",
            "this item is not measured in this unit",
            text!("write one of the units {units}"),
        )
    })?;
    Some(converted).filter(is_in_range).ok_or_else(refused)
}

fn leaves(row: &Entry, class: Class, role: &Role) -> Result<bool, Fault> {
    let given = match row.text("direction").trim() {
        "" => None,
        "in" => Some(false),
        "out" => Some(true),
        _ => return Err(row.refuse("direction", "write in or out")),
    };
    if is_steel(class) && matches!(role, Role::Fuel(_) | Role::Material(_)) {
        return given.or_else(|| usually_leaves(row.text("item"))).ok_or_else(|| {
            let remedy = "write in or out in the column direction";
            unusable(row, "item", "this item can enter or leave the installation", remedy)
        });
    }
    let is_product = matches!(role, Role::Output(_) | Role::Heat | Role::Emissions);
    if given.is_some_and(|leaves| leaves != is_product) {
        let why = "the formula of this installation does not count this item in this direction";
        return Err(unusable(row, "direction", why, "correct the direction, or remove the line"));
    }
    Ok(*role == Role::Output(Product::CrudeSteel))
}

fn emissions(role: &Role, amount: Decimal, values: &Values<'_>) -> Result<Decimal, Fault> {
    let potline = |name: &str| values.factor(&format!("potline/{name}"), EMISSION_FACTOR);
    Ok(match role {
        Role::Fuel(fuel) => {
            let (carbon, oxidation) = values.of_fuel(fuel)?;
            combustion(amount, carbon, oxidation)
        }
        Role::Material(name) | Role::Substitute(name) | Role::Output(Product::Clinker(name)) => {
            by_factor(amount, values.emission_factor(name)?)
        }
        Role::Output(Product::CrudeSteel) => {
            by_factor(amount, values.emission_factor("material/crude-steel")?)
        }
        Role::Anodes | Role::Output(Product::Aluminium) => match values.measured_factor()? {
            Some(factor) => by_factor(amount, factor),
            None if *role == Role::Anodes => anodes(
                amount,
                potline("anode-loss")?,
                potline("anode-sulphur")?,
                potline("anode-ash")?,
            ),
            None => {
                let gases = [
                    (potline("cf4")?, potline("cf4-gwp")?),
                    (potline("c2f6")?, potline("c2f6-gwp")?),
                ];
                anode_effects(amount, gases)
            }
        },
        Role::Emissions | Role::Output(_) | Role::Heat | Role::Hours => {
            values.allow_only(&[])?;
            Decimal::ZERO
        }
    })
}
