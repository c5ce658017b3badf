//! `bank layout`: writes out a built-in layout of bank statements.

use std::path::PathBuf;

use anyhow::Result;
use clap::Args;
use clap::builder::PossibleValuesParser;
use registry_bank_statements::layout;
use registry_presentation::output::{Page, Record};
use registry_support::output_file;

#[derive(Debug, Args)]
pub struct WriteLayout {
    /// The built-in layout to start from.
    #[arg(value_parser = PossibleValuesParser::new(layout::names()))]
    name: String,
    /// New layout file to write, such as our-bank.toml.
    #[arg(long)]
    out: PathBuf,
}

impl WriteLayout {
    pub(crate) fn run(&self) -> Result<Page> {
        let text = layout::text(&self.name).expect("the parser accepts only built-in names");
        output_file::create_new(&self.out, text.as_bytes(), output_file::Audience::Owner)?;
        Ok(Page::default().one(Record::default().with("file", self.out.display().to_string())))
    }
}
