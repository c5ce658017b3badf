//! The worked examples of the manual, computed by the client library with the ledger's defaults.

use registry_client::proto::{Installation, InstallationClass as Class};
use registry_market_files::emissions::{Factors, ITEMS, read_months};

use super::default_factors;

/// Returns the tonnes of one month. `|` separates the lines, each of which has an item, an amount, a
/// unit, a direction and the carbon as received.
fn tonnes(year: u32, class: Class, lines: &str) -> Result<String, String> {
    let factors = Factors::new(year, &default_factors(year)).expect("valid defaults");
    let plant = Installation { name: "A".to_owned(), class: class.into(), ..Default::default() };
    let lines: Vec<String> = lines.split('|').map(|line| format!("A,1,{line}\n")).collect();
    let file = format!(
        "installation,month,item,amount,unit,direction,carbon_as_received\n{}",
        lines.concat()
    );
    let months =
        read_months(file.as_bytes(), &[plant], &factors).map_err(|fault| fault.in_full())?;
    Ok(months.rows[0].activity.emissions.clone())
}

#[test]
fn the_worked_examples_have_their_stated_emissions() {
    let cases = [
        (Class::CoalLarge, "coal,100000,t,,0.5500|electricity,240000,MWh,,", "199650"),
        (Class::CoalLarge, "coal,100000,t,,|electricity,240000,MWh,,", "299001.29"),
        (
            Class::Clinker,
            "clinker,1000000,t,,|bituminous,130000,t,,|steel-slag,20000,t,,",
            "815788.8",
        ),
        (Class::Potline, "aluminium,0,t,,|anodes,240000,t,,", "728502.02"),
        (Class::Potline, "aluminium,500000,t,,|anodes,0,t,,", "72405"),
        (Class::Potline, "aluminium,500000,t,,|anodes,240000,t,,", "800907.02"),
        (
            Class::Steelworks,
            "coke,400000,t,,|bituminous,150000,t,,|limestone,100000,t,,|crude-steel,1000000,t,,",
            "1575725.95",
        ),
        // 400,000 × 28.435 × 0.02942 × 44/12 = 1,226,951.29, less 100,000 × 33 × 0.0708 × 44/12.
        (
            Class::Ironmaking,
            "coke,400000,t,,|blast-furnace-gas,100000,10^4Nm3,out,|pig-iron,1000000,t,,",
            "370271.29",
        ),
    ];
    for (class, lines, expected) in cases {
        assert_eq!(tonnes(2025, class, lines).as_deref(), Ok(expected), "{lines}");
    }
}

#[test]
fn from_2026_the_oxidation_of_power_is_demanded() {
    for (fuel, kind) in [("coal,1,t", "coal"), ("diesel,1,t", "oil"), ("natural-gas,1,Nm3", "gas")]
    {
        let lines = format!("{fuel},,|electricity,1,MWh,,");
        assert!(tonnes(2025, Class::CoalSmall, &lines).is_ok(), "{lines}");
        let refusal = tonnes(2026, Class::CoalSmall, &lines).expect_err(&lines);
        assert!(refusal.contains(&format!("oxidation/power/{kind} for 2026")), "{refusal}");
    }
}

#[test]
fn every_default_fuel_and_material_can_be_named_in_chinese() {
    for factor in default_factors(2025) {
        let item = match factor.name.split('/').collect::<Vec<_>>()[..] {
            ["heat-value", _, "unconventional-coal"] => "coal".to_owned(),
            ["clinker", "portland"] => "clinker".to_owned(),
            ["clinker", kind] => format!("{kind}-clinker"),
            ["heat-value", _, item] | ["substitute" | "material", item] => item.to_owned(),
            _ => continue,
        };
        assert!(ITEMS.iter().any(|(name, also)| *name == item && !also[0].is_ascii()), "{item}");
    }
}
