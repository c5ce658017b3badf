use super::*;

const CODE: &str = "914201000000000022";

/// The planned outcome of a payment with this account cell and this remittance text.
fn outcome(account: &str, text: &str) -> String {
    let content = format!("日期,流水号,收入,登记账户,附言\n2021-12-16,A,1,{account},\"{text}\"\n");
    planned(&[read(content)]).remove(0).replace("A 1.00 ", "")
}

#[test]
fn a_labelled_number_or_a_credit_code_names_the_account() {
    let texts = [
        "登记账户17",
        "碳交易入金 登记账号：１７。",
        "登记帐户号 017入金",
        "Registry  account no. 17, margin",
        "regacct#17",
        "登记账户17 登记账户17",
        "登记账户17 914201000000000022",
    ];
    for text in texts {
        assert_eq!(outcome("", text), "DEPOSIT 17", "{text}");
    }
    assert_eq!(outcome("17", "登记账户入金 2021年"), "DEPOSIT 17");
    assert_eq!(outcome("'17", ""), "DEPOSIT 17");
    assert_eq!(outcome(&format!("{CODE}.0"), ""), format!("DEPOSIT {CODE}"));
    for text in [format!("入金{CODE}号"), format!("登记账户{CODE}")] {
        assert_eq!(outcome("", &text), format!("DEPOSIT {CODE}"), "{text}");
    }
}

#[test]
fn a_bare_number_or_a_wrong_check_character_names_no_account() {
    for text in ["17", "账户17", "合同 17", "914201000000000023", "6914201000000000022", ""] {
        assert_eq!(outcome("", text), "SUSPENSE NO_ACCOUNT", "{text}");
    }
}

#[test]
fn anything_with_two_readings_goes_to_suspense() {
    let cases = [
        ("", "登记账户17 登记账户18"),
        ("", "登记账户17、18"),
        ("", "登记账户17和18"),
        ("", "registry account 17 or 18"),
        ("", "登记账户1,700"),
        ("", "登记账户2021年保证金"),
        ("", "登记账户100万元"),
        ("", "登记账户1O7"),
        ("", "登记账户0"),
        ("", "登记账户914201000000000023"),
        ("", "914201000000000022 914201000000000035"),
        ("17", "登记账户18"),
        ("17/18", ""),
        ("17 18", ""),
        ("武汉示例电力", "登记账户17"),
    ];
    for (account, text) in cases {
        assert_eq!(outcome(account, text), "SUSPENSE AMBIGUOUS_ACCOUNT", "{account} {text}");
    }
}
