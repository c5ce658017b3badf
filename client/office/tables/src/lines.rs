//! Maps a table's rows to line numbers in its file.

/// The line numbers of a table's rows, starting at 1. In a workbook they are the sheet's row
/// numbers. Rows are mostly consecutive, so only the gaps are stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lines {
    /// The index and line number of the first row of each consecutive run.
    runs: Vec<(usize, u64)>,
    count: usize,
}

impl Lines {
    pub(crate) fn push(&mut self, line: u64) {
        if self.of(self.count) != Some(line) {
            self.runs.push((self.count, line));
        }
        self.count += 1;
    }

    /// Returns the line number of a row, given its index from 0. Indexes past the last row are
    /// extrapolated.
    #[must_use]
    pub fn of(&self, row: usize) -> Option<u64> {
        let run = self.runs.partition_point(|(first, _)| *first <= row).checked_sub(1)?;
        let (first, line) = self.runs.get(run)?;
        Some(line + (row - first) as u64)
    }
}

impl FromIterator<u64> for Lines {
    fn from_iter<I: IntoIterator<Item = u64>>(of_rows: I) -> Self {
        let mut lines = Self::default();
        of_rows.into_iter().for_each(|line| lines.push(line));
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_between_rows_are_remembered() {
        let stand = [2, 3, 4, 7, 8, 20];
        let mut lines = Lines::default();
        assert_eq!(lines.of(0), None);
        for line in stand {
            lines.push(line);
        }
        let found: Vec<u64> = (0..stand.len()).filter_map(|row| lines.of(row)).collect();
        assert_eq!(found, stand);
        assert_eq!(lines.runs.len(), 3);
    }
}
