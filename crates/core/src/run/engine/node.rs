//! What a block needs from whoever runs its steps.

use std::time::Duration;

use futures::future::BoxFuture;

use super::scope::Scope;
use crate::event::{Failure, Outcome};
use crate::matrix::StepNode;

/// Runs a step or a block, with all its attempts.
pub(crate) trait RunNode: Sync {
    fn node<'a>(&'a self, node: &'a StepNode, scope: &'a Scope) -> BoxFuture<'a, Outcome>;

    /// Waits until the reader of the events can take another one.
    fn room(&self) -> BoxFuture<'_, ()>;

    /// Undoes the faults without `for` that the steps with these scopes have set.
    fn end_faults<'a>(
        &'a self,
        steps: &'a [Scope],
        scope: &'a Scope,
    ) -> BoxFuture<'a, Result<(), Failure>>;

    /// Says what the block is doing.
    fn note<'a>(&'a self, scope: &'a Scope, text: String) -> BoxFuture<'a, ()>;

    /// Waits until `least` of these suites are in service.
    fn in_service<'a>(
        &'a self,
        suites: &'a [String],
        least: usize,
        scope: &'a Scope,
    ) -> BoxFuture<'a, Result<(), Failure>>;

    /// Turns a block's own failure into a timeout, if a stall in its `elapsed` time can explain it.
    fn blame_stall(&self, scope: &Scope, elapsed: Duration, failure: Failure) -> Failure;
}
