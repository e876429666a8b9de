//! The attribute that `quorarium-reference` re-exports.

use proc_macro::TokenStream;
use quote::ToTokens as _;
use syn::{ItemFn, parse_macro_input, parse_quote};

/// Replaces `#[test]` for a test that needs reference data. Without that data, the test is ignored.
#[proc_macro_attribute]
pub fn test(_: TokenStream, function: TokenStream) -> TokenStream {
    let mut function = parse_macro_input!(function as ItemFn);
    let is_ignored = function.attrs.iter().any(|it| it.path().is_ident("ignore"));
    function.attrs.push(parse_quote!(#[test]));
    if cfg!(lacks_data) && !is_ignored {
        function.attrs.push(parse_quote!(#[ignore = "needs reference data (QUORARIUM_SHARED)"]));
    }
    let body = &function.block;
    function.block = parse_quote!({
        reference::allow_data();
        #body
    });
    function.into_token_stream().into()
}
