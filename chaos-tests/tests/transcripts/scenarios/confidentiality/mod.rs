//! Two registries that differ only in one firm's secrets give the same responses, errors, previews
//! and feeds to every caller without a right to those secrets.
//!
//! `docs/reference/confidentiality.md` describes the promise. `SEED=2` draws other requests.

mod answers;
mod calls;

use std::collections::BTreeSet;

use anyhow::ensure;
use futures::future::try_join_all;

use self::answers::Answer;
use self::calls::Call;
use super::runner;
use crate::session::Session;

const CONCURRENT_READS: usize = 4;

/// The firm whose secrets differ. It must see each difference, or the test would prove nothing.
const OWNER: &str = "firm-1";
/// Firm 2 buys from the owner through bank 104, and firm 3 sells to it. The owner has money at bank
/// 103, has pledged to bank 102, and belongs to province 42. An operator is missing, because it can
/// copy the whole registry.
const CALLERS: [&str; 13] = [
    OWNER,
    "firm-2",
    "firm-3",
    "bank-102",
    "bank-103",
    "bank-104",
    "exchange-sh",
    "province-42",
    "province-31",
    "clearing-5",
    "platform-city",
    "bridge-ccer",
    "display-hall",
];

/// The variables of `shared/firm_with_secrets.txt` in the first registry.
const SECRETS: [(&str, &str); 10] = [
    ("issue", "500"),
    ("deposit", "1000"),
    ("seller", "1"),
    ("emissions", "300"),
    ("lender", "102"),
    ("pledge", "100"),
    ("principal", "1000"),
    ("contract", "first"),
    ("decision", "accept"),
    ("freeze", "--instrument CEA --quantity 1 --court first"),
];

/// A registry that differs from the first registry in one kind of secret.
struct Variation {
    name: &'static str,
    secrets: &'static [(&'static str, &'static str)],
    /// The callers with a right to these secrets, besides their owner.
    insiders: &'static [&'static str],
}

const VARIATIONS: [Variation; 5] = [
    Variation {
        name: "holdings",
        secrets: &[("issue", "700"), ("deposit", "2000")],
        insiders: &[],
    },
    Variation {
        name: "pledges",
        secrets: &[
            ("lender", "301"),
            ("pledge", "400"),
            ("principal", "1500"),
            ("contract", "second"),
            ("decision", "decline"),
        ],
        insiders: &["bank-102"],
    },
    Variation { name: "freezes", secrets: &[("freeze", "--court second")], insiders: &[] },
    Variation { name: "emissions", secrets: &[("emissions", "400")], insiders: &["province-42"] },
    Variation {
        name: "trades",
        secrets: &[("seller", "4")],
        insiders: &["exchange-sh", "bank-103"],
    },
];

/// A difference that the registry discloses on purpose. `disclosures.txt` explains the lists.
struct Disclosure {
    variations: Vec<String>,
    callers: Vec<String>,
    methods: Vec<String>,
    fields: Vec<String>,
}

impl Disclosure {
    fn all() -> anyhow::Result<Vec<Self>> {
        let path = "chaos-tests/tests/transcripts/scenarios/confidentiality/disclosures.txt";
        let text = std::fs::read_to_string(registry_docs::repository().join(path))?;
        let parse = |row: &str| {
            let words = |cell: &str| cell.split_whitespace().map(str::to_owned).collect();
            let cells: Vec<Vec<String>> = row.split('|').map(words).collect();
            let Ok([variations, callers, methods, fields]) = <[_; 4]>::try_from(cells) else {
                anyhow::bail!("expected four cells: {row}");
            };
            Ok(Self { variations, callers, methods, fields })
        };
        text.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).map(parse).collect()
    }

    fn covers(&self, variation: &Variation, call: &Call, field: &str) -> bool {
        self.variations.iter().any(|name| name == variation.name)
            && self.callers.iter().any(|start| start == "all" || call.user.starts_with(start))
            && self.methods.iter().any(|name| name == call.method.name())
            && self.fields.iter().any(|start| field.starts_with(start))
    }
}

