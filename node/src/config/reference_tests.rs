//! Generates the table of keys in `docs/reference/configuration.md`. The meanings are the doc
//! comments of the configuration's fields, and the defaults come from the `Default` values.

use super::{LimitsConfig, LogConfig, RaftConfig};

/// A field of a configuration struct.
struct Field {
    name: &'static str,
    kind: &'static str,
    comment: String,
    is_optional: bool,
}

/// Returns the fields of a struct that are keys of the file.
fn fields(name: &str) -> Option<Vec<Field>> {
    let (_, body) = include_str!("../config.rs").split_once(&format!("pub struct {name} {{\n"))?;
    let (mut fields, mut comment, mut attribute) = (Vec::new(), String::new(), "");
    for line in body.lines().take_while(|line| *line != "}").map(str::trim) {
        if let Some(text) = line.strip_prefix("///") {
            comment += text;
        } else if let Some(field) = line.strip_prefix("pub ") {
            let (name, kind) = field.trim_end_matches(',').split_once(": ")?;
            let (comment, attribute) =
                (std::mem::take(&mut comment), std::mem::take(&mut attribute));
            if !attribute.contains("skip") {
                fields.push(Field { name, kind, comment, is_optional: !attribute.is_empty() });
            }
        } else {
            attribute = line;
        }
    }
    Some(fields)
}

fn default_value(section: &str, key: &str) -> Option<String> {
    let defaults = match section {
        "raft." => format!("{:#?}", RaftConfig::default()),
        "limits." => format!("{:#?}", LimitsConfig::default()),
        "log." => format!("{:#?}", LogConfig::default()),
        _ => return None,
    };
    let prefix = format!("{key}: ");
    let value = defaults.lines().find_map(|line| line.trim().strip_prefix(&prefix))?;
    Some(format!("`{}`", value.trim_matches([',', '"']).to_lowercase()))
}

fn add_rows(section: &str, of: Vec<Field>, rows: &mut Vec<[String; 3]>) {
    for Field { name, kind, comment, is_optional } in of {
        let element = kind.strip_prefix("Vec<").map(|kind| kind.trim_end_matches('>'));
        let inner = fields(element.unwrap_or(kind));
        if inner.is_none() || element.is_some() {
            let absent = if is_optional { "optional" } else { "required" };
            let default = default_value(section, name).unwrap_or_else(|| absent.to_owned());
            rows.push([format!("`{section}{name}`"), default, comment]);
        }
        let brackets = if element.is_some() { "[]" } else { "" };
        add_rows(&format!("{section}{name}{brackets}."), inner.unwrap_or_default(), rows);
    }
}

#[test]
fn the_reference_lists_every_configuration_key() {
    let mut rows = Vec::new();
    add_rows("", fields("Config").expect("the configuration"), &mut rows);
    let table = registry_docs::table(["Key", "Default", "Meaning"], rows);
    registry_docs::assert_generated("docs/reference/configuration.md", &table);
}
