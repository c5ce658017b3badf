//! An enforcement ends without a sale, and a pledge is found by its filing reference.

use registry_chaos_tests::cluster::Layout;
use registry_chaos_tests::market::{Market, bank_of};
use registry_chaos_tests::pledging::{Close, offer, pledge, settle_close};
use registry_client::journal::audit_node;
use registry_client::proto::controlled_command::Command;
use registry_client::proto::{
    Consistency, DeclareDefaultRequest, FindPledgesRequest, ListPledgesRequest, PayClaimRequest,
    PledgeEnforcement, PledgeNotice, PledgeStatus, ReleasePledgeRequest, TakeProceedsRequest,
};

use super::{Bed, reason, seen, status, verification};
use crate::{refused, words};

/// Pledges 1 and 2 of firm 3, each for a claim of 1,000 yuan; answers their version.
async fn enforced(bed: &Bed) -> anyhow::Result<u32> {
    let (firm, bank) = (bed.firm(3, "wuhan")?, bed.bank(bank_of(3), "shanghai")?);
    for _ in 0..2 {
        let mut weak = offer(3, bank_of(3), 1_000, &bed.close);
        let terms = weak.terms.get_or_insert_default();
        (terms.warning_price_yuan, terms.cure_period_ms) = ("43.06".to_owned(), 1);
        pledge(&firm, &bank, &bed.officers, weak).await?;
    }
    let fallen = Close { date: bed.days[1].clone(), price_fen: 3_876 };
    let trade = Market::of_firms(4).trades(&fallen.date, 1, 1)?.remove(0);
    settle_close(bed.officers.maker(), &bed.cluster.exchange()?, trade, &fallen).await?;
    let mut enforced = 0;
    for pledge_id in [1, 2] {
        let default = DeclareDefaultRequest {
            pledge_id,
            version: seen(&bank.reads().verify_pledge(verification(pledge_id)).await?).version,
            claim_yuan: "1000.00".to_owned(),
            evidence_sha256: vec![7; 32].into(),
            ..Default::default()
        };
        let version = bank.declare_default(default).await?.pledge.unwrap_or_default().version;
        let order = PledgeEnforcement { pledge_id, version, document: "judgment".to_owned() };
        enforced = bed.officers.pledge_step("", Command::PledgeEnforcement(order)).await?.version;
    }
    Ok(enforced)
}

async fn found_by_filing(bed: &Bed) -> anyhow::Result<()> {
    let asked = |typed: &str| FindPledgesRequest {
        filing_reference: typed.to_owned(),
        ..Default::default()
    };
    let other_bank = bed.bank(bank_of(2), "wuhan")?;
    let found = other_bank.reads().find_pledges(asked("ＦＩＬＩＮＧ２")).await?;
    assert_eq!(found.pledges.iter().map(|it| it.pledge_id).collect::<Vec<_>>(), [2]);
    assert_eq!(found.notice(), PledgeNotice::PriorityNotAssured);
    assert_eq!(other_bank.reads().find_pledges(asked("filing")).await?.pledges, []);
    assert_eq!(reason(other_bank.reads().find_pledges(asked("")).await), "FIELD_MISSING");
    let stranger = bed.firm(1, "wuhan")?;
    assert_eq!(stranger.reads().find_pledges(asked("filing 2")).await?.pledges, []);

    let user = format!("bank-{}", bank_of(2));
    let verify = |filing| format!("pledge verify --pledge 2 --filing-reference {filing}");
    let said = bed.cluster.registryctl(&user, words(&verify("filing2"))).await?;
    assert!(said.contains("priority over other creditors"), "{said}");
    let said = refused(&bed.cluster, &user, &verify("filing1")).await;
    assert!(!said.starts_with("not refused") && said.contains("filing"), "{said}");
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn an_enforcement_ends_by_payment_or_by_release() -> anyhow::Result<()> {
    let mut bed = Bed::start("pledge-paid", Layout::SingleNode, 4, 10_000).await?;
    let version = enforced(&bed).await?;
    found_by_filing(&bed).await?;

    let (firm, bank) = (bed.firm(3, "shanghai")?, bed.bank(bank_of(3), "wuhan")?);
    let pay = |yuan: &str| PayClaimRequest {
        pledge_id: 1,
        version,
        amount_yuan: yuan.to_owned(),
        ..Default::default()
    };
    assert_eq!(reason(bed.firm(1, "wuhan")?.pay_claim(pay("1")).await), "NOT_COUNTERPARTY");
    let part = firm.pay_claim(pay("400")).await?;
    assert_eq!(part.notice(), PledgeNotice::PriorityNotAssured);
    assert_eq!(part.pledge.unwrap_or_default().status(), PledgeStatus::Enforcing);
    assert_eq!(reason(firm.pay_claim(pay("600.01")).await), "CLAIM_EXCEEDED");
    let rest = format!("pledge pay --pledge 1 --version {version} --amount 600");
    bed.cluster.registryctl("firm-3", words(&rest)).await?;
    let all = ReleasePledgeRequest { pledge_id: 2, version, ..Default::default() };
    bank.release_pledge(all).await?;

    // After a restart, both ended pledges are read from the spill file.
    let own = ListPledgesRequest { pledgee_bank: bank_of(3), ..Default::default() };
    let before = bank.reads().list_pledges(own).await?.pledges;
    assert_eq!(before.len(), 2);
    bed.cluster.restart_at(None).await?;
    bed.cluster.leader().await?;
    assert_eq!(bank.reads().list_pledges(own).await?.pledges, before);
    found_by_filing(&bed).await?;
    for pledge_id in [1, 2] {
        let found = bank.reads().verify_pledge(verification(pledge_id)).await?;
        assert_eq!((status(&found), found.recognised), (PledgeStatus::Released, false));
    }
    let amount_yuan = "1000".to_owned();
    let take = TakeProceedsRequest { bank_id: bank_of(3), amount_yuan, ..Default::default() };
    assert_eq!(bank.take_proceeds(take).await?.left_yuan, "0.00");
    audit_node(bed.officers.maker().reads(), Consistency::Linearizable, None, |_, _| {}).await?;
    Ok(())
}
