//! The stored form of freezes.

use super::state::Freeze;
use crate::base::encoding::stored::stored_struct;

stored_struct!(Freeze: id, target, account, court, document, imposed_at, registered, trading,
    stayed);
