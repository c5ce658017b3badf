//! The messages of any command.

crate::messages! {
    "command";
    not_bootstrapped() = "the cluster has not been bootstrapped; bootstrap it first";
}
