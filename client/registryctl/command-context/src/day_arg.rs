//! The settlement day that a query is about.

use std::str::FromStr;

use anyhow::Result;
use registry_client::proto::{self, DayState, ListDaysRequest};
use registry_client::{ClientError, RejectedError};
use registry_presentation::say;
use registry_support::date::Day;
use registry_support::errors::{Malformed, Usage};

use crate::global::Global;

/// The settlement day for a query: the latest day or a given date.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DaySelector {
    Latest,
    Named(Day),
}

impl FromStr for DaySelector {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Self, Malformed> {
        match text.trim().to_ascii_lowercase().as_str() {
            "latest" | "最新" => Ok(Self::Latest),
            _ => text.parse().map(Self::Named),
        }
    }
}

impl DaySelector {
    /// Returns the date that the user gave, or else queries the registry for the latest settlement
    /// day.
    pub async fn date(&self, global: &Global) -> Result<String> {
        self.latest_that(global, |_| true).await
    }

    /// Returns the given date, or else the latest settlement day that has been cleared.
    pub async fn cleared(&self, global: &Global) -> Result<String> {
        let has_none = [DayState::Open, DayState::Closed];
        self.latest_that(global, |state| !has_none.contains(&state)).await
    }

    /// Returns the given date, or else the latest settlement day that has been delivered.
    pub async fn delivered(&self, global: &Global) -> Result<String> {
        let is_delivered = |state| matches!(state, DayState::Delivered | DayState::Final);
        self.latest_that(global, is_delivered).await
    }

    async fn latest_that(
        &self,
        global: &Global,
        suits: impl Fn(DayState) -> bool,
    ) -> Result<String> {
        let Self::Named(day) = self else {
            // Fetching the two latest settlement days is enough, because only the latest day can
            // still be in progress.
            let days = last_two(global).await?;
            let suiting = days.iter().find(|day| suits(day.state())).or(days.first());
            return Ok(suiting.map(|day| day.date.clone()).ok_or_else(no_day)?);
        };
        Ok(day.into())
    }
}

/// Rejects a period that ends before it begins. An empty date leaves that end open.
pub fn check_range(from: &Day, to: &Day) -> Result<(), Usage> {
    match !from.is_empty() && !to.is_empty() && from > to {
        true => Err(Usage(say!("--from {from} is later than --to {to}"))),
        false => Ok(()),
    }
}

async fn last_two(global: &Global) -> Result<Vec<proto::Day>> {
    let consistency = global.consistency();
    let request = ListDaysRequest { page_size: 2, consistency, ..Default::default() };
    Ok(global.reads()?.list_days(request).await?.days)
}

/// Builds the same rejection that a node returns for a settlement day that does not exist.
fn no_day() -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "UNKNOWN_DAY".to_owned(),
        field: "date".to_owned(),
        message: "the registry has not opened a settlement day yet".to_owned(),
        code: tonic::Code::NotFound,
        metadata: Default::default(),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_does_not_end_before_it_begins() {
        let rows = [
            ("2021-12-16", "2021-12-15", false),
            ("2021-12-16", "2021-12-16", true),
            ("", "2021-12-16", true),
            ("2021-12-16", "", true),
        ];
        for (from, to, good) in rows {
            let [from, to] = [from, to].map(|day| day.parse::<Day>().expect("a date"));
            assert_eq!(check_range(&from, &to).is_ok(), good, "{from} {to}");
        }
    }

    #[test]
    fn only_what_is_read_has_a_latest_day() {
        assert_eq!("latest".parse(), Ok(DaySelector::Latest));
        assert_eq!(
            "2021/7/21".parse(),
            Ok(DaySelector::Named("2021-07-21".parse().expect("a date")))
        );
        assert!("latest".parse::<Day>().is_err());
    }
}
