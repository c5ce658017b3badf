//! A sheet as a person sees it, before it is saved in a container.

/// The number formats: general, with separators, per cent, date, and date with time.
pub(super) const FORMATS: [&str; 5] =
    ["General", "#,##0.00", "0.00%", "yyyy/m/d", "yyyy/m/d h:mm:ss"];

#[derive(Clone, Default)]
pub(super) struct Cell {
    /// The text that a container without typed cells has.
    pub(super) text: String,
    pub(super) number: Option<f64>,
    /// An index into [`FORMATS`].
    pub(super) format: usize,
    pub(super) is_struck: bool,
    pub(super) comment: Option<String>,
    /// The numbers of further rows and columns that the cell is merged with.
    pub(super) span: (usize, usize),
}

impl Cell {
    pub(super) fn text(text: impl Into<String>) -> Self {
        Self { text: text.into(), ..Self::default() }
    }

    pub(super) fn number(text: &str) -> Self {
        Self { number: Some(text.parse().expect("a number")), ..Self::text(text) }
    }
}

#[derive(Default)]
pub(super) struct Sheet {
    pub(super) name: &'static str,
    pub(super) rows: Vec<Vec<Cell>>,
    /// The index of the header's first row.
    pub(super) header: usize,
    /// For each column, its name in the known table and the row of its heading.
    pub(super) columns: Vec<(&'static str, usize)>,
    /// The indexes of the rows that come from the known table.
    pub(super) data: Vec<usize>,
}

impl Sheet {
    /// Returns each cell with its row and column.
    pub(super) fn cells(&self) -> impl Iterator<Item = (usize, usize, &Cell)> {
        self.rows.iter().enumerate().flat_map(|(row, cells)| {
            cells.iter().enumerate().map(move |(column, cell)| (row, column, cell))
        })
    }

    pub(super) fn column(&self, name: &str) -> Option<usize> {
        self.columns.iter().position(|column| column.0 == name)
    }

    /// Returns whether a merged cell hides this position.
    pub(super) fn is_covered(&self, row: usize, column: usize) -> bool {
        self.cells().any(|(top, left, cell)| {
            (top, left) != (row, column)
                && (top..=top + cell.span.0).contains(&row)
                && (left..=left + cell.span.1).contains(&column)
        })
    }

    /// Appends a row that is merged across the table.
    pub(super) fn push_banner(&mut self, text: impl Into<String>) {
        self.rows.push(vec![Cell { span: (0, self.columns.len() - 1), ..Cell::text(text) }]);
    }
}
