//! What a row of the table of operations becomes.

/// An operation, as its row has it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Operation {
    /// Its number in `LogCommand`, or in `ControlledCommand`.
    pub(crate) tag: u32,
    /// The version of the rules that brings it.
    pub(crate) since: u32,
}

/// Makes of each row, under its service,
///
/// ```text
/// tag Name [as Rpc]: decoder, by [who], [of whom |message| id,] [takes long,] [since version,];
/// ```
///
/// what decodes the command, who may call it, whose matter it is, and the list that tests
/// walk. The tag is the command's in `LogCommand`, `Name` there and in the service, unless
/// the RPC has a name of its own. `of` names whose matter it is, an account's, a bank's,
/// a clearing house's, a province's or a platform's: without it the operation is about nobody in
/// particular. An operation `takes long` if its work grows with the accounts of the market, the
/// trades of the day, or what one command may hold. `since` is the version of the rules that
/// brings it; what the first release had goes without. `with request`: the decoder reads the
/// client's request as well. What a leader proposes itself stands in front, and nobody may call it.
macro_rules! operations {
    (
        by_leader {$(
            $own_tag:literal $own_name:ident: $own_decoder:expr
            $(, takes $own_long:ident)?
            $(, since $own_since:literal)?;
        )+}
        $($service:ident {$(
            $tag:literal $name:ident $(as $rpc:ident)?: $decoder:expr, by $allowed:expr
            $(, of $whom:ident |$message:ident| $id:expr)?
            $(, with $with:ident)?
            $(, takes $long:ident)?
            $(, since $since:literal)?;
        )+})+
    ) => {
        /// Every command that a log entry can have.
        pub(crate) const OPERATIONS: &[Operation] = &[
            $(Operation { tag: $own_tag, since: since!($($own_since)?) },)+
            $($(Operation { tag: $tag, since: since!($($since)?) },)+)+
        ];

        /// Who may call them.
        pub(super) const CALLS: &[Rule] = &[
            $($(client(rpc!($service $name $($rpc)?), $allowed),)+)+
        ];

        /// The command, with the client's request unless a leader proposes it itself.
        pub(super) fn decode(wire: &Wire) -> Result<(Option<Request>, Command), Rejection> {
            Ok(match wire {
                $(Wire::$own_name(message) => (None, $own_decoder(message)?),)+
                $($(Wire::$name(message) => {
                    let (request, command) = decoded!($tag, message, $decoder $(, $with)?)?;
                    (Some(request), command)
                })+)+
            })
        }

        /// The command's number in `LogCommand`.
        pub(super) fn tag(wire: &Wire) -> u32 {
            match wire {
                $(Wire::$own_name(_) => $own_tag,)+
                $($(Wire::$name(_) => $tag,)+)+
            }
        }

        /// Who calls, if the command is the caller's to give.
        pub(crate) fn caller(wire: &Wire, call: &Extensions) -> Result<Caller, AccessError> {
            match wire {
                $($($(Wire::$name($message) => caller_of!($whom, call, $id),)?)+)+
                _ => Caller::of(call),
            }
        }

        /// Whether other tasks must not wait behind it on this thread.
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

/// The same of commands under maker-checker, from their rows
///
/// ```text
/// tag Name: decoder [, by operators] [, of whom |message| id]
///     [, about account |message| id] [, since version];
/// ```
///
/// Two registry officers decide unless two operators do. `of` lets that province, that firm
/// or the exchange propose it, and the firm decide too; `about account` shows it to officers and
/// auditors who look at the account.
macro_rules! controlled {
    ($(
        $tag:literal $name:ident: $decoder:expr
        $(, by $operators:ident)?
        $(, of $whom:ident |$message:ident| $id:expr)?
        $(, about account |$about:ident| $account:expr)?
        $(, since $since:literal)?;
    )+) => {
        /// Every command that takes effect by an approval alone.
        pub(crate) const CONTROLLED: &[Operation] = &[
            $(Operation { tag: $tag, since: since!($($since)?) },)+
        ];

        pub(super) fn decode_content(content: &Content) -> Result<Command, Rejection> {
            match content {
                $(Content::$name(message) => $decoder(message),)+
            }
        }

        /// Whether it is a matter of operators: who votes, who may recover. Which rules are
        /// in force is one of registry officers.
        pub(super) fn is_of_operators(content: &Content) -> bool {
            $($(if let Content::$name(_) = content {
                return stringify!($operators) == "operators";
            })?)+
            false
        }

        /// Who may propose it beside officers, because it is their own matter.
        pub(super) fn party(content: &Content) -> Option<Party> {
            match content {
                $($(Content::$name($message) => party!($whom, $id),)?)+
                _ => None,
            }
        }

        /// The account that it is about, where it names one.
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
    (exchange, $is_its_own:expr) => {
        $is_its_own.then_some(Party::Exchange)
    };
}

macro_rules! since {
    () => {
        FIRST_RULES
    };
    ($since:literal) => {
        $since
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

pub(super) use {caller_of, controlled, decoded, operations, party, rpc, since};
