//! `runbook`: prints the operations manual, for machines on which the documentation is not
//! available.

use anyhow::{Result, bail};
use clap::Args;
use registry_presentation::output::{Page, Record};
use registry_presentation::pages::{self, BACKGROUND, RUNBOOKS};
use registry_presentation::say;
use registry_support::errors::Usage;

/// Show the runbook for an alarm or a cluster change; works offline.
#[derive(Debug, Args)]
pub struct Runbook {
    /// Name of a page or of an alert, or the code of an alarm, such as DISK_LOW. Default: list all
    /// pages.
    name: Option<String>,
}

impl Runbook {
    pub(crate) fn run(&self) -> Result<Page> {
        let Some(asked) = &self.name else { return Ok(list()) };
        let Some(page) = pages::Page::find(asked) else {
            bail!(Usage(say!(
                "there is no page or alarm {asked}; `registryctl runbook` lists all pages"
            )));
        };
        let record = Record::default().with("name", page.name).with("title", page.title());
        Ok(Page::default().one(record).verbatim("text", page.text()))
    }
}

/// Lists the runbooks, the most urgent first, followed by the background pages.
fn list() -> Page {
    let line =
        |page: &pages::Page| Record::default().with("name", page.name).with("title", page.title());
    Page::default()
        .many("runbooks", RUNBOOKS.iter().map(line).collect())
        .many("background", BACKGROUND.iter().map(line).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_one_object_for_programs() {
        let told = Runbook { name: Some("DISK_LOW".to_owned()) }.run().expect("a page").json();
        assert_eq!(told["name"], "disk");
        assert!(told["text"].as_str().is_some_and(|text| text.contains("`DISK_LOW`")), "{told}");
    }

    #[test]
    fn every_page_is_in_the_list_with_its_title() {
        let told = list().json();
        assert_eq!(told["runbooks"][0]["name"], "paged");
        assert_eq!(told["runbooks"][0]["title"], "You have been paged");
        assert_eq!(told["background"].as_array().map(Vec::len), Some(BACKGROUND.len()));
    }
}
