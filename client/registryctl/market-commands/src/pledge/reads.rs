//! Verifying, listing and watching pledges.

use anyhow::Result;
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use futures::future::try_join_all;
use registry_client::proto::{
    ListPledgesRequest, PledgeWithValue, Stamp, VerifyPledgeReply, VerifyPledgeRequest,
    VerifyPledgeWithCodeRequest,
};
use registry_client::{ClientError, ReadClient};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::{notes, own};
use registry_presentation::output::{Page, Record};
use registry_presentation::views::{next, stamp};

use super::{filing, loan_view, view};
use crate::query::feed::{self, OnReply};

/// The number of a pledge, given as a positional argument or with `--pledge`.
#[derive(Clone, Copy, Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct PledgeNumber {
    /// The pledge's number.
    #[arg(value_name = "PLEDGE")]
    number: Option<u64>,
    /// Number of the pledge, as `pledge list` shows it.
    #[arg(long, value_name = "PLEDGE")]
    pledge: Option<u64>,
}

impl PledgeNumber {
    /// Returns the pledge's number. The argument group guarantees that one of the two forms is
    /// present.
    pub(super) fn id(self) -> u64 {
        self.number.or(self.pledge).unwrap_or_default()
    }
}

#[derive(Debug, Args)]
pub struct Verify {
    #[command(flatten)]
    pub(super) pledge: PledgeNumber,
    /// Query each node in --endpoints directly, for example those of the other city, and show each
    /// response.
    #[arg(long)]
    pub(super) every_node: bool,
    /// Filing reference that the pledge must have. If it differs or is missing, the exit code is 7.
    #[arg(long, value_parser = NonEmptyStringValueParser::new())]
    pub(super) filing_reference: Option<String>,
    /// Verification code from the firm or its lender, for a pledge to another bank.
    #[arg(long)]
    pub(super) code: Option<String>,
}

#[derive(Debug, Args)]
pub struct List {
    /// Only pledges of this account. Default for a firm: its own account.
    #[arg(long, default_value_t, hide_default_value = true)]
    account: AccountArg,
    /// Only pledges to this bank. Default for a bank: its own code.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    bank: u32,
    /// Only pledges that still hold collateral.
    #[arg(long)]
    open: bool,
    /// Show the next page. Give the number that is printed at the end of the previous page.
    #[arg(long, default_value_t = 0)]
    after: u64,
    /// Pledges per page, 1 to 1000.
    #[arg(long, default_value_t = 100)]
    page_size: u32,
}

#[derive(Debug, Args)]
pub struct Watch {
    /// Code of the settlement bank, as `bank list` shows it. Default for a bank: its own code.
    #[arg(long)]
    bank: Option<u32>,
    #[command(flatten)]
    start: feed::Start,
}

