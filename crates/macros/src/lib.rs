//! An `#[async_trait]` that compiles faster. It is internal to Banquet; plugins use `banquet_sdk::async_trait`.
//!
//! The crate `async-trait` gives each method bounds such as `where 'life0: 'async_trait`. Under such bounds,
//! rustc does not cache its proofs that types are `Send`. So for each method it again walks every future that
//! the body awaits, and every type that these hold. That was half of the time for `banquet-core`.
//!
//! This macro runs `async-trait`, and then moves each body into an inherent method without those bounds. The
//! compiler still proves the same, but once. In a backtrace, that method is called `TRAIT_METHOD`.

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::{FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, Pat, parse_quote};

/// Like `banquet_sdk::async_trait`. An `impl` must be for a type of the same crate.
#[doc(hidden)]
#[proc_macro_attribute]
pub fn async_trait(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    let attributes = quote!(#[::banquet_sdk::async_trait] #[::banquet_macros::move_bodies]);
    [attributes.into(), item].into_iter().collect()
}

/// The second half of [`macro@async_trait`]. It leaves traits and generic `impl`s as they are.
#[doc(hidden)]
#[proc_macro_attribute]
pub fn move_bodies(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    let Ok(mut block) = syn::parse::<ItemImpl>(item.clone()) else {
        return item;
    };
    let Some(trait_name) = find_trait_name(&block) else {
        return item;
    };
    if block.generics.type_params().next().is_some() {
        return item;
    }
    let mut inherent_methods = Vec::new();
    for member in &mut block.items {
        if let ImplItem::Fn(method) = member
            && was_async(method)
        {
            inherent_methods.push(move_body(method, &trait_name));
        }
    }
    let generics = &block.generics;
    let self_type = &block.self_ty;
    quote! {
        #block
        // The trait has chosen the parameters.
        #[allow(non_snake_case, clippy::too_many_arguments, clippy::wrong_self_convention)]
        impl #generics #self_type { #(#inherent_methods)* }
    }
    .into()
}

fn find_trait_name(block: &ItemImpl) -> Option<Ident> {
    let (path, _) = block.trait_.as_ref()?;
    Some(path.segments.last()?.ident.clone())
}

fn was_async(method: &ImplItemFn) -> bool {
    let mut parameters = method.sig.generics.lifetimes();
    parameters.any(|parameter| parameter.lifetime.ident == "async_trait")
}

/// Returns the inherent method, and makes `method` call it.
fn move_body(method: &mut ImplItemFn, trait_name: &Ident) -> ImplItemFn {
    let name = format_ident!("{trait_name}_{}", method.sig.ident);
    let mut inherent = method.clone();
    inherent.sig.ident = name.clone();
    inherent.sig.generics.where_clause = None;
    // The type of this parameter implies the bounds that were removed.
    let lifetimes = method
        .sig
        .generics
        .lifetimes()
        .map(|parameter| &parameter.lifetime);
    inherent.sig.inputs.push(parse_quote! {
        _: ::core::marker::PhantomData<&'async_trait (Self, #(&#lifetimes ()),*)>
    });

    let mut arguments = Vec::new();
    for (index, input) in method.sig.inputs.iter_mut().enumerate() {
        match input {
            FnArg::Receiver(receiver) => arguments.push(Ident::from(receiver.self_token)),
            FnArg::Typed(parameter) => {
                let argument = match &*parameter.pat {
                    Pat::Ident(pattern) => pattern.ident.clone(),
                    _ => format_ident!("argument_{index}"),
                };
                *parameter.pat = parse_quote!(#argument);
                arguments.push(argument);
            }
        }
    }
    method.block = parse_quote!({ Self::#name(#(#arguments,)* ::core::marker::PhantomData) });
    inherent
}
