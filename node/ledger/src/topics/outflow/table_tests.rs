//! Generates the table in `docs/market/outflows.md` and its translation. After a change, run
//! `make generate`.

use std::fs;
use std::path::Path;

use super::table::{Condition, Purpose};
use crate::topics::holder::Restricted;

const PAGES: [&str; 2] = ["docs/market/outflows.md", "docs/zh/market/outflows.md"];
const HEADERS: [&str; 2] = [
    "| Purpose | Freeze | `trading` | `units` | `cash` | Undelivered trades | Reservation | Reserve debt | Pending recall | Provincial account |",
    "| 用途 | 冻结 | `trading` | `units` | `cash` | 待交收成交 | 委托预留 | 欠准备金 | 待收回配额 | 省级账户 |",
];
const COLUMNS: [Condition; 9] = [
    Condition::Freeze,
    Condition::Restriction(&[Restricted::Trading]),
    Condition::Restriction(&[Restricted::Units]),
    Condition::Restriction(&[Restricted::Cash]),
    Condition::UndeliveredTrades,
    Condition::Reservation,
    Condition::ReserveDebt,
    Condition::PendingRecall,
    Condition::ProvincialAccount,
];

fn names(purpose: Purpose) -> [&'static str; 2] {
    match purpose {
        Purpose::Withdrawal => ["Requesting a withdrawal", "申请出金"],
        Purpose::WithdrawalConfirmation => ["Confirming a paid withdrawal", "确认出金已支付"],
        Purpose::Fee => ["Charging a fee", "收费"],
        Purpose::MoveToTrading => ["Moving allowances to `trading`", "将配额划入 `trading`"],
        Purpose::MoveFromTrading => ["Moving allowances from `trading`", "将配额划出 `trading`"],
        Purpose::Reservation => ["Reserving for an order", "为委托预留配额或资金"],
        Purpose::TradeAcceptance => ["Accepting a trade (either party)", "接收成交（任一方）"],
        Purpose::OrdinarySale => {
            ["Selling, except in one's own auction", "卖出（本账户的单向竞价除外）"]
        }
        Purpose::AuthorityAuction => ["Announcing an authority's auction", "主管部门公告单向竞价"],
        Purpose::Delivery => ["Delivering a trade (either party)", "成交交收（任一方）"],
        Purpose::ImmediateTrade => {
            ["Settling a trade immediately (either party)", "成交即时交收（任一方）"]
        }
        Purpose::CoverFromRegistered => {
            ["Covering a default from the seller's `registered`", "以卖方的 `registered` 弥补违约"]
        }
        Purpose::CoverFromReserve => {
            ["Covering a default from the reserve's account", "以准备金账户的配额弥补违约"]
        }
        Purpose::ReserveRepayment => ["Repaying the reserve", "归还准备金"],
        Purpose::RepoOffer => ["Offering a repo", "发出回购要约"],
        Purpose::RepoOfferWithInterest => ["Offering a repo with interest", "发出带息回购要约"],
        Purpose::RepoSale => ["Opening a repo as the seller", "作为卖方开始回购"],
        Purpose::RepoSaleWithInterest => {
            ["Opening a repo with interest as the seller", "作为卖方开始带息回购"]
        }
        Purpose::RepoPurchase => ["Opening a repo as the buyer", "作为买方开始回购"],
        Purpose::RepoReturn => ["Returning a repo (either party)", "回购返还（任一方）"],
        Purpose::PledgeOffer => ["Offering or adding collateral", "提供或补充质物"],
        Purpose::PledgeAcceptance => {
            ["Accepting collateral, or activating a pledge", "接受质物，或使质押生效"]
        }
        Purpose::Undertaking => {
            ["Undertaking to pledge a future allocation", "承诺质押未来分配的配额"]
        }
        Purpose::ClaimWaiver => ["Waiving a claim as its insurer", "保险人放弃已受让的债权"],
        Purpose::PledgeClaimPayment => ["Paying a pledgee's claim", "清偿质押债权"],
        Purpose::LockOffer => ["Offering a lock", "提出锁定"],
        Purpose::LockAcceptance => ["Accepting a lock", "接受锁定"],
        Purpose::LockTaking => ["Taking locked allowances", "划走锁定的配额"],
        Purpose::Surrender => ["Applying to surrender", "申请清缴"],
        Purpose::SurrenderApproval => ["Approving a surrender", "批准清缴"],
        Purpose::Help => ["Surrendering for another firm", "帮助其他企业清缴"],
        Purpose::Cancellation => ["Cancelling allowances", "自愿注销"],
        Purpose::CarryOver => ["Carrying over", "结转"],
        Purpose::Allocation => ["Allocating, or entrusting a surrender", "分配配额，或委托清缴"],
        Purpose::Reorganisation => ["Merger, division or succession", "合并、分立或承继"],
        Purpose::SecurityTaking => {
            ["Taking the security for a debt to the reserve", "处置欠准备金的担保配额"]
        }
        Purpose::Reversal => ["Reversing a credit of money or allowances", "冲正资金或配额入账"],
        Purpose::TradeReversal => ["Reversing a trade (either party)", "冲正成交（任一方）"],
        Purpose::Recall => ["Recalling allowances", "收回配额"],
        Purpose::CourtOrder => ["Executing a court order", "执行法院裁定"],
    }
}

fn includes(condition: Condition, column: Condition) -> bool {
    match (condition, column) {
        (Condition::Restriction(scopes), Condition::Restriction([scope])) => scopes.contains(scope),
        _ => condition == column,
    }
}

fn table(language: usize) -> String {
    let mut lines = vec![HEADERS[language].to_owned(), "|---".repeat(COLUMNS.len() + 1) + "|"];
    for purpose in Purpose::ALL {
        let cells = COLUMNS.map(|column| {
            let is_blocked = purpose.row().iter().any(|cell| includes(cell.condition, column));
            if is_blocked { "✓" } else { "–" }
        });
        lines.push(format!("| {} | {} |", names(*purpose)[language], cells.join(" | ")));
    }
    lines.join("\n")
}

#[test]
fn the_documented_table_is_the_gates_table() {
    for (language, page) in PAGES.iter().enumerate() {
        let path = Path::new("../..").join(page);
        let text = fs::read_to_string(&path).unwrap();
        let documented = text.split("\n\n").find(|block| block.starts_with('|')).unwrap();
        if std::env::var_os("WRITE_PAGES").is_some() {
            fs::write(&path, text.replace(documented, &table(language))).unwrap();
        } else {
            assert_eq!(documented, table(language), "{page} is out of date");
        }
    }
}
