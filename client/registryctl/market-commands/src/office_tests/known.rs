//! The known tables. They are written by hand, and do not use the imports' lists of columns.

pub(super) const YEAR: u16 = 2025;

/// The credit codes and names that `@1` to `@4` stand for. The names contain characters of units.
const FIRMS: [&str; 4] = [
    "91420100MA4K100164,江城第一发电有限公司",
    "91420100MA4K10024Y,万州热电（集团）有限公司",
    "91420100MA4K10032R,克拉玛依开元能源有限公司",
    "91420100MA4K10040L,千山电力股份有限公司二厂",
];
const FIRM_COLUMNS: &str = "uscc:统一社会信用代码: name:重点排放单位名称|企业名称|单位名称:";

pub(super) struct KnownTable {
    /// The import, as `template` names it.
    pub(super) import: &'static str,
    pub(super) title: &'static str,
    /// Each column as `name:headings:unit`, or `@` for a firm's code and name.
    columns: &'static str,
    rows: &'static [&'static str],
    /// A column's name, and unusual headings with the same meaning.
    pub(super) near_miss: (&'static str, &'static [&'static str]),
}

#[derive(Clone, Copy)]
pub(super) struct Field {
    pub(super) name: &'static str,
    /// The usual headings, separated by `|`.
    pub(super) headings: &'static str,
    /// A unit, or `id`, `date`, `month`, or `row` if each row has its own unit. Empty for a text.
    pub(super) unit: &'static str,
}

impl Field {
    pub(super) fn is_amount(self) -> bool {
        !["", "id", "date", "month"].contains(&self.unit)
    }

    pub(super) fn is_additive(self) -> bool {
        ["吨", "元", "克", "MW", "MWh", "GJ"].contains(&self.unit) && self.name != "balance_yuan"
    }
}

impl KnownTable {
    pub(super) fn fields(&self) -> Vec<Field> {
        let columns = self.columns.split(' ').map(|it| if it == "@" { FIRM_COLUMNS } else { it });
        let field = |column: &'static str| {
            let parts: Vec<_> = column.split(':').collect();
            Field { name: parts[0], headings: parts[1], unit: parts[2] }
        };
        columns.flat_map(|it| it.split(' ')).map(field).collect()
    }

    pub(super) fn rows(&self) -> Vec<Vec<&'static str>> {
        let expand = |cell: &'static str| match cell.strip_prefix('@') {
            Some(number) => FIRMS[number.parse::<usize>().expect("a firm") - 1].split(','),
            None => cell.split(','),
        };
        self.rows.iter().map(|row| row.split(',').flat_map(expand).collect()).collect()
    }

    /// Writes the table as a program would.
    pub(super) fn plain(&self) -> String {
        let header: Vec<_> = self.fields().iter().map(|field| field.name).collect();
        [header].into_iter().chain(self.rows()).map(|row| row.join(",") + "\n").collect()
    }

    /// Returns whether the command that reads the table is given a compliance year.
    pub(super) fn has_year(&self) -> bool {
        self.columns.starts_with('@') || self.import == "emissions"
    }

    pub(super) fn is_statement(&self) -> bool {
        self.import == "bank-statement"
    }
}

const QUANTITIES: &[&str] = &["@1,1200000", "@2,3456789", "@3,90500", "@4,20250000"];

