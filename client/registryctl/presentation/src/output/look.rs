//! The terminal's width and colours.

use std::cmp::Ordering;

use console::{Style, Term};

use super::Options;

/// When to use colour. Red marks rising prices, green falling prices, and yellow warnings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Colour {
    /// Use colour on a terminal, unless NO_COLOR is set.
    Auto,
    /// Always use colour, even in files and pipes.
    Always,
    /// Never.
    Never,
}

impl Colour {
    pub fn is_for(self, terminal: &Term) -> bool {
        match self {
            Self::Auto => terminal.features().colors_supported(),
            Self::Always => true,
            Self::Never => false,
        }
    }
}

/// The width to use when neither the terminal nor `COLUMNS` gives one.
const USUAL_WIDTH: usize = 80;

/// The width and colour settings for tables.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// The line width in columns.
    pub room: usize,
    pub(super) coloured: bool,
}

impl Look {
    /// Returns the width and colour settings for standard output.
    pub fn of(options: Options<'_>) -> Self {
        let terminal = Term::stdout();
        let room = match options.wide {
            true => usize::MAX,
            false => width(&terminal),
        };
        Self { room, coloured: options.colour.is_for(&terminal) }
    }

    /// Colours a price by the Chinese convention: red for a rise and green for a fall.
    pub fn price(self, text: &str, trend: Option<Ordering>) -> String {
        match trend {
            Some(Ordering::Greater) => self.styled(text, Style::new().red()),
            Some(Ordering::Less) => self.styled(text, Style::new().green()),
            Some(Ordering::Equal) | None => text.to_owned(),
        }
    }

    /// Highlights a text that needs attention.
    pub fn trouble(self, text: &str) -> String {
        self.styled(text, Style::new().yellow().bold())
    }

    fn styled(self, text: &str, style: Style) -> String {
        match self.coloured {
            true => style.force_styling(true).apply_to(text).to_string(),
            false => text.to_owned(),
        }
    }
}

fn width(terminal: &Term) -> usize {
    let told = || std::env::var("COLUMNS").ok()?.parse().ok();
    let columns = terminal.size_checked().map(|(_, columns)| usize::from(columns));
    columns.or_else(told).filter(|columns| *columns > 0).unwrap_or(USUAL_WIDTH)
}
