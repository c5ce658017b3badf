//! A holder that takes its offer back in one city while the clearing house accepts it in the
//! other: never both.

use anyhow::{Context as _, ensure};
use registry_chaos_tests::market::{INSTRUMENT, credit_code};
use registry_client::proto::{
    AcceptLockRequest, AccountKind, Issuance, OfferLockRequest, OpenAccountRequest,
    TakeLockRequest, WithdrawLockRequest,
};
use registry_client::{ClearingClient, FirmClient, TwoOfficers};
use tokio::time::sleep;

use super::{Desk, HOLDER, HOUSE, INTERVAL};
use crate::check::Broken;

/// Of a lock.
const TONNES: i64 = 2;

/// Holder and house have their accounts, and the holder more than it will ever lock.
pub(super) async fn set_up(officers: &TwoOfficers) -> anyhow::Result<()> {
    for number in [HOLDER, HOUSE] {
        let request = OpenAccountRequest {
            uscc: credit_code(number),
            name: format!("Institution {number}"),
            kind: AccountKind::Institution.into(),
            ..Default::default()
        };
        let opened = officers.maker().open_account(request).await.context("opening an account")?;
        ensure!(opened.account_id == number, "{opened:?} in place of account {number}");
    }
    let units = Issuance {
        account_id: HOLDER,
        instrument: INSTRUMENT.to_owned(),
        quantity_tco2e: 100_000_000,
        document: "Bought in 2020".to_owned(),
    };
    officers.issue("", units).await.context("issuing")?;
    Ok(())
}

pub(super) async fn run(mut desk: Desk) -> anyhow::Result<()> {
    desk.begun().await;
    let firm = FirmClient::new(desk.cluster_from(&format!("firm-{HOLDER}"), "wuhan")?.connector()?);
    let house = ClearingClient::new(desk.cluster(&format!("clearing-{HOUSE}"))?.connector()?);
    let firm_calls = desk.caller(format!("firm/{HOLDER}"));
    let house_calls = desk.caller(format!("clearing/{HOUSE}"));
    let (account_id, house_account_id) = (HOLDER, HOUSE);
    for number in 1.. {
        sleep(INTERVAL).await;
        if !desk.works() {
            break;
        }
        let offering = async |request_id| {
            let request = OfferLockRequest {
                request_id,
                account_id,
                house_account_id,
                instrument: INSTRUMENT.to_owned(),
                quantity_tco2e: TONNES,
                reference: format!("margin {number}"),
            };
            firm.offer_lock(request).await
        };
        let offered = firm_calls.write("offer a lock", &format!("lock-{number}"), offering).await;
        let Some(lock_id) = offered.and_then(|it| Some(it.lock?.lock_id)) else { continue };
        let withdrawing = async |request_id| {
            firm.withdraw_lock(WithdrawLockRequest { request_id, account_id, lock_id }).await
        };
        let accepting = async |request_id| {
            house.accept_lock(AcceptLockRequest { request_id, house_account_id, lock_id }).await
        };
        // Who is near the leader would always win.
        let [firm_waits, house_waits] =
            [(); 2].map(|()| INTERVAL * u32::from(desk.rng.chance(50)) * 3);
        let request_id = format!("race-{number}");
        let (withdrawn, accepted) = futures::join!(
            async {
                sleep(firm_waits).await;
                firm_calls.write("withdraw a lock", &request_id, withdrawing).await
            },
            async {
                sleep(house_waits).await;
                house_calls.write("accept a lock", &request_id, accepting).await
            }
        );
        Broken::Duplicated.unless(withdrawn.is_none() || accepted.is_none(), || {
            format!("lock {lock_id} was taken back and accepted")
        })?;
        let taking = async |request_id| {
            let request = TakeLockRequest {
                request_id,
                house_account_id,
                lock_id,
                quantity_tco2e: TONNES,
                to_account_id: 0,
                document: format!("delivery {number}"),
            };
            house.take_lock(request).await
        };
        house_calls.write("take a lock", &format!("take-{number}"), taking).await;
    }
    desk.finished();
    Ok(())
}
