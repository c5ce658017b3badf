//! The rows of a compliance file in the order and the parts in which they are uploaded.

use prost::Message as _;
use registry_client::proto::{FileRow, FirmRow};
use registry_support::text::narrow;
use sha2::{Digest as _, Sha256};

const PART_ROWS_LIMIT: usize = 200;
const PART_INSTALLATIONS_LIMIT: usize = 1_000;

/// The rows of a file, in ascending order of credit code and surrender application.
#[derive(Debug)]
pub(crate) struct Content {
    pub(crate) rows: Vec<FirmRow>,
    /// For each row, the firm's name as the file states it. It may be empty.
    pub(super) names: Vec<String>,
}

impl Content {
    /// Sorts rows, each of which comes with the firm's name.
    pub(super) fn new(rows: impl IntoIterator<Item = (FirmRow, String)>) -> Self {
        let mut rows: Vec<_> = rows.into_iter().collect();
        rows.sort_by(|(a, _), (b, _)| (&a.uscc, a.surrender_id).cmp(&(&b.uscc, b.surrender_id)));
        for (row, _) in &mut rows {
            row.installations.sort_by(|a, b| a.name.cmp(&b.name));
            row.verified.sort_by(|a, b| a.installation.cmp(&b.installation));
        }
        let (rows, names) = rows.into_iter().unzip();
        Self { rows, names }
    }

    /// Hashes the rows without their line numbers. A file that is sorted differently, or saved in
    /// another format, is therefore recognised as the same file.
    pub(super) fn sha256(&self) -> [u8; 32] {
        let encoded = self.rows.iter().map(|row| essence(row).encode_length_delimited_to_vec());
        encoded.fold(Sha256::new(), Sha256::chain_update).finalize().into()
    }

    /// Returns whether the registry has exactly these rows. It cannot check the hash in the header,
    /// so anyone who may upload for the province could have stored other rows under that hash.
    pub(super) fn is_stored_as(&self, stored: &[FileRow]) -> bool {
        let stored = stored.iter().map(|it| it.row.as_ref().map(essence));
        stored.eq(self.rows.iter().map(|row| Some(essence(row))))
    }

    /// Divides the rows after the first `uploaded` rows into parts.
    pub(super) fn parts_after(&self, uploaded: usize) -> impl Iterator<Item = &[FirmRow]> {
        let mut rest = self.rows.get(uploaded..).unwrap_or_default();
        std::iter::from_fn(move || {
            let mut installations = 0;
            let fitting = rest.iter().take(PART_ROWS_LIMIT).take_while(|row| {
                installations += row.installations.len() + row.verified.len();
                installations <= PART_INSTALLATIONS_LIMIT
            });
            let (part, later) = rest.split_at(fitting.count());
            rest = later;
            Some(part).filter(|part| !part.is_empty())
        })
    }
}

/// Returns a row without its line number, and with one spelling for each decimal.
fn essence(row: &FirmRow) -> FirmRow {
    let mut row = FirmRow { line: 0, ..row.clone() };
    let capacities = row.installations.iter_mut().map(|it| &mut it.capacity);
    let activities = row.verified.iter_mut().filter_map(|it| it.activity.as_mut());
    let figures = activities
        .flat_map(|it| [&mut it.emissions, &mut it.output, &mut it.heat, &mut it.running_hours]);
    for figure in capacities.chain(figures) {
        let (whole, decimals) = figure.split_once('.').unwrap_or((figure, ""));
        *figure = format!("{}.{}", whole.trim_start_matches('0'), decimals.trim_end_matches('0'));
    }
    row
}

/// Returns a name without the differences of spaces, width and case.
pub(super) fn comparable(name: &str) -> String {
    let letters = name.chars().map(narrow).filter(|letter| !letter.is_whitespace());
    letters.map(|letter| letter.to_ascii_lowercase()).collect()
}

#[cfg(test)]
mod tests {
    use registry_client::proto::Installation;

    use super::*;

    fn firms(count: usize, installations: usize) -> Content {
        let installation = Installation { capacity: "600".to_owned(), ..Default::default() };
        Content::new((0..count).map(|number| {
            let (uscc, installations) =
                (format!("{number:018}"), vec![installation.clone(); installations]);
            (FirmRow { uscc, installations, ..Default::default() }, String::new())
        }))
    }

    #[test]
    fn a_part_respects_the_limits_of_rows_and_of_installations() {
        let sizes = |content: Content, uploaded| -> Vec<usize> {
            content.parts_after(uploaded).map(<[_]>::len).collect()
        };
        assert_eq!(sizes(firms(450, 1), 0), [200, 200, 50]);
        assert_eq!(sizes(firms(450, 1), 400), [50]);
        assert_eq!(sizes(firms(25, 100), 0), [10, 10, 5]);
        assert_eq!(sizes(firms(3, 0), 3), [0; 0]);
    }

    #[test]
    fn stored_rows_may_differ_only_in_line_numbers_and_the_spelling_of_decimals() {
        let content = firms(2, 1);
        let stored = |capacity: &str| -> Vec<FileRow> {
            let mut rows = content.rows.clone();
            (rows[1].line, rows[1].installations[0].capacity) = (9, capacity.to_owned());
            rows.into_iter().map(|row| FileRow { row: Some(row), ..Default::default() }).collect()
        };
        assert!(content.is_stored_as(&stored("600.000000")));
        assert!(!content.is_stored_as(&stored("60")));
        assert!(!content.is_stored_as(&stored("600")[..1]));
    }
}
