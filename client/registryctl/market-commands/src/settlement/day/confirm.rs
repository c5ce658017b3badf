//! `day confirm`: the exchange confirms or disputes a clearing.
//!
//! A dispute stops the day for all participants, and must not be caused by a wrong file. The file
//! is therefore compared with the day's trades before anything is sent. Refusing to send costs
//! little: the exchange repeats one command. A mistaken dispute can delay settlement for the whole
//! evening.

use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use registry_client::formats::ClearingHasher;
use registry_client::proto::{
    ConfirmClearingRequest, Consistency, Day, DayState, GetDayRequest, Trade,
};
use registry_client::{ClientError, ReadClient, hex, unhex};
use registry_command_context::global::Global;
use registry_command_context::{exit, files};
use registry_presentation::output::Page;
use registry_presentation::say;
use registry_support::date;
use registry_support::errors::{Alarm, Usage};
use registry_support::table_file::Rows;

use super::compare::{Differences, Part};
use super::dates::of_another_day;
use super::sums::Sums;
use super::{look, view};
use crate::row::place_of_trade;

#[derive(Debug, Args)]
pub struct Confirm {
    /// Settlement day, YYYY-MM-DD.
    #[arg(long)]
    date: date::Day,
    /// File of all the day's trades, CSV or xlsx, including trades that were sent with `day
    /// settle`. The command computes the clearing from this file and sends its hash. If the file's
    /// trades differ from the registry's, nothing is sent.
    #[arg(long, conflicts_with = "sha256", required_unless_present = "sha256")]
    trades: Option<PathBuf>,
    /// Hash of the clearing that the exchange computed from its own books, 64 hexadecimal digits.
    /// Use it instead of --trades. If it differs from the registry's hash, nothing is sent without
    /// --dispute.
    #[arg(long)]
    sha256: Option<String>,
    /// Dispute the clearing, because your books are right and the registry's trades are wrong. The
    /// day becomes DISPUTED, so that its trades can be corrected.
    #[arg(long)]
    dispute: bool,
}

/// The trades in the exchange's own books, read from a file.
struct Books(Rows<Trade>);

/// The result of comparing the file with the registry's trades before the confirmation is sent.
enum PreSendDecision {
    /// Send the confirmation. `same_trades` says whether the file's trades are known to match the
    /// registry's.
    Send { same_trades: bool },
    /// Do not send the confirmation. The output page explains why.
    Refuse(Box<Page>),
}

