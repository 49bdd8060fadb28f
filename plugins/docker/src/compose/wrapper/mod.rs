//! Stands in for `docker` and `docker-compose` in local commands, and leads calls for the user's project
//! to the cluster. `COMPOSE_FILE` and `COMPOSE_PROJECT_NAME` would also redirect calls for other files.
//!
//! `program` is the kitchen under those names. It asks `translate` what a call means, which reads its
//! `arguments` and compares them with the `redirection`. `guard` finds the calls to refuse.
//! A third wrapper catches the same calls behind `sudo`.

mod arguments;
mod guard;
mod order;
mod program;
mod redirection;
mod sudo;
mod translate;

pub use program::{install, wrapper_main};
pub use redirection::{Redirection, hash_variable};
