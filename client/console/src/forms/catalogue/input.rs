//! Describes the fields of a form, and defines the fields that many forms share.

use super::FIRM;

/// How a form presents one flag of its command.
#[derive(Clone, Copy)]
pub(crate) struct Input {
    /// The flag's name without dashes, or the name of a positional argument.
    pub flag: &'static str,
    /// Empty for a value that the form does not show.
    pub label: &'static str,
    pub hint: &'static str,
    pub unit: Unit,
    pub source: Source,
    /// Set if the form requires a flag for which the command line also has an alternative.
    pub is_required: bool,
    /// Set for a quantity that may be 0.
    pub allows_zero: bool,
    /// The role for which the value is the caller's own account, bank or province.
    pub own_for: Option<&'static str>,
    /// The only roles that have this field. `None` means all roles of the form.
    pub roles: Option<&'static [&'static str]>,
}

/// The unit in which a person enters a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unit {
    None,
    Tonnes,
    Yuan,
    YuanPerTonne,
    /// Entered in per cent, and passed to the command in basis points.
    PerCent,
}

/// Where the value of a field comes from.
#[derive(Clone, Copy)]
pub(crate) enum Source {
    Typed,
    /// An account that only narrows the choices of later fields. The command does not receive it.
    Filter,
    /// The person chooses one of the lookup's rows.
    Chosen(Lookup),
    /// The field starts with all of the lookup's rows, and the person may remove some.
    AllOf(Lookup),
    /// The registry knows the value, and the person cannot change it.
    Known(Lookup),
    /// A file with this name, which the command writes and the person then downloads.
    Output(&'static str),
    /// The policy that is in force, as a file from the registry.
    Policy,
}

/// Reads values for a field with a read-only command.
#[derive(Clone, Copy)]
pub(crate) struct Lookup {
    /// The command line. A flag's name in braces stands for the value of an earlier field.
    pub command: &'static str,
    /// The list in the command's result. If it is empty, the result itself is the only row.
    pub list: &'static str,
    /// The column that has the value.
    pub key: &'static str,
    /// The column that names the value in a sentence, if any.
    pub name: &'static str,
    /// Another lookup of the same values that has their names.
    pub names: Option<&'static Self>,
    /// Further columns that help a person to choose.
    pub details: &'static [&'static str],
    /// A column, and the values that it must have. A final `*` matches any remaining text.
    pub only: Option<(&'static str, &'static [&'static str])>,
    /// A column that must have the value of the form's field `account`.
    pub account_in: Option<&'static str>,
}

pub(super) const fn input(flag: &'static str, label: &'static str) -> Input {
    let (unit, source) = (Unit::None, Source::Typed);
    Input {
        flag,
        label,
        hint: "",
        unit,
        source,
        is_required: false,
        allows_zero: false,
        own_for: None,
        roles: None,
    }
}

/// A file that the command writes, and that the person then saves.
pub(super) const fn output(flag: &'static str, name: &'static str) -> Input {
    input(flag, "").from(Source::Output(name))
}

pub(super) const fn lookup(command: &'static str, list: &'static str, key: &'static str) -> Lookup {
    Lookup { command, list, key, name: "", names: None, details: &[], only: None, account_in: None }
}

impl Lookup {
    /// Marks the values as the codes of banks.
    pub(super) const fn of_banks(self) -> Self {
        Self { names: Some(&BANKS), ..self }
    }

    pub(super) const fn details(self, details: &'static [&'static str]) -> Self {
        Self { details, ..self }
    }

    pub(super) const fn only(self, key: &'static str, values: &'static [&'static str]) -> Self {
        Self { only: Some((key, values)), ..self }
    }
}

impl Input {
    /// Uses this field for another flag.
    pub(super) const fn named(self, flag: &'static str, label: &'static str) -> Self {
        Self { flag, label, ..self }
    }

    pub(super) const fn hint(self, hint: &'static str) -> Self {
        Self { hint, ..self }
    }

    pub(super) const fn unit(self, unit: Unit) -> Self {
        Self { unit, ..self }
    }

    pub(crate) const fn from(self, source: Source) -> Self {
        Self { source, ..self }
    }

    pub(crate) const fn chosen(self, lookup: Lookup) -> Self {
        self.from(Source::Chosen(lookup))
    }

    pub(super) const fn known(self, lookup: Lookup) -> Self {
        self.from(Source::Known(lookup))
    }

    pub(super) const fn required(self) -> Self {
        Self { is_required: true, ..self }
    }

    pub(super) const fn allowing_zero(self) -> Self {
        Self { allows_zero: true, ..self }
    }

    pub(super) const fn own_for(self, role: &'static str) -> Self {
        Self { own_for: Some(role), ..self }
    }

    pub(super) const fn only_for(self, roles: &'static [&'static str]) -> Self {
        Self { roles: Some(roles), ..self }
    }
}

/// The command that lists the holdings and open business of the form's account.
pub(super) const OVERVIEW: &str = "query overview --account={account}";
pub(super) const INSTRUMENTS: Lookup = lookup("query instruments", "instruments", "instrument");
pub(super) const BANKS: Lookup = Lookup { name: "name", ..lookup("bank list", "banks", "bank_id") };

pub(super) const ACCOUNT: Input = input("account", "Account").own_for(FIRM);
/// The account for which a command acts. A firm may omit the flag, but an officer must fill it in.
pub(super) const PARTY: Input = ACCOUNT.required();
pub(super) const ACCOUNT_FILTER: Input = ACCOUNT.from(Source::Filter).required();
pub(super) const ANY_BANK: Input =
    input("bank", "Settlement bank").chosen(BANKS).own_for(super::BANK);
/// A bank at which the form's account has money.
pub(super) const ACCOUNTS_BANK: Input =
    ANY_BANK.chosen(lookup(OVERVIEW, "cash", "bank_id").of_banks().details(&["available_yuan"]));
pub(super) const OWN_PROVINCE: Input = input("province", "Province")
    .hint("The two-digit division code, such as 42 for Hubei.")
    .own_for(super::PROVINCE);
pub(super) const INSTRUMENT: Input = input("instrument", "Instrument").chosen(INSTRUMENTS);
/// An instrument that the form's account holds.
pub(super) const HOLDING: Input = INSTRUMENT.chosen(
    lookup(OVERVIEW, "holdings", "instrument").details(&["registered_tco2e", "trading_tco2e"]),
);
pub(super) const POSITION: Input = input("from", "Take from the position");
pub(super) const QUANTITY: Input = input("quantity", "Quantity").unit(Unit::Tonnes);
pub(super) const AMOUNT: Input = input("amount", "Amount").unit(Unit::Yuan);
pub(super) const YEAR: Input = input("year", "Year of the emissions");
pub(super) const DOCUMENT: Input = input("document", "Document reference")
    .hint("The decision, order or request on which this is based. Auditors see it.");
pub(super) const REASON: Input = input("reason", "Reason");
pub(super) const EVIDENCE: Input = input("file", "Supporting document")
    .hint("The registry stores only the file's hash, so keep the file.")
    .required();
pub(super) const SECOND_PERSON: Input = input("propose", "A second person must approve this")
    .hint("Needed above the account's daily limits, and for an account without limits. Nothing is booked before the approval.");