impl Confirm {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (clearing_sha256, books) = match (&self.trades, &self.sha256) {
            (_, Some(digits)) => (from_hex(digits)?, None),
            (Some(path), None) => {
                let books = Books(files::wire_trade_table(path, &self.date)?);
                (books.clearing_sha256(&self.date)?, Some(books))
            }
            (None, None) => bail!(Usage("give --trades or --sha256".to_owned())),
        };
        let cleared = self.cleared(&global.reads()?).await;
        let decision = self.look(global, books.as_ref(), cleared.as_ref(), &clearing_sha256);
        let same_trades = match decision.await? {
            PreSendDecision::Send { same_trades } => same_trades,
            PreSendDecision::Refuse(page) => return Ok(*page),
        };
        let request = ConfirmClearingRequest {
            request_id: global.write_id(),
            date: self.date.to_string(),
            clearing_sha256: clearing_sha256.clone().into(),
        };
        let reply = global.exchange()?.confirm_clearing(request).await?;
        let page = view::day_page(&reply);
        if reply.day.as_ref().map(Day::state) != Some(DayState::Disputed) {
            return Ok(page);
        }
        // A disputed day's summary has no clearing hash, so use the hash that was read before sending.
        let registry_sha256 = match cleared {
            Ok(Some(day)) => hex(&day.clearing_sha256),
            _ => "(no longer stored)".to_owned(),
        };
        let own_sha256 = hex(&clearing_sha256);
        Ok(page.with_alarm(disputed(&self.date, &own_sha256, &registry_sha256, same_trades)))
    }

    /// Returns the day if it is cleared and awaits confirmation.
    async fn cleared(&self, reads: &ReadClient) -> Result<Option<Day>, ClientError> {
        let consistency = Consistency::Linearizable.into();
        let request = GetDayRequest { date: self.date.to_string(), consistency };
        let day = reads.get_day(request).await?.day;
        Ok(day.filter(|day| day.state() == DayState::Cleared))
    }

    /// Compares the file or the hash with the cleared day, and decides whether to send the confirmation.
    async fn look(
        &self,
        global: &Global,
        books: Option<&Books>,
        cleared: Result<&Option<Day>, &ClientError>,
        own_sha256: &[u8],
    ) -> Result<PreSendDecision> {
        let day = match cleared {
            Ok(Some(day)) => day,
            // Send anyway: a day that is not cleared cannot be disputed, and a repeated request
            // must get its stored response.
            Ok(None) | Err(ClientError::Rejected(_) | ClientError::Denied { .. }) => {
                return Ok(PreSendDecision::Send { same_trades: false });
            }
            Err(error) => return Err(error.clone().into()),
        };
        match (day.clearing_sha256 == own_sha256, self.dispute) {
            (true, false) => return Ok(PreSendDecision::Send { same_trades: true }),
            (true, true) => bail!(Usage(
                "nothing was sent: your books agree with the registry's clearing, so there is \
                 nothing to dispute; confirm it without --dispute"
                    .to_owned()
            )),
            (false, _) => {}
        }
        let Some(books) = books else {
            return Ok(match self.dispute {
                true => PreSendDecision::Send { same_trades: false },
                false => refused(day, other_hash(day, own_sha256)),
            });
        };
        if let Some((row, moment)) = of_another_day(&books.0.rows, &self.date) {
            let place = place_of_trade(&books.0, row).unwrap_or_default();
            return Ok(refused(day, another_day(&self.date, &place, &moment)));
        }
        let (found, registry) =
            look::compare(global, &self.date, &books.0.rows, Part::Cleared).await?;
        if found.count == 0 || self.dispute {
            return Ok(PreSendDecision::Send { same_trades: found.count == 0 });
        }
        Ok(PreSendDecision::Refuse(Box::new(books.differ(day, &found, &registry))))
    }
}

impl Books {
    fn clearing_sha256(&self, date: &str) -> Result<Vec<u8>> {
        let mut hasher = ClearingHasher::new(date)?;
        for trade in &self.0.rows {
            hasher.add(trade)?;
        }
        Ok(hasher.finish().to_vec())
    }

    /// Builds the output that lists the differences between the file and the registry's trades,
    /// when the confirmation is not sent.
    fn differ(&self, cleared: &Day, found: &Differences, registry: &Sums) -> Page {
        let own = Sums::of(&self.0.rows);
        let page = Page::default()
            .with_headline(NOTHING_SENT.to_owned())
            .one(view::day(cleared).with("file_trade_count", own.trades))
            .many("differences", found.first.iter().map(|of| of.line(&self.0)).collect());
        own.beside(registry, page).with_alarm(other_trades(&cleared.date, &self.0, found))
    }
}

const NOTHING_SENT: &str = "nothing was sent, and the day's clearing is still unconfirmed";

fn refused(cleared: &Day, alarm: Alarm) -> PreSendDecision {
    let page = Page::default().with_headline(NOTHING_SENT.to_owned()).one(view::day(cleared));
    PreSendDecision::Refuse(Box::new(page.with_alarm(alarm)))
}

fn another_day(date: &str, place: &str, moment: &str) -> Alarm {
    Alarm {
        text: say!(
            "nothing was sent: the file contains a trade that was not made on {date}. {place}: \
             traded at {moment}"
        ),
        exit_code: exit::OTHER,
        hint: "give this day's file, or set --date to the date of the file".to_owned(),
    }
}

fn other_hash(cleared: &Day, own_sha256: &[u8]) -> Alarm {
    let (own, registry) = (hex(own_sha256), hex(&cleared.clearing_sha256));
    Alarm {
        text: say!("nothing was sent: your hash is {own}, but the registry's is {registry}"),
        exit_code: exit::OTHER,
        hint:
            "check the hash for a typing error. If it is right, find the trades that differ with \
               `day compare`, and then repeat this command with --dispute"
                .to_owned(),
    }
}

