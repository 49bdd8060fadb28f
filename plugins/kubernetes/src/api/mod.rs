//! The API server: credentials, requests, watches and refusals. Objects are plain JSON, because the
//! types of `k8s-openapi` take long to compile and would drop fields that they do not know.

mod access;
mod client;
mod object;
mod refusal;
mod watch;

pub use access::{Access, Servers};
pub use client::{Api, items, request, text};
pub use object::{Kind, Object, is_name, with_query};
pub use refusal::Refusal;
pub use watch::Watch;
