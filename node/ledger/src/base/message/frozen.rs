//! The sentences that versions 1 to 15 of the rules store, and the notes of the cluster's events.
//!
//! These sentences are part of the digests, and nodes of older releases produce them too. Editing
//! `frozen.txt` would therefore make a mixed cluster diverge, and an old log replay differently.

use std::collections::BTreeMap;
use std::sync::LazyLock;

/// One line for each message: its id, a space, and its template.
const FILE: &str = include_str!("frozen.txt");

static TEMPLATES: LazyLock<BTreeMap<&str, &str>> =
    LazyLock::new(|| FILE.lines().filter_map(|line| line.split_once(' ')).collect());

/// Returns a message's frozen template. A message that was added after version 15 of the rules has
/// no frozen template, and neither has a message of the node.
pub(super) fn template(id: &str) -> Option<&'static str> {
    TEMPLATES.get(id).copied()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use sha2::{Digest as _, Sha256};

    use super::*;

    #[test]
    fn the_frozen_templates_never_change() {
        let hash = data_encoding::HEXLOWER.encode(&Sha256::digest(FILE));
        assert_eq!(hash, "bb485b82aeb06b1c1beb4232caedde2a056bf2e036e3e2818b0722d26cb218f9");
    }

    #[test]
    fn every_frozen_template_has_the_arguments_of_its_message() {
        for (id, text) in &*TEMPLATES {
            let template = crate::templates().find(|it| it.id == *id).expect(id);
            let declared: BTreeSet<&str> = template.parameters.iter().map(|it| it.0).collect();
            let used = text.split('{').filter_map(|piece| Some(piece.split_once('}')?.0));
            assert_eq!(used.collect::<BTreeSet<_>>(), declared, "{id}");
        }
    }
}
