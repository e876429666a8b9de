//! Implements `say!` and `#[derive(Say)]`. The `phrase` crate re-exports and documents them.

mod sentence;

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::{format_ident, quote};
use syn::{Attribute, Data, DeriveInput, Error, Fields, parse_macro_input};

use sentence::Sentence;

/// Creates a `Phrase` from `format!` arguments, optionally preceded by `"context" =>`.
#[proc_macro]
pub fn say(input: TokenStream) -> TokenStream {
    let sentence = parse_macro_input!(input as Sentence);
    sentence.expand(&[]).unwrap_or_else(Error::into_compile_error).into()
}

/// Implements `Say` and `Display` from the `#[say(…)]` attribute on a struct or on each enum variant.
#[proc_macro_derive(Say, attributes(say))]
pub fn derive_say(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    derive(&input).unwrap_or_else(Error::into_compile_error).into()
}

fn derive(input: &DeriveInput) -> syn::Result<Tokens> {
    let name = &input.ident;
    let arms: Vec<Tokens> = match &input.data {
        Data::Struct(one) => vec![arm(&quote!(#name), &input.attrs, &one.fields)?],
        Data::Enum(many) => {
            let arms = many.variants.iter().map(|variant| {
                let ident = &variant.ident;
                arm(&quote!(#name::#ident), &variant.attrs, &variant.fields)
            });
            arms.collect::<syn::Result<_>>()?
        }
        Data::Union(_) => return Err(Error::new_spanned(name, "a union cannot be said")),
    };
    let (parameters, arguments, bounds) = input.generics.split_for_impl();
    Ok(quote! {
        #[automatically_derived]
        impl #parameters ::phrase::Say for #name #arguments #bounds {
            #[allow(unused_variables)]
            fn say(&self) -> ::phrase::Phrase {
                match self { #(#arms)* }
            }
        }

        #[automatically_derived]
        impl #parameters ::core::fmt::Display for #name #arguments #bounds {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                ::core::fmt::Display::fmt(&::phrase::Say::say(self), f)
            }
        }
    })
}

/// Generates the match arm that builds a variant's phrase. Tuple fields are bound as `field0`, `field1` and so on.
fn arm(path: &Tokens, attributes: &[Attribute], fields: &Fields) -> syn::Result<Tokens> {
    let attribute = attributes.iter().find(|attribute| attribute.path().is_ident("say"));
    let attribute = attribute.ok_or_else(|| Error::new_spanned(path, "`#[say(…)]` is missing"))?;
    let (bindings, numbered) = if let Fields::Unnamed(_) = fields {
        let names: Vec<_> = (0..fields.len()).map(|at| format_ident!("field{at}")).collect();
        (quote!((#(#names),*)), names)
    } else {
        let names = fields.iter().map(|field| &field.ident);
        (quote!({ #(#names),* }), Vec::new())
    };
    let phrase = attribute.parse_args::<Sentence>()?.expand(&numbered)?;
    Ok(quote!(#path #bindings => #phrase,))
}
