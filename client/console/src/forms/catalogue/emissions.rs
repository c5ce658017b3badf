//! The forms for monthly declarations and factors.

use super::input::{ACCOUNT, YEAR, input};
use super::{Operation, form};

pub(super) const OPERATIONS: &[Operation] = &[
    form("emissions declare", "DeclareEmissions", "Declare monthly emissions")
        .inputs(&[
            ACCOUNT,
            YEAR,
            input("file", "Detailed file").hint("The file stays on this computer. The registry receives only the monthly totals and the file's hash, so keep the file."),
            input("correct", "Correct months that are already declared"),
            input("accept-implausible", "The flagged figures are right"),
        ])
        .effect("The new and corrected months of {year} are recorded permanently under your signature. No obligation changes.")
        .template("emissions"),
    form("emissions set-factor", "Factor", "Set an emission factor or a benchmark")
        .inputs(&[
            input("name", "Name of the factor").hint("The Emissions page lists the names."),
            input("value", "Value of the factor").hint("Write a share as 0.99, not as 99."),
            YEAR.named("year", "First year"),
            input("last-year", "Last year").hint("Leave it empty to set the value for one year."),
            input("source", "Document that states the value"),
        ])
        .effect("The factor {name} becomes {value} from {year} once a second officer approves."),
];
