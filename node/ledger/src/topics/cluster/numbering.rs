//! Assigns the numbers of accounts, pledges and other things, so that two ledgers never share one.
//!
//! After a failover with an override or a possible loss, another ledger may exist whose numbers this
//! ledger does not know. Such a failover therefore leaves a gap in every series of numbers. The
//! recovery city's failover without a loss leaves none, so its numbers fall into that gap. A
//! restore from a backup leaves a gap too.
//!
//! A series is divided into blocks. A gap is at least one block long. It ends before an even block
//! in one city and before an odd block in the other, in case both cities leave a gap.
//!
//! Restrictions, undertakings, measures and compliance files are identified by the events that
//! create them. A journal cannot have gaps, so their ids are event numbers plus an offset.

use super::{Topology, record};
use crate::base::collections::numbered::MIN_GAP;
use crate::ledger::Ledger;
use crate::replay::OldRule;

/// The size of a block of most series. A rival ledger must assign fewer numbers than this.
const BLOCK: u64 = 100_000;
const BLOCK_OF_PERSONS: u64 = 10_000_000;
/// The unit of the ids' offset. No journal has this many events.
const BLOCK_OF_IDS: u64 = 10_000_000_000;
/// The key under which the ids' offset is stored with the gaps. No series has the code 0.
const ID_OFFSET: (u32, u64) = (0, 0);

/// The reason why another ledger may have assigned numbers that this ledger does not know.
#[derive(Clone, Copy, Debug)]
pub(super) enum GapCause {
    PossibleLoss,
    Override,
    /// The lost entries may include a failover, whose own gap has at most two whole blocks, and
    /// whose ledger has then used a third block.
    Restore,
}

impl GapCause {
    /// Returns the minimum number of blocks in the gap of a series.
    fn blocks(self) -> u64 {
        match self {
            Self::PossibleLoss | Self::Override => 1,
            Self::Restore => 3,
        }
    }

    /// Returns the number of blocks by which the ids' offset grows. Only the side of a split that
    /// lacks the recovery right uses an override, so the two sides get different offsets.
    fn blocks_of_ids(self) -> u64 {
        match self {
            Self::PossibleLoss => 1,
            Self::Override => 2,
            Self::Restore => 10,
        }
    }
}

macro_rules! series {
    ($($code:literal $name:ident, $block:expr, $last:expr;)+) => {
        /// A kind of thing that the ledger numbers. The codes are stored.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Series {
            $($name = $code,)+
        }

        impl Series {
            const ALL: &[Self] = &[$(Self::$name),+];

            fn block(self) -> u64 {
                match self {
                    $(Self::$name => $block,)+
                }
            }

            fn last(self, ledger: &Ledger) -> u64 {
                let last: fn(&Ledger) -> u64 = match self {
                    $(Self::$name => $last,)+
                };
                last(ledger)
            }
        }
    };
}

series! {
    1 Account, BLOCK, |it| it.last_account().into();
    2 Withdrawal, BLOCK, Ledger::last_withdrawal;
    3 Proposal, BLOCK, Ledger::last_proposal_number;
    4 Pledge, BLOCK, Ledger::last_pledge_number;
    5 Freeze, BLOCK, Ledger::last_freeze_number;
    6 Lock, BLOCK, Ledger::last_lock_number;
    7 Repo, BLOCK, Ledger::last_repo_number;
    8 Allocation, BLOCK, |it| it.compliance_books().allocations.last();
    9 Emissions, BLOCK, |it| it.compliance_books().emissions.last();
    10 Surrender, BLOCK, |it| it.compliance_books().surrenders.last();
    11 Cancellation, BLOCK, |it| it.compliance_books().cancellations.last();
    12 CarryOver, BLOCK, |it| it.compliance_books().carry_overs.last();
    13 CarryOverApplication, BLOCK, |it| it.compliance_books().applications.last();
    14 Offset, BLOCK, |it| it.compliance_books().offsets.last();
    15 OffsetInstruction, BLOCK, |it| it.compliance_books().instructions.last();
    16 Platform, MIN_GAP, |it| it.inclusive_books().platforms.numbers().last();
    17 InclusiveAccount, BLOCK_OF_PERSONS, |it| it.inclusive_books().accounts.numbers().last();
    18 Voucher, BLOCK_OF_PERSONS, |it| it.inclusive_books().vouchers.numbers().last();
}

impl Ledger {
    /// Returns the number that the next thing of a series gets.
    pub(crate) fn next_number(&self, series: Series) -> u64 {
        let last = series.last(self);
        let skipped_through = self.cluster.skipped.get(&(series as u32, last));
        skipped_through.copied().unwrap_or(last).saturating_add(1)
    }

    /// Returns the id of a thing that the next event creates.
    pub(crate) fn next_id(&self) -> u64 {
        self.next_event().saturating_add(self.id_offset())
    }

    fn id_offset(&self) -> u64 {
        self.cluster.skipped.get(&ID_OFFSET).copied().unwrap_or_default()
    }

    /// Returns whether this ledger has ever assigned a number.
    pub(crate) fn is_assigned(&self, series: Series, number: u64) -> bool {
        let mut earlier_gaps =
            self.cluster.skipped.range((series as u32, 0)..(series as u32, number));
        (1..=series.last(self)).contains(&number)
            && earlier_gaps.next_back().is_none_or(|(_, through)| *through < number)
    }

    /// Leaves a gap in every series. `after` is the topology after the failover, or that of the
    /// restored backup.
    pub(super) fn skip_numbers(&mut self, after: &Topology, cause: GapCause) {
        if self.replays(OldRule::FailoversReuseNumbers) {
            return;
        }
        let mut cities = after.seats.keys().filter(|city| !after.is_witness(city));
        let parity = u64::from(cities.next() != Some(&after.recovery_city));
        for series in Series::ALL.iter().copied() {
            let size = series.block();
            let block = self.next_number(series).div_ceil(size).saturating_add(cause.blocks());
            let block = block.saturating_add((block ^ parity) & 1);
            let key = record::SkippedNumbers(series as u32, series.last(self));
            self.put(key, block.saturating_mul(size));
        }
        let growth = cause.blocks_of_ids().saturating_mul(BLOCK_OF_IDS);
        let key = record::SkippedNumbers(ID_OFFSET.0, ID_OFFSET.1);
        self.put(key, self.id_offset().saturating_add(growth));
    }
}
