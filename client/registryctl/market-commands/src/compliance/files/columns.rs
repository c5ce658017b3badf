//! The columns of each step's file.

use registry_tables::{Column, Holds};

use super::classes::CLASSES;
use super::step::Step;

pub(super) const USCC: &str = "uscc";
pub(super) const NAME: &str = "name";
pub(super) const INSTALLATION: &str = "installation";
pub(super) const REPORT: &str = "report_sha256";
pub(super) const VERIFIED: &str = "verified_tco2e";
pub(super) const REASON: &str = "reason";
pub(super) const SURRENDER: &str = "surrender_id";

const CODE_NAMES: &[&str] = &["credit_code", "统一社会信用代码", "社会信用代码", "信用代码"];
const FIRM_NAMES: &[&str] = &["firm", "重点排放单位名称", "单位名称", "企业名称", "名称"];
const INSTALLATION_NAMES: &[&str] =
    &["设施名称", "机组名称", "机组编号", "生产线名称", "工序名称", "设施", "机组"];
const YES_OR_NO: &[(&str, &[&str])] =
    &[("no", &["否", "n", "false", "0"]), ("yes", &["是", "y", "true", "1"])];
const DECISIONS: &[(&str, &[&str])] = &[
    ("approve", &["批准", "同意", "通过", "approved"]),
    ("decline", &["驳回", "不同意", "不通过", "拒绝", "declined"]),
];

const CODE: Column = Column::needed(USCC, CODE_NAMES, Holds::Code);
/// A name beside a credit code is compared with the account's name.
const FIRM: Column = Column::optional(NAME, FIRM_NAMES, Holds::Name).or_absent();

/// Defines a column that the file may omit.
const fn extra(name: &'static str, also: &'static [&'static str], holds: Holds) -> Column {
    Column::optional(name, also, holds).or_absent()
}

const EMITTERS: &[Column] = &[
    CODE,
    Column::needed(NAME, FIRM_NAMES, Holds::Name),
    Column::optional(INSTALLATION, INSTALLATION_NAMES, Holds::Name),
    Column::optional("class", &["设施类别", "机组类别", "机组类型", "类别"], Holds::Word(CLASSES)),
    Column::optional(
        "capacity",
        &["装机容量或年产能", "装机容量", "年产能", "产能"],
        Holds::Figure(&["MW或吨", "MW", "兆瓦", "吨", "吨/年", "t", "t/a"]),
    ),
    extra("retired", &["是否停用", "是否关停", "已停用"], Holds::Word(YES_OR_NO)),
    extra("signing_key", &["public_key", "签名公钥", "公钥"], Holds::Code),
    extra("representative", &["账户代表", "代表"], Holds::Name),
];

const VERIFIED_EMISSIONS: &[Column] = &[
    CODE,
    FIRM,
    Column::optional(
        VERIFIED,
        &["verified", "企业核定排放量", "核定排放量", "经核查排放量"],
        Holds::Tonnes,
    ),
    extra(REPORT, &["report_hash", "核查报告哈希值", "核查报告SHA256"], Holds::Code),
    extra(INSTALLATION, INSTALLATION_NAMES, Holds::Name),
    extra("emissions", &["设施排放量", "机组排放量"], Holds::Figure(&["吨", "t", "tco2", "tco2e"])),
    extra(
        "output",
        &["发电量或产量", "发电量", "产量"],
        Holds::Figure(&["MWh或吨", "MWh", "兆瓦时", "吨", "t"]),
    ),
    extra("heat", &["供热量"], Holds::Figure(&["GJ", "吉焦"])),
    extra("hours", &["运行小时数", "运行小时"], Holds::Figure(&["小时", "h"])),
    extra("exemption", &["配额等于排放量的原因", "豁免原因"], Holds::Name),
];

const PRE_ALLOCATION: &[Column] = &[
    CODE,
    FIRM,
    Column::needed(
        "pre_allocation_tco2e",
        &["pre_allocation", "预分配配额量", "预分配量", "预分配配额"],
        Holds::Tonnes,
    ),
];

const FINAL_ALLOCATION: &[Column] = &[
    CODE,
    FIRM,
    Column::needed(
        "final_allocation_tco2e",
        &["final_allocation", "核定配额量", "核定配额", "应发放配额量"],
        Holds::Tonnes,
    ),
];

const DEDUCTIONS: &[Column] = &[
    CODE,
    FIRM,
    Column::needed("deduction_tco2e", &["deduction", "核减量", "核减配额量"], Holds::Tonnes),
    Column::needed(REASON, &["核减原因", "原因"], Holds::Name),
];

const OBLIGATIONS: &[Column] = &[
    CODE,
    FIRM,
    Column::needed(
        "obligation_tco2e",
        &["obligation", "应清缴配额量", "应清缴量", "应履约量", "应清缴"],
        Holds::Tonnes,
    ),
];

const SURRENDER_DECISIONS: &[Column] = &[
    CODE,
    FIRM,
    Column::needed("quantity_tco2e", &["quantity", "申请清缴量", "清缴量"], Holds::Tonnes),
    Column::needed(SURRENDER, &["surrender", "清缴申请编号", "申请编号"], Holds::Id),
    extra("instrument", &["品种", "交易品种"], Holds::Code),
    Column::needed("decision", &["审核意见", "审核结果"], Holds::Word(DECISIONS)),
    extra(REASON, &["驳回原因", "原因"], Holds::Name),
];

impl Step {
    pub(crate) fn columns(self) -> &'static [Column] {
        match self {
            Self::Emitters => EMITTERS,
            Self::PreAllocation => PRE_ALLOCATION,
            Self::VerifiedEmissions => VERIFIED_EMISSIONS,
            Self::FinalAllocation => FINAL_ALLOCATION,
            Self::Deductions => DEDUCTIONS,
            Self::Notices | Self::Certificates => OBLIGATIONS,
            Self::SurrenderDecisions => SURRENDER_DECISIONS,
        }
    }

    /// Returns the column that has a firm's quantity. The list of emitters has no such column.
    pub(super) fn quantity_column(self) -> &'static str {
        let is_quantity = |column: &&Column| matches!(column.holds, Holds::Tonnes);
        self.columns().iter().find(is_quantity).map_or("", |column| column.name)
    }
}
