//! The state of the topic `parameters`, and the records that store it.

use std::collections::BTreeSet;

use super::Parameters;
use crate::base::encoding::codec::{Problem, Reader, Writer};
use crate::base::encoding::stored::Stored;
use crate::base::types::Date;
use crate::claims::{ClaimCheck, Claimant};
use crate::store::{single_value, tables};

tables! {
    pub(super) ParametersTables in parameters;

    Holidays() in holidays: BTreeSet<Date>, unless default;
    /// A dated value of a parameter.
    Parameter(number: u64) in rows: Parameters;
}

impl Claimant for ParametersTables {
    const CLAIMS: &[ClaimCheck] = &[];
}

single_value!(record::Holidays: BTreeSet<Date>);

/// The encoding of the set of holidays.
impl Stored for BTreeSet<Date> {
    fn write(&self, writer: &mut Writer) {
        writer.count(self.len());
        self.iter().for_each(|date| writer.date(*date));
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Problem> {
        Ok(reader.list(Reader::date)?.into_iter().collect())
    }
}
