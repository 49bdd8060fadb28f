//! A job leaves its queue, and never reaches the worker.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "lost-hand-over",
    remedy: "Leave a job in the queue, or in a list of running jobs that is checked again, until the worker has finished it.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let strike = facts
        .find_strike_on_client()
        .filter(|_| facts.has_missing_work())?;
    let (worker, queue) = (&strike.message.client, &strike.message.server);
    // A queue may answer a waiting worker with only its own name for the job.
    let earlier = &strike.sweep.messages[..strike.position];
    let ends_wait = strike.message.is_reply && earlier.iter().all(|own| own.client != *worker);
    let is_hand_over = ends_wait || strike.find_hand_over(worker) == Some(strike.position);
    if !facts.service(worker)?.is_worker || !is_hand_over {
        return None;
    }
    let text = format!(
        "{queue} has handed a job to {worker} that never arrived, and nothing delivers it again."
    );
    Some(
        Explanation::new(worker, text)
            .with([strike.describe()])
            .with(strike.describe_missing()),
    )
}
