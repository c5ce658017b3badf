//! The detailed file. The worked examples are tested with the ledger's own factors, in
//! `chaos-tests/tests/market/emissions`.

use registry_client::proto::{
    Activity, Declaration, Factor, Installation, InstallationActivity, InstallationClass as Class,
};
use registry_tables::Fault;

use super::*;

const HEADER: &str = "installation,month,item,amount,unit,direction,heat_value,carbon_per_gj,\
    carbon_as_received,dry_carbon,moisture,oxidation,emission_factor,exemption";

/// Round values, so that each result can be checked by hand.
const FACTORS: [(&str, &str); 15] = [
    ("heat-value/power/coal", "20"),
    ("carbon/power/coal", "0.03"),
    ("heat-value/power/unconventional-coal", "10"),
    ("carbon/power/unconventional-coal", "0.03"),
    ("oxidation/power/coal", "1"),
    ("heat-value/power/natural-gas", "400"),
    ("carbon/power/natural-gas", "0.015"),
    ("heat-value/steel/coke", "30"),
    ("carbon/steel/coke", "0.03"),
    ("heat-value/steel/blast-furnace-gas", "30"),
    ("carbon/steel/blast-furnace-gas", "0.07"),
    ("material/crude-steel", "0.04"),
    ("material/ferrosilicon", "0.01"),
    ("material/tar", "2"),
    ("clinker/portland", "0.5"),
];

fn read_file(file: &str) -> Result<Vec<ComputedMonth>, Fault> {
    let installations = [
        ("Unit 1", Class::CoalLarge),
        ("Bed", Class::CoalUnconventional),
        ("Works", Class::Steelworks),
        ("Furnace", Class::Ironmaking),
        ("Kiln", Class::Clinker),
    ];
    let installations = installations.map(|(name, class)| Installation {
        name: name.to_owned(),
        class: class.into(),
        ..Default::default()
    });
    let rows = FACTORS.map(|(name, value)| Factor {
        name: name.to_owned(),
        value: value.to_owned(),
        ..Default::default()
    });
    let factors = Factors::new(2025, &rows).expect("factors");
    Ok(read_months_with(
        file.as_bytes(),
        &installations,
        &factors,
        registry_tables::Options::default(),
    )?
    .rows)
}

/// Reads lines of one installation's March. `|` separates the lines, which begin with the item.
fn read(installation: &str, lines: &str) -> Result<Activity, Fault> {
    let line = |line: &str| {
        let padding = ",".repeat(11 - line.matches(',').count());
        format!("{installation},3,{line}{padding}\n")
    };
    let lines: String = lines.split('|').map(line).collect();
    Ok(read_file(&format!("{HEADER}\n{lines}"))?.remove(0).activity)
}

#[test]
fn a_measured_value_overrides_the_factor() {
    let cases = [
        ("coal,100,t", "220"),
        ("lignite,100,t,,15", "165"),
        ("coal,100,t,,,0.015", "110"),
        ("coal,100,t,,25,,0.3", "110"),
        ("coal,100,t,,,,,0.6,25%", "165"),
        ("coal,100,t,,,,,,,90", "198"),
        ("coal,100,t,,,,,,,0.9", "198"),
        ("natural-gas,10000,Nm3,,,,,,,100%", "22"),
        ("other-fuel,100,t,,10,0.03,,,,100|other-fuel,100,t,,20,0.03,,,,100", "330"),
        ("coal,100,t|natural-gas,0,Nm3,,0", "220"),
        ("emissions,0.02345,万吨", "234.5"),
    ];
    for (lines, tonnes) in cases {
        let activity = read("Unit 1", &format!("{lines}|electricity,1,MWh"));
        assert_eq!(activity.expect(lines).emissions, tonnes, "{lines}");
    }
    assert_eq!(read("Bed", "coal,100,t|output,1,MWh").expect("a month").emissions, "110");
}

#[test]
fn inputs_are_rounded_as_the_forms_prescribe() {
    let cases = [
        ("coal,299.9950,t,,,,0.3", "330"),
        ("coal,300000,t,,,,0.54995", "605000"),
        ("coal,300000,t,,,,,0.6,8.3333", "605000"),
        ("coal,300000,t,,19.9995,0.029995", "660000"),
    ];
    for (line, tonnes) in cases {
        let activity = read("Unit 1", &format!("{line}|electricity,1234.5,kWh")).expect(line);
        assert_eq!((&*activity.emissions, &*activity.output), (tonnes, "1.235"), "{line}");
    }
}

#[test]
fn carbon_that_leaves_a_steelworks_or_its_process_is_subtracted() {
    let works = "coke,100,t|coke,10,t,out|tar,5,t|ferrosilicon,100,t|other-material,10,t,,,,,,,,0.3|crude-steel,50,t";
    let works = read("Works", works).expect("a month");
    assert_eq!((&*works.emissions, &*works.output), ("289", "50"), "330 - 33 - 10 + 1 + 3 - 2");
    let furnace = "coke,100,t|blast-furnace-gas,10,10^4Nm3,in|blast-furnace-gas,30,10^4Nm3,out|pig-iron,200,t";
    let furnace = read("Furnace", furnace).expect("a month");
    assert_eq!((&*furnace.emissions, &*furnace.output), ("176", "200"), "330 + 77 - 231");
}

