//! Pledges and freezes: the malformed requests that `registryctl` never builds.

use registry_chaos_tests::market::INSTRUMENT;
use registry_chaos_tests::pledging::{Close, offer};
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    DeclareDefaultRequest, FindPledgesRequest, FreezeExecution, FreezeOrder,
    OfferSubstitutionRequest, ProposePledgeRequest, SellPledgedRequest, SetUsableUntilRequest,
};
use registry_client::{BankClient, FirmClient};
use tonic::Code::InvalidArgument;

use super::{Bench, DATE};
use crate::reason;

pub(super) async fn tables(bench: &mut Bench) -> anyhow::Result<()> {
    offers(bench).await?;
    enforcement(bench).await?;
    freezes(bench).await;
    let request = SetUsableUntilRequest {
        instrument: INSTRUMENT.to_owned(),
        usable_until_date: "soon".to_owned(),
        ..Default::default()
    };
    let outcome = bench.registry.set_usable_until(request).await;
    let expected = (InvalidArgument, "BAD_DATE", "usable_until_date");
    bench.refusals.row("a vintage's last day", outcome, expected).await;
    Ok(())
}

async fn offers(bench: &mut Bench) -> anyhow::Result<()> {
    let firm = FirmClient::new(bench.cluster.connect_as("firm-1")?);
    let good = || offer(1, 102, 10, &Close { date: DATE.to_owned(), price_fen: 4_306 });
    let mut no_such_day = good();
    no_such_day.terms.get_or_insert_default().maturity_date = "2021-02-29".to_owned();
    for (request, reason, field) in [
        (ProposePledgeRequest { terms: None, ..good() }, "FIELD_MISSING", "terms"),
        (ProposePledgeRequest { from: 0, ..good() }, "FIELD_MISSING", "from"),
        (ProposePledgeRequest { from: 9, ..good() }, "MALFORMED", "from"),
        (no_such_day, "BAD_DATE", "terms.maturity_date"),
    ] {
        let outcome = firm.propose_pledge(request).await;
        bench.refusals.row("an offer", outcome, (InvalidArgument, reason, field)).await;
    }
    let request = OfferSubstitutionRequest { pledge_id: 1, version: 3, ..Default::default() };
    let outcome = firm.offer_substitution(request).await;
    let expected = (InvalidArgument, "FIELD_MISSING", "offer");
    bench.refusals.row("a substitution without an offer", outcome, expected).await;
    Ok(())
}

async fn enforcement(bench: &mut Bench) -> anyhow::Result<()> {
    let bank = BankClient::new(bench.cluster.connect_as("bank-102")?);
    let request = DeclareDefaultRequest {
        pledge_id: 1,
        version: 3,
        claim_yuan: "1".to_owned(),
        evidence_sha256: vec![7; 31].into(),
        ..Default::default()
    };
    let expected = (InvalidArgument, "MALFORMED", "evidence_sha256");
    bench.refusals.row("a short hash", bank.declare_default(request).await, expected).await;
    let request = SellPledgedRequest { pledge_id: 1, date: DATE.to_owned(), ..Default::default() };
    let outcome = bench.exchange.sell_pledged(request).await;
    let expected = (InvalidArgument, "FIELD_MISSING", "trade");
    bench.refusals.row("a sale without a trade", outcome, expected).await;
    let found = reason(bank.reads().find_pledges(FindPledgesRequest::default()).await);
    bench.refusals.compare("a search without a reference", &found, "FIELD_MISSING").await;
    Ok(())
}

async fn freezes(bench: &mut Bench) {
    let (court, document) = ("a court".to_owned(), "order".to_owned());
    let order = Command::FreezeOrder(FreezeOrder { court, document, ..Default::default() });
    let expected = (InvalidArgument, "FIELD_MISSING", "target");
    bench.controlled_row("a freeze without a target", order, expected).await;
    for (bytes, reason) in [(0, "FIELD_MISSING"), (16, "MALFORMED")] {
        let order = Command::FreezeExecution(FreezeExecution {
            freeze_id: 1,
            to_account_id: 2,
            quantity_tco2e: 1,
            document: "order".to_owned(),
            document_sha256: vec![4; bytes].into(),
        });
        let expected = (InvalidArgument, reason, "document_sha256");
        bench.controlled_row(&format!("a hash of {bytes} bytes"), order, expected).await;
    }
}
