//! A client that cannot reach its server at its start never tries again.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "gives-up-at-start",
    remedy: "Keep trying at the start, and do not remember a failed first call. `depends_on` does not hold when a host restarts.",
    find,
};

fn find(facts: &Facts) -> Option<Explanation> {
    let client = facts.find_restarted().filter(|_| facts.tests_start_order)?;
    let link = *facts.list_lost_links(&client.name).first()?;
    if !facts.was_restarted(&client.name) || facts.has_milder_passed == Some(false) {
        return None;
    }
    let name = &client.name;
    let text = format!(
        "{name} has started while {} was not ready, and has given up.",
        link.server
    );
    let state = client.down.as_ref().map(|down| format!("{name} {down}."));
    Some(Explanation::on_link(link, text).with(state.or_else(|| link.describe_silence())))
}
