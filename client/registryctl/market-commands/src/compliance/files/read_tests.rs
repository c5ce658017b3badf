use clap::ValueEnum as _;
use registry_client::proto::{Emitter, InstallationClass, Surrender};

use super::super::prefill::Entry;
use super::super::prepare;
use super::*;

const FIRST: &str = "91330100799655058B";
const SECOND: &str = "914403001922038216";
const HASH: &str = "AB12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12ab12";

fn parsed(step: Step, file: &str) -> Result<Content, Fault> {
    let file = file.replace("@1", FIRST).replace("@2", SECOND).replace("@h", HASH);
    read(file.as_bytes(), step, Options::default(), &[]).map(|(content, _)| content)
}

#[test]
fn the_lines_of_a_firm_form_one_row_in_any_order_and_language() {
    let chinese = "统一社会信用代码,企业名称,机组名称,机组类型,装机容量（MW）,是否停用\n\
        @2,乙,2号,燃气机组,\"1,200.50\",\n@1,甲,,,,\n@2,乙,1号,300MW等级以上常规燃煤机组,600,是\n";
    let content = parsed(Step::Emitters, chinese).expect("rows");
    let [first, second] = &content.rows[..] else { panic!("{content:?}") };
    assert_eq!((first.uscc.as_str(), first.line, first.installations.len()), (FIRST, 3, 0));
    let installations = second.installations.iter();
    let installations: Vec<_> =
        installations.map(|it| (&*it.name, it.class(), &*it.capacity, it.retired)).collect();
    let large = ("1号", InstallationClass::CoalLarge, "600", true);
    assert_eq!(installations, [large, ("2号", InstallationClass::Gas, "1200.5", false)]);

    let english = "uscc,name,installation,class,capacity,retired\n\
        @1,甲,,,,\n@2,乙,1号,COAL_LARGE,600.0,yes\n@2,乙,2号,gas,1200.5,no\n";
    let hash = |file: &str| parsed(Step::Emitters, file).expect("rows").sha256();
    assert_eq!(hash(english), content.sha256());
    assert_ne!(hash(&english.replace("600.0", "60")), content.sha256());
}

#[test]
fn the_encoding_of_accents_and_spaces_does_not_change_the_hash() {
    let hash = |reason: &str| {
        let file = format!("uscc,deduction,reason\n@1,5,{reason}\n");
        parsed(Step::Deductions, &file).expect("rows").sha256()
    };
    assert_eq!(hash("e\u{301}\u{a0}a"), hash("\u{e9} a"));
}

#[test]
fn a_firms_total_and_report_may_be_in_any_of_its_lines() {
    let file = "uscc,verified_tco2e,report_sha256,installation,emissions,output\n\
        @1,,,a,10.25,12\n@1,30,@h,b,20,0\n@2,7,@h,,,\n";
    let rows = parsed(Step::VerifiedEmissions, file).expect("rows").rows;
    let shape = |it: &FirmRow| (it.quantity_tco2e, it.report_sha256[0], it.verified.len());
    assert_eq!(rows.iter().map(shape).collect::<Vec<_>>(), [(30, 0xab, 2), (7, 0xab, 0)]);
    assert_eq!(rows[0].verified[0].activity.as_ref().expect("figures").emissions, "10.25");
}

#[test]
fn a_line_that_cannot_be_meant_is_refused_with_its_column() {
    let emitters = "uscc,name,installation,class,capacity,signing_key\n@1,a,u1,gas,5,\n";
    let verified = "uscc,verified_tco2e,report_sha256,installation,emissions,output,exemption\n\
        @1,5,@h,u1,5,5,\n";
    let decisions = "uscc,surrender_id,quantity_tco2e,decision,reason\n@1,1,5,approve,\n";
    let keys = "uscc,name,installation,class,capacity,signing_key,代表\n@1,a,,,,@h,li\n";
    let cases = [
        (Step::Emitters, keys, "@2,b,,,,@h,na", "代表"),
        (Step::Emitters, emitters, "@1,a,U 1,gas,5,", "installation"),
        (Step::Emitters, emitters, "@1,b,u2,gas,5,", "name"),
        (Step::Emitters, emitters, "@2,b,u1,nuclear,5,", "class"),
        (Step::Emitters, emitters, "@2,b,u1,gas,0,", "capacity"),
        (Step::Emitters, emitters, "@2,b,,gas,5,", "installation"),
        (Step::Emitters, emitters, "@2,b,u1,gas,5,abc", "signing_key"),
        (Step::VerifiedEmissions, verified, "@1,6,@h,u2,1,1,", "verified_tco2e"),
        (Step::VerifiedEmissions, verified, "@2,,@h,u1,1,1,", "verified_tco2e"),
        (Step::VerifiedEmissions, verified, "@2,1,,u1,1,1,", "report_sha256"),
        (Step::VerifiedEmissions, verified, "@2,1,@h,u1,1,,", "output"),
        (Step::VerifiedEmissions, verified, "@2,1,@h,u1,-1,1,", "emissions"),
        (Step::SurrenderDecisions, decisions, "@1,2,5,decline,不涉及", "reason"),
        (Step::PreAllocation, "uscc,预分配量\n@1,5\n", "@1,6", "uscc"),
        (Step::PreAllocation, "uscc,预分配量\n@1,5\n", "@2,-6", "预分配量"),
        (Step::Deductions, "uscc,deduction,reason\n@1,-5,a\n", "@2,0,a", "deduction"),
        (Step::SurrenderDecisions, decisions, "@1,1,5,approve,", "surrender_id"),
        (Step::SurrenderDecisions, decisions, "@1,2,5,decline,", "reason"),
        (Step::SurrenderDecisions, decisions, "@1,2,5,approve,late", "reason"),
    ];
    for (step, good, line, heading) in cases {
        parsed(step, good).expect(good);
        let place = parsed(step, &format!("{good}{line}\n")).expect_err(line).place;
        assert_eq!((place.line, place.heading.as_str()), (Some(3), heading), "{line}");
    }
}

