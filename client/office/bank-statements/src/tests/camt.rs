use super::*;
use crate::xml::{DEPTH_LIMIT, ELEMENT_LIMIT};

const PLAN: [&str; 5] = [
    "E1 5000.50 DEPOSIT 1",
    "T1 300.00 DEPOSIT 914201000000000022",
    "T2 400.00 SUSPENSE NO_ACCOUNT",
    "E2 -2000.00 DEBIT",
    "E3 99.00 NOT_FINAL",
];

fn changed(from: &str, to: &str) -> String {
    edited(STATEMENT_08, from, to)
}

/// The place at which a text first occurs.
fn place_of(content: &str, text: &str) -> String {
    let before = &content[..content.find(text).expect("the text")];
    let column = before.rsplit('\n').next().unwrap_or_default().chars().count() + 1;
    format!("line {}, column {column} of f", before.matches('\n').count() + 1)
}

#[test]
fn both_messages_in_both_versions_give_the_same_entries() {
    for content in [STATEMENT_02, STATEMENT_08, NOTIFICATION_02, NOTIFICATION_08] {
        let statement = read(content);
        assert_eq!(statement.entries[2].counterparty, "Smith & Li");
        assert_eq!(planned(&[statement]), PLAN);
    }
    for content in [STATEMENT_02, STATEMENT_08] {
        assert_eq!(balances(&read(content)), "2021-12-16 10000.00 2021-12-16 13700.50");
    }
    assert_eq!(read(NOTIFICATION_08).balances, None);
}

#[test]
fn encodings_prefixes_and_envelopes_do_not_change_the_entries() {
    let gbk = encoding_rs::GB18030.encode(&changed("UTF-8", "GBK")).0.into_owned();
    let utf_16 = format!("\u{feff}{}", changed("UTF-8", "UTF-16"));
    let body = STATEMENT_08.split_once('\n').expect("a declaration").1;
    let prefixed = body.replace('<', "<c:").replace("<c:/", "</c:").replace("xmlns", "xmlns:c");
    let variants = [
        gbk,
        utf_16.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("\u{feff}{}", STATEMENT_08.replace('\n', "\r\n")).into_bytes(),
        prefixed.into_bytes(),
        format!("<Envelope><AppHdr/>{body}</Envelope>").into_bytes(),
        changed("登记账户1", "<![CDATA[登记]]>&#x8d26;户<!-- c -->1").into_bytes(),
        changed(">5000.50<", "> +5000.50000 <").into_bytes(),
    ];
    for (index, content) in variants.iter().enumerate() {
        assert_eq!(planned(&[read(content)]), PLAN, "variant {index}");
    }
}

#[test]
fn a_booking_time_gives_the_day_in_beijing() {
    let at = |time: &str| {
        let booked = format!("<BookgDt><DtTm>{time}</DtTm>");
        read(changed("<BookgDt><Dt>2021-12-16</Dt>", &booked)).entries[0].date.to_string()
    };
    assert_eq!(at("2021-12-15T16:00:00Z"), "2021-12-16");
    assert_eq!(at("2021-12-15T16:00:00"), "2021-12-15");
}

#[test]
fn a_previous_closing_balance_opens_the_next_day() {
    let content = edited(&changed("OPBD", "PRCD"), "2021-12-16</Dt></Dt>", "2021-12-14</Dt></Dt>");
    assert_eq!(balances(&read(content)), "2021-12-15 10000.00 2021-12-16 13700.50");
}

