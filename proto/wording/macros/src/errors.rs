//! Rewrites the `#[error]` attributes of a `thiserror` type.

use proc_macro2::TokenStream as Tokens;
use quote::{ToTokens as _, quote};
use syn::{Attribute, Error, Fields, Item, Member, parse_quote};

use crate::template::Call;

pub(crate) fn rewrite(item: Tokens) -> syn::Result<Tokens> {
    let mut item = syn::parse2::<Item>(item)?;
    match &mut item {
        Item::Struct(error) => rewrite_message(&mut error.attrs, &error.fields)?,
        Item::Enum(errors) => {
            for variant in &mut errors.variants {
                rewrite_message(&mut variant.attrs, &variant.fields)?;
            }
        }
        other => return Err(Error::new_spanned(other, "expected a struct or an enum")),
    }
    Ok(item.into_token_stream())
}

fn rewrite_message(attributes: &mut [Attribute], fields: &Fields) -> syn::Result<()> {
    for attribute in attributes.iter_mut().filter(|it| it.path().is_ident("error")) {
        // `#[error(transparent)]` has no template.
        let call = attribute.parse_args::<Call>().ok();
        let Some(call) = call.filter(Call::is_sentence_with_arguments) else { continue };
        let function = quote!(::registry_wording::compose);
        let text = call.expand(&function, |name, style| field(fields, name, style))?;
        *attribute = parse_quote!(#[error("{}", #text)]);
    }
    Ok(())
}

/// Returns the field that a placeholder names, in the shorthand of `thiserror`.
fn field(fields: &Fields, name: &str, style: &str) -> Option<Tokens> {
    let is_named = |member: &Member| member.to_token_stream().to_string() == name;
    let (member, field) = fields.members().zip(fields).find(|(member, _)| is_named(member))?;
    let is_path = field.ty.to_token_stream().to_string().ends_with("PathBuf");
    Some(if is_path && style.is_empty() { quote!((.#member).display()) } else { quote!(.#member) })
}
