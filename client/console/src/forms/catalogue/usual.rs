//! The forms that each role needs most often. The list of forms shows them first.

use super::{BANK, EXCHANGE, FIRM, OFFICER, Operation, PROVINCE, find};

const USUAL: [(&str, &[&str]); 5] = [
    (
        FIRM,
        &[
            "emissions declare",
            "compliance apply",
            "account move",
            "cash withdraw",
            "pledge propose",
            "query statement",
            "person suspend",
        ],
    ),
    (
        BANK,
        &[
            "pledge search",
            "pledge accept",
            "pledge release",
            "cash confirm-withdrawal",
            "cash report",
            "person suspend",
        ],
    ),
    (PROVINCE, &["compliance record-emissions", "compliance notice", "year submit"]),
    (
        OFFICER,
        &[
            "control approve",
            "application show",
            "application accept",
            "day open",
            "pledge activate",
            "freeze impose",
            "person suspend",
        ],
    ),
    (EXCHANGE, &["day run", "day amend"]),
];

pub(crate) fn usual(role: &str) -> impl Iterator<Item = &'static Operation> {
    let commands = USUAL.iter().filter(move |(of, _)| *of == role).flat_map(|(_, all)| *all);
    commands.filter_map(move |command| find(command, role))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_role_has_all_of_its_usual_forms() {
        for (role, commands) in USUAL {
            assert_eq!(usual(role).map(|form| form.command).collect::<Vec<_>>(), commands);
        }
    }
}
