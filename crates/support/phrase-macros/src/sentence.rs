//! Parses the arguments of `say!` and generates the call that builds the phrase.

use proc_macro2::{Ident, Span, TokenStream as Tokens};
use quote::{ToTokens as _, format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Error, Expr, LitStr, Token};

/// These markers must match the constants in `phrase::form`.
const HOLE: char = '\u{1a}';
const CONTEXT_END: char = '\u{4}';

pub(crate) struct Sentence {
    context: Option<LitStr>,
    format: LitStr,
    arguments: Vec<(Option<Ident>, Expr)>,
}

/// `{name:spec}`; either part may be empty.
struct Placeholder {
    name: String,
    spec: String,
}

impl Parse for Sentence {
    fn parse(input: ParseStream<'_>) -> syn::Result<Sentence> {
        let mut context = None;
        if input.peek2(Token![=>]) {
            context = Some(input.parse()?);
            input.parse::<Token![=>]>()?;
        }
        let format = input.parse()?;
        let mut arguments = Vec::new();
        while input.parse::<Option<Token![,]>>()?.is_some() && !input.is_empty() {
            let mut name = None;
            if input.peek(syn::Ident) && input.peek2(Token![=]) && !input.peek2(Token![==]) {
                name = Some(input.parse()?);
                input.parse::<Token![=]>()?;
            }
            arguments.push((name, input.parse()?));
        }
        Ok(Sentence { context, format, arguments })
    }
}

impl Sentence {
    /// Generates the call. If `fields` is not empty, `{0}`, `{1}` and so on refer to those tuple fields.
    pub(crate) fn expand(&self, fields: &[Ident]) -> syn::Result<Tokens> {
        let (pattern, placeholders) = self.split()?;
        let bound: Vec<Ident> = (0..self.arguments.len())
            .map(|at| format_ident!("argument{at}", span = Span::mixed_site()))
            .collect();
        let mut unused: Vec<usize> = (0..bound.len()).collect();
        let mut anonymous = 0..;
        let mut facts = Vec::new();
        for Placeholder { name, spec } in &placeholders {
            let number = name.parse::<usize>().ok();
            let at =
                if name.is_empty() { anonymous.next() } else { self.position(name).or(number) };
            let value = match (number.and_then(|number| fields.get(number)), at) {
                (Some(field), _) => field.to_token_stream(),
                (None, Some(at)) => {
                    unused.retain(|other| *other != at);
                    bound
                        .get(at)
                        .ok_or_else(|| self.error("an argument is missing"))?
                        .to_token_stream()
                }
                (None, None) => {
                    let captured = Ident::new(name, self.format.span());
                    quote!(&#captured)
                }
            };
            facts.push(self.fact(&value, spec));
        }
        if let Some(at) = unused.first() {
            return Err(Error::new_spanned(&self.arguments[*at].1, "no placeholder uses this"));
        }
        let values = self.arguments.iter().map(|(_, value)| value);
        Ok(quote! {
            match (#(&(#values),)*) {
                (#(#bound,)*) => {
                    #[allow(unused_imports)]
                    use ::phrase::fact::{OfDisplay as _, OfSay as _};
                    ::phrase::Phrase::of(#pattern, &[#(#facts),*])
                }
            }
        })
    }

    /// Generates one argument. A value with a format spec becomes plain text; other values stay translatable if they
    /// implement `Say`.
    fn fact(&self, value: &Tokens, spec: &str) -> Tokens {
        if spec.is_empty() {
            return quote!((&::phrase::fact::Value(#value)).fact());
        }
        let format = LitStr::new(&format!("{{:{spec}}}"), self.format.span());
        quote!(::phrase::fact::Fact::Shown(&::core::format_args!(#format, *#value)))
    }

    fn position(&self, name: &str) -> Option<usize> {
        self.arguments.iter().position(|(one, _)| one.as_ref().is_some_and(|one| one == name))
    }

    /// Replaces each placeholder in the format string with `HOLE`. Returns the pattern and the placeholders.
    fn split(&self) -> syn::Result<(String, Vec<Placeholder>)> {
        let context = self.context.as_ref().map(|one| format!("{}{CONTEXT_END}", one.value()));
        let (mut pattern, mut placeholders) = (context.unwrap_or_default(), Vec::new());
        let format = self.format.value();
        let mut rest = format.as_str();
        while let Some(at) = rest.find(['{', '}']) {
            pattern.push_str(&rest[..at]);
            rest = &rest[at..];
            if rest.starts_with("{{") || rest.starts_with("}}") {
                pattern.push_str(&rest[..1]);
                rest = &rest[2..];
                continue;
            }
            let inside = rest.strip_prefix('{').and_then(|inside| inside.split_once('}'));
            let (inside, after) = inside.ok_or_else(|| self.error("a brace has no partner"))?;
            let (name, spec) = inside.split_once(':').unwrap_or((inside, ""));
            placeholders.push(Placeholder { name: name.to_owned(), spec: spec.to_owned() });
            pattern.push(HOLE);
            rest = after;
        }
        Ok((pattern + rest, placeholders))
    }

    fn error(&self, message: &str) -> Error {
        Error::new(self.format.span(), message)
    }
}