async fn build(variation: Option<&Variation>) -> anyhow::Result<Session> {
    let (name, changed) = variation.map_or(("first", &[][..]), |it| (it.name, it.secrets));
    let secrets = SECRETS.iter().chain(changed);
    let mut steps: Vec<_> =
        secrets.map(|(key, value)| format!("let secret-{key} {value}")).collect();
    steps.push("include firm_with_secrets".to_owned());
    runner::prepare(&format!("confidentiality-{name}"), &steps).await
}

/// Returns the answers of the first registry and of each variation. The writes that all registries
/// accept in a preview are then executed, and are added to `calls`.
async fn observe(calls: &mut Vec<Call>) -> anyhow::Result<Vec<Vec<Answer>>> {
    let registries = [None].into_iter().chain(VARIATIONS.iter().map(Some));
    let registries = try_join_all(registries.map(|it| Box::pin(build(it)))).await?;
    let ask = async |calls: &[Call], at_once| {
        let asked = registries.iter().map(|it| answers::collect(&it.cluster, calls, at_once));
        try_join_all(asked).await
    };
    let mut answers = ask(calls, CONCURRENT_READS).await?;
    let is_accepted = |place: usize| answers.iter().all(|of| !of[place].contains_key("error"));
    let writes = calls.iter().enumerate();
    let writes =
        writes.filter(|(place, it)| it.is_preview && it.user != OWNER && is_accepted(*place));
    let writes: Vec<_> = writes.map(|(place, it)| it.executed(place)).collect();
    ensure!(!writes.is_empty(), "no write is accepted");
    for (earlier, later) in answers.iter_mut().zip(ask(&writes, 1).await?) {
        earlier.extend(later);
    }
    calls.extend(writes);
    Ok(answers)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_firm_s_secrets_change_no_answer_to_an_outsider() -> anyhow::Result<()> {
    let seed = std::env::var("SEED").map_or(Ok(1), |seed| seed.parse())?;
    let (mut calls, disclosures) = (calls::generate(&CALLERS, seed)?, Disclosure::all()?);
    let answers = Box::pin(observe(&mut calls)).await?;

    let (mut faults, mut leaks, mut used) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
    for (variation, others) in VARIATIONS.iter().zip(&answers[1..]) {
        let (name, mut is_seen_by_owner) = (variation.name, false);
        for (call, (first, other)) in calls.iter().zip(answers[0].iter().zip(others)) {
            let fields = first.keys().chain(other.keys());
            for field in fields.filter(|field| first.get(*field) != other.get(*field)) {
                let (user, method) = (call.user, call.method.name());
                if user == OWNER || variation.insiders.contains(&user) {
                    is_seen_by_owner |= user == OWNER;
                } else if let Some(place) =
                    disclosures.iter().position(|it| it.covers(variation, call, field))
                {
                    used.insert(place);
                } else if leaks.insert((name, user, method, field)) {
                    let (first, other) = (first.get(field), other.get(field));
                    faults.push(format!("{name}: {call} shows {field}: {first:?} or {other:?}"));
                }
            }
        }
        ensure!(is_seen_by_owner, "the variation of {name} changes nothing");
    }
    let unused = disclosures.iter().enumerate().filter(|(place, _)| !used.contains(place));
    faults.extend(unused.map(|(_, it)| format!("{:?} no longer disclose anything", it.methods)));
    faults.extend(calls::never_valid(&calls, &answers[0]));
    ensure!(faults.is_empty(), "seed {seed}, {} calls:\n{}", calls.len(), faults.join("\n"));
    Ok(())
}

#[test]
fn the_manual_lists_each_disclosure() -> anyhow::Result<()> {
    let page = registry_docs::repository().join("docs/reference/confidentiality.md");
    let page = std::fs::read_to_string(page)?;
    for method in Disclosure::all()?.into_iter().flat_map(|it| it.methods) {
        ensure!(page.contains(&format!("`{method}`")), "the page does not name {method}");
    }
    Ok(())
}
