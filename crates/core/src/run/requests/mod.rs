//! Steps that a running test requests with `kitchen step`.
//!
//! While a `run` step or a verifier on the workstation runs, `serve` listens at a private socket.
//! `execute` runs each request as a child of that step, and `protocol` has the messages and the
//! client. Without Unix sockets, no requests are served.

#[cfg(unix)]
mod execute;
pub(crate) mod protocol;
#[cfg(unix)]
pub(crate) mod serve;

#[cfg(not(unix))]
pub(crate) mod serve {
    use crate::event::Failure;
    use crate::run::engine::job::Job;
    use crate::run::engine::scope::Scope;

    pub(crate) async fn with_requests<F: Future<Output = Result<(), Failure>>>(
        _job: &Job<'_>,
        scope: &Scope,
        work: impl FnOnce(Scope) -> F,
    ) -> Result<(), Failure> {
        work(scope.clone()).await
    }
}
