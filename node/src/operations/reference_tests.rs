//! Generates the access reference from the access table.

use registry_proto::access::{Port, Role, Rule, Scope, is_write};

use super::access::RULES;

fn client_rules() -> impl Iterator<Item = &'static Rule> {
    RULES.iter().filter(|rule| rule.port == Port::Client)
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
            (_, None) => if is_write(rule.rpc) { "yes" } else { "–" }.to_owned(),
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
