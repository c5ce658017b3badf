use anyhow::Context as _;
use registry_audit::Checkpoint;
use registry_client::RejectedError;
use registry_presentation::reasons::{self, Explained};
use registry_tables::{Column, Holds};

use super::*;
use crate::task::Task;

fn rejected() -> ClientError {
    ClientError::Rejected(Box::new(RejectedError {
        reason: "PRICE_LIMIT".to_owned(),
        field: String::new(),
        message: "outside".to_owned(),
        code: tonic::Code::FailedPrecondition,
        metadata: Default::default(),
    }))
}

fn broken() -> Finding {
    let text = |text: &str| text.to_owned();
    let (what, expected, found) = (text("fen at bank 102"), text("0"), text("1"));
    Finding { event: 17, kind: "Deposited", what, expected, found }
}

#[test]
fn every_kind_of_error_has_its_code() {
    let cause = "x".to_owned();
    let unavailable = ClientError::Unavailable { call: "open_day", write: true, cause };
    let unknown = ClientError::Unknown {
        call: "open_day",
        request_id: "id".to_owned(),
        cause: "x".to_owned(),
    };
    let denied =
        ClientError::Denied { reason: "NOT_AUTHORISED".to_owned(), message: "x".to_owned() };
    let alarm = Alarm { text: "x".to_owned(), exit_code: REJECTED, hint: String::new() };
    let given = Checkpoint { event_count: 1, root_sha256: [0; 32] };
    let found = "b".to_owned();
    let coded = |reason| Coded { reason, text: "x".to_owned(), hint: "" };
    let cases: [(anyhow::Error, u8); 14] = [
        (coded("REPORT_BROKEN").into(), 7),
        (coded("TARGET_DIFFERS").into(), 1),
        (AuditError::OtherRoot { given, found }.into(), 7),
        (rejected().into(), 3),
        (unavailable.into(), 4),
        (unknown.into(), 5),
        (denied.into(), 6),
        (ClientError::Setup("x".to_owned()).into(), 1),
        (ClientError::Protocol("x".to_owned()).into(), 1),
        (Usage("x".to_owned()).into(), 2),
        (alarm.into(), 3),
        (AuditError::from(broken()).into(), 7),
        (AuditError::Client(rejected()).into(), 3),
        (anyhow::anyhow!("x"), 1),
    ];
    for (error, expected) in cases {
        assert_eq!(code(&error), expected, "{error:?}");
    }
}

#[test]
fn context_and_jobs_do_not_hide_the_code() {
    let in_context = Err::<(), _>(rejected()).context("while loading").expect_err("an error");
    assert_eq!(code(&in_context), 3);
    let in_job = WorkflowError::Call { step: "open day".to_owned(), cause: rejected() };
    assert_eq!(code(&in_job.into()), 3);
}

/// What nodes without a quorum have not heard of is not denied.
#[test]
fn what_no_node_knows_now_is_unavailable_and_not_refused() {
    let cause = "127.0.0.1:7123: NOT_KNOWN_HERE: this node has not heard of it".to_owned();
    let error = ClientError::Unavailable { call: "verify_pledge", write: false, cause };
    let error = anyhow::Error::from(error);
    let told = as_json(&error, &AdviceContext { task: Task::Read, role: "bank".to_owned() });
    assert_eq!((&told["reason"], &told["code"]), (&json!("NOT_KNOWN_HERE"), &json!("UNAVAILABLE")));
    assert_eq!((code(&error), &told["exit_code"]), (UNAVAILABLE, &json!(4)));
    assert!(told["hint"].as_str().is_some_and(|hint| hint.contains("--stale-ok")), "{told}");
    assert!(!told.to_string().contains("no pledge"), "{told}");
}

#[test]
fn no_cause_is_told_twice() {
    let cause = std::io::Error::other("no such file");
    let error = anyhow::Error::new(cause).context("a.csv: no such file").context("load");
    assert_eq!(message(&error), "load: a.csv: no such file");
}

#[test]
fn people_are_told_the_reason_code_once() {
    assert_eq!(with_reason(&rejected().into()), "PRICE_LIMIT: outside");
    let in_context = Err::<(), _>(rejected()).context("while loading").expect_err("an error");
    assert_eq!(with_reason(&in_context), "while loading: PRICE_LIMIT: outside");
    assert_eq!(with_reason(&Usage("no --ca".to_owned()).into()), "USAGE: no --ca");
    assert_eq!(with_reason(&anyhow::anyhow!("odd")), "odd");
}

