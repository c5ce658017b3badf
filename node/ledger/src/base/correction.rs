//! The way in which a mistaken command is corrected.
//!
//! Each command enum has a function `correction` beside its `facts`, without a wildcard arm. A new
//! command therefore does not compile until it names its correction, or the reason why it is final.

/// How a command that was sent by mistake is undone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Correction {
    /// The command changes no balance, debt or security.
    MovesNoValue,
    /// Two officers reverse the command's event.
    Reversal,
    /// Two officers reverse each wrong trade that the command has settled.
    TradeReversal,
    /// The command only sets assets aside or frees them, and they keep their owner. The text names
    /// the ordinary operation that undoes it.
    UndoneBy(&'static str),
    /// Two officers book the opposite movement with the operation that the text names.
    CounterEntry(&'static str),
    /// The command cannot be undone, for the reason that the text gives.
    Final(&'static str),
}

impl Correction {
    pub(crate) const PAYS_DEBT: Self =
        Self::Final("It pays a recorded debt, and never more than that debt.");
    pub(crate) const COURT_ORDER: Self =
        Self::Final("It executes a court's order, which only another order can undo.");
    pub(crate) const SEIZES_SECURITY: Self = Self::Final(
        "Two officers seize security for an overdue debt, and the ledger computes the amount.",
    );
    pub(crate) const FREES_COLLATERAL: Self = Self::Final(
        "Other creditors may rely on the release, so the holder must give new collateral.",
    );
    pub(crate) const RETIRES_VINTAGE: Self = Self::Final(
        "The holder keeps the same quantity in a later vintage, and the old vintage is retired.",
    );
}
