//! Generates the access reference, and the roles that the command line knows, from the tables of
//! operations.

use super::access::RULES;
use super::table::{CALLS, PROPOSERS};
use crate::security::Role;
use crate::security::policy::{Port, Rule, Scope};

const ROLES_FILE: &str = "client/registryctl/command-context/src/operations/table.rs";

fn client_rules() -> impl Iterator<Item = &'static Rule> {
    RULES.iter().filter(|rule| rule.port == Port::Client)
}

fn is_write(rule: &Rule) -> bool {
    CALLS.iter().any(|call| call.rpc == rule.rpc)
}

#[test]
fn the_access_reference_is_up_to_date() {
    // A row has the RPC, one cell for each role, and whether the call is a write.
    const COLUMNS: usize = Role::ALL.len() + 2;
    let row = |rule: &Rule| -> [String; COLUMNS] {
        std::array::from_fn(|column| match (column, Role::ALL.get(column.wrapping_sub(1))) {
            (0, _) => format!("`{}`", rule.rpc),
            (_, Some(role)) => match rule.scope_of(*role) {
                Some(Scope::All) => "yes",
                Some(Scope::Own) => "own",
                Some(Scope::Names) => "names",
                None => "–",
            }
            .to_owned(),
            (_, None) => if is_write(rule) { "yes" } else { "–" }.to_owned(),
        })
    };
    let mut rules: Vec<&Rule> = client_rules().collect();
    rules.sort_by_key(|rule| (!rule.rpc.starts_with("registry."), rule.rpc.split('/').next()));
    let mut header = ["Write"; COLUMNS];
    header[0] = "RPC";
    header[1..COLUMNS - 1].copy_from_slice(&Role::ALL.map(Role::as_str));
    let table = registry_docs::table(header, rules.into_iter().map(row));
    registry_docs::assert_generated("docs/reference/access.md", &table);
}

#[test]
fn the_command_lines_reference_of_roles_is_up_to_date() {
    let calls = client_rules().filter(|rule| rule.rpc.starts_with("registry.")).map(|rule| {
        let roles = Role::ALL.into_iter().filter(|role| rule.scope_of(*role).is_some());
        (rule.rpc, roles.map(Role::as_str).collect::<Vec<_>>())
    });
    let proposals = PROPOSERS.iter().map(|(name, roles)| (*name, roles.to_vec()));
    let row = |(name, roles): (&str, Vec<&str>)| format!("    ({name:?}, &{roles:?}),\n");
    let rows: String = calls.chain(proposals).map(row).collect();
    let own_reads = client_rules().filter(|rule| !is_write(rule)).map(|rule| {
        let is_limited = |role: &Role| matches!(rule.scope_of(*role), Some(Scope::Own));
        (rule.rpc, Role::ALL.into_iter().filter(is_limited).map(Role::as_str).collect::<Vec<_>>())
    });
    let own_reads: String = own_reads.filter(|(_, roles)| !roles.is_empty()).map(row).collect();
    let source = format!(
        "//! Generated from `node/src/operations`: `WRITE_REFERENCE=1 make test ARGS=reference`.\n\n\
         #[rustfmt::skip]\npub(super) const ROLES: &[(&str, &[&str])] = &[\n{rows}];\n\n\
         /// The roles to which a read returns only their own records.\n\
         #[rustfmt::skip]\npub(super) const OWN_READS: &[(&str, &[&str])] = &[\n{own_reads}];\n"
    );
    let path = registry_docs::repository().join(ROLES_FILE);
    if std::env::var_os("WRITE_REFERENCE").is_some() {
        std::fs::write(&path, &source).expect(ROLES_FILE);
    }
    let is_current = std::fs::read_to_string(&path).expect(ROLES_FILE) == source;
    assert!(
        is_current,
        "{ROLES_FILE} is out of date. Run `WRITE_REFERENCE=1 make test ARGS=reference`."
    );
}
