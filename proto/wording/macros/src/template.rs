//! Pairs the placeholders of a template with the expressions of its arguments.

use proc_macro2::{TokenStream as Tokens, TokenTree};
use quote::{ToTokens as _, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Error, Expr, Ident, LitStr, Token};

/// The input of a macro with the syntax of `format!`.
pub(crate) struct Call {
    template: LitStr,
    positional: Vec<Tokens>,
    named: Vec<(Ident, Tokens)>,
}

impl Parse for Call {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let mut call = Self { template: input.parse()?, positional: Vec::new(), named: Vec::new() };
        while input.parse::<Option<Token![,]>>()?.is_some() && !input.is_empty() {
            if input.peek(Ident) && input.peek2(Token![=]) && !input.peek2(Token![==]) {
                let (name, _) = (input.parse()?, input.parse::<Token![=]>()?);
                call.named.push((name, expression(input)?));
            } else {
                call.positional.push(expression(input)?);
            }
        }
        Ok(call)
    }
}

/// Parses an argument. In an error's message, it may use the shorthand `.field` of `thiserror`.
fn expression(input: ParseStream<'_>) -> syn::Result<Tokens> {
    if input.fork().parse::<Expr>().is_ok() {
        return Ok(input.parse::<Expr>()?.into_token_stream());
    }
    let mut tokens = Tokens::new();
    while !input.is_empty() && !input.peek(Token![,]) {
        tokens.extend([input.parse::<TokenTree>()?]);
    }
    Ok(tokens)
}

impl Call {
    /// Returns whether the template has both a placeholder and words of its own.
    pub(crate) fn is_sentence_with_arguments(&self) -> bool {
        let text = self.template.value().replace("{{", "");
        let mut literals = text.split(['{', '}']).step_by(2);
        text.contains('{') && literals.any(|literal| literal.contains(char::is_alphabetic))
    }

    /// Returns a call of `function` with the template, and with the name and the formatted value of
    /// each distinct placeholder. `field` may supply the value for a placeholder's name and style.
    pub(crate) fn expand(
        &self,
        function: &Tokens,
        field: impl Fn(&str, &str) -> Option<Tokens>,
    ) -> syn::Result<Tokens> {
        let template = &self.template;
        let refuse = |why: &str| Error::new(template.span(), why);
        let text = template.value().replace("{{", "");
        let (mut seen, mut arguments, mut unnamed, mut used) = (Vec::new(), Vec::new(), 0, 0);
        for piece in text.split('{').skip(1) {
            let (inside, _) =
                piece.split_once('}').ok_or_else(|| refuse("a brace is not closed"))?;
            let (written, style) = inside.split_once(':').unwrap_or((inside, ""));
            let name = if written.is_empty() { unnamed.to_string() } else { written.to_owned() };
            unnamed += usize::from(written.is_empty());
            match seen.iter().find(|(known, _)| *known == name) {
                Some((_, known)) if *known == style => continue,
                Some(_) => return Err(refuse("an argument must have the same format everywhere")),
                None => seen.push((name.clone(), style)),
            }
            let given = match name.parse::<usize>() {
                Ok(index) => self.positional.get(index),
                Err(_) => self.named.iter().find(|(of, _)| *of == name).map(|(_, value)| value),
            };
            used += usize::from(given.is_some());
            let literal = |name: &str| LitStr::new(&format!("{{{name}:{style}}}"), template.span());
            let (unnamed_literal, captured) = (literal(""), literal(&name));
            arguments.push(match given.cloned().or_else(|| field(written, style)) {
                Some(value) => quote!((#name, ::std::format_args!(#unnamed_literal, #value))),
                None => quote!((#name, ::std::format_args!(#captured))),
            });
        }
        if used < self.positional.len() + self.named.len() {
            return Err(refuse("an argument is not used"));
        }
        // The variable ends the arguments' lifetime, so that a future that formats stays `Send`.
        Ok(quote!({
            let text = #function(#template, &[#(#arguments),*]);
            text
        }))
    }
}
