//! Parses an instrument argument, given by its name in the API (`CEA-2025`) or by the exchange's
//! published code (`CEA25`).

use std::convert::Infallible;

use registry_market_files::sample::instrument_on_wire;
use registry_support::text::narrow;

/// Converts an instrument code as the exchange publishes it, such as `CEA25`, to its name in the
/// API, `CEA-2025`. Any other text is passed on unchanged for the node to validate.
pub fn on_wire(typed: &str) -> String {
    let code = typed.trim().chars().map(narrow).collect::<String>().to_ascii_uppercase();
    let on_wire = instrument_on_wire(&code);
    if on_wire == code { typed.to_owned() } else { on_wire }
}

/// Parses the value of any option that takes an instrument.
pub fn instrument(typed: &str) -> Result<String, Infallible> {
    Ok(on_wire(typed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_published_code_is_the_instrument_and_anything_else_stays() {
        for (typed, meant) in
            [("CEA", "CEA-2020"), ("cea21", "CEA-2021"), ("ＣＥＡ２５", "CEA-2025")]
        {
            assert_eq!(on_wire(typed), meant);
        }
        for other in ["", "CEA-2019", "CCER", "COMCEA", "CEA2", "CEA-1", "CEA2021"] {
            assert_eq!(on_wire(other), other);
        }
    }
}
