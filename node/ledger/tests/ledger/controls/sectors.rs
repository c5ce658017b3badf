//! A firm's recorded sectors decide its pre-allocation share and its carry-over base.

use registry_ledger::Sector::{self, Aluminium, Cement, Power, Steel};
use registry_ledger::{AccountId, Command, ControlsCommand, Reason};

use super::{assert_rejected, document};
use crate::carry_over::{cut_off, figures, later_vintage, limit};
use crate::compliance::record;
use crate::fixture::*;

pub(crate) fn set_sectors(account: AccountId, sectors: &[Sector]) -> Command {
    let (sectors, document) = (sectors.to_vec(), document());
    Command::Controls(ControlsCommand::SetSectors { account, sectors, document })
}

fn pre_allocate(tonnes: i64) -> Command {
    pre_allocation(SELLER, later_vintage(), tonnes)
}

#[test]
fn industry_is_pre_allocated_70_percent_for_2025_and_power_50() {
    let world = market()
        .on("2025-06-02")
        .after([issue_of(OWN, later_vintage(), 9_000), record(SELLER, 2024, 1_000)]);
    let cases: [(&[Sector], _); 6] = [
        (&[], 500),
        (&[Power], 500),
        (&[Steel], 700),
        (&[Cement], 700),
        (&[Aluminium], 700),
        (&[Power, Steel], 700),
    ];
    for (sectors, most) in cases {
        let recorded = (!sectors.is_empty()).then(|| set_sectors(SELLER, sectors));
        let mut it = Checked::new(world.clone()).after(recorded);
        assert_eq!(it.refused(pre_allocate(most + 1)).field, "quantity_tco2e", "{sectors:?}");
        it.play(pre_allocate(most));
    }
}

#[test]
fn the_carry_over_bases_of_the_recorded_sectors_add_up() {
    // The order names the power sector, and 150 % of the net sales are 30,001 t.
    let cases: [(&[Sector], _); 3] =
        [(&[Power], 40_001), (&[Steel], 130_001), (&[Steel, Power, Steel], 140_001)];
    for (sectors, expected) in cases {
        let mut it = Checked::new(cut_off()).after([set_sectors(SELLER, sectors)]);
        assert_eq!(limit(&mut it, figures(SELLER, 5_000_000, 20_001)), expected);
    }
}

#[test]
fn only_an_emitter_has_sectors_and_it_has_at_least_one() {
    let mut it = Checked::new(market());
    assert_rejected(
        &mut it,
        OFFICER,
        set_sectors(FUND, &[Power]),
        (Reason::AccountKind, "account_id"),
    );
    assert_rejected(&mut it, OFFICER, set_sectors(SELLER, &[]), (Reason::FieldMissing, "sectors"));
}
