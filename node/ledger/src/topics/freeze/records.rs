//! The stored form of freezes.

use super::state::Freeze;
use crate::encoding::stored::stored_struct;

stored_struct!(Freeze: id, target, account, court, document, imposed_at, registered, trading,
    stayed);
