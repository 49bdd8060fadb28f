//! The kitchen as a library, with plugins that make nothing. One binary, as in every crate of this
//! workspace.

mod dialer;
mod gossip;
mod inspect;
mod macros;
mod ports;
mod runs;
mod sessions;
mod simulation;
mod structure;
mod support;
mod verdicts;
mod yaml_parsers;
