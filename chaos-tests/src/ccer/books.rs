//! What the reference registry keeps: accounts, frozen items, and its answer to each part.

use std::collections::BTreeMap;

use anyhow::ensure;
use registry_proto::ccer::{InstructReply, InstructRequest, ListFrozenReply};
use registry_proto::registry::{OffsetInstructionKind, OffsetItem};
use tonic::Status;

use crate::market::credit_code;

/// Few, so that every caller must turn pages.
const PAGE_ITEMS: usize = 16;
/// Number of the credit code of who owns the wind farm; no account of a test has it.
const OWNER: u64 = 888_888_888;

/// Tonnes of a wind farm that an account of [`crate::market`] holds there.
#[must_use]
pub fn item(reference: &str, account_id: u64, registered: &str, tonnes: i64) -> OffsetItem {
    OffsetItem {
        reference: reference.to_owned(),
        account_id,
        uscc: credit_code(account_id),
        project: "P-0001".to_owned(),
        project_name: "Offshore wind farm".to_owned(),
        project_type: "并网海上风力发电".to_owned(),
        owner_uscc: credit_code(OWNER),
        registered_date: registered.to_owned(),
        quantity_tco2e: tonnes,
    }
}

/// A holder's tonnes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Account {
    pub free_tco2e: i64,
    pub frozen_tco2e: i64,
    pub cancelled_tco2e: i64,
}

/// What has become of an item's tonnes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub frozen_tco2e: i64,
    pub cancelled_tco2e: i64,
    pub released_tco2e: i64,
}

#[derive(Debug)]
struct Frozen {
    item: OffsetItem,
    is_acknowledged: bool,
    /// Why none of it is cancelled.
    objection: Option<String>,
    tally: Tally,
    parts: BTreeMap<u32, (InstructRequest, InstructReply)>,
}

/// Accounts by credit code; items in the order in which they were frozen.
#[derive(Debug, Default)]
pub struct Books {
    accounts: BTreeMap<String, Account>,
    items: Vec<Frozen>,
}

impl Books {
    /// A holder has bought tonnes.
    pub fn credit(&mut self, uscc: &str, quantity_tco2e: i64) {
        self.accounts.entry(uscc.to_owned()).or_default().free_tco2e += quantity_tco2e;
    }

    /// A holder asks for the national offset.
    ///
    /// # Errors
    /// When it has not so much free, or the reference is taken.
    pub fn freeze(&mut self, item: OffsetItem) -> anyhow::Result<()> {
        let (reference, quantity) = (&item.reference, item.quantity_tco2e);
        ensure!(self.tally(reference).is_none(), "there is an item {reference} already");
        let account = self.accounts.entry(item.uscc.clone()).or_default();
        ensure!((1..=account.free_tco2e).contains(&quantity), "{quantity} t of {account:?}");
        account.free_tco2e -= quantity;
        account.frozen_tco2e += quantity;
        let tally = Tally { frozen_tco2e: quantity, ..Tally::default() };
        let parts = BTreeMap::new();
        self.items.push(Frozen { item, is_acknowledged: false, objection: None, tally, parts });
        Ok(())
    }

    /// A holder buys an item's tonnes and has them frozen.
    ///
    /// # Errors
    /// When the reference is taken.
    pub fn buy_and_freeze(&mut self, item: OffsetItem) -> anyhow::Result<()> {
        self.credit(&item.uscc, item.quantity_tco2e);
        self.freeze(item)
    }

    /// From now on it refuses to cancel any part of an item, in these words.
    ///
    /// # Errors
    /// When there is no such item.
    pub fn refuse(&mut self, reference: &str, reason: &str) -> anyhow::Result<()> {
        find(&mut self.items, reference)?.objection = Some(reason.to_owned());
        Ok(())
    }

    #[must_use]
    pub fn account(&self, uscc: &str) -> Account {
        self.accounts.get(uscc).copied().unwrap_or_default()
    }

    #[must_use]
    pub fn tally(&self, reference: &str) -> Option<Tally> {
        self.items.iter().find(|frozen| frozen.item.reference == reference).map(|it| it.tally)
    }

    /// References of the items that the carbon registry is not known to have.
    #[must_use]
    pub fn unacknowledged(&self) -> Vec<String> {
        let waiting = self.items.iter().filter(|frozen| !frozen.is_acknowledged);
        waiting.map(|frozen| frozen.item.reference.clone()).collect()
    }

