//! Policies, certificates and participants' signatures.

mod certificates;
pub(crate) mod policies;
pub(crate) mod signatures;

use registry_ledger::{
    AccountId, CertificateSubject, Command, PledgeId, ProofCommand, Reason, SigningRole,
};

use crate::compliance::{apply, approve, cancel, record};
use crate::fixture::*;
use crate::{pledge, restoration};

pub(crate) const KEY: [u8; 32] = [3; 32];

fn under_proofs(world: World) -> World {
    at_least(11, world)
}

pub(crate) fn set_policy(origin: &str) -> Command {
    let (origin, text) = (origin.to_owned(), format!("log {origin}\n"));
    Command::Proof(ProofCommand::SetPolicy { origin, text })
}

pub(crate) fn certify(about: CertificateSubject) -> Command {
    Command::Proof(ProofCommand::Certify(about))
}

pub(crate) fn of_pledge(id: u64) -> Command {
    certify(CertificateSubject::Pledge(PledgeId(id)))
}

pub(crate) fn of_year(of: u32) -> Command {
    certify(CertificateSubject::Compliance { account: SELLER, year: year(of) })
}

pub(crate) fn of_cancellation(account: AccountId, number: u64) -> Command {
    certify(CertificateSubject::Cancellation { account, number })
}

pub(crate) fn of_surrender(account: AccountId, number: u64) -> Command {
    certify(CertificateSubject::Surrender { account, number })
}

pub(crate) fn register(holder: &str, key: [u8; 32]) -> Command {
    let (holder, document) = (holder.to_owned(), "工银函 7".to_owned());
    Command::Proof(ProofCommand::RegisterKey { holder, key, document })
}

pub(crate) fn revoke(key: [u8; 32]) -> Command {
    Command::Proof(ProofCommand::RevokeKey { key, document: "lost".to_owned() })
}

pub(crate) fn demand(role: SigningRole, from: Option<&str>) -> Command {
    let (from, document) = (from.map(date), "notice 3".to_owned());
    Command::Proof(ProofCommand::Demand { role, from, document })
}

/// With active pledge 1, under a policy.
pub(crate) fn pledged() -> World {
    static BUILT: CachedWorld =
        CachedWorld::new(|| under_proofs(pledge::active()).after([set_policy("ets/a")]));
    BUILT.get()
}

/// Firm 1 has met 2020 by surrender 1, waits with surrender 2 for 2021, and has cancellation 1.
pub(crate) fn complied() -> World {
    static BUILT: CachedWorld = CachedWorld::new(|| {
        let before = with_provinces().after([
            issue(SELLER, registry_ledger::Quantity(1_000)),
            record(SELLER, 2020, 300),
            record(SELLER, 2021, 200),
            apply(SELLER, 2020, cea(), 300),
            approve(hubei(), 1),
            apply(SELLER, 2021, cea(), 200),
        ]);
        let before = before.after([cancel(SELLER, cea(), 40)]);
        under_proofs(before).after([set_policy("ets/a")])
    });
    BUILT.get()
}

fn restored() -> World {
    let mut world = pledged();
    restoration::cut_off(&mut world, "restored").unwrap();
    world.after([restoration::founding("restored")])
}

pub(crate) const ROWS: &[Row] = &[
    (Reason::NoPolicy, "", || (under_proofs(pledge::active()), of_pledge(1))),
    (Reason::NoPolicy, "", || (restored(), of_pledge(1))),
    (Reason::OriginEnded, "policy", || (restored(), set_policy("ets/a"))),
    (Reason::UnknownPledge, "pledge_id", || (pledged(), of_pledge(2))),
    (Reason::ObligationOpen, "year", || (complied(), of_year(2021))),
    (Reason::UnknownCancellation, "cancellation_id", || (complied(), of_cancellation(SELLER, 2))),
    (Reason::UnknownCancellation, "cancellation_id", || (complied(), of_cancellation(SELLER, 0))),
    (Reason::UnknownCancellation, "cancellation_id", || (complied(), of_cancellation(BUYER, 1))),
    (Reason::UnknownSurrender, "surrender_id", || (complied(), of_surrender(BUYER, 1))),
    (Reason::NotSurrendered, "surrender_id", || (complied(), of_surrender(SELLER, 2))),
    (Reason::KeyUsed, "public_key", || {
        (pledged().after([register("bank/102", KEY)]), register("bank/103", KEY))
    }),
    (Reason::KeyUsed, "public_key", || {
        (pledged().after([register("bank/102", KEY), revoke(KEY)]), register("bank/102", KEY))
    }),
    (Reason::UnknownKey, "public_key", || (pledged(), revoke(KEY))),
    (Reason::UnknownKey, "public_key", || {
        (pledged().after([register("bank/102", KEY), revoke(KEY)]), revoke(KEY))
    }),
];
