//! Messages from the members of a step to `group`, which collects them into batches.

use std::sync::Arc;

use banquet_sdk::{Context, Converged, TestCase};
use tokio::sync::{mpsc, oneshot};

use crate::event::Failure;
use crate::matrix::{Instance, Kind};

/// A member that is ready for its provisioner or verifier.
pub(crate) struct Request {
    pub kind: Kind,
    /// With the settings of the step.
    pub instance: Arc<Instance>,
    pub cx: Context,
}

/// One member's part of the result of a batch.
pub(crate) enum Reply {
    Converged(banquet_sdk::Result<Converged>),
    Verified {
        cases: banquet_sdk::Result<Vec<TestCase>>,
        has_batch_tests: bool,
    },
}

pub(crate) type ReplySender = oneshot::Sender<Result<Reply, Failure>>;

pub(crate) enum Message {
    Ready(Box<Request>, ReplySender),
    /// The others need not wait for this member.
    Left,
}

/// The place of one member in a step with several members.
#[derive(Clone, Debug)]
pub(crate) struct Seat {
    pub index: usize,
    pub sender: mpsc::UnboundedSender<(usize, Message)>,
}

impl Seat {
    /// Waits until the other members are ready or have left, and until the batch has run.
    pub async fn submit(&self, request: Request) -> Result<Reply, Failure> {
        let (sender, reply) = oneshot::channel();
        self.send(Message::Ready(Box::new(request), sender));
        reply.await.unwrap_or_else(|_| Err(Failure::interrupted()))
    }

    pub fn leave(&self) {
        self.send(Message::Left);
    }

    fn send(&self, message: Message) {
        // If the receiver is gone, the step has ended, and a waiting member sees its reply closed.
        let _ = self.sender.send((self.index, message));
    }
}
