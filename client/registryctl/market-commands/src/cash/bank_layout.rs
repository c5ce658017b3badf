//! `bank layout`: writes out a built-in layout of bank statements.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use registry_bank_statements::layout;
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_support::errors::Usage;
use registry_support::output_file;

#[derive(Debug, Args)]
pub struct WriteLayout {
    /// The built-in layout to start from: standard, general, abc, boc, bocom, ccb, cib, cmb, icbc or
    /// pingan.
    name: String,
    /// New layout file to write, such as our-bank.toml.
    #[arg(long)]
    out: PathBuf,
}

impl WriteLayout {
    pub(crate) fn run(&self) -> Result<Page> {
        let Some(text) = layout::text(&self.name) else {
            let (name, names) = (&self.name, Vec::from_iter(layout::names()).join(", "));
            bail!(Usage(say!("there is no built-in layout {name:?}; choose one of {names}")));
        };
        output_file::create_new(&self.out, text.as_bytes(), output_file::Audience::Owner)?;
        Ok(Page::default().one(Record::default().with("file", self.out.display().to_string())))
    }
}
