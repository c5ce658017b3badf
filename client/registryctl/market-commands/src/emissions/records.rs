//! `emissions declarations` and `emissions installations`.

use anyhow::Result;
use clap::Args;
use registry_client::proto::{Declaration, ListDeclarationsRequest, ListFirmsRequest};
use registry_command_context::account_arg::AccountArg;
use registry_command_context::global::Global;
use registry_command_context::own;
use registry_market_files::emissions::in_force;
use registry_presentation::output::{Page, Record};
use registry_presentation::views::message::columns;
use registry_presentation::views::stamp;

use super::{QueriedYear, view};

#[derive(Debug, Args)]
pub struct Declarations {
    /// Account of the firm. Default: your own account.
    #[arg(long)]
    account: Option<AccountArg>,
    #[command(flatten)]
    year: QueriedYear,
    /// Also list the declarations that were corrected.
    #[arg(long)]
    all: bool,
}

#[derive(Debug, Args)]
pub struct Installations {
    /// List only this firm. Default: all firms that you may see.
    #[arg(long)]
    account: Option<AccountArg>,
    /// List only the firms of this province, such as 42. Default: all firms that you may see.
    #[arg(long, default_value_t = 0, hide_default_value = true)]
    province: u32,
    /// Also list the verified figures of this year.
    #[arg(long)]
    year: Option<u32>,
}

impl Declarations {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let (account_id, year) =
            (own::account(self.account.as_ref(), global).await?, self.year.or_current());
        let request = ListDeclarationsRequest {
            account_id,
            province: own::province_filter(0, global)?,
            year,
            after_number: 0,
            page_size: 1_000,
            consistency: global.consistency(),
        };
        let (mut declarations, at) = global.reads()?.all_declarations(request).await?;
        if !self.all {
            declarations = in_force(&declarations).into_iter().cloned().collect();
        }
        let line = |declaration: &Declaration| {
            let further = columns(declaration, &["declared_at_ms", "file_sha256"]).narrowed_to(&[]);
            view::declaration(declaration).and(further)
        };
        Ok(Page::default()
            .one(Record::default().with("account_id", account_id).with("year", year))
            .list("declarations", &declarations, line)
            .stamp(stamp(at)))
    }
}

impl Installations {
    pub(super) async fn run(&self, global: &Global) -> Result<Page> {
        let request = ListFirmsRequest {
            account_id: own::account_or_all(self.account.as_ref(), global).await?,
            province: own::province_filter(self.province, global)?,
            year: QueriedYear { year: self.year }.or_current(),
            consistency: global.consistency(),
            ..Default::default()
        };
        let (firms, at) = global.reads()?.all_emitters(request).await?;
        let page = Page::default()
            .many("installations", firms.iter().flat_map(view::installations).collect())
            .many("deductions", firms.iter().flat_map(view::deductions).collect());
        let page = match self.year {
            Some(_) => {
                page.many("verified_figures", firms.iter().flat_map(view::verified).collect())
            }
            None => page,
        };
        Ok(page.stamp(stamp(at)))
    }
}
