//! Calls of OpenTofu or Terraform: `client` finds the program, `supervisor` runs it so that it can
//! always save its state, `journal` and `diagnostic` read what it prints, and `cache` shares its
//! providers.

pub(crate) mod cache;
pub(crate) mod client;
pub(crate) mod diagnostic;
pub(crate) mod ending;
pub(crate) mod journal;
pub(crate) mod lock;
pub(crate) mod supervisor;
