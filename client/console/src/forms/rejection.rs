//! Previews a form's write, and assigns a rejection to the field that caused it.

use anyhow::Result;
use registry_client::{ClientError, Preview, preview};
use registry_command_context::dry_run::rejection;
use registry_command_context::exit::client_error;
use registry_command_context::global::Global;
use serde_json::Value;

use super::catalogue::{Input, Operation};
use super::wording;
use crate::parser;

/// Fails if the registry would reject the command's write, or the approval of its proposal. If the
/// registry cannot say, the form goes on, because the write itself is checked again.
pub(super) async fn check(line: &[String], global: &Global) -> Result<()> {
    let is_decided = |error: &anyhow::Error| {
        matches!(client_error(error), Some(ClientError::Rejected(_) | ClientError::Denied { .. }))
    };
    match preview(Box::pin(parser::parse(line)?.run(global))).await {
        Preview::Ended(Err(error)) if is_decided(&error) => Err(error),
        Preview::Ended(_) | Preview::Accepted(_) | Preview::Unsupported => Ok(()),
    }
}

/// Adds the form's field to the `fault` of a rejection, and names the field by its label.
pub(super) fn place(fault: &mut Value, error: &anyhow::Error, operation: &Operation, role: &str) {
    let Some(path) = rejection(error).map(|it| it.field.as_str()) else { return };
    let Some(input) = input_of(path, operation.inputs_of(role)) else { return };
    fault["form_field"] = input.flag.into();
    // A path without these marks is an ordinary word, such as "document".
    if let Some(message) = fault["message"].as_str().filter(|_| path.contains(['_', '.'])) {
        let message = message.replacen(&format!(" ({path})"), "", 1);
        fault["message"] =
            message.replace(path, &format!("“{}”", wording::text(input.label))).into();
    }
}

/// Returns the visible field whose flag is the longest part of a request field's name.
fn input_of<'a>(path: &str, inputs: impl Iterator<Item = &'a Input>) -> Option<&'a Input> {
    let name = format!("-{}-", path.rsplit('.').next()?.replace('_', "-"));
    let is_named =
        |input: &&Input| !input.label.is_empty() && name.contains(&format!("-{}-", input.flag));
    inputs.filter(is_named).max_by_key(|input| input.flag.len())
}

#[cfg(test)]
mod tests {
    use super::super::catalogue;
    use super::*;

    #[test]
    fn a_request_field_is_assigned_to_the_form_field_that_fills_it() {
        let form = catalogue::find("pledge propose", "firm").expect("the form");
        let flag = |path| input_of(path, form.inputs_of("firm")).map(|input| input.flag);
        assert_eq!(flag("terms.warning_price_yuan"), Some("warning-price"));
        assert_eq!(flag("terms.max_secured_yuan"), Some("max-secured"));
        assert_eq!(flag("terms.loan_to_value_bp"), Some("loan-to-value-bp"));
        assert_eq!(flag("pledgee_bank"), Some("bank"));
        assert_eq!(flag("quantity_tco2e"), Some("quantity"));
        assert_eq!([flag(""), flag("request_id")], [None, None]);
    }
}