impl Verify {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (page, at) = self.look(global).await?;
        let page = match self.every_node {
            true => page.many("nodes", self.by_node(global).await?),
            false => page,
        };
        Ok(page.stamp(stamp(at)))
    }

    async fn read(
        &self,
        reads: &ReadClient,
        global: &Global,
    ) -> Result<VerifyPledgeReply, ClientError> {
        let (pledge_id, consistency) = (self.pledge.id(), global.consistency());
        match self.code.clone() {
            Some(verification_code) => {
                let request = VerifyPledgeWithCodeRequest { pledge_id, verification_code };
                reads.verify_pledge_with_code(request).await
            }
            None => reads.verify_pledge(VerifyPledgeRequest { pledge_id, consistency }).await,
        }
    }

    /// Queries each node separately, and returns its response or error.
    async fn by_node(&self, global: &Global) -> Result<Vec<Record>> {
        let endpoints = global.endpoints()?;
        let answers = endpoints.iter().map(async |endpoint| {
            let alone = ReadClient::new(global.connector_at(endpoint)?);
            let (found, error) = match self.read(&alone, global).await {
                Ok(found) => (found, String::new()),
                Err(error) => (Default::default(), error.to_string()),
            };
            anyhow::Ok(view::at_node(endpoint, &found, error))
        });
        try_join_all(answers).await
    }

    /// Returns the page that shows the pledge, and the metadata of the response.
    pub(super) async fn look(&self, global: &Global) -> Result<(Page, Option<Stamp>)> {
        let reply = self.read(&global.reads()?, global).await?;
        let expected = self.filing_reference.as_deref();
        let mismatch = expected.and_then(|expected| filing::mismatch(&reply, expected));
        let parties = Record::default()
            .with("recognised", reply.recognised)
            .with("pledgor_uscc", reply.pledgor_uscc)
            .with("pledgor_name", reply.pledgor_name)
            .with("pledgee_name", reply.pledgee_name);
        let found = reply.pledge.unwrap_or_default();
        let page = match (mismatch, reply.recognised) {
            (Some(alarm), _) => Page::default().with_headline(alarm.text.clone()).with_alarm(alarm),
            // A stale read may be out of date, so print neither "yes" nor "no".
            (None, _) if reply.stamp.is_some_and(|at| at.stale) => Page::default(),
            (None, true) => Page::default().note("yes: this pledge is active".to_owned()),
            (None, false) => Page::default().note("no: this pledge is not active".to_owned()),
        };
        let is_withheld = found.terms.as_ref().is_none_or(|it| it.principal_yuan.is_empty());
        let record = view::pledge(&found, reply.value.as_ref()).and(parties);
        let page = match found.pledgee_bank {
            0 => page
                .one(record.hiding(&["pledgee_bank"]))
                .note("the lender is shown only with the pledge's verification code".to_owned()),
            _ => page.one(record),
        };
        let value = reply.value.as_ref();
        let loan_notes = loan_view::notes(&found, value);
        let loan = loan_view::debt(value)
            .with_detail("loan_notes", loan_notes.clone())
            .followed_by(loan_view::details(&found, value));
        let page =
            page.one(view::terms(&found.terms.clone().unwrap_or_default()).followed_by(loan));
        let page = loan_notes.into_iter().fold(page, Page::note);
        let page = match reply.value.as_ref().and_then(|value| value.cover.as_ref()) {
            Some(cover) => {
                let price =
                    Record::default().with("margin_price_yuan", cover.margin_price_yuan.as_str());
                page.one(
                    Record::default().followed_by(price.and(view::cover(reply.value.as_ref()))),
                )
            }
            None => page,
        };
        let page = match &found.substitution {
            Some(offer) => page.one(view::substitution(offer)),
            None => page,
        };
        let page = match is_withheld {
            true if value.is_some_and(|it| !it.debt_yuan.is_empty()) => page.note(
                "The loan's terms are withheld, because you are not a party to it.".to_owned(),
            ),
            true => page.note(
                "The loan's amounts and terms are withheld, because you are not a party to it."
                    .to_owned(),
            ),
            false => page,
        };
        Ok((page, reply.stamp))
    }
}

impl List {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListPledgesRequest {
            pledgor_account: own::account_filter(&self.account, global).await?,
            pledgee_bank: own::bank_filter(self.bank, global)?,
            open_only: self.open,
            after_pledge_id: self.after,
            page_size: self.page_size,
            consistency: global.consistency(),
            ..Default::default()
        };
        let reply = global.reads()?.list_pledges(request).await?;
        let shown = |found: &PledgeWithValue| {
            let of = found.pledge.clone().unwrap_or_default();
            let terms = of.terms.clone().unwrap_or_default();
            let close = found.value.as_ref().map_or("", |value| value.price_yuan.as_str());
            let margin_price = (reply.margin_basis.as_ref())
                .filter(|basis| basis.uses_margin_prices)
                .and_then(|basis| basis.prices.iter().find(|it| it.instrument == of.instrument))
                .map_or(close, |it| it.price_yuan.as_str());
            view::pledge(&of, found.value.as_ref())
                .with_detail("warning_price_yuan", terms.warning_price_yuan)
                .with_detail("disposal_price_yuan", terms.disposal_price_yuan)
                .with_detail("contract_quantity_tco2e", of.contract_quantity_tco2e.to_string())
                .with_detail("margin_price_yuan", margin_price.to_owned())
                .followed_by(view::cover(found.value.as_ref()).narrowed_to(&[]))
                .followed_by(loan_view::debt(found.value.as_ref()).narrowed_to(&[]))
                .followed_by(loan_view::details(&of, found.value.as_ref()))
        };
        let mut page = Page::default().list("pledges", &reply.pledges, shown);
        if !reply.drafts.is_empty() {
            page = page.list("drafts", &reply.drafts, loan_view::draft);
        }
        if !reply.assignments.is_empty() {
            page = page.list("assignments", &reply.assignments, shown);
        }
        Ok(page
            .one(next("next_after_pledge_id", reply.next_after_pledge_id))
            .stamp(stamp(reply.stamp)))
    }
}

impl Watch {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (bank, reads) = (own::bank(self.bank, global)?, global.reads()?);
        notes::tell(view::NOTICE);
        let watch = |on_reply: OnReply| reads.watch_pledges(bank, self.start.position(), on_reply);
        feed::print(global.output, watch).await?;
        // The events have already been printed line by line.
        Ok(Page::default())
    }
}
