//! Stands in for `docker` and `docker-compose` in local commands, and leads calls for the user's project
//! to the cluster. `COMPOSE_FILE` and `COMPOSE_PROJECT_NAME` would also redirect calls for other files.
//!
//! `program` is the kitchen under those names. It asks `translate` what a call means, which reads its
//! `arguments` and compares them with the `redirection`. A third wrapper keeps the first two in reach behind `sudo`.
//! `steps` replace a command of a test that stops or starts members, and a `copy_call` hands any
//! other to the real Compose.
//! `builds` gives a build a context without `.kitchen`. What a call may change is decided by the [guard](super::guard).

mod arguments;
mod builds;
mod copy_call;
mod definitions;
mod order;
mod program;
mod redirection;
mod steps;
mod sudo;
mod translate;

pub use program::{install, wrapper_main};
