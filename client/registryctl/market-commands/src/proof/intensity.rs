//! Describes the proof certificates of emission intensity and of reduction measures.
//! `client/browser/verifier/intensity.js` shows the same facts.

use registry_audit::{ClassIntensity, EventKind as What, Figure, InstallationClass, Intensity};
use registry_client::proto;
use registry_presentation::language::titled;
use registry_presentation::output::Record;

use super::claim::{Claim, Wording, holder};
use crate::pledge::products_view::{INTENSITY_NOTICE, MEASURE_NOTICE};

const HEAT_NOTICE: &str = "For generating units, supplied heat counts as output, converted to MWh \
    by the ratio of the benchmarks for heat and for power.";
const CORRECTIONS_NOTICE: &str = "This certificate does not prove that the emissions were measured \
    correctly, and does not reflect later corrections.";

pub(super) const VERIFIED_INTENSITY: Wording = Wording {
    title: "Certificate of verified emission intensity",
    limits: &[
        "This certificate proves that the figures on record at the time shown give these \
         intensities. A negative percentage means that the period's intensity is lower.",
        INTENSITY_NOTICE,
        "Missing and flagged months are counted for each installation. A missing month is not \
         declared, and is left out. A flagged month looks implausible, and is included.",
        HEAT_NOTICE,
        CORRECTIONS_NOTICE,
    ],
};

pub(super) const DECLARED_INTENSITY: Wording = Wording {
    title: "Certificate of emission intensity, with figures that are NOT verified",
    ..VERIFIED_INTENSITY
};

pub(super) const MEASURE: Wording = Wording {
    title: "Certificate of the change in intensity since a reduction measure",
    limits: &[
        "This certificate proves that the installation's verified figures give these intensities, \
         in tonnes per MWh or per tonne of product. A negative percentage means that the \
         intensity has fallen.",
        MEASURE_NOTICE,
        "The description, the start date and the patent number are the firm's own statements. The \
         registry has not checked them.",
        HEAT_NOTICE,
        CORRECTIONS_NOTICE,
    ],
};

/// Returns the claim of an intensity certificate, or `None` for any other event.
pub(super) fn of_intensity(what: &What) -> Option<Claim> {
    let What::IntensityCertified { account, uscc, name, period, classes } = what else {
        return None;
    };
    let record = holder(*account, uscc, name)
        .with("year", period.year)
        .with("first_month", period.first_month)
        .with("last_month", period.last_month)
        .with("base_year", period.base_year);
    let in_period = classes.iter().map(|it| {
        let against = it.benchmark.map(|benchmark| percent(it.period.value, benchmark));
        line(it.class, it.period)
            .with("benchmark", it.benchmark.map(decimal).unwrap_or_default())
            .with("against_benchmark_percent", against.unwrap_or_default())
    });
    let in_base_year = classes.iter().filter_map(|it| {
        let base = it.base_year?;
        Some(line(it.class, base).with("change_percent", percent(it.period.value, base.value)))
    });
    let is_verified =
        |it: &ClassIntensity| it.period.verified && it.base_year.is_none_or(|base| base.verified);
    let wording =
        if classes.iter().all(is_verified) { VERIFIED_INTENSITY } else { DECLARED_INTENSITY };
    let lists = vec![
        (titled("intensity_in_period"), in_period.collect()),
        (titled("intensity_in_base_year"), in_base_year.collect()),
    ];
    Some(wording.claim(record, lists))
}

/// Returns the claim of a measure's certificate, or `None` for any other event.
pub(super) fn of_measure(what: &What) -> Option<Claim> {
    let What::MeasureCertified {
        account,
        uscc,
        name,
        measure_id,
        measure,
        year,
        base_intensity,
        intensity,
    } = what
    else {
        return None;
    };
    let record = holder(*account, uscc, name)
        .with("measure_id", *measure_id)
        .with("installation", measure.installation.as_str())
        .with("description", measure.description.as_str())
        .with("patent", measure.patent.as_str())
        .with("start_date", measure.start.to_string())
        .with("base_year", measure.base_year)
        .with("base_intensity", decimal(*base_intensity))
        .with("year", *year)
        .with("intensity", decimal(*intensity))
        .with("change_percent", percent(*intensity, *base_intensity));
    Some(MEASURE.claim(record, Vec::new()))
}

fn line(class: InstallationClass, intensity: Intensity) -> Record {
    use proto::InstallationClass as Named;
    let (named, unit) = match class {
        InstallationClass::CoalLarge => (Named::CoalLarge, "tCO2e/MWh"),
        InstallationClass::CoalSmall => (Named::CoalSmall, "tCO2e/MWh"),
        InstallationClass::CoalUnconventional => (Named::CoalUnconventional, "tCO2e/MWh"),
        InstallationClass::Gas => (Named::Gas, "tCO2e/MWh"),
        InstallationClass::Clinker => (Named::Clinker, "tCO2e/t"),
        InstallationClass::Steelworks => (Named::Steelworks, "tCO2e/t"),
        InstallationClass::Sintering => (Named::Sintering, "tCO2e/t"),
        InstallationClass::Ironmaking => (Named::Ironmaking, "tCO2e/t"),
        InstallationClass::Potline => (Named::Potline, "tCO2e/t"),
    };
    let (basis, words) = match intensity.verified {
        true => ("VERIFIED", "verified figures"),
        false => ("DECLARED", "declared, not verified"),
    };
    Record::default()
        .with_state("class", named.as_str_name(), "INSTALLATION_CLASS_")
        .with("intensity", decimal(intensity.value))
        .with("unit", unit)
        .with_words("basis", basis, words.to_owned())
        .with("missing_months", intensity.missing_months)
        .with("flagged_months", intensity.flagged_months)
}

/// Formats a figure with four decimals, as benchmarks are published, or with more if it has more.
fn decimal(figure: Figure) -> String {
    let text = figure.to_string();
    let (whole, decimals) = text.split_once('.').unwrap_or((&text, ""));
    format!("{whole}.{decimals:0<4}")
}

/// Returns by how many per cent `value` is above `base`, rounded half away from zero to two
/// decimals. The text is empty unless `base` is positive.
fn percent(value: Figure, base: Figure) -> String {
    let (value, base) = (i128::from(value.millionths), i128::from(base.millionths));
    if base <= 0 {
        return String::new();
    }
    let hundredths = ((value - base).abs() * 20_000 + base) / (2 * base);
    let sign = if value < base && hundredths > 0 { "-" } else { "" };
    format!("{sign}{}.{:02}", hundredths / 100, hundredths % 100)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_rounded_half_away_from_zero_and_needs_a_base() {
        let cases = [
            (800_000, 826_100, "-3.16"),
            (826_100, 790_200, "4.54"),
            (1_999_900, 2_000_000, "-0.01"),
            (2_000_100, 2_000_000, "0.01"),
            (2_999_900, 3_000_000, "0.00"),
            (0, 500_000, "-100.00"),
            (500_000, 0, ""),
        ];
        for (value, base, expected) in cases {
            let [value, base] = [value, base].map(|millionths| Figure { millionths });
            assert_eq!(percent(value, base), expected, "{value} against {base}");
        }
    }
}
