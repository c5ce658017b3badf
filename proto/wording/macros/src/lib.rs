//! Variants of `format!` that pass the template and its arguments to the translation separately.
//! They are procedural macros, because only these can see the names that a template captures.

mod errors;
mod template;

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::quote;
use syn::Error;

use crate::template::Call;

/// Formats a text that only people read, such as an error or a note, in the reader's language.
#[proc_macro]
pub fn say(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::registry_presentation::language::own::for_person))
}

/// Formats a sentence that is also a value in JSON or CSV, where it keeps its English source text.
/// Tables show it in the reader's language.
#[proc_macro]
pub fn sentence(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::registry_presentation::language::own::for_result))
}

/// Formats an English sentence as `format!` does, and remembers its template and arguments.
#[proc_macro]
pub fn text(input: TokenStream) -> TokenStream {
    expand(input, &quote!(::registry_wording::compose))
}

/// Makes the messages of a `thiserror` type remember their templates and arguments, as [`text!`]
/// does. It must stand before the `derive` attribute.
#[proc_macro_attribute]
pub fn error_texts(_: TokenStream, item: TokenStream) -> TokenStream {
    errors::rewrite(item.into()).unwrap_or_else(Error::into_compile_error).into()
}

fn expand(input: TokenStream, function: &Tokens) -> TokenStream {
    let expanded = syn::parse::<Call>(input).and_then(|call| call.expand(function, |_, _| None));
    expanded.unwrap_or_else(Error::into_compile_error).into()
}
