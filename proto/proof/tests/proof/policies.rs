//! What is no policy is refused with its line.

use registry_proof::{Policy, PolicyError};

use crate::example::{POLICY, key};

#[test]
fn a_policy_that_would_count_somebody_twice_or_nobody_is_refused() {
    let (sh_1, stranger) = (key("sh-1").0, key("other").0);
    let keys: String = POLICY.split_inclusive('\n').take(7).collect();
    for (line, why) in [
        (format!("witness again {sh_1}"), "already in the policy"),
        (format!("witness sh-1 {stranger}"), "name is already in use"),
        (format!("log {stranger}"), "of the wrong kind"),
        (format!("witness other {stranger}x"), "damaged"),
        ("group both 2 sh-1 sh-1".to_owned(), "already in a group"),
        ("group few 0 sh-1".to_owned(), "from 1 to its member count"),
        ("group many 2 sh-1".to_owned(), "from 1 to its member count"),
        ("group empty all".to_owned(), "from 1 to its member count"),
        ("group own any own".to_owned(), "not defined in an earlier line"),
        ("quorum none".to_owned(), "one quorum line"),
        ("trust me".to_owned(), "not a valid log, witness, group or quorum line"),
    ] {
        let refused = format!("{keys}{line}\nquorum sh-1\n").parse::<Policy>().expect_err(&line);
        assert!(matches!(refused, PolicyError::Line(8, _)), "{line}: {refused}");
        assert!(refused.to_string().contains(why), "{line}: {refused}");
    }
    assert!(matches!(keys.parse::<Policy>(), Err(PolicyError::Whole(_))), "no quorum");
}

#[test]
fn comments_tabs_and_witnesses_from_outside_are_read() {
    let text =
        format!("# 策略\n\n{POLICY}witness\tcourt  {} https://court.example\n", key("court").0);
    let policy: Policy = text.parse().expect("a policy");
    assert_eq!(policy.origin(), "ets.example/demo");
    let urls: Vec<_> = policy.witnesses().iter().filter_map(|it| it.url.as_deref()).collect();
    assert_eq!(urls, ["https://court.example"]);
}

#[test]
fn the_fewest_witnesses_are_those_of_the_smallest_groups() {
    let fewest = |text: String| text.parse::<Policy>().expect("a policy").fewest_witnesses();
    assert_eq!(fewest(POLICY.to_owned()), 4);
    assert_eq!(fewest(POLICY.replace(" all ", " any ").replace("wuhan 2", "wuhan 3")), 2);
    assert_eq!(fewest(POLICY.replace("quorum both-cities", "quorum wh-1")), 1);
}
