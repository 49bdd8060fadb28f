//! The interface between the engine and the steps: the traits that a step implements, and the
//! services that it may use. Each service keeps the job private.

mod cluster;
mod context;
mod crash;
mod evidence;
mod faults;
pub(crate) mod handles;
mod lifecycle;
mod machine;
mod messages;
pub(crate) mod power;
mod releases;
mod repetition;
mod report;
mod service;
mod target;
pub(crate) mod traits;
mod workstation;

pub(crate) use crash::CrashService;
pub(crate) use evidence::EvidenceService;
pub(crate) use report::ReportService;

pub(crate) use super::actions::baselines::FileFacts;
pub(crate) use super::engine::block::{concurrent, first_failure};
pub(crate) use super::engine::context::TESTS_NAME;
pub(crate) use super::engine::node::RunNode;
pub(crate) use super::engine::scope::{Enough, Scope, sleep};
pub(crate) use super::fault::entry::LedgerEntry;
pub(crate) use super::fault::link_effect::{LinkEffect, PeerSet};
pub(crate) use super::members::dialer;
pub(crate) use super::members::member::Member;
pub(crate) use super::members::runner::Runner;
pub(crate) use super::mutex::locked;
pub(crate) use super::observers::{clock, probe};
pub(crate) use super::search_cache::SearchCache;
