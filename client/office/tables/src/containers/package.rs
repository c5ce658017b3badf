//! Finds and unpacks the parts of an xlsx workbook, which is a zip archive.

use std::collections::{BTreeMap, HashMap};
use std::io::Cursor;

use zip::ZipArchive;

use super::budget::{Budget, ITEM_COST, MAX_UNPACKED_BYTES, PART_COST};
use super::xml::{self, Node};
use crate::fault::{Fault, Problem, shortened};

pub(super) struct Package<'b> {
    archive: ZipArchive<Cursor<&'b [u8]>>,
    /// Each part's index, by its normalized path.
    parts: HashMap<String, usize>,
    pub(super) budget: &'b Budget,
}

/// A part to which another part refers.
pub(super) struct Relation {
    /// The last word of the relation's type, such as `worksheet`.
    pub(super) kind: String,
    pub(super) path: String,
}

impl<'b> Package<'b> {
    pub(super) fn open(bytes: &'b [u8], budget: &'b Budget) -> Result<Self, Fault> {
        let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(|error| broken(&error))?;
        let (mut parts, mut size) = (HashMap::new(), 0_u64);
        for index in 0..archive.len() {
            let part = archive.by_index_raw(index).map_err(|error| broken(&error))?;
            let path = normalized(&part.name().map_err(|error| broken(&error))?);
            budget.spend(ITEM_COST + path.len())?;
            size = size.saturating_add(part.size());
            parts.insert(path, index);
        }
        // The declared sizes allow a quick refusal. If they are false, the budget still applies.
        if size > MAX_UNPACKED_BYTES {
            return Err(Fault::of_file(Problem::LargeWorkbook));
        }
        Ok(Self { archive, parts, budget })
    }

    pub(super) fn has(&self, path: &str) -> bool {
        self.parts.contains_key(path)
    }

    pub(super) fn walk(
        &mut self,
        path: &str,
        mut visit: impl FnMut(Node<'_>) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        self.budget.spend(PART_COST)?;
        let damaged = || broken(&shortened(path));
        let index = *self.parts.get(path).ok_or_else(damaged)?;
        let part = self.archive.by_index(index).map_err(|error| broken(&error))?;
        xml::walk(part, self.budget, &damaged, &mut visit)
    }

    /// Returns the relations of a part, by their ids.
    pub(super) fn relations(&mut self, path: &str) -> Result<BTreeMap<String, Relation>, Fault> {
        let (folder, file) = path.rsplit_once('/').unwrap_or(("", path));
        let list = normalized(&format!("{folder}/_rels/{file}.rels"));
        let (mut relations, budget) = (BTreeMap::new(), self.budget);
        if self.has(&list) {
            self.walk(&list, |node| {
                let Node::Open("Relationship", tag) = node else { return Ok(()) };
                let [id, kind, target] = ["Id", "Type", "Target"].map(|name| tag.text(name));
                budget.spend(4 * ITEM_COST + id.len() + kind.len() + path.len() + target.len())?;
                let base = if target.starts_with('/') { "" } else { folder };
                let kind = kind.rsplit('/').next().unwrap_or_default().to_owned();
                let path = normalized(&format!("{base}/{target}"));
                relations.insert(id, Relation { kind, path });
                Ok(())
            })?;
        }
        Ok(relations)
    }
}

/// Resolves `..` in a path. Writers differ in letter case and in the kind of slash.
pub(super) fn normalized(path: &str) -> String {
    let mut names = Vec::new();
    for name in path.split(['/', '\\']) {
        match name {
            "" | "." => {}
            ".." => _ = names.pop(),
            name => names.push(name),
        }
    }
    names.join("/").to_lowercase()
}

pub(super) fn broken(cause: &dyn ToString) -> Fault {
    Fault::of_file(Problem::Workbook(cause.to_string()))
}
