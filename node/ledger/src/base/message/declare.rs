//! The macros that declare the ledger's sentences.

/// Declares the messages of one topic.
///
/// Each row becomes a function that returns a [`Message`](crate::Message) with the id
/// `<topic>.<name>`. The constant `ALL` lists the templates. A row whose placeholders differ from
/// its arguments does not compile.
///
/// ```text
/// messages! {
///     "lock";
///     not_accepted(lock: Integer) = "lock {lock} is not accepted yet";
/// }
/// ```
///
/// A template may be reworded at any time. A released id and its arguments never change, because
/// programs and stored responses use them. `proto/messages.txt` lists them.
#[macro_export]
macro_rules! messages {
    ($topic:literal; $($name:ident($($argument:ident: $kind:ident),*) = $text:literal;)+) => {
        #[allow(dead_code, reason = "outside the ledger, only tests list the templates")]
        pub(crate) const ALL: &[&$crate::Template] = &[$(&templates::$name),+];

        #[allow(non_upper_case_globals, reason = "each template has the name of its function")]
        mod templates {
            $(pub(super) static $name: $crate::Template = $crate::Template {
                id: concat!($topic, ".", stringify!($name)),
                parameters: &[$((stringify!($argument), stringify!($kind))),*],
                text: $text,
            };)+
        }

        $(
            const _: fn() = || _ = format_args!($text, $($argument = ""),*);

            #[cold]
            pub(crate) fn $name($($argument: impl $crate::kinds::$kind),*) -> $crate::Message {
                let arguments = Box::new([$($crate::kinds::$kind::argument(&$argument)),*]);
                $crate::Message::declared(&templates::$name, arguments)
            }
        )+
    };
}

/// Describes damaged bytes or a broken invariant, for the developer who analyses the damage. The
/// text is never stored and never translated. Every other sentence with arguments must be a message.
macro_rules! diagnostic {
    ($($template:tt)+) => { format!($($template)+) };
}
pub(crate) use diagnostic;
