//! Credit that lasts beyond a day: the reserve's loans, repos, and pledges that end in a forced sale.

use anyhow::Result;
use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::pledging::{self, Close};
use registry_client::amount::{format_fen, parse_fen};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    AcceptRepoRequest, DeclareDefaultRequest, PledgeEnforcement, ProposeRepoRequest,
    RepayReserveRequest, RepoTerms, ReturnRepoRequest, SellPledgedRequest, Trade,
};
use time::{Date, Duration};

use super::bank::{Owner, bank_of};
use super::exchange::Deal;
use super::incidents::Incident;
use super::registry::DOCUMENT;
use super::trading::between;
use super::world::World;

#[derive(Default)]
pub(super) struct Loans {
    /// The account that owes the reserve money, and its debt in fen.
    pub(super) reserve_debt: Option<(u64, i64)>,
    pub(super) pledge: Option<Pledge>,
    /// The number, the return date and the return leg of each open repo.
    repos: Vec<(u64, Date, Deal)>,
}

/// A pledge whose loan is never repaid.
#[derive(Clone, Copy)]
pub(super) struct Pledge {
    pledge_id: u64,
    version: u32,
    pledgor: u64,
    buyer: u64,
    claim_fen: i64,
    default_date: Date,
    is_enforced: bool,
}

impl World {
    pub(super) async fn repay_reserve(&mut self) -> Result<()> {
        let Some((account_id, fen)) = self.loans.reserve_debt.take() else { return Ok(()) };
        self.top_up(account_id, fen).await?;
        let (bank_id, amount_yuan) = (bank_of(account_id), format_fen(fen));
        let request =
            RepayReserveRequest { account_id, bank_id, amount_yuan, ..Default::default() };
        self.registry.firm(account_id).repay_reserve(request).await?;
        self.exchange.due.transfer(Owner::Firm(account_id), Owner::Reserve(bank_id), fen);
        Ok(())
    }

    pub(super) async fn open_repo(&mut self) -> Result<()> {
        if !self.incidents.occurs(Incident::RepoAfterDelivery) {
            return Ok(());
        }
        let opening = self.any_trade()?;
        let Trade { buyer_account, seller_account, buyer_bank, seller_bank, .. } = opening;
        let mut repurchase = between(seller_account, buyer_account, opening.clone());
        repurchase.price_yuan = format_fen(parse_fen(&opening.price_yuan)? + 7);
        let return_date = self.today + Duration::days(self.incidents.rng.between(1, 5));
        let terms = RepoTerms {
            seller_account,
            buyer_account,
            seller_bank,
            buyer_bank,
            instrument: INSTRUMENT.into(),
            quantity_tco2e: opening.quantity_tco2e,
            opening_price_yuan: opening.price_yuan.clone(),
            return_price_yuan: repurchase.price_yuan.clone(),
            return_date: return_date.to_string(),
            grace_ms: 0,
        };
        let offer = ProposeRepoRequest { terms: Some(terms), ..Default::default() };
        let offered = self.registry.repos(seller_account).propose_repo(offer).await?;
        let repo_id = offered.repo.unwrap_or_default().repo_id;
        let request =
            AcceptRepoRequest { repo_id, account_id: buyer_account, ..Default::default() };
        self.registry.repos(buyer_account).accept_repo(request).await?;
        self.loans.repos.push((repo_id, return_date, Deal::plain(repurchase)));
        self.exchange.book(&Deal::plain(opening))
    }

    pub(super) async fn return_repos(&mut self) -> Result<()> {
        for (repo_id, _, leg) in self.loans.repos.extract_if(.., |(_, date, _)| *date <= self.today)
        {
            let account_id = leg.trade.buyer_account;
            let request = ReturnRepoRequest { repo_id, account_id, ..Default::default() };
            match self.registry.repos(account_id).return_repo(request).await {
                // The ledger has already returned it, as the comparison of the books will confirm.
                Err(error) if error.is_rejected_with("REPO_STATE") => {}
                other => drop(other?),
            }
            self.exchange.book(&leg)?;
        }
        Ok(())
    }

    /// Pledges allowances for a loan that matures tomorrow, and has one more day to cure.
    pub(super) async fn pledge(&mut self) -> Result<()> {
        if self.loans.pledge.is_some() || !self.incidents.occurs(Incident::ForcedSale) {
            return Ok(());
        }
        let Trade { seller_account: pledgor, buyer_account: buyer, quantity_tco2e, .. } =
            self.any_trade()?;
        let (bank, date) = (&self.registry.banks[&bank_of(pledgor)], self.today.to_string());
        let price_fen = parse_fen(&bank.daily_price(INSTRUMENT, &date).await?.close_yuan)?;
        let mut offer =
            pledging::offer(pledgor, bank_of(pledgor), quantity_tco2e, &Close { date, price_fen });
        let terms = offer.terms.get_or_insert_default();
        terms.maturity_date = (self.today + Duration::DAY).to_string();
        let claim_fen = parse_fen(&terms.principal_yuan)?;
        offer.max_secured_yuan = format_fen(claim_fen);
        let firm = self.registry.firm(pledgor);
        let active = pledging::pledge(&firm, bank, &self.registry.officers, offer).await?;
        self.loans.pledge = Some(Pledge {
            pledge_id: active.pledge_id,
            version: active.version,
            pledgor,
            buyer,
            claim_fen,
            default_date: self.today + Duration::days(3),
            is_enforced: false,
        });
        Ok(())
    }

    /// Sells the collateral of an overdue loan. After a reversal, sells it again.
    pub(super) async fn sell_collateral(&mut self) -> Result<Option<Deal>> {
        let Some(pledge) = self.loans.pledge.filter(|of| of.default_date <= self.today) else {
            return Ok(None);
        };
        let Pledge { pledge_id, version, pledgor, buyer, claim_fen, .. } = pledge;
        if !pledge.is_enforced {
            let request = DeclareDefaultRequest {
                pledge_id,
                version,
                claim_yuan: format_fen(claim_fen),
                evidence_sha256: vec![1; 32].into(),
                ..Default::default()
            };
            let reply = self.registry.banks[&bank_of(pledgor)].declare_default(request).await?;
            let version = reply.pledge.unwrap_or_default().version;
            let order = PledgeEnforcement { pledge_id, version, document: DOCUMENT.into() };
            self.registry.decide(Command::PledgeEnforcement(order)).await?;
            self.loans.pledge = Some(Pledge { is_enforced: true, ..pledge });
        }
        let mut trade = between(buyer, pledgor, self.any_trade()?);
        trade.quantity_tco2e = (claim_fen - 1) / parse_fen(&trade.price_yuan)? + 1;
        let request = SellPledgedRequest {
            pledge_id,
            date: self.today.to_string(),
            trade: Some(trade.clone()),
            ..Default::default()
        };
        self.registry.exchange.sell_pledged(request).await?;
        Ok(Some(Deal { trade, lent_fen: 0, claimed_fen: claim_fen }))
    }
}