fn other_trades(date: &str, file: &Rows<Trade>, found: &Differences) -> Alarm {
    let name = &file.file;
    let first = found.first.first().map(|first| first.with_place(file)).unwrap_or_default();
    let count = found.count;
    let hint = match found.lacks_settled_at_once {
        true => {
            "add the trades that were settled immediately: the file for `day confirm` includes \
             them, unlike the file for `day manifest`"
        }
        false => {
            "if you gave the wrong file, repeat the command with the right file. If the file is \
             right and the registry's trades are wrong, repeat the command with --dispute: \
             settlement of the day then stops, and you can correct the trades with `day amend` \
             and `day submit --only-missing`"
        }
    };
    Alarm {
        text: say!(
            "nothing was sent: {name} does not match the trades of day {date}. Differences: \
             {count}. The first: {first}"
        ),
        exit_code: exit::OTHER,
        hint: hint.to_owned(),
    }
}

fn disputed(date: &str, own_sha256: &str, registry_sha256: &str, same_trades: bool) -> Alarm {
    let hint = match same_trades {
        true => say!(
            "the file's trades match the registry's, but the clearing results differ: before \
             amending anything, have the operators compare the versions of `registryctl` and \
             the nodes. To resume the day, send the manifest again: `day manifest --date {date}`"
        ),
        false => say!(
            "list the trades that differ with `day compare`. Replace or void wrong trades with \
             `day amend`, and add omitted trades with `day submit --only-missing`. Then send the \
             manifest again, even if nothing has changed: `day manifest --date {date} \
             --any-order`. The day must then be cleared and confirmed again. The file for `day \
             confirm` includes the trades that were settled immediately, unlike the file for `day \
             manifest`"
        ),
    };
    Alarm {
        text: say!(
            "WARNING: day {date} is now DISPUTED: the hash sent is {own_sha256}, the registry's \
             is {registry_sha256}"
        ),
        exit_code: exit::REJECTED,
        hint,
    }
}

fn from_hex(digits: &str) -> Result<Vec<u8>> {
    match unhex(digits).filter(|bytes| bytes.len() == 32) {
        Some(bytes) => Ok(bytes),
        None => bail!(Usage("--sha256 must be 64 hexadecimal digits".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::super::compare::{Difference, Kind};
    use super::*;

    #[test]
    fn hashes_are_64_hexadecimal_digits() {
        assert_eq!(from_hex(&"0aF9".repeat(16)).expect("well-formed")[..2], [0x0a, 0xf9]);
        for bad in ["", "0a", &"g".repeat(64), &"+1".repeat(32), &"a".repeat(63), &"碳".repeat(64)]
        {
            assert!(from_hex(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_dispute_is_told_with_both_hashes() {
        let alarm = disputed("2021-12-16", "aa", "bb", false);
        assert!(alarm.text.contains("DISPUTED: the hash sent is aa, the registry's is bb"));
        assert!(alarm.hint.contains("day amend") && alarm.hint.contains("day manifest"));
        assert_eq!(alarm.exit_code, 3);
        // The hint must not suggest amending trades that already match.
        let alarm = disputed("2021-12-16", "aa", "bb", true);
        assert!(!alarm.hint.contains("day amend"), "{}", alarm.hint);
    }

    #[test]
    fn a_wrong_file_is_told_by_its_first_row_and_how_to_go_on() {
        let kind = Kind::Changed {
            column: "quantity_tco2e",
            in_file: "500".to_owned(),
            in_day: "400".to_owned(),
        };
        let trade = |trade_number| Trade { trade_number, ..Default::default() };
        let file = Rows::below_a_header([4, 5, 6, 7].map(trade).to_vec(), "day.csv");
        let first = vec![Difference { row: Some(3), trade_number: 7, kind }];
        let mut found = Differences { first, count: 2, ..Default::default() };
        let alarm = other_trades("2021-12-16", &file, &found);
        let told = "line 5 of day.csv, trade number 7: quantity_tco2e is 500 in the file and 400";
        assert!(alarm.text.contains(told), "{}", alarm.text);
        assert!(alarm.hint.contains("--dispute"), "{}", alarm.hint);
        assert_eq!(alarm.exit_code, exit::OTHER);
        found.lacks_settled_at_once = true;
        let alarm = other_trades("2021-12-16", &file, &found);
        assert!(!alarm.hint.contains("--dispute"), "{}", alarm.hint);
    }
}
