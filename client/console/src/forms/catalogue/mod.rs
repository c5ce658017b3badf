//! The operations that the console offers as forms.
//!
//! An operation is a `registryctl` command. The command's own definition decides which fields
//! exist, their types, their choices and which of them are required, and its parser validates them.
//! This catalogue adds only what a form needs: titles, units, the values that the registry already
//! knows, and a sentence about the effect. The Chinese is in `zh/forms.po`.

mod accounts;
mod compliance;
mod controls;
mod documents;
mod emissions;
mod green_finance;
mod input;
mod money;
mod persons;
mod pledge_search;
mod pledges;
mod settlement;
#[cfg(test)]
mod tests;
mod usual;
mod year;

use std::collections::BTreeSet;

use registry_command_context::operations;

pub(super) use self::input::{Input, Lookup, Source, Unit};
pub(super) use self::usual::usual;

const FIRM: &str = "firm";
const BANK: &str = "bank";
const PROVINCE: &str = "province";
const OFFICER: &str = "registry";
const EXCHANGE: &str = "exchange";
const AUDITOR: &str = "auditor";
const CLEARING_HOUSE: &str = "clearing";
/// The roles that have forms.
const ROLES: [&str; 7] = [FIRM, BANK, PROVINCE, OFFICER, EXCHANGE, AUDITOR, CLEARING_HOUSE];

/// The name of the output file that the console can show for printing.
pub(super) const PRINTABLE: &str = "certificate.html";

/// A command that has a form.
pub(crate) struct Operation {
    /// The words of the command, such as `pledge propose`.
    pub command: &'static str,
    /// The operation that the command performs, and an alternative if it has one. A role sees the
    /// form if it may perform either. See `operations::roles_of` for the names.
    performs: (&'static str, Option<&'static str>),
    /// The roles that do not see the form although they may perform its operation, for example
    /// because they have a form of their own.
    except: &'static [&'static str],
    pub(super) title: &'static str,
    /// The fields, in the order in which the form shows them. A lookup may use only earlier fields.
    pub(super) inputs: &'static [Input],
    /// What confirming the form does. A flag's name in braces stands for its value. It is empty for
    /// a command that only reads, which needs no confirmation.
    pub(super) effect: &'static str,
    /// Read-only commands whose results are shown before the confirmation.
    pub context: &'static [&'static str],
    /// The argument of `registryctl template` for the table that the form uploads.
    pub template: Option<&'static str>,
    /// Whether an officer's request becomes a proposal for a second officer.
    pub(super) is_officers_order: bool,
}

/// Starts the description of an operation.
const fn form(command: &'static str, operation: &'static str, title: &'static str) -> Operation {
    Operation {
        command,
        performs: (operation, None),
        except: &[],
        title,
        inputs: &[],
        effect: "",
        context: &[],
        template: None,
        is_officers_order: false,
    }
}

impl Operation {
    const fn or_performs(self, operation: &'static str) -> Self {
        Self { performs: (self.performs.0, Some(operation)), ..self }
    }

    const fn except(self, except: &'static [&'static str]) -> Self {
        Self { except, ..self }
    }

    const fn inputs(self, inputs: &'static [Input]) -> Self {
        Self { inputs, ..self }
    }

    const fn effect(self, effect: &'static str) -> Self {
        Self { effect, ..self }
    }

    const fn showing(self, context: &'static [&'static str]) -> Self {
        Self { context, ..self }
    }

    const fn template(self, template: &'static str) -> Self {
        Self { template: Some(template), ..self }
    }

    const fn officers_order(self) -> Self {
        Self { is_officers_order: true, ..self }
    }

    /// Returns the roles that may perform the form's operation, which may repeat.
    fn permitted_roles(&self) -> impl Iterator<Item = &'static str> {
        let names = [self.performs.0].into_iter().chain(self.performs.1);
        names.filter_map(operations::roles_of).flatten().copied()
    }

    /// Returns whether a role sees the form. The nodes decide what the role may do.
    pub(super) fn is_for(&self, role: &str) -> bool {
        ROLES.contains(&role)
            && !self.except.contains(&role)
            && self.permitted_roles().any(|it| it == role)
    }

    pub(super) fn is_read(&self) -> bool {
        self.effect.is_empty()
    }

    /// Returns the fields that this role's form has.
    pub(super) fn inputs_of(&self, role: &str) -> impl Iterator<Item = &'static Input> {
        self.inputs.iter().filter(move |input| input.roles.is_none_or(|only| only.contains(&role)))
    }
}

/// The operations under their headings, in the order of the console's list.
pub(super) const GROUPS: [(&str, &[Operation]); 15] = [
    ("Accounts and allowances", accounts::OPERATIONS),
    ("Persons and applications", persons::OPERATIONS),
    ("Money", money::OPERATIONS),
    ("Pledges", pledges::PLEDGES),
    ("Searches for encumbrances", pledge_search::OPERATIONS),
    ("Repos and locks", pledges::REPOS_AND_LOCKS),
    ("Green finance", green_finance::OPERATIONS),
    ("Compliance", compliance::OPERATIONS),
    ("Compliance year from files", year::OPERATIONS),
    ("Emissions and factors", emissions::OPERATIONS),
    ("Settlement day", settlement::OPERATIONS),
    ("Proposals", controls::PROPOSALS),
    ("Court orders", controls::COURT_ORDERS),
    ("Corrections and parameters", controls::CORRECTIONS),
    ("Certificates and statements", documents::OPERATIONS),
];

/// The console's pages, each with the read-only commands whose results it shows.
pub(super) const PAGES: [(&str, &[&str]); 11] = [
    ("the Settlement page", &["day show", "day list", "day held", "day trades", "day clearing"]),
    ("the Bank page", &["cash reconciliation", "cash withdrawals", "bank list"]),
    ("the Pledges page", &["pledge list", "pledge show", "pledge verify"]),
    ("the Account page", &["query overview", "account get"]),
    ("the Compliance page", &["compliance obligation", "compliance surrenders"]),
    ("the Emissions page", &["emissions forecast", "emissions declarations", "emissions factors"]),
    ("the Approvals page", &["control list", "control show"]),
    ("the Persons page", &["person list", "signing list"]),
    ("the page My requests", &["control outcomes"]),
    ("the Events page", &["events list"]),
    ("the Prices page", &["query instruments"]),
];

pub(super) fn all() -> impl Iterator<Item = &'static Operation> {
    GROUPS.iter().flat_map(|(_, operations)| operations.iter())
}

/// Returns the operation with these command words, if the role has its form.
pub(super) fn find(command: &str, role: &str) -> Option<&'static Operation> {
    all().find(|operation| operation.command == command && operation.is_for(role))
}

/// Returns every text of the catalogue that needs a translation.
pub fn texts() -> BTreeSet<&'static str> {
    let of_inputs = all().flat_map(|of| of.inputs).flat_map(|input| [input.label, input.hint]);
    let of_forms = all().flat_map(|of| [of.title, of.effect]);
    let texts = GROUPS.iter().map(|(title, _)| *title).chain(of_forms).chain(of_inputs);
    texts.chain(PAGES.map(|(page, _)| page)).filter(|text| !text.is_empty()).collect()
}
