//! The golden bytes of the published days.

use crate::fixture::*;
use crate::published_days::settle_published_days;

#[test]
fn the_digests_of_the_published_days_are_golden() {
    let _rules = pin_rules(1);
    assert_eq!(settle_published_days(), DIGESTS);
}

/// Of the state after each day, as commit `2ef6cba` had it: whatever changes in the program,
/// these entries lead there.
const DIGESTS: [&str; 6] = [
    "806f50c4fa895a98c5847663796c8f56b306d670cd21b1d0b371ccafa3383b45",
    "b94367bbe9b96c6a0f610a0c05bf328f5ef7f04c3c63052774350fc0d6fe2670",
    "115809742e77857a0deec9448f95eab240c9dda3c68f8b6e214c4541f8a4c5a6",
    "b76e12647eea467c8f4b7401c73b3848ff37f278ec9341a42eebbbd1ec5a2847",
    "ebcaf386c8a81343dcb1f33590bc13779ef9d868fc26c91bb94e5b5798553cc8",
    "343f84e5f34c9430dee7be766dd2f90a5459b85bfe30c21bba64a8359496376f",
];