#[test]
fn a_file_of_another_step_is_refused_and_another_unit_is_converted() {
    assert!(parsed(Step::FinalAllocation, "uscc,pre_allocation_tco2e\n@1,5\n").is_err());
    for (heading, output) in
        [("发电量（万千瓦时）", "50"), ("发电量（kWh）", "0.005"), ("产量（万吨）", "50000")]
    {
        let file = format!("uscc,verified,report_hash,设施,设施排放量,{heading}\n@1,5,@h,a,5,5\n");
        let rows = parsed(Step::VerifiedEmissions, &file).expect(heading).rows;
        assert_eq!(rows[0].verified[0].activity.as_ref().expect("figures").output, output);
    }
}

#[test]
fn a_prepared_workbook_is_read_back_in_both_languages() {
    let installations: Vec<_> = (1..=9)
        .map(|class| Installation {
            name: format!("={class}"),
            class,
            capacity: "12.345".to_owned(),
            retired: class == 2,
        })
        .collect();
    let entries = [Entry {
        uscc: FIRST.to_owned(),
        name: "甲".to_owned(),
        emitter: Emitter { installations: installations.clone(), ..Default::default() },
        quantity_tco2e: Some(7),
        surrender: Some(Surrender { surrender_id: 3, ..Default::default() }),
    }];
    let needs_figures = [Step::VerifiedEmissions, Step::Deductions];
    for step in Step::value_variants().iter().filter(|it| !needs_figures.contains(it)) {
        for is_chinese in [false, true] {
            let book = prepare::workbook(*step, &entries, is_chinese).expect("a workbook");
            let (content, table) = read(&book[..], *step, Options::default(), &[]).expect("rows");
            assert_eq!(table.notes, []);
            match step {
                Step::Emitters => assert_eq!(content.rows[0].installations, installations),
                _ => assert_eq!(content.rows[0].quantity_tco2e, 7),
            }
        }
    }
}

#[test]
fn a_word_for_none_grants_no_exemption() {
    let exemption = |cell: &str| {
        let file = format!(
            "uscc,verified,report_hash,设施,设施排放量,产量,豁免原因\n@1,5,@h,a,5,5,{cell}\n"
        );
        let rows = parsed(Step::VerifiedEmissions, &file).expect(cell).rows;
        rows[0].verified[0].activity.clone().expect("figures").exemption
    };
    for none in
        ["无", "不涉及", "否", "不适用", "/", "—", "0", "N/A", "false", "NaN", "null", "\\N"]
    {
        assert_eq!(exemption(none), "", "{none}");
    }
    assert_eq!(exemption("新投产机组"), "新投产机组");
}

#[test]
fn a_report_belongs_to_the_firm_that_its_file_names() {
    let file = format!("uscc,name,verified\n{FIRST},江电,5\n{SECOND},江电（二厂）,6\n");
    let hashes = |names: &[&str]| {
        let reports = (1..)
            .zip(names)
            .map(|(byte, name)| VerificationReport { path: name.into(), sha256: [byte; 32] });
        let reports: Vec<_> = reports.collect();
        let found = read(file.as_bytes(), Step::VerifiedEmissions, Options::default(), &reports);
        let rows = found.map_err(|fault| fault.place.line)?.0.rows;
        Ok::<Vec<u8>, Option<u64>>(rows.iter().map(|it| it.report_sha256[0]).collect())
    };
    assert_eq!(hashes(&["江电(二厂)报告.pdf", FIRST]), Ok(vec![2, 1]));
    assert_eq!(hashes(&[FIRST]), Err(Some(3)));
    assert_eq!(hashes(&[FIRST, SECOND, "江电.pdf"]), Err(Some(2)));
}
