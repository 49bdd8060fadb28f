//! Gives the workspace one feature set, so that cargo compiles each dependency once.
//!
//! Cargo chooses the features of a dependency from the packages that a command selects. This crate
//! has no code: its manifest turns on every feature that a default member needs. It is one itself,
//! which covers `cargo run`, and a dev-dependency of every other member, which covers
//! `cargo test -p NAME`. `cargo install` and users of the libraries do not see it.
//!
//! The features that only EC2 and Kubernetes need, such as HTTP/2, would slow down every first build.
//! `.ci/features` names the features that are missing here.
