//! The input of provisioners and verifiers whose tool runs once for several members.

use crate::{Context, Exec, ExitStatus, Output, PortStream, Result, Shell, async_trait};

/// The members of one step that use the same plugin, such as those of `converge db1 db2`.
pub struct Batch<'a> {
    /// One context for each member, in the order of the step. It is never empty.
    pub members: &'a [Context],
    /// All machines of the cluster, including those that are not in the batch.
    pub machines: &'a dyn Machines,
    /// Takes output that does not belong to a single member.
    pub output: &'a dyn Output,
}

impl<'a> Batch<'a> {
    /// A batch of `members`.
    pub fn new(members: &'a [Context], machines: &'a dyn Machines, output: &'a dyn Output) -> Self {
        Self {
            members,
            machines,
            output,
        }
    }
}

/// Runs commands on the machines of a cluster, through their own transports.
#[async_trait]
pub trait Machines: Send + Sync {
    /// As [`Connection::exec`](crate::Connection::exec), on the member of `suite`. It connects if
    /// necessary, and fails at once if a fault has stopped or paused the member.
    async fn exec(&self, suite: &str, exec: &Exec, output: &dyn Output) -> Result<ExitStatus>;

    /// As [`Connection::exec_piped`](crate::Connection::exec_piped), on the member of `suite`.
    async fn exec_piped(&self, _suite: &str, _exec: &Exec) -> Result<Option<Box<dyn PortStream>>> {
        Ok(None)
    }

    /// Makes the next command for `suite` open a new connection.
    async fn disconnect(&self, suite: &str);

    /// The language of commands on the member of `suite`.
    fn shell(&self, suite: &str) -> Shell;
}
