//! Shows a loan's debt, its amendments, its drafts and its borrower's risks.

use registry_client::amount::parse_fen;
use registry_client::proto::amend_pledge_request::Step;
use registry_client::proto::{
    AmendPledgeRequest, Amendment, BorrowerRisks, LoanParty, OpenDraft, Pledge, PledgeStatus,
    PledgeValue,
};
use registry_presentation::output::Record;
use registry_presentation::sentence;
use registry_presentation::views::message::columns;
use registry_presentation::words::{grouped, moment};

pub(super) fn debt(value: Option<&PledgeValue>) -> Record {
    Record::default().with("debt_yuan", value.map_or("", |it| &it.debt_yuan))
}

/// Returns one sentence for each term that an amendment changes.
pub(crate) fn changes(of: &Amendment) -> Vec<String> {
    let given = |text: &String| (!text.is_empty()).then(|| grouped(text));
    let (tonnes, bank) = (grouped(of.sale_tco2e), of.assignee_bank);
    let changes = [
        given(&of.principal_yuan).map(|yuan| sentence!("the debt becomes {yuan} yuan")),
        given(&of.max_secured_yuan)
            .map(|yuan| sentence!("the maximum secured amount becomes {yuan} yuan")),
        Some(&of.maturity_date)
            .filter(|date| !date.is_empty())
            .map(|date| sentence!("the maturity date becomes {date}")),
        given(&of.warning_price_yuan).map(|yuan| sentence!("the warning line becomes {yuan} yuan")),
        given(&of.disposal_price_yuan).map(|yuan| match parse_fen(&yuan) {
            Ok(0) => "the disposal line is removed".to_owned(),
            _ => sentence!("the disposal line becomes {yuan} yuan"),
        }),
        (bank != 0).then(|| sentence!("bank {bank} becomes the lender")),
        given(&of.sale_lowest_price_yuan).map(|yuan| {
            sentence!("up to {tonnes} t may be sold at {yuan} yuan or more to repay the loan")
        }),
        given(&of.claim_yuan)
            .map(|yuan| sentence!("the loan defaults early, with a claim of {yuan} yuan")),
    ];
    changes.into_iter().flatten().collect()
}

/// Returns the lines that come with substitute collateral, as sentences.
pub(crate) fn substitute_lines(warning_price: &str, disposal_price: &str) -> Vec<String> {
    changes(&Amendment {
        warning_price_yuan: warning_price.to_owned(),
        disposal_price_yuan: disposal_price.to_owned(),
        ..Amendment::default()
    })
}

/// Compares the lines of offered substitute collateral with the pledge's warning line.
pub(crate) fn substitution(pledge: &Pledge) -> Vec<String> {
    let offered = pledge.substitution.as_ref().and_then(|it| it.terms.as_ref());
    let Some((offered, terms)) = offered.zip(pledge.terms.as_ref()) else { return Vec::new() };
    let now = sentence!("the current warning line is {} yuan", terms.warning_price_yuan);
    [vec![now], substitute_lines(&offered.warning_price_yuan, &offered.disposal_price_yuan)]
        .concat()
}

pub(crate) fn court_freeze(pledge: &Pledge) -> Option<String> {
    (pledge.court_stays > 0).then(|| "a court has frozen the collateral".to_owned())
}

/// Returns the step that the latest change of a pledge leaves to be done.
pub(crate) fn next_step(pledge: &Pledge) -> &'static str {
    match pledge.amendment_awaits() {
        LoanParty::Firm => "not in effect yet: the firm accepts with `pledge accept-amendment`",
        LoanParty::Lender => "not in effect yet: the lender accepts with `pledge accept-amendment`",
        LoanParty::Assignee => {
            "not in effect yet: the new lender accepts with `pledge accept-amendment`"
        }
        LoanParty::Officers => {
            "not in effect yet: two registry officers confirm with `pledge confirm-amendment`"
        }
        LoanParty::Unspecified => "the change is in effect, and the collateral stays pledged",
    }
}

/// Returns the pending amendment, the agreed sale, the unpaid remainder and the borrower's risks, as
/// sentences.
pub(super) fn notes(pledge: &Pledge, value: Option<&PledgeValue>) -> Vec<String> {
    let mut notes = Vec::new();
    if let Some(pending) = &pledge.amendment {
        let (document, time) = (&pending.document, moment(pledge.amendment_expires_at_ms));
        notes.push(sentence!("an amendment is pending until {time} ({document})"));
        notes.extend(changes(pending));
        notes.push(next_step(pledge).to_owned());
    }
    notes.extend(agreed_sale(pledge));
    let Some(value) = value else { return notes };
    if pledge.status() == PledgeStatus::Disposed
        && parse_fen(&value.debt_yuan).is_ok_and(|it| it > 0)
    {
        let yuan = grouped(&value.debt_yuan);
        notes.push(sentence!(
            "all the collateral is sold, and {yuan} yuan remain unpaid and unsecured"
        ));
    }
    notes.extend(value.risks.iter().flat_map(risks));
    notes
}