pub(super) const TABLES: &[KnownTable] = &[
    KnownTable {
        import: "emitters",
        title: "重点排放单位名录",
        columns: "@ installation:机组名称|设施名称: class:机组类别|机组类型: capacity:装机容量:MW \
            retired:是否关停|是否停用:",
        rows: &[
            "@1,1#机组,300MW等级以上常规燃煤机组,660,否",
            "@1,2#机组,300MW等级及以下常规燃煤机组,135,是",
            "@2,1号机组,燃气机组,390.5,",
            "@3,3号机组,非常规燃煤机组,50,否",
        ],
        near_miss: ("retired", &["是否已关停", "关停情况", "是否退役"]),
    },
    KnownTable {
        import: "pre-allocation",
        title: "配额预分配明细表",
        columns: "@ pre_allocation_tco2e:预分配配额量|预分配量:吨",
        rows: QUANTITIES,
        near_miss: ("pre_allocation_tco2e", &["预发配额", "预分配数"]),
    },
    KnownTable {
        import: "verified-emissions",
        title: "排放核查结果汇总表",
        columns: "@ verified_tco2e:企业核定排放量|经核查排放量:吨 installation:机组名称: \
            emissions:机组排放量:吨 output:发电量:MWh heat:供热量:GJ hours:运行小时数:小时 \
            exemption:豁免原因|配额等于排放量的原因:",
        rows: &[
            "@1,2400000,1#机组,2399999.75,2950000,810000,5200,",
            "@2,359604,1号机组,359604,912345.678,,3100,",
            "@3,90500,3号机组,90500,70000,12500.5,1400,新投产机组",
            "@4,1200000,5号机组,1200000,1430000,,4650,",
        ],
        near_miss: ("heat", &["对外供热量", "年供热", "供汽量"]),
    },
    KnownTable {
        import: "final-allocation",
        title: "配额核定表",
        columns: "@ final_allocation_tco2e:核定配额量|应发放配额量:吨",
        rows: QUANTITIES,
        near_miss: ("final_allocation_tco2e", &["最终配额", "核定量"]),
    },
    KnownTable {
        import: "deductions",
        title: "配额核减明细表",
        columns: "@ deduction_tco2e:核减量|核减配额量:吨 reason:核减原因:",
        rows: &[
            "@1,12000,未足额清缴",
            "@2,-3500,复核后退回",
            "@3,907,监督检查",
            "@4,250000,未足额清缴",
        ],
        near_miss: ("deduction_tco2e", &["扣减量", "核减数"]),
    },
    KnownTable {
        import: "notices",
        title: "履约通知清单",
        columns: "@ obligation_tco2e:应清缴配额量|应清缴量:吨",
        rows: QUANTITIES,
        near_miss: ("obligation_tco2e", &["应缴量", "履约义务"]),
    },
    KnownTable {
        import: "certificates",
        title: "履约完成情况表",
        columns: "@ obligation_tco2e:应清缴配额量|应清缴量:吨",
        rows: QUANTITIES,
        near_miss: ("obligation_tco2e", &["应缴配额", "应清缴数量"]),
    },
    KnownTable {
        import: "surrender-decisions",
        title: "清缴申请审核表",
        columns: "@ surrender_id:申请编号:id quantity_tco2e:申请清缴量|清缴量:吨 \
            decision:审核意见|审核结果: reason:驳回原因:",
        rows: &[
            "@1,11,1200000,同意,",
            "@1,12,34567,同意,",
            "@2,13,90500,驳回,材料不全",
            "@3,14,780000,通过,",
        ],
        near_miss: ("reason", &["驳回理由", "不予通过的原因"]),
    },
    KnownTable {
        import: "emissions",
        title: "月度排放数据表",
        columns: "installation:机组名称|机组: month:月份:month item:项目|参数: \
            amount:数值|数量:row unit:单位|计量单位: \
            carbon_as_received:收到基元素碳含量|元素碳含量:tC/t oxidation:碳氧化率:%",
        rows: &[
            "1#机组,2025-01,燃煤,100000,吨,0.55,99",
            "1#机组,2025-01,发电量,240000,MWh,,",
            "1#机组,2025-02,燃煤,90000,吨,0.5,99",
            "1#机组,2025-02,发电量,210000,MWh,,",
        ],
        near_miss: ("carbon_as_received", &["含碳量", "入炉煤碳元素", "Car", "碳含量实测值"]),
    },
    KnownTable {
        import: "emissions",
        title: "分月生产数据表",
        columns: "installation:机组名称|机组: item:项目|参数: unit:单位: 1月:1月:row \
            2月:2月:row 合计:合计|全年:row",
        rows: &["1#机组,燃煤,吨,90750,74250,165000", "1#机组,发电量,MWh,240000,210000,450000"],
        near_miss: ("2月", &["二月", "2月份", "Feb"]),
    },
    KnownTable {
        import: "trades",
        title: "成交明细表",
        columns: "trade_number:成交编号:id kind:交易方式: instrument:交易品种|品种: \
            buyer_account:买方账户:id seller_account:卖方账户:id \
            buyer_bank:买方结算银行:id seller_bank:卖方结算银行:id \
            quantity_tco2e:成交量|成交数量:吨 price_yuan:成交价|成交价格:元/吨 \
            traded_at:成交时间:date",
        rows: &[
            "501,挂牌协议,CEA-2024,11,12,103,308,1200,80.50,2025-03-05 09:30:00",
            "502,大宗协议,CEA-2024,13,11,308,103,250000,78.00,2025-03-05 13:05:59",
            "503,挂牌协议,CEA-2023,12,14,308,103,37,81.23,2025-03-05 14:59:01",
        ],
        near_miss: ("quantity_tco2e", &["交易量", "成交吨数"]),
    },
    KnownTable {
        import: "accounts",
        title: "账户期初余额表",
        columns: "uscc:统一社会信用代码: name:单位名称|账户名称: kind:账户类型: instrument:品种: \
            registered_tco2e:登记可用:吨 trading_tco2e:交易可用:吨 bank_id:结算银行:id \
            amount_yuan:资金余额:元 given_tco2e:已发放配额量:吨",
        rows: &[
            "@1,重点排放单位,CEA-2025,1200000,30000,103,2182500.75,1230000",
            "@1,重点排放单位,CEA-2024,45678,,,,",
            "@2,机构,CCER,900,15000,308,600000.00,",
        ],
        near_miss: ("given_tco2e", &["已发配额", "已预分配量", "累计发放量"]),
    },
    KnownTable {
        import: "carry-over",
        title: "配额结转申请汇总表",
        columns: "account_id:账户编号|账号:id sector:所属行业|行业: net_sold_tco2e:净卖出量:吨 \
            taken_over_tco2e:承接持有量:吨 apply_until_date:申请截止日:date",
        rows: &[
            "11,发电,120000,,",
            "12,钢铁,-34567,50000,2026-06-10",
            "13,水泥,0,,",
            "14,电解铝,9050,,",
        ],
        near_miss: ("apply_until_date", &["申请截止日期", "截止时间", "申请期限"]),
    },
    KnownTable {
        import: "inclusive",
        title: "碳普惠减排量明细",
        columns: "owner_id:用户编号|用户标识: quantity_grams:减排克数|减排量:克",
        rows: &[
            "00112233445566778899aabbccddeeff,1250",
            "10112233445566778899aabbccddeeff,38000",
            "20112233445566778899aabbccddeeff,7",
        ],
        near_miss: ("quantity_grams", &["碳减排", "减碳量"]),
    },
    KnownTable {
        import: "bank-statement",
        title: "账户交易明细",
        columns: "bank_reference:银行流水号|交易流水号: date:记账日期|交易日期:date \
            credit_yuan:贷方发生额|收入金额:元 debit_yuan:借方发生额|支出金额:元 \
            balance_yuan:余额|账户余额:元 counterparty:对方户名: remittance:附言|用途:",
        rows: &[
            "K701,2025-03-05,800000.00,,1800000.00,江城发电,登记账户11",
            "K702,2025-03-05,,1234.56,1798765.44,万州热电,出金",
            "K703,2025-03-06,50000.50,,1848765.94,千山电力,登记账户14",
        ],
        near_miss: ("debit_yuan", &["付出金额", "借方发生数"]),
    },
    KnownTable {
        import: "population",
        title: "交易主体名单",
        columns: "account_id:账户编号:id uscc:统一社会信用代码: name:企业名称|单位名称: \
            bank_id:结算银行:id holding_tco2e:持仓量:吨 cash_yuan:可用资金|资金余额:元",
        rows: &["1,@1,103,1200000,5000000.00", "2,@2,308,34567,21825.75", "3,@3,103,900,130000.00"],
        near_miss: ("holding_tco2e", &["持有量", "配额持仓"]),
    },
    KnownTable {
        import: "figures",
        title: "每日成交行情",
        columns: "date:交易日期|日期:date previous_close_yuan:前收盘价:元/吨 \
            open_yuan:开盘价:元/吨 high_yuan:最高价:元/吨 low_yuan:最低价:元/吨 \
            close_yuan:收盘价:元/吨 listed_tco2e:挂牌协议成交量:吨 \
            listed_yuan:挂牌协议成交额:元 block_tco2e:大宗协议成交量:吨 \
            block_yuan:大宗协议成交额:元 instrument:品种:",
        rows: &[
            "2025-03-05,43.06,43.65,45.20,43.15,44.22,901715,39874009.60,200000,8000000.00,CEA-2024",
            "2025-03-06,44.22,,,,44.22,0,0,150000,6450000.00,CEA-2024",
        ],
        near_miss: ("instrument", &["配额品种", "品种代码", "标的"]),
    },
];
