//! Decides what runs next: one executor for each cluster or instance, with its blocks, attempts and limits.

pub(crate) mod attempts;
pub(crate) mod block;
pub(crate) mod cancellation;
pub(crate) mod context;
pub(crate) mod dispatcher;
pub(crate) mod executor;
pub(crate) mod expression;
pub(crate) mod group;
pub(crate) mod hold;
pub(crate) mod infrastructure;
pub(crate) mod job;
mod mutated;
pub(crate) mod node;
mod notices;
pub(crate) mod outputs;
mod port_access;
pub(crate) mod scope;
pub(crate) mod seat;
mod single_attempt;
pub(crate) mod stalled;
pub(crate) mod step;
pub(crate) mod work;
