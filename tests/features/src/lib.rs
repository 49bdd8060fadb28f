//! Gives the workspace one feature set, so that cargo compiles each dependency once.
//!
//! Cargo chooses the features of a dependency from the packages that a command selects. This crate
//! has no code: its manifest turns on every feature that any package needs. It is a default member,
//! which covers `cargo run`, and a dev-dependency of every other member, which covers
//! `cargo test -p NAME`. `cargo install` and users of the libraries do not see it.
//!
//! `.ci/features` names the features that are missing here.
