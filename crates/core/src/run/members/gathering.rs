//! Lets members whose driver creates or destroys them in one call wait for each other. So the call
//! comes after the `pre_` hooks of all of them, and before their `post_` hooks.

use banquet_sdk::Context;
use tokio::sync::watch;

/// The members of one phase that have arrived, and the number of those that still may.
#[derive(Default)]
struct Attendance {
    arrived: Vec<Context>,
    expected: usize,
}

/// Hands out the tickets of one phase. Issue all of them before the first one is used.
#[derive(Default)]
pub(crate) struct Gathering(watch::Sender<Attendance>);

/// A member's place in a [`Gathering`]. If it is dropped, the others go on without that member.
pub(crate) struct Ticket(watch::Sender<Attendance>);

impl Gathering {
    pub fn issue_ticket(&self) -> Ticket {
        self.0.send_modify(|it| it.expected += 1);
        Ticket(self.0.clone())
    }

    /// The number of tickets that are not used yet.
    pub fn expected(&self) -> usize {
        self.0.borrow().expected
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        self.0.send_modify(|it| it.expected -= 1);
    }
}

/// Waits until all other tickets are used or dropped, and returns the contexts of those who used
/// theirs. A member without a ticket is alone. The caller's scope limits the wait.
pub(crate) async fn gather(ticket: Option<Ticket>, cx: &Context) -> Vec<Context> {
    let Some(ticket) = ticket else {
        return vec![cx.clone()];
    };
    let mut attendance = ticket.0.subscribe();
    ticket.0.send_modify(|it| it.arrived.push(cx.clone()));
    drop(ticket);
    // This fails only if all tickets are gone, and then the list is complete too.
    let _ = attendance.wait_for(|it| it.expected == 0).await;
    attendance.borrow().arrived.clone()
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};
    use futures::FutureExt;

    use super::*;

    #[tokio::test]
    async fn members_wait_for_all_tickets_that_are_not_dropped() {
        let cx = Context::for_tests(Identity::for_tests(), "/".into(), Section::default());
        let gathering = Gathering::default();
        let [first, second, failed] = [(); 3].map(|()| gathering.issue_ticket());
        let mut both = futures::future::join(gather(Some(first), &cx), gather(Some(second), &cx))
            .map(|(first, second)| (first.len(), second.len()))
            .boxed();
        assert!(futures::poll!(&mut both).is_pending());
        drop(failed);
        assert_eq!(both.await, (2, 2));
    }
}