#[test]
fn errors_for_programs_are_one_object() {
    let asked = AdviceContext { task: Task::Write, role: String::new() };
    let told = as_json(&rejected().into(), &asked);
    assert_eq!(told["reason"], "PRICE_LIMIT");
    assert_eq!((&told["code"], &told["exit_code"]), (&json!("FAILED_PRECONDITION"), &json!(3)));
    assert!(told["hint"].as_str().is_some_and(|hint| !hint.is_empty()), "{told}");
    let placed = anyhow::Error::from(rejected()).context(Place("line 4 of a.csv".to_owned()));
    let told = as_json(&placed, &asked);
    assert_eq!(told["message"], "PRICE_LIMIT: outside");
    assert_eq!((&told["where"], code(&placed)), (&json!("line 4 of a.csv"), 3));
    let advised = placed.context(Advice("call the bank".to_owned()));
    let told = as_json(&advised, &asked);
    assert_eq!(
        (&told["message"], &told["hint"]),
        (&json!("PRICE_LIMIT: outside"), &json!("call the bank"))
    );
    let unknown = ClientError::Unknown {
        call: "open_day",
        request_id: "id".to_owned(),
        cause: "x".to_owned(),
    };
    assert_eq!(as_json(&unknown.into(), &asked)["request_id"], "id");
    let audit = as_json(&AuditError::from(broken()).into(), &asked);
    assert_eq!(
        (&audit["reason"], &audit["finding"]["event"]),
        (&json!("BOOKS_BROKEN"), &json!(17))
    );
    assert_eq!(as_json(&Usage("x".to_owned()).into(), &asked)["reason"], "USAGE");
    let unread = anyhow::Error::new(std::io::Error::other("gone")).context("reading a.csv");
    assert_eq!(as_json(&unread, &asked)["reason"], "FILE");
    let no_plan = PlanError::NobodyLeft("wuhan".to_owned());
    assert_eq!(as_json(&no_plan.into(), &asked)["reason"], "NO_PLAN");
    let repeated = as_json(&PlanError::CityOut("wuhan".to_owned()).into(), &asked);
    assert!(repeated["hint"].to_string().contains("failover report"), "{repeated}");
    let refused = anyhow::Error::from(PlanError::Client(rejected()));
    assert_eq!((&as_json(&refused, &asked)["reason"], code(&refused)), (&json!("PRICE_LIMIT"), 3));
    let coded = Coded { reason: "TARGET_DIFFERS", text: "x".to_owned(), hint: "look" };
    let told = as_json(&anyhow::Error::from(coded), &asked);
    assert_eq!((&told["reason"], &told["hint"]), (&json!("TARGET_DIFFERS"), &json!("look")));
}

#[test]
fn programs_are_told_the_cell_that_is_at_fault() {
    let file = "owner_id,quantity_grams\n000102030405060708090a0b0c0d0e0f,1e3\n";
    let columns: &[Column] = const {
        &[
            Column::needed("owner_id", &[], Holds::Code),
            Column::needed("quantity_grams", &[], Holds::Grams),
        ]
    };
    let fault = registry_tables::read(file.as_bytes(), columns, |_| Ok(())).expect_err("a fault");
    let asked = AdviceContext { task: Task::Load, role: String::new() };
    let remedy = fault.remedy();
    let told = as_json(&fault.into(), &asked);
    let cell = json!({
        "file": null,
        "sheet": null,
        "line": 2,
        "column": "quantity_grams",
        "heading": "quantity_grams",
        "found": "1e3",
        "remedy": remedy,
    });
    assert_eq!((&told["cell"], &told["exit_code"]), (&cell, &json!(1)));
}

#[test]
fn every_reason_code_of_a_node_has_advice() {
    let asked = AdviceContext { task: Task::Write, role: "registry".to_owned() };
    for (reason, Explained { remedy, .. }) in reasons::all().filter(|(_, it)| it.code.is_some()) {
        assert!(remedy.ends_with('.') || remedy.ends_with('`'), "{reason}: {remedy}");
        let advice = advice::for_reason(reason, advice::RejectionPoint::ByTheLog, &asked);
        assert!(!advice.is_empty() && !advice.contains("registryctl explain"), "{reason}");
    }
}

#[test]
fn every_reason_code_of_this_program_is_explained() {
    for reason in OWN_REASONS {
        assert!(reasons::explained(reason).is_some(), "{reason}");
    }
}

#[test]
fn an_error_shows_a_timestamp_as_beijing_time_in_both_languages() {
    use registry_presentation::language::{Language, reading};
    let error = anyhow::anyhow!("proposal 7 expired at 1639622400999 ms");
    let asked = AdviceContext { task: Task::Write, role: String::new() };
    let shown = |language| reading(language, || for_people(&error, &asked));
    assert!(shown(Language::En).ends_with("7 expired at 2021-12-16 10:40:00 Beijing time"));
    let chinese = shown(Language::Zh);
    assert!(chinese.contains("北京时间 2021-12-16 10:40:00"), "{chinese}");
    assert!(!chinese.contains("毫秒") && !chinese.contains("时间戳"), "{chinese}");
    assert_eq!(as_json(&error, &asked)["message"], error.to_string());
}

#[test]
fn a_rejection_is_translated_by_its_id_whatever_its_wording() {
    use registry_presentation::language::{Language, reading};

    let metadata = [("message_id", "pledge.unknown_pledge"), ("arg_pledge", "3"), ("term", "2")];
    let error =
        anyhow::Error::from(ClientError::Rejected(Box::new(registry_client::RejectedError {
            reason: "UNKNOWN_PLEDGE".to_owned(),
            field: "pledge_id".to_owned(),
            message: "the wording of a later release".to_owned(),
            code: Code::NotFound,
            metadata: metadata.map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        })));
    let asked = AdviceContext { task: crate::task::Task::Read, role: String::new() };
    let shown = reading(Language::Zh, || for_people(&error, &asked));
    assert!(shown.contains("UNKNOWN_PLEDGE (pledge_id): 质押 3 不存在"), "{shown}");
    assert!(!shown.contains("pledge.unknown_pledge") && !shown.contains("arg_"), "{shown}");
    assert_eq!(as_json(&error, &asked)["metadata"]["arg_pledge"], "3");
    assert!(as_json(&error, &asked)["message"].to_string().contains("a later release"));
    assert!(for_people(&error, &asked).contains("no pledge 3"));

    let Ok(ClientError::Rejected(mut rejected)) = error.downcast() else { unreachable!() };
    replace_message(&mut rejected, "the file has another pledge".to_owned());
    let shown = for_people(&ClientError::Rejected(rejected).into(), &asked);
    assert!(shown.contains("the file has another pledge"), "{shown}");
}