#[test]
fn faulty_statements_are_refused_at_the_faulty_element() {
    let batch = "<Ntry>\n        <Amt Ccy=\"CNY\">700";
    let closing = "<Bal>\n        <Tp><CdOrPrtry><Cd>CLBD";
    let cases = [
        ("13700.50", "13700.51", closing, "add up to 13700.50 yuan"),
        (">400.00", ">400.01", batch, "add up to 700.01"),
        ("<NbOfTxs>2", "<NbOfTxs>3", batch, "announces 3 transactions but lists 2"),
        ("CNY\">400", "USD\">400", "<Amt Ccy=\"USD", "its batch is in CNY"),
        ("CNY\">13700", "USD\">13700", "<Amt Ccy=\"USD", "kept in USD"),
        ("5000.50", "5000.505", "<Amt Ccy=\"CNY\">5000", "not a valid amount"),
        ("5000.50", "5,000.50", "<Amt Ccy=\"CNY\">5,", "not a valid amount"),
        (">2000.00", ">-2000.00", "<Amt Ccy=\"CNY\">-", "not a valid value of the element Amt"),
        (" Ccy=\"CNY\">99", ">99", "<Amt>", "no currency"),
        ("DBIT", "D", "<CdtDbtInd>D", "not a valid value"),
        ("<Sts><Cd>BOOK</Cd></Sts>", "", "<Ntry>", "Sts is missing"),
        ("<BkTxCd/>", "<AcctSvcrRef>X</AcctSvcrRef>", "<AcctSvcrRef>X", "more than once"),
        ("CLBD", "CLAV", "<Stmt>", "needs an opening balance"),
        ("053.001.08", "052.001.08", "<Document", "\"camt.052.001.08\" is not a supported"),
        ("&amp;", "&name;", "&name;", "malformed"),
        ("</Ntry>", "</Entry>", "</Entry>", "malformed"),
        ("</Document>", "</Document><Document/>", "<Document/>", "malformed"),
        ("<Document", "<!DOCTYPE d [<!ENTITY a \"b\">]><Document", "<!DOCTYPE", "DTD"),
    ];
    for (from, to, at, cause) in cases {
        let content = changed(from, to);
        assert_refused(&content, &place_of(&content, at), cause);
    }
}

#[test]
fn a_truncated_or_misdeclared_file_is_refused() {
    let place = place_of(NOTIFICATION_08, "</Ntfctn>");
    let cut = NOTIFICATION_08.split("</Ntfctn>").next().expect("a start");
    assert_refused(cut, &place, "ends before");
    let undeclared = encoding_rs::GB18030.encode(STATEMENT_08).0;
    assert_refused(undeclared, &place_of(STATEMENT_08, "武汉"), "encoding UTF-8");
}

#[test]
fn size_depth_and_number_of_elements_are_bounded() {
    let nested = |depth: usize| "<a>".repeat(depth) + &"</a>".repeat(depth);
    assert_refused(nested(DEPTH_LIMIT), "line 1, column 1 of f", "not a supported kind");
    assert_refused(nested(DEPTH_LIMIT + 1), "line 1, column 97 of f", "at most 32 levels");
    let wide = format!("<a>{}</a>", "<b/>".repeat(ELEMENT_LIMIT));
    assert_refused(wide, "line 1, column 4000000 of f", "1000000 elements");
    assert_refused(vec![b' '; (32 << 20) + 1], "f", "at most 32 MiB");
}

#[test]
fn another_banks_statement_is_refused() {
    let statement = read(STATEMENT_08);
    statement.check_issuer(102).expect("its own bank");
    let error = || statement.check_issuer(105).expect_err("another bank");
    assert_refusal(error, &place_of(STATEMENT_08, "<Stmt>"), "issued by bank 102");
}

#[test]
fn entries_that_cannot_be_booked_safely_need_review() {
    let cases = [
        ("<Sts>", "<RvslInd>true</RvslInd><Sts>", 0, "E1 5000.50 REVIEW REVERSAL"),
        ("</RmtInf>", "</RmtInf><RtrInf/>", 0, "E1 5000.50 REVIEW REVERSAL"),
        ("CNY\">5000", "USD\">5000", 0, "E1 5000.50 REVIEW OTHER_CURRENCY"),
        (">E1<", ">NOTPROVIDED<", 0, "- 5000.50 REVIEW NO_REFERENCE"),
        (">T1<", ">BATCH7<", 1, "- 300.00 REVIEW NO_REFERENCE"),
        (">T1<", ">T2<", 2, "- 400.00 REVIEW NO_REFERENCE"),
        (
            "<TxDtls>",
            "<Btch><NbOfTxs>5</NbOfTxs></Btch><TxDtls>",
            0,
            "E1 5000.50 REVIEW UNSPLIT_BATCH",
        ),
        ("1 入金", "1</Ustrd><Ustrd>7", 0, "E1 5000.50 SUSPENSE AMBIGUOUS_ACCOUNT"),
    ];
    for (from, to, index, expected) in cases {
        assert_eq!(planned(&[read(edited(NOTIFICATION_08, from, to))])[index], expected, "{to}");
    }
}

