//! Calls the decoder of each command. A decoder has the name of the command's field in `LogCommand`
//! or in `ControlledCommand`.

use registry_ledger::{Command, Rejection, Request};
use registry_proto::commands;
use registry_proto::registry::controlled_command::Command as Content;
use registry_proto::storage::log_command::Command as Wire;

use super::control::*;
use super::request;
use crate::decode::cash::*;
use crate::decode::cluster::*;
use crate::decode::compliance::carry_over::*;
use crate::decode::compliance::files::*;
use crate::decode::compliance::offset::*;
use crate::decode::compliance::*;
use crate::decode::controls::*;
use crate::decode::emissions::*;
use crate::decode::freeze::*;
use crate::decode::holder::account::*;
use crate::decode::holder::*;
use crate::decode::inclusive::*;
use crate::decode::instrument::*;
use crate::decode::lock::*;
use crate::decode::parameters::*;
use crate::decode::pledge::amendment::*;
use crate::decode::pledge::bank_order::*;
use crate::decode::pledge::products::*;
use crate::decode::pledge::search::*;
use crate::decode::pledge::*;
use crate::decode::pre_trade::*;
use crate::decode::proof::*;
use crate::decode::repo::*;
use crate::decode::roster::*;
use crate::decode::settlement::trading::*;
use crate::decode::settlement::*;

macro_rules! decoded {
    (by_leader, $tag:literal, $decoder:ident($message:ident)) => {
        (None, $decoder($message)?)
    };
    (plain, $tag:literal, $decoder:ident($message:ident)) => {
        (Some(request::request($tag, &$message.request_id, $message)?), $decoder($message)?)
    };
    (own_hash, $tag:literal, $decoder:ident($message:ident)) => {
        request::$decoder($tag, $message).map(|(request, command)| (Some(request), command))?
    };
}

macro_rules! logged {
    ($($tag:literal $name:ident: $decoder:ident $kind:ident;)+) => {
        /// The tag of every command that a log entry can contain.
        #[cfg(test)]
        pub(super) const OPERATIONS: &[u32] = &[$($tag),+];

        /// Decodes a command. Also returns the client's request, unless the leader proposed the
        /// command itself.
        pub(super) fn decode(wire: &Wire) -> Result<(Option<Request>, Command), Rejection> {
            Ok(match wire {
                $(Wire::$name(message) => decoded!($kind, $tag, $decoder(message)),)+
            })
        }
    };
}

macro_rules! controlled {
    ($($tag:literal $name:ident: $decoder:ident;)+) => {
        /// The tag of every command that takes effect only through an approval.
        #[cfg(test)]
        pub(super) const CONTROLLED: &[u32] = &[$($tag),+];

        pub(super) fn decode_content(content: &Content) -> Result<Command, Rejection> {
            match content {
                $(Content::$name(message) => $decoder(message),)+
            }
        }
    };
}

commands!(logged, logged);
commands!(controlled, controlled);
