//! The readable text of a compliance notice or certificate, in Chinese and English.
//!
//! This text is part of the file format. Verification generates the text again and compares it with
//! the file, so changing one letter would invalidate every saved file. New wording needs a new
//! format, with a marker line other than [`BEGIN`]. For the same reason, nothing here comes from
//! the translation catalogue.

use registry_client::proto::{ComplianceDocumentKind as Kind, ComplianceStatement};
use registry_command_context::node_signed::COMPLIANCE_DOCUMENT_BEGIN;
use registry_presentation::words::{grouped, moment};
use registry_support::text::plain;

pub(super) const BEGIN: &str = COMPLIANCE_DOCUMENT_BEGIN;
pub(super) const END: &str = "-----END COMPLIANCE DOCUMENT-----";

/// Widths in columns of a row's Chinese title and of its English title.
const CHINESE: usize = 18;
const ENGLISH: usize = 25;

const NOTICE: [&str; 2] = [
    "履约通知书  Compliance Notice",
    "本通知书载明签名时该单位的应清缴量、期限和可用品种，不是履约证书。\n\
     This notice says what the holder owed when it was signed, by when and\n\
     with what. It is no certificate of compliance.",
];
const CERTIFICATE: [&str; 2] = [
    "履约证书  Compliance Certificate",
    "本证书证明：签名时，该单位已足额清缴上述年度的应清缴量。\n\
     This certificate proves that the holder had surrendered all that it owed\n\
     for this year when it was signed.",
];
const LIMITS: &str = "\
    本文件是一个节点在某一时刻的陈述，不反映此后对排放量的更正，不证明排放量\n\
    核查无误，也不是主管部门的决定。持有节点密钥者均可签名。\n\
    It is one node's word for one moment. It shows no later correction of the\n\
    emissions, does not prove that they were rightly verified, and is no\n\
    decision of an authority. Whoever holds a node's key can sign one.\n\
    \n\
    纸质件本身不能作为证明。请向登记机构索取其节点间签发机构证书，核验电子文件：\n\
    Paper alone proves nothing. Check the file, with the certificate of the\n\
    nodes' peer authority that the registry itself gave you:\n\
    \n    registryctl compliance verify FILE --peer-ca peer-ca.pem\n";

/// The status of a year's obligation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fulfilment {
    InTime,
    Late,
    Open,
    Arrears,
}

impl Fulfilment {
    pub(super) fn of(said: &ComplianceStatement) -> Self {
        let owed = said.obligation.clone().unwrap_or_default();
        match owed.shortfall_tco2e {
            0 if said.in_time_tco2e >= owed.obligation_tco2e => Self::InTime,
            0 => Self::Late,
            _ if owed.deadline_passed => Self::Arrears,
            _ => Self::Open,
        }
    }

    fn words(self) -> &'static str {
        match self {
            Self::InTime => "按期足额清缴  met in time",
            Self::Late => "逾期足额清缴  met late",
            Self::Open => "尚未足额清缴  not met yet",
            Self::Arrears => "欠缴  in arrears",
        }
    }
}

pub(super) fn of(said: &ComplianceStatement, signed_at_ms: i64) -> String {
    let [title, proves] = if said.kind() == Kind::Certificate { CERTIFICATE } else { NOTICE };
    let head = format!("{title}\n{}\n", "=".repeat(72));
    let signature = [
        row("日志位置", "Position in the log", said.log_index),
        row("签名节点", "Signed by node", said.node_id),
        row("签名时间", "Signed at", beijing(signed_at_ms)),
    ];
    let (holder, owed, met) = (holder(said), owed(said), met(said));
    [head, holder, owed, met, signature.concat(), format!("{proves}\n"), LIMITS.to_owned()]
        .join("\n")
}

fn holder(said: &ComplianceStatement) -> String {
    let owed = said.obligation.clone().unwrap_or_default();
    [
        row("注册登记系统", "Registry", &said.cluster_id),
        row("单位名称", "Holder", &said.holder),
        row("统一社会信用代码", "Credit code", &said.uscc),
        row("账户", "Account", owed.account_id),
        row("省份代码", "Province", owed.province),
    ]
    .concat()
}

fn owed(said: &ComplianceStatement) -> String {
    let owed = said.obligation.clone().unwrap_or_default();
    let vintages = format!("{}-{}", owed.first_vintage, owed.last_vintage);
    [
        row("排放年度", "Year of emissions", owed.year),
        row("应清缴量", "Obligation", tonnes(owed.obligation_tco2e)),
        row("清缴截止日", "Deadline", &owed.deadline_date),
        row("现可用配额年度", "Vintages taken now", vintages),
        row("CCER 抵销上限", "CCER limit", tonnes(owed.reductions_limit_tco2e)),
    ]
    .concat()
}

fn met(said: &ComplianceStatement) -> String {
    let owed = said.obligation.clone().unwrap_or_default();
    let all = owed.surrendered_allowances_tco2e.saturating_add(owed.surrendered_reductions_tco2e);
    let pending = owed.pending_allowances_tco2e.saturating_add(owed.pending_reductions_tco2e);
    let mut rows = vec![row("已清缴量", "Surrendered", tonnes(all))];
    rows.extend(said.surrendered.iter().map(|of| {
        row("  其中", &format!("  of {}", plain(&of.instrument)), tonnes(of.quantity_tco2e))
    }));
    rows.extend([
        row("  按期申请", "  applied for in time", tonnes(said.in_time_tco2e)),
        row("  逾期申请", "  applied for late", tonnes(all.saturating_sub(said.in_time_tco2e))),
    ]);
    if said.last_approved_at_ms != 0 {
        rows.push(row("最后批准时间", "Last approved at", beijing(said.last_approved_at_ms)));
    }
    rows.extend([
        row("尚未清缴量", "Still owed", tonnes(owed.shortfall_tco2e)),
        row("待批准量", "Waiting for approval", tonnes(pending)),
        titled("履约状态", "Standing", Fulfilment::of(said).words()),
    ]);
    rows.concat()
}

/// Formats a row. Control characters in the value are escaped, so that user-supplied text cannot
/// start a new line.
fn row(chinese: &str, english: &str, value: impl ToString) -> String {
    titled(chinese, english, &plain(&value.to_string()))
}

fn titled(chinese: &str, english: &str, value: &str) -> String {
    let columns: usize = chinese.chars().map(|letter| if letter.is_ascii() { 1 } else { 2 }).sum();
    let gap = " ".repeat(CHINESE.saturating_sub(columns));
    format!("{chinese}{gap}{english:<ENGLISH$}{value}\n")
}

fn tonnes(quantity: i64) -> String {
    format!("{} tCO2e", grouped(quantity))
}

fn beijing(unix_ms: i64) -> String {
    format!("{} UTC+8", moment(unix_ms))
}
