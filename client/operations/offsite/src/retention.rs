//! Decides which backups and which objects of the log's archive have expired.

use crate::bucket::Listed;
use crate::catalogue::Backup;
use crate::log::{self, Span};
use crate::times::{DAY_MS, Times};

/// Divides backups, ordered from oldest to newest, into those to keep and those to delete.
///
/// Ages are relative to the newest backup, so nothing expires when backups have stopped. Each clock
/// selects the backups of the period by its own times, and a backup that any clock selects is kept.
/// For example, a node that is 60 days ahead makes all earlier backups look old, but the store's
/// clock still keeps them.
pub fn divide(backups: Vec<Backup>, keep_days: u16, keep_last: u16) -> (Vec<Backup>, Vec<Backup>) {
    let mut positions: Vec<usize> = (0..backups.len()).rev().take(keep_last.into()).collect();
    positions.extend(backups.iter().rposition(|backup| backup.tested_at_ms.is_some()));
    for clock in Times::CLOCKS {
        let times: Vec<_> = backups.iter().map(|backup| clock(&backup.times)).collect();
        positions.extend(needed_for_period(&times, i64::from(keep_days) * DAY_MS));
    }
    let (mut kept, mut expired) = (Vec::new(), Vec::new());
    for (position, backup) in backups.into_iter().enumerate() {
        if positions.contains(&position) { kept.push(backup) } else { expired.push(backup) }
    }
    (kept, expired)
}

/// Returns the positions of the backups that can restore any moment of the period before the newest
/// backup. A backup without a time is left to the other clocks.
fn needed_for_period(times: &[Option<i64>], period_ms: i64) -> Vec<usize> {
    let Some(newest_ms) = times.iter().flatten().next_back() else { return Vec::new() };
    let start_ms = newest_ms.saturating_sub(period_ms);
    // A restore to the start of the period needs the last backup before that start.
    let base = times.iter().rposition(|time| time.is_some_and(|ms| ms <= start_ms));
    (0..times.len()).filter(|position| times[*position] > Some(start_ms)).chain(base).collect()
}

/// Returns the names of the objects in a listing of the log's folder that precede every backup in
/// `remaining`. The last head record stays, because `backup follow` resumes there.
pub fn unneeded_in_log<'a>(
    listed: &[Listed],
    remaining: impl IntoIterator<Item = &'a Backup>,
) -> Vec<String> {
    let starts = remaining.into_iter().map(|it| (it.record.recovery_epoch, it.record.last_index));
    let Some((first_epoch, first_index)) = starts.min() else { return Vec::new() };
    let objects = listed.iter().filter_map(|object| {
        let (epoch, file) = object.name.split_once('/')?;
        Some((epoch.parse::<u64>().ok()?, file, &object.name))
    });
    let in_first_epoch = objects.clone().filter(|(epoch, ..)| *epoch == first_epoch);
    let last_head = in_first_epoch.filter_map(|(_, file, _)| log::head_index(file)).max();
    let ends_earlier = |file: &str| match log::head_index(file) {
        Some(index) => index < first_index && Some(index) < last_head,
        None => Span::parse(file).is_some_and(|span| span.last <= first_index),
    };
    objects
        .filter(|(epoch, file, _)| {
            *epoch < first_epoch || (*epoch == first_epoch && ends_earlier(file))
        })
        .map(|(.., name)| format!("{}/{name}", log::FOLDER))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::record::Content;
    use super::super::times::tests::with_error;
    use super::*;

    const DAYS: [u16; 6] = [1, 2, 3, 10, 20, 21];

    fn backup(day: u16) -> Backup {
        let last_index = u64::from(day) * 10;
        let record = Content { recovery_epoch: 1, last_index, ..Content::default() };
        let times = with_error(i64::from(day) * DAY_MS, 0, 0);
        Backup { name: day.to_string(), record, times, tested_at_ms: None }
    }

    fn kept(keep_days: u16, keep_last: u16, adjust: impl Fn(usize, &mut Backup)) -> Vec<String> {
        let mut backups = DAYS.map(backup);
        for (position, backup) in backups.iter_mut().enumerate() {
            adjust(position, backup);
        }
        divide(backups.into(), keep_days, keep_last).0.into_iter().map(|it| it.name).collect()
    }

    #[test]
    fn retention_keeps_the_period_the_last_backups_and_the_last_tested_backup() {
        assert_eq!(kept(0, 1, |_, _| ()), ["21"]);
        assert_eq!(kept(0, 4, |_, _| ()), ["3", "10", "20", "21"]);
        assert_eq!(kept(5, 1, |_, _| ()), ["10", "20", "21"], "day 16 is restored from day 10");
        assert_eq!(kept(0, 1, |at, it| it.tested_at_ms = (at < 2).then_some(1)), ["2", "21"]);
        assert_eq!(kept(35, 1, |_, _| ()).len(), 6);
        assert_eq!(kept(5, 1, |_, it| it.times.writer = None), ["10", "20", "21"]);
    }

    /// Each clock in turn is ahead or behind for every subset of the backups, with the three clocks
    /// of a current record and with the two clocks of a released record.
    #[test]
    fn one_wrong_clock_never_expires_a_backup_that_right_clocks_keep() {
        for keep_days in [0, 5, 18, 35] {
            let needed = kept(keep_days, 1, |_, _| ());
            let errors = (0..3).flat_map(|clock| [-60, -2, 2, 60].map(|days| (clock, days)));
            for ((clock, days), case) in errors.flat_map(|it| (0..128).map(move |n| (it, n))) {
                let found = kept(keep_days, 1, |position, backup| {
                    let error_ms = ((case >> position) & 1) * days * DAY_MS;
                    backup.times = with_error(backup.times.agreed_ms(), clock, error_ms);
                    backup.times.writer.take_if(|_| case >= 64);
                });
                let is_safe = needed.iter().all(|name| found.contains(name));
                assert!(is_safe, "clock {clock}, {days} days, case {case:b}: only {found:?}");
            }
        }
    }

    fn unneeded(names: &[&str], days: &[u16]) -> Vec<String> {
        let listed = |name: &&str| Listed { name: (*name).to_owned(), modified_at_ms: 0 };
        let remaining: Vec<_> = days.iter().copied().map(backup).collect();
        unneeded_in_log(&names.iter().map(listed).collect::<Vec<_>>(), &remaining)
    }

    #[test]
    fn only_objects_before_the_oldest_remaining_backup_are_unneeded() {
        let old = ["1/20-11.record", "1/20-11.ab.age", "1/19.head.a.record", "0/head.record"];
        let needed =
            ["1/21-15.record", "1/20.head.a.record", "1/head.record", "2/5-1.record", "notes.txt"];
        let all = [&old[..], &needed].concat();
        assert_eq!(unneeded(&all, &[3, 2]), old.map(|name| format!("log/{name}")));
        assert_eq!(unneeded(&all, &[]), [""; 0]);
        let heads = ["1/8.head.a.record", "1/9.head.a.record"];
        assert_eq!(unneeded(&heads, &[2]), ["log/1/8.head.a.record"]);
    }
}
