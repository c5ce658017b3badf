//! Size limits of commands, which bound the work per log entry.

use crate::base::calendar::DAY_MS;

/// Maximum number of trades in one chunk.
pub const TRADES_PER_CHUNK_LIMIT: usize = 8_192;
/// Maximum number of trades that one delivery step attempts.
pub const DELIVERY_STEP_LIMIT: u32 = 8_192;
/// Maximum number of held trades that one command retries or fails.
pub const HELD_TRADES_LIMIT: usize = 1_000;
/// Maximum number of dates in the list of holidays.
pub const HOLIDAYS_LIMIT: usize = 400;
/// Maximum length of the top-up window: seven days.
pub const TOPUP_WINDOW_LIMIT_MS: i64 = 7 * DAY_MS;
/// Maximum number of objections per account and day. It is low because an open objection prevents
/// the next day from opening.
pub const OBJECTIONS_LIMIT: u32 = 3;
/// The top-up window of a day whose opening states no other window: two hours.
pub const DEFAULT_TOPUP_WINDOW_MS: i64 = 7_200_000;