/// A notification of entries, each with its amount in yuan and its further elements.
fn notification(entries: &[(i32, &str)]) -> String {
    let entries = entries.iter().enumerate().map(|(index, (yuan, more))| {
        let (amount, side) = (yuan.abs(), if *yuan < 0 { "DBIT" } else { "CRDT" });
        format!(
            "<Ntry><Amt Ccy='CNY'>{amount}</Amt><CdtDbtInd>{side}</CdtDbtInd><Sts>BOOK</Sts>\
             <BookgDt><Dt>2024-03-05</Dt></BookgDt><AcctSvcrRef>E{index}</AcctSvcrRef>{more}</Ntry>"
        )
    });
    format!(
        "<Document xmlns='urn:iso:std:iso:20022:tech:xsd:camt.054.001.06'><BkToCstmrDbtCdtNtfctn>\
         <Ntfctn>{}</Ntfctn></BkToCstmrDbtCdtNtfctn></Document>",
        entries.collect::<String>()
    )
}

#[test]
fn the_only_listed_payer_never_gets_the_total_of_a_batch() {
    let amount = |yuan| format!("<Amt Ccy='CNY'>{yuan}</Amt>");
    let detailed = |kind, yuan| format!("<AmtDtls><{kind}>{}</{kind}></AmtDtls>", amount(yuan));
    let (total, one) =
        ("<Btch><TtlAmt Ccy='CNY'>700</TtlAmt></Btch>", "<Btch><NbOfTxs>1</NbOfTxs></Btch>");
    let (review, deposit) = ("REVIEW UNSPLIT_BATCH", "DEPOSIT 1");
    for (batch, details, expected) in [
        ("", amount(300), review),
        (total, amount(300), review),
        (one, amount(300), review),
        ("", detailed("TxAmt", 300), review),
        ("", detailed("InstdAmt", 300), review),
        ("", amount(900), review),
        ("", amount(700) + "<CdtDbtInd>DBIT</CdtDbtInd>", review),
        (total, String::new(), review),
        ("</NtryDtls><NtryDtls>", String::new(), review),
        ("", String::new(), deposit),
        (one, String::new(), deposit),
        (total, amount(700), deposit),
        ("", detailed("InstdAmt", 705), deposit),
        ("", format!("{}<Chrgs>{}</Chrgs>", amount(705), amount(5)), deposit),
    ] {
        let details = format!(
            "<NtryDtls>{batch}<TxDtls>{details}<RmtInf><Ustrd>登记账户1</Ustrd></RmtInf></TxDtls></NtryDtls>"
        );
        let found = planned(&[read(notification(&[(700, &details)]))]);
        assert_eq!(found, [format!("E0 700.00 {expected}")], "{details}");
    }
}

#[test]
fn a_reversal_code_holds_the_credits_that_it_may_cancel() {
    let part = |yuan| {
        format!(
            "<TxDtls><Refs><AcctSvcrRef>T{yuan}</AcctSvcrRef></Refs><Amt Ccy='CNY'>{yuan}</Amt></TxDtls>"
        )
    };
    let batch = format!("<NtryDtls>{}{}</NtryDtls>", part(300), part(400));
    for code in "RPCR RRTN XRTN ARET AREV RCDD UPDD PRDD CQRV UPCQ XPCQ UPCT UDFT PSTE".split(' ') {
        let of_entry =
            format!("<BkTxCd><Domn><Fmly><SubFmlyCd>{code}</SubFmlyCd></Fmly></Domn></BkTxCd>");
        let of_transaction = format!("<NtryDtls><TxDtls>{of_entry}</TxDtls></NtryDtls>");
        for reversal in [of_entry, of_transaction] {
            let found =
                planned(&[read(notification(&[(700, ""), (700, &batch), (-700, &reversal)]))]);
            assert!(found[..3].iter().all(|it| it.ends_with("POSSIBLY_REVERSED")), "{found:?}");
            assert_eq!(found[3], "E2 -700.00 REVIEW REVERSAL");
        }
    }
}

#[test]
fn a_notification_of_an_account_in_another_currency_is_refused() {
    let content = edited(&notification(&[(7, "")]), "<Ntry>", "<Acct><Ccy>USD</Ccy></Acct><Ntry>");
    assert_refused(&content, &place_of(&content, "<Ccy>"), "kept in USD");
}
