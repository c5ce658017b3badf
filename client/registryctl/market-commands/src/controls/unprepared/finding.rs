//! The rows of the report, each with its effect and its remedy.

use registry_client::amount::format_fen;
use registry_client::proto::Reconciliation;
use registry_presentation::output::{Record, grouped, line};
use registry_presentation::sentence;

pub(super) struct Finding {
    /// The affected participant or person, as TLS certificates name it, such as `firm/17`.
    party: String,
    /// The name of the firm or the bank. It is empty for any other party.
    name: String,
    problem: Problem,
}

pub(super) enum Problem {
    FirmAlone,
    BankInactive,
    ClerkAlone { clerk: String },
    MoneyUnconfirmed { fen: i64 },
    BankShort { fen: i64, date: String },
    UnsecuredMoney { yuan: String, bank: u32 },
    UnsecuredAllowances { tonnes: i64, instrument: String },
    NoMaximum { pledge: u64 },
    KeyUnused,
    ReposOff,
}

impl Finding {
    pub(super) fn of(party: &str, problem: Problem) -> Self {
        Self { party: party.to_owned(), name: String::new(), problem }
    }

    pub(super) fn of_firm(account: u64, name: &str, problem: Problem) -> Self {
        Self { party: format!("firm/{account}"), name: name.to_owned(), problem }
    }

    pub(super) fn of_bank(bank: &Reconciliation, problem: Problem) -> Self {
        Self { party: format!("bank/{}", bank.bank_id), name: bank.name.clone(), problem }
    }

    /// Returns the row with the paragraph that table output prints, because the sentences do not
    /// fit in columns.
    pub(super) fn paragraph(&self) -> Record {
        let record = record(Some(self));
        let heading = [record.words("party"), record.words("name")].join(" ").trim_end().to_owned();
        let [effect, remedy] = ["effect", "remedy"].map(|key| line(key, &record.words(key)));
        record.with_text(heading).with_text(effect).with_text(remedy)
    }
}

/// Returns the row of a finding, or an empty row that supplies the column names.
pub(super) fn record(finding: Option<&Finding>) -> Record {
    let (kind, effect, remedy) = finding.map(|it| it.problem.describe()).unwrap_or_default();
    Record::default()
        .with("kind", kind)
        .with("party", finding.map_or("", |it| it.party.as_str()))
        .with("name", finding.map_or("", |it| it.name.as_str()))
        .with("effect", effect)
        .with("remedy", remedy)
}

impl Problem {
    /// Returns the code for scripts, the effect and the remedy.
    fn describe(&self) -> (&'static str, String, String) {
        match self {
            Self::FirmAlone => (
                "firm_alone",
                sentence!(
                    "The firm has no daily limits and fewer than two known persons, so it cannot withdraw, pledge, lock, surrender, cancel or enter a repo."
                ),
                sentence!(
                    "Two officers set its limits with `account limits`, or accept the applications of two persons."
                ),
            ),
            Self::BankInactive => (
                "bank_inactive",
                sentence!(
                    "The bank has no active identity that has ever booked anything. Only the bank can book its incoming money, so its customers may be unable to deposit."
                ),
                sentence!(
                    "Give the bank a TLS certificate, and have it report its balance with `cash report`."
                ),
            ),
            Self::ClerkAlone { clerk } => (
                "clerk_alone",
                sentence!(
                    "{clerk} is the bank's only known identity, and cannot release collateral or declare a default without a colleague."
                ),
                sentence!("Two officers accept the application of a second staff member."),
            ),
            Self::MoneyUnconfirmed { fen } => (
                "money_unconfirmed",
                sentence!(
                    "Officers booked {} yuan that no balance report of the bank covers. If that money is missing, the bank's next report stops all withdrawals there.",
                    grouped(&format_fen(*fen))
                ),
                sentence!("The bank reports its current balance with `cash report`."),
            ),
            Self::BankShort { fen, date } => (
                "bank_short",
                sentence!(
                    "The reported balance of {date} is {} yuan below the books, so nobody can request a withdrawal at this bank.",
                    grouped(&format_fen(*fen))
                ),
                sentence!(
                    "Correct the books or the report, as `registryctl runbook bank-short` describes."
                ),
            ),
            Self::UnsecuredMoney { yuan, bank } => (
                "unsecured_money",
                sentence!(
                    "The firm owes the reserve {} yuan at bank {bank}, and the registry has no security to take. The firm cannot pledge, lock or give away allowances, or enter a repo.",
                    grouped(yuan)
                ),
                sentence!("The firm deposits the money, and repays it with `cash reserve repay`."),
            ),
            Self::UnsecuredAllowances { tonnes, instrument } => (
                "unsecured_allowances",
                sentence!(
                    "The firm owes the reserve {tonnes} t of {instrument}, and the registry has no security to take. The firm cannot pledge, lock or give away allowances, or enter a repo."
                ),
                sentence!(
                    "The firm buys the allowances, and returns them with `cash return-tonnes`."
                ),
            ),
            Self::NoMaximum { pledge } => (
                "pledge_without_maximum",
                sentence!(
                    "Pledge {pledge} states no maximum secured amount, so the bank cannot claim more than twice the principal."
                ),
                sentence!(
                    "If the pledge must secure more, two officers record a court's ruling with `pledge max-secured` while the pledge is active."
                ),
            ),
            Self::KeyUnused => (
                "key_unused",
                sentence!(
                    "This identity has a registered signing key, but does not sign. Its unsigned approvals, trades and steps of pledges are refused."
                ),
                sentence!(
                    "Configure the key in the identity's program, or have two officers revoke it with `signing revoke`."
                ),
            ),
            Self::ReposOff => (
                "repos_off",
                sentence!(
                    "Firms have used repos, which are off by default. Nobody can offer or accept a repo, but open repos are still returned."
                ),
                sentence!(
                    "Two officers decide with `parameter set repos on` or `parameter set repos off`."
                ),
            ),
        }
    }
}