pub(crate) fn agreed_sale(pledge: &Pledge) -> Option<String> {
    let (id, tonnes) = (pledge.pledge_id, grouped(pledge.sale_tco2e));
    let (yuan, time) = (&pledge.sale_lowest_price_yuan, moment(pledge.sale_expires_at_ms));
    let is_contested = pledge.amendment.iter().any(|it| !it.claim_yuan.is_empty());
    (pledge.sale_tco2e > 0 && !is_contested).then(|| {
        sentence!(
            "the exchange may sell {tonnes} t of pledge {id} at {yuan} yuan or more until {time}"
        )
    })
}

/// Returns one sentence for each fact that endangers a borrower's loans.
pub(crate) fn risks(of: &BorrowerRisks) -> Vec<String> {
    let (count, recalled) = (of.freeze_count, grouped(of.recalled_tco2e));
    let (year, date) = (of.surrender_year, &of.surrender_deadline_date);
    let (owed, missing) = (grouped(of.surrender_owed_tco2e), grouped(of.surrender_missing_tco2e));
    let risks = [
        of.account_frozen.then(|| "a court has frozen the borrower's account".to_owned()),
        of.account_restricted.then(|| "the borrower's account is restricted".to_owned()),
        (count > 0).then(|| sentence!("court freezes of the borrower's assets: {count}")),
        (of.recalled_tco2e > 0)
            .then(|| sentence!("the borrower must give back {recalled} t under a recall")),
        (year > 0).then(|| {
            sentence!(
                "the borrower must surrender {owed} t for {year} by {date}, and has {missing} t \
                 too few free allowances"
            )
        }),
    ];
    risks.into_iter().flatten().collect()
}

/// Returns the fields that [`notes`] puts into words, for programs.
pub(super) fn details(pledge: &Pledge, value: Option<&PledgeValue>) -> Record {
    const OF_PLEDGE: [&str; 7] = [
        "amendment",
        "amendment_awaits",
        "amendment_expires_at_ms",
        "sale_tco2e",
        "sale_lowest_price_yuan",
        "sale_expires_at_ms",
        "former_pledgee_banks",
    ];
    let risks = columns(&value.cloned().unwrap_or_default(), &["risks"]);
    let fields = columns(pledge, &OF_PLEDGE).into_json().into_iter().chain(risks.into_json());
    fields.fold(Record::default(), |record, (key, value)| record.with_detail(key, value))
}

pub(crate) fn draft(open: &OpenDraft) -> Record {
    const TERMS: [&str; 12] = [
        "draft_id",
        "instrument",
        "quantity_tco2e",
        "principal_yuan",
        "maturity_date",
        "contract",
        "max_secured_yuan",
        "loan_to_value_bp",
        "warning_price_yuan",
        "disposal_price_yuan",
        "cure_period_ms",
        "expires_at_ms",
    ];
    let parties = ["account_id", "bank_id"];
    let terms = columns(&open.draft.clone().unwrap_or_default(), &TERMS);
    columns(open, &parties).and(terms).narrowed_to(&[&parties[..], &TERMS[..5]].concat())
}

/// Returns the terms of a draft besides its collateral, principal and maturity, as sentences.
pub(crate) fn draft_terms(open: &OpenDraft) -> Vec<String> {
    let draft = open.draft.clone().unwrap_or_default();
    let (contract, ceiling) = (draft.contract, grouped(&draft.max_secured_yuan));
    let (ratio, warning) = (draft.loan_to_value_bp, draft.warning_price_yuan);
    let hours = draft.cure_period_ms / 3_600_000;
    let terms = sentence!(
        "contract {contract} secures at most {ceiling} yuan, with a loan-to-value ratio of {ratio} \
         basis points, a warning line of {warning} yuan and a cure period of {hours} hours"
    );
    let line = draft.disposal_price_yuan;
    let disposal = parse_fen(&line)
        .is_ok_and(|it| it > 0)
        .then(|| sentence!("the contract has a disposal line of {line} yuan"));
    [terms].into_iter().chain(disposal).collect()
}

/// Completes the sentence "it would …" for an order.
pub(crate) fn describe(order: &AmendPledgeRequest) -> String {
    let pledge = order.pledge_id;
    match &order.step {
        Some(Step::Amendment(of)) if !of.claim_yuan.is_empty() => {
            sentence!("ask for an early default of pledge {pledge} ({})", of.document)
        }
        Some(Step::Amendment(of)) => {
            sentence!("propose an amendment of pledge {pledge} ({})", of.document)
        }
        Some(Step::Repayment(of)) => {
            let (yuan, document) = (grouped(&of.amount_yuan), &of.document);
            sentence!("record a repayment of {yuan} yuan under pledge {pledge} ({document})")
        }
        Some(Step::Acceptance(_)) | None => {
            sentence!("accept the pending amendment of pledge {pledge}")
        }
    }
}
