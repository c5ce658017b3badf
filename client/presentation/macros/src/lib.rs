//! Variants of `format!` that pass the template and its arguments to the translation separately.
//! They are procedural macros, because only these can see the names that a template captures.

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::quote;
use syn::parse::{ParseStream, Parser as _};
use syn::{Error, Expr, LitStr, Token};

/// Formats a text that only people read, such as an error or a note, in the reader's language.
///
/// The syntax is that of `format!`, without named arguments after the template.
#[proc_macro]
pub fn say(input: TokenStream) -> TokenStream {
    expand(input, &quote!(for_person))
}

/// Formats a sentence that is also a value in JSON or CSV, where it keeps its English source text.
/// Tables show it in the reader's language.
///
/// The syntax is that of `format!`, without named arguments after the template.
#[proc_macro]
pub fn sentence(input: TokenStream) -> TokenStream {
    expand(input, &quote!(for_result))
}

fn expand(input: TokenStream, function: &Tokens) -> TokenStream {
    let call = |input: ParseStream<'_>| {
        let template: LitStr = input.parse()?;
        input.parse::<Option<Token![,]>>()?;
        let positional =
            Vec::from_iter(input.parse_terminated(<Expr as syn::parse::Parse>::parse, Token![,])?);
        let arguments = arguments(&template, &positional)?;
        // The variable ends the arguments' lifetime, so that a future that formats stays `Send`.
        Ok(quote!({
            let text = ::registry_presentation::language::own::#function(#template, &[#(#arguments),*]);
            text
        }))
    };
    call.parse(input).unwrap_or_else(Error::into_compile_error).into()
}

/// Returns an expression for the name and the formatted value of each distinct placeholder.
fn arguments(template: &LitStr, positional: &[Expr]) -> syn::Result<Vec<Tokens>> {
    let refuse = |why: &str| Error::new(template.span(), why);
    let text = template.value().replace("{{", "");
    let (mut seen, mut arguments, mut unnamed, mut used) = (Vec::new(), Vec::new(), 0, 0);
    for piece in text.split('{').skip(1) {
        let (inside, _) = piece.split_once('}').ok_or_else(|| refuse("a brace is not closed"))?;
        let (name, style) = inside.split_once(':').unwrap_or((inside, ""));
        let name = if name.is_empty() { unnamed.to_string() } else { name.to_owned() };
        unnamed += usize::from(inside.is_empty() || inside.starts_with(':'));
        match seen.iter().find(|(known, _)| *known == name) {
            Some((_, known)) if *known == style => continue,
            Some(_) => return Err(refuse("an argument must have the same format everywhere")),
            None => seen.push((name.clone(), style)),
        }
        let literal = |name: &str| LitStr::new(&format!("{{{name}:{style}}}"), template.span());
        let formatted = match name.parse::<usize>() {
            Ok(index) => {
                let value =
                    positional.get(index).ok_or_else(|| refuse("an argument is missing"))?;
                let literal = literal("");
                used += 1;
                quote!(#literal, #value)
            }
            Err(_) => quote::ToTokens::into_token_stream(literal(&name)),
        };
        arguments.push(quote!((#name, ::std::format_args!(#formatted))));
    }
    if used < positional.len() { Err(refuse("an argument is not used")) } else { Ok(arguments) }
}
