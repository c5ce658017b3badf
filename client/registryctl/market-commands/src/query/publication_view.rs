//! Public information. CSV output contains only the list, so each row repeats the context that it
//! needs, such as the date.

use registry_client::proto::{
    ComplianceGroup, CompositeIndex, GetComplianceSummaryReply, GetDailyReportReply,
    ListCompositeIndexReply, ListSurrenderStatusReply, ReportLine, SurrenderStatus, Volume,
    Volumes,
};
use registry_presentation::output::{Page, Record};
use registry_presentation::say;
use registry_presentation::views::message::columns;
use registry_presentation::views::next;
use serde_json::Value;

/// The instrument code of the rows that total all instruments.
const TOTAL: &str = "TOTAL";
/// The value in the trading-method column of a row that totals all trading methods.
const ALL: &str = "ALL";

pub(crate) fn report(reply: &GetDailyReportReply) -> Page {
    let lines = reply.lines.iter().map(|line| (line.code.as_str(), line));
    let lines = lines.chain(reply.total.iter().map(|total| (TOTAL, total)));
    let page = Page::default()
        .one(columns(reply, &["date", "average_price_yuan", "counted_from_date"]))
        .many("lines", lines.flat_map(|(code, line)| methods(reply, code, line)).collect())
        .note(
            "the average price is total turnover divided by total volume; it is not the \
             composite index"
                .into(),
        );
    match reply.counted_from_date.as_str() {
        "" => page,
        first => page.note(say!("the totals since 2021 exclude trades before {first}")),
    }
}

/// Returns a row for each trading method, and a row with their total.
fn methods(reply: &GetDailyReportReply, code: &str, line: &ReportLine) -> Vec<Record> {
    let volumes = |of: &Option<Volumes>| -> [Volume; 4] {
        let Volumes { listed, block, auction, all } = of.clone().unwrap_or_default();
        [listed, block, auction, all].map(Option::unwrap_or_default)
    };
    let methods = ["TRADE_KIND_LISTED", "TRADE_KIND_BLOCK", "TRADE_KIND_AUCTION", ALL];
    let figures = volumes(&line.day).into_iter().zip(volumes(&line.since_2021));
    let row = |(method, (day, so_far)): (&str, (Volume, Volume))| {
        let record = match code {
            TOTAL => Record::default().with_words("code", code, "all instruments".to_owned()),
            _ => Record::default().with("code", code),
        };
        let record = match method {
            ALL => record.with_words("method", method, "all methods".to_owned()),
            _ => record.with_state("method", method, "TRADE_KIND_"),
        };
        let is_last = (code, method) == (TOTAL, ALL);
        record
            .with("day_tco2e", day.quantity_tco2e.to_string())
            .with("day_yuan", day.amount_yuan)
            .with("since_2021_tco2e", so_far.quantity_tco2e.to_string())
            .with("since_2021_yuan", so_far.amount_yuan)
            .with_detail("date", reply.date.as_str())
            .with_detail("counted_from_date", reply.counted_from_date.as_str())
            .with_detail("average_price_yuan", if is_last { &reply.average_price_yuan } else { "" })
    };
    methods.into_iter().zip(figures).map(row).collect()
}

pub(crate) fn index(reply: &ListCompositeIndexReply) -> Page {
    let day = |day: &CompositeIndex| columns(day, &["date", "index_yuan", "weights"]);
    Page::default()
        .list("days", &reply.days, day)
        .one(Record::default().with("next_from_date", reply.next_from_date.as_str()))
        .note(
            "the composite index is a weighted average of closing prices; it is not an average \
             of trades"
                .to_owned(),
        )
}

pub(crate) fn status(year: u32, reply: &ListSurrenderStatusReply) -> Page {
    let firm = |firm: &SurrenderStatus| {
        columns(firm, &["account_id", "holder", "province", "status"]).with_detail("year", year)
    };
    Page::default()
        .one(Record::default().with("year", year).and(columns(reply, &["deadline_date"])))
        .list("firms", &reply.firms, firm)
        .one(next("next_after_account_id", reply.next_after_account_id))
}

pub(crate) fn summary(year: u32, reply: &GetComplianceSummaryReply) -> Page {
    let group = |group: &ComplianceGroup| {
        let record = match group.province {
            0 => Record::default().with_words("province", 0, "the other provinces".to_owned()),
            province => Record::default().with("province", province),
        };
        // A shortfall that is withheld from publication is null, not zero.
        let shortfall = match group.shortfall_withheld {
            true => Value::Null,
            false => group.shortfall_tco2e.to_string().into(),
        };
        record
            .and(columns(group, &["firm_count", "verified_tco2e"]))
            .with("shortfall_tco2e", shortfall)
            .with("shortfall_withheld", group.shortfall_withheld)
            .with_detail("year", year)
    };
    let about = columns(reply, &["minimum_group", "left_out_firm_count"]);
    // Sum only the published groups, so that the total reveals nothing about firms whose figures
    // are withheld.
    let verified: i128 = reply.groups.iter().map(|group| i128::from(group.verified_tco2e)).sum();
    let about = Record::default().with("year", year).and(about);
    let about = about.with("verified_tco2e", verified.to_string());
    Page::default().one(about).list("groups", &reply.groups, group)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(page: Page) -> Vec<String> {
        page.into_sheet(None).expect("one list").lines().skip(1).map(str::to_owned).collect()
    }

    #[test]
    fn a_sheet_of_the_report_says_its_day_its_average_and_since_when_it_counts() {
        let volume = |quantity_tco2e, yuan: &str| {
            Some(Volume { quantity_tco2e, amount_yuan: yuan.to_owned() })
        };
        let volumes = Some(Volumes {
            listed: volume(1, "50.00"),
            block: volume(0, "0.00"),
            auction: volume(3, "120.00"),
            all: volume(4, "170.00"),
        });
        let total = ReportLine { code: String::new(), day: volumes.clone(), since_2021: volumes };
        let rows = rows(report(&GetDailyReportReply {
            stamp: None,
            date: "2025-03-04".to_owned(),
            lines: vec![ReportLine { code: "CEA24".to_owned(), ..total.clone() }],
            total: Some(total),
            average_price_yuan: "42.50".to_owned(),
            counted_from_date: "2025-03-03".to_owned(),
        }));
        assert_eq!(rows[2], "CEA24,AUCTION,3,120.00,3,120.00,2025-03-04,2025-03-03,");
        assert_eq!(rows[7..], ["TOTAL,ALL,4,170.00,4,170.00,2025-03-04,2025-03-03,42.50"]);
    }

    #[test]
    fn a_shortfall_that_is_withheld_is_not_shown_as_nought() {
        let group = |province, shortfall_withheld| ComplianceGroup {
            province,
            firm_count: 10,
            verified_tco2e: 500,
            shortfall_tco2e: 0,
            shortfall_withheld,
        };
        let groups = vec![group(42, true), group(0, false)];
        let page = summary(2024, &GetComplianceSummaryReply { groups, ..Default::default() });
        assert_eq!(rows(page), ["42,10,500,,true,2024", "0,10,500,0,false,2024"]);
    }
}