#[test]
fn the_plants_own_tonnes_replace_the_formulas_of_the_product() {
    for product in ["clinker", "output"] {
        let activity = read("Kiln", &format!("emissions,80,tCO2|{product},100,t")).expect(product);
        assert_eq!((&*activity.emissions, &*activity.output), ("80", "100"));
    }
}

#[test]
fn a_chinese_file_gives_the_same_months_as_an_english_file() {
    let english = "installation,month,item,amount,unit,heat_value,exemption\n\
        Unit 1,2025-10,coal,120000,t,21.345,\nUnit 1,2025-10,electricity,250000,MWh,,new unit\n\
        Unit 1,2025-10,heat,40000,GJ,,\nUnit 1,2025-10,hours,700,h,,\nUnit 1,2025-02,electricity,0,MWh,,\n";
    let chinese = "机组,月份,项目,数量,单位,低位发热量（GJ/t）,豁免原因\n\
        ｕｎｉｔ１,2025年10月,燃煤,12,万吨,21.345,\nUNIT 1,10月,发电量,\"25,000\",万千瓦时,,new unit\n\
        Unit 1,2025/10/1,供热量,4,万吉焦,,\nUnit 1,202510,运行小时数,700,小时,,\nUnit 1,2,发电量,0,度,,\n";
    let months = read_file(english).expect("months");
    assert_eq!(read_file(chinese).expect("months"), months);
    let [emissions, output, heat, running_hours, exemption] =
        ["281754", "250000", "40000", "700", "new unit"].map(str::to_owned);
    assert_eq!(months[1].activity, Activity { emissions, output, heat, running_hours, exemption });
    assert_eq!(months.iter().map(|it| (it.month, it.line)).collect::<Vec<_>>(), [(2, 6), (10, 2)]);
}

#[test]
fn a_line_that_could_be_miscounted_is_refused_with_its_cause() {
    let cases = [
        (
            "Unit 1",
            "natural-gas,1,Nm3",
            "line 2, column oxidation: the registry has no value of the factor oxidation/power/gas for 2025",
        ),
        ("Unit 2", "coal,1,t", "registered names Unit 1, Bed"),
        ("Unit 1", "clinker,1,t", "no such item"),
        ("Furnace", "limestone,1,t", "no such item"),
        ("Unit 1", "coal,1,MWh", "units t, kg, 10^4t"),
        ("Unit 1", "natural-gas,1,t", "units 10^4Nm3, Nm3"),
        ("Unit 1", "coal,-1,t", "column amount"),
        ("Unit 1", "coal,1_0,t", "column amount"),
        ("Unit 1", "coal,9999999,10^4t", "column amount"),
        ("Unit 1", "coal,1,t,,5000", "from 3 to 60, in GJ/t"),
        ("Unit 1", "natural-gas,1,Nm3,,38.9", "from 100 to 1600"),
        ("Unit 1", "coal,1,t,,,26.18", "in tC/GJ"),
        ("Unit 1", "coal,1,t,,,,55", "in tC/t"),
        ("Unit 1", "coal,1,t,,,,,0.6", "needs the coal's moisture"),
        ("Unit 1", "coal,1,t,,,,,0.6,0.12", "column moisture"),
        ("Unit 1", "coal,1,t,,,,0.5,0.6,12", "both dry carbon"),
        ("Unit 1", "coal,1,t,,,,,,,0.99%", "column oxidation"),
        ("Unit 1", "coal,1,t,out", "in this direction"),
        ("Works", "coke,1,t,,,,,,,99", "does not use this value"),
        ("Furnace", "blast-furnace-gas,1,Nm3", "enter or leave"),
        ("Unit 1", "coal,1,t|燃煤,1,t", "line 2 has the same"),
        ("Unit 1", "electricity,1,MWh|output,1,MWh", "line 2 has the same"),
        ("Unit 1", "coal,1,t|emissions,2,t", "both its emissions"),
        ("Unit 1", "coal,1,t,,,,,,,,,a|heat,1,GJ,,,,,,,,,b", "one reason"),
        ("Unit 1", "coal,1,t", "line 2: month 3 of Unit 1 has no line for its output"),
        ("Kiln", "clinker,1,t", "no fuel or material"),
        ("Works", "coke,1,t|output,1,t", "name of the product"),
        ("Kiln", "emissions,1,t|output,1,t|clinker,1,t", "name of the product"),
        ("Works", "coke,1,t,out|crude-steel,0,t", "impossible figure of -3.3"),
    ];
    for (installation, lines, cause) in cases {
        let refusal = read(installation, lines).expect_err(lines).in_full();
        assert!(refusal.contains(cause), "{lines}: {refusal}");
    }
}

