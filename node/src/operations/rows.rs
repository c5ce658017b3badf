//! The macros that expand the table of operations into code.

/// Expands the table of operations. Rows are grouped by service and have this form:
///
/// ```text
/// tag Name [as Rpc]: decoder, by [who], [of whom |message| id,] [takes long];
/// ```
///
/// The macro generates the decoding, the access rules, the ownership checks and the list that tests
/// iterate over.
///
/// - `tag` and `Name` are the command's number and name in `LogCommand`. The RPC has the same name,
///   unless `as Rpc` gives another.
/// - `by` lists the roles that may call it.
/// - `of` names the account, bank, clearing house, province or platform that the operation
///   concerns. Without it, the operation concerns no particular party.
/// - `with request` means that the decoder also builds the client's `Request`.
/// - `takes long` marks work that grows with the number of accounts, the day's trades or the size
///   of the command.
///
/// The `by_leader` block comes first. It lists the commands that the leader proposes itself, which
/// no client may call.
macro_rules! operations {
    (
        by_leader {$(
            $own_tag:literal $own_name:ident: $own_decoder:expr
            $(, takes $own_long:ident)?;
        )+}
        $($service:ident {$(
            $tag:literal $name:ident $(as $rpc:ident)?: $decoder:expr, by $allowed:expr
            $(, of $whom:ident |$message:ident| $id:expr)?
            $(, with $with:ident)?
            $(, takes $long:ident)?;
        )+})+
    ) => {
        /// The tag of every command that a log entry can contain.
        #[cfg(test)]
        pub(super) const OPERATIONS: &[u32] = &[$($own_tag,)+ $($($tag,)+)+];

        /// The access rule of each operation that clients can call.
        pub(super) const CALLS: &[Rule] = &[
            $($(client(rpc!($service $name $($rpc)?), $allowed),)+)+
        ];

        /// Decodes a command. Also returns the client's request, unless the leader proposed the
        /// command itself.
        pub(super) fn decode(wire: &Wire) -> Result<(Option<Request>, Command), Rejection> {
            Ok(match wire {
                $(Wire::$own_name(message) => (None, $own_decoder(message)?),)+
                $($(Wire::$name(message) => {
                    let (request, command) = decoded!($tag, message, $decoder $(, $with)?)?;
                    (Some(request), command)
                })+)+
            })
        }

        /// Returns the command's field number in `LogCommand`.
        pub(super) fn tag(wire: &Wire) -> u32 {
            match wire {
                $(Wire::$own_name(_) => $own_tag,)+
                $($(Wire::$name(_) => $tag,)+)+
            }
        }

        /// Returns the caller, after checking that it may act for the party that the command
        /// concerns.
        pub(crate) fn caller(wire: &Wire, call: &Extensions) -> Result<Caller, AccessError> {
            match wire {
                $($($(Wire::$name($message) => caller_of!($whom, call, $id),)?)+)+
                _ => Caller::of(call),
            }
        }

        /// Returns whether the command takes so long to apply that it must not run on a thread
        /// shared with other tasks.
        pub(crate) fn takes_long(wire: &Wire) -> bool {
            $($(if let Wire::$own_name(_) = wire {
                return stringify!($own_long) == "long";
            })?)+
            $($($(if let Wire::$name(_) = wire {
                return stringify!($long) == "long";
            })?)+)+
            false
        }
    };
}

/// Expands the table of maker-checker commands. Rows have this form:
///
/// ```text
/// tag Name: decoder [, by operators] [, of whom |message| id]
///     [, about account |message| id];
/// ```
///
/// The optional parts of a row have these meanings:
///
/// - `by operators`: two operators propose and approve the command. Otherwise two registry officers
///   do.
/// - `of`: the named party may also propose the command. A firm or a bank may also
///   approve or decline it.
/// - `about account`: officers and auditors see the proposal in that account's overview.
macro_rules! controlled {
    ($(
        $tag:literal $name:ident: $decoder:expr
        $(, by $operators:ident)?
        $(, of $whom:ident |$message:ident| $id:expr)?
        $(, about account |$about:ident| $account:expr)?;
    )+) => {
        /// The tag of every command that takes effect only through an approval.
        #[cfg(test)]
        pub(super) const CONTROLLED: &[u32] = &[$($tag,)+];

        /// The name of each such command, and the roles that may propose it.
        #[cfg(test)]
        pub(super) const PROPOSERS: &[(&str, &[&str])] = &[
            $((stringify!($name), proposers!($($operators)? $($whom)?)),)+
        ];

        pub(super) fn decode_content(content: &Content) -> Result<Command, Rejection> {
            match content {
                $(Content::$name(message) => $decoder(message),)+
            }
        }

        /// Returns whether operators, rather than registry officers, propose and approve the
        /// command. Operators change the voters and the right to recover.
        pub(super) fn is_of_operators(content: &Content) -> bool {
            $($(if let Content::$name(_) = content {
                return stringify!($operators) == "operators";
            })?)+
            false
        }

        /// Returns the participant that may propose the command. Registry officers
        /// may propose it too.
        pub(super) fn party(content: &Content) -> Option<Party> {
            match content {
                $($(Content::$name($message) => party!($whom, $id),)?)+
                _ => None,
            }
        }

        /// Returns the account that the command concerns, if it names one.
        pub(crate) fn account_named(content: &Content) -> Option<u64> {
            match content {
                $($(Content::$name($about) => Some($account),)?)+
                _ => None,
            }
        }
    };
}

macro_rules! caller_of {
    (account, $call:ident, $id:expr) => {
        Caller::of_account($call, $id)
    };
    (house, $call:ident, $id:expr) => {
        Caller::of_account_or_house($call, $id)
    };
    (bank, $call:ident, $id:expr) => {
        Caller::of_bank($call, $id)
    };
    (province, $call:ident, $id:expr) => {
        Caller::of_province($call, $id)
    };
    (platform, $call:ident, $id:expr) => {
        Caller::of_platform($call, $id)
    };
}

macro_rules! party {
    (province, $code:expr) => {
        Some(Party::Province($code))
    };
    (firm, $account:expr) => {
        Some(Party::Firm($account))
    };
    (bank, $code:expr) => {
        Some(Party::Bank($code))
    };
    (exchange, $is_its_own:expr) => {
        $is_its_own.then_some(Party::Exchange)
    };
}

#[cfg(test)]
macro_rules! proposers {
    (operators) => {
        &["operator"]
    };
    ($($party:ident)?) => {
        &["registry" $(, stringify!($party))?]
    };
}

macro_rules! rpc {
    ($service:ident $name:ident) => {
        concat!("registry.v1.", stringify!($service), "/", stringify!($name))
    };
    ($service:ident $name:ident $rpc:ident) => {
        concat!("registry.v1.", stringify!($service), "/", stringify!($rpc))
    };
}

macro_rules! decoded {
    ($tag:literal, $message:ident, $decoder:expr) => {
        request($tag, &$message.request_id, $message)
            .and_then(|request| Ok((request, $decoder($message)?)))
    };
    ($tag:literal, $message:ident, $decoder:expr, request) => {
        $decoder($tag, $message)
    };
}

#[cfg(test)]
pub(super) use proposers;
pub(super) use {caller_of, controlled, decoded, operations, party, rpc};
