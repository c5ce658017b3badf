//! The messages of rejections.

use registry_ledger::templates;

use crate::fixture::*;

#[test]
fn programs_get_the_released_sentence_although_the_template_is_reworded() {
    let refused = World::market().refused(open_account(1));
    let template = templates().find(|it| Some(it.id) == refused.message.id()).unwrap();
    assert!(template.text.contains("already has"), "{}", template.text);
    assert!(refused.to_string().ends_with("has account 1 already"), "{refused}");
}