#[test]
fn a_month_or_a_heading_that_could_mean_something_else_is_refused() {
    for month in ["2024-03", "13", "0", "2025.1", "2025-03-15", "Mar-24", "25-Mar", "2025"] {
        let file = format!("installation,month,item,amount,unit\nBed,{month},output,0,MWh\n");
        assert_eq!(read_file(&file).expect_err(month).place.column, Some("month"), "{month}");
    }
    let file = "installation,month,item,amount,unit,低位发热量（kcal/kg）\nBed,1,output,0,MWh,\n";
    assert!(read_file(file).expect_err("kcal").in_full().contains("states a unit"));
    assert!(read_file(HEADER).is_err());
}

#[test]
fn only_the_declaration_in_force_is_repeated_or_replaced() {
    let month = read_file("installation,month,item,amount,unit\nBed,3,output,0,MWh\n")
        .expect("a month")
        .remove(0);
    let declaration = |number, name: &str, month, corrects_number| {
        let figures =
            Some(InstallationActivity { installation: name.to_owned(), ..Default::default() });
        Declaration { number, month, figures, corrects_number, ..Default::default() }
    };
    let all = [
        declaration(1, "Bed", 3, 0),
        declaration(2, "Bed", 4, 0),
        declaration(3, "Kiln", 3, 0),
        declaration(4, "Bed", 3, 1),
    ];
    assert_eq!(replaced_declaration(&month, &in_force(&all)).map(|it| it.number), Some(4));
    assert!(is_same_activity(
        &month.activity,
        &Activity { output: "0.00".to_owned(), ..Default::default() }
    ));
    assert!(!is_same_activity(
        &month.activity,
        &Activity { running_hours: "1".to_owned(), ..Default::default() }
    ));
    assert!(!is_same_activity(
        &month.activity,
        &Activity { exemption: "new".to_owned(), ..Default::default() }
    ));
}

#[test]
fn measured_carbon_is_used_and_a_word_for_none_is_no_exemption() {
    for (heading, carbon, none) in
        [("燃煤收到基元素碳含量（tC/t）", "0.3", "不涉及"), ("元素碳含量（%）", "30", "否")]
    {
        let file = format!(
            "机组,月份,项目,数量,单位,{heading},豁免原因\n\
             Unit 1,1,燃煤,100,吨,{carbon},{none}\nUnit 1,1,发电量,1,MWh,/,无\n"
        );
        let activity = read_file(&file).expect(heading).remove(0).activity;
        assert_eq!((&*activity.emissions, &*activity.exemption), ("110", ""), "{heading}");
    }
}

const BY_MONTH: &str = "机组,参数,单位,1月,2月,3月,合计\nUnit 1,燃煤消耗量,t,100,200,,300\n\
    Unit 1,收到基元素碳含量,tC/t,0.3,,,0.5\nUnit 1,发电量,MWh,1,2,,3\n";

#[test]
fn a_sheet_may_have_a_column_for_each_month() {
    let two_rows = BY_MONTH.replace("1月,2月,3月,合计", "月份,,,合计\n,,,1月,2月,3月,");
    for file in [BY_MONTH, &two_rows] {
        let months = read_file(file).expect(file);
        let months: Vec<_> = months.iter().map(|it| (it.month, &*it.activity.emissions)).collect();
        assert_eq!(months, [(1, "110"), (2, "440")]);
    }
}

#[test]
fn a_wrong_total_and_every_bad_month_are_reported_together() {
    let file = BY_MONTH.replace(",300", ",310").replace("MWh,1,2", "MWh,-1,-2");
    let faults = read_file(&file).expect_err("bad cells").into_all();
    let places: Vec<_> = faults.iter().map(|it| (it.place.line, &*it.place.heading)).collect();
    assert_eq!(places, [(Some(2), "合计"), (Some(4), "1月"), (Some(4), "2月")]);
}

#[test]
fn a_measured_line_below_two_fuels_must_name_its_fuel() {
    let lines = |item| format!("coal,100,t|lignite,10,t|{item},0.3,tC/t|output,1,MWh");
    let refusal = read("Unit 1", &lines("收到基元素碳含量")).expect_err("two fuels").in_full();
    assert!(refusal.contains("which fuel"), "{refusal}");
    assert_eq!(read("Unit 1", &lines("燃煤收到基元素碳含量")).expect("a month").emissions, "132");
}

#[test]
fn only_a_complete_year_is_added_up_and_its_exemptions_are_left_out() {
    let installations = [Installation { name: "Bed".to_owned(), ..Default::default() }];
    let activity = Activity {
        emissions: "10.05".to_owned(),
        exemption: "new".to_owned(),
        ..Default::default()
    };
    let figures = Some(InstallationActivity {
        installation: "Bed".to_owned(),
        activity: Some(activity),
        ..Default::default()
    });
    let month = |month| Declaration {
        number: month,
        month,
        figures: figures.clone(),
        ..Default::default()
    };
    let year: Vec<_> = (1..=12).map(month).collect();
    assert_eq!(yearly_figures(&installations, &year[1..]).1, None);
    let (sums, total) = yearly_figures(&installations, &year);
    let sum = sums[0].activity.as_ref().expect("a sum");
    assert_eq!((&*sum.emissions, &*sum.exemption, total), ("120.6", "", Some(121)));
}
