//! The toolkit of a step. A module of `steps` imports all of it, and reaches the run in no other way.
//!
//! Each layer defines the trait that it asks: `matrix` parses through [`Declare`], `plan` and
//! `verdict` ask [`Describe`], and `run` calls [`Execute`]. Faults and blocks have their own three.

pub(crate) mod entry;

pub(crate) use banquet_macros::async_trait;
pub(crate) use banquet_sdk::Error;
pub(crate) use serde::{Deserialize, Serialize};

pub(crate) use crate::config::file_keys::RELEASE;
pub(crate) use crate::config::key::{Key, key, key_names, keys};
pub(crate) use crate::event::{Cause, EventKind, Failure, Outcome};
pub(crate) use crate::matrix::steps::Reader;
pub(crate) use crate::matrix::steps::declare::{Declare, DeclareBlock, Draft};
pub(crate) use crate::matrix::steps::form::{Effect, FOR, Form, Sides, Syntax, TRANSPORT};
pub(crate) use crate::matrix::steps::parsed::{Content, Parsed};
pub(crate) use crate::matrix::values::fields::{Fields, Incomplete, incomplete};
pub(crate) use crate::matrix::{
    Block, Instance, Kind, Step, StepNode, TimeLimit, WarningCode, WeakPass,
};
pub(crate) use crate::plan::{
    Abilities, Describe, DescribeBlock, DescribeFault, Persistence, PlannedStep, Request,
    Requirements, TitleUse, UserCommand,
};
pub(crate) use crate::run::api::handles::{FaultTarget, Machine, StepContext};
pub(crate) use crate::run::api::power::ShutdownOptions;
pub(crate) use crate::run::api::traits::{
    BlockContext, Execute, ExecuteBlock, Fault, Remainder, StoredKind,
};
pub(crate) use crate::run::api::{
    CrashService, Enough, EvidenceService, FileFacts, LedgerEntry, LinkEffect, Member, PeerSet,
    ReportService, RunNode, Runner, Scope, SearchCache, TESTS_NAME, clock, concurrent, dialer,
    first_failure, locked, probe, sleep,
};
pub(crate) use crate::state::{Impact, Site};
pub(crate) use crate::timeline::members::Harm;
pub(crate) use crate::verdict::rules::{Fact, Timing, Viewpoint};
