//! Failed calls have used up the places in a pool of connections.

use crate::explore::causes::cause::{Cause, Explanation};
use crate::explore::causes::facts::Facts;

pub(crate) static CAUSE: Cause = Cause {
    word: "exhausted-pool",
    remedy: "Give the place in the pool back on every path, also when connecting or a call fails.",
    find,
};

const WORDS: &str = r"pool.{0,40}(exhaust|full|limit|timed? ?out|overflow|empty)|(no (free|available|idle)|too many) connection|(timed? ?out|could not|cannot|unable).{0,40}(from|for) .{0,20}pool";

fn find(facts: &Facts) -> Option<Explanation> {
    let client = facts.find_restarted()?;
    let link = *facts.list_lost_links(&client.name).first()?;
    // Many services tell an error only to their caller.
    let line = client.quote_last(WORDS).or(facts.quote_check(WORDS))?;
    let text = format!(
        "{} has had no free connection in its pool since its calls to {} failed.",
        link.client, link.server
    );
    Some(
        Explanation::on_link(link, text)
            .with([line])
            .with(link.describe_silence()),
    )
}