    pub(super) fn list(&self, after: u64, with_acknowledged: bool) -> ListFrozenReply {
        let mut listed = (1..).zip(&self.items).filter(|(sequence, frozen)| {
            *sequence > after && (with_acknowledged || !frozen.is_acknowledged)
        });
        let page: Vec<(u64, &Frozen)> = listed.by_ref().take(PAGE_ITEMS).collect();
        let last = listed.next().and(page.last());
        ListFrozenReply {
            next_after_sequence: last.map_or(0, |(sequence, _)| *sequence),
            items: page.iter().map(|(_, frozen)| frozen.item.clone()).collect(),
        }
    }

    pub(super) fn acknowledge(&mut self, reference: &str) -> Result<(), Status> {
        find(&mut self.items, reference)?.is_acknowledged = true;
        Ok(())
    }

    pub(super) fn instruct(&mut self, request: &InstructRequest) -> Result<InstructReply, Status> {
        let InstructRequest { reference, part, quantity_tco2e: quantity, .. } = request;
        let frozen = find(&mut self.items, reference)?;
        match frozen.parts.get(part) {
            Some((asked, reply)) if asked == request => return Ok(reply.clone()),
            Some(_) => return Err(Status::already_exists("this part had other content")),
            None => {}
        }
        if *part == 0 || *quantity <= 0 || request.kind() == OffsetInstructionKind::Unspecified {
            return Err(Status::invalid_argument("a part has a number, a kind and tonnes"));
        }
        let cancels = request.kind() == OffsetInstructionKind::Cancel;
        let left = frozen.tally.frozen_tco2e;
        let objection = frozen.objection.clone().filter(|_| cancels);
        let objection = objection.or((*quantity > left).then(|| format!("{left} t are frozen")));
        if objection.is_none() {
            let account = self.accounts.entry(frozen.item.uscc.clone()).or_default();
            let (of_item, of_account) = match cancels {
                true => (&mut frozen.tally.cancelled_tco2e, &mut account.cancelled_tco2e),
                false => (&mut frozen.tally.released_tco2e, &mut account.free_tco2e),
            };
            *of_item += quantity;
            *of_account += quantity;
            frozen.tally.frozen_tco2e -= quantity;
            account.frozen_tco2e -= quantity;
        }
        let reply = InstructReply {
            refused: objection.is_some(),
            answer: objection.unwrap_or_else(|| format!("confirmation {reference}/{part}")),
        };
        frozen.parts.insert(*part, (request.clone(), reply.clone()));
        Ok(reply)
    }
}

fn find<'b>(items: &'b mut [Frozen], reference: &str) -> Result<&'b mut Frozen, Status> {
    let found = items.iter_mut().find(|frozen| frozen.item.reference == reference);
    found.ok_or_else(|| Status::not_found(format!("no item {reference}")))
}

#[cfg(test)]
mod tests {
    use OffsetInstructionKind::{Cancel, Release};
    use tonic::Code;

    use super::*;

    #[test]
    fn a_part_is_done_once_and_keeps_its_answer() -> anyhow::Result<()> {
        let part = |part, kind: OffsetInstructionKind, quantity_tco2e| InstructRequest {
            reference: "F-1".to_owned(),
            part,
            kind: kind.into(),
            quantity_tco2e,
        };
        let mut books = Books::default();
        assert!(books.freeze(item("F-1", 1, "2024-06-01", 100)).is_err(), "it holds nothing");
        books.buy_and_freeze(item("F-1", 1, "2024-06-01", 100))?;
        let done = books.instruct(&part(2, Cancel, 60))?;
        assert!(books.instruct(&part(1, Cancel, 41))?.refused, "40 t are left");
        books.refuse("F-1", "under review")?;
        assert_eq!(books.instruct(&part(2, Cancel, 60))?, done);
        let other = books.instruct(&part(2, Release, 60));
        assert_eq!(other.map_err(|status| status.code()), Err(Code::AlreadyExists));
        assert_eq!(books.instruct(&part(3, Cancel, 5))?.answer, "under review");
        assert!(!books.instruct(&part(4, Release, 30))?.refused);
        let expected = Account { free_tco2e: 30, frozen_tco2e: 10, cancelled_tco2e: 60 };
        assert_eq!(books.account(&credit_code(1)), expected);
        Ok(())
    }
}
