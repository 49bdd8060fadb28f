//! The keys of a workload that writes in rounds.

use crate::step::*;
use crate::steps::taps::network::require_members;

const USUAL_ROUNDS: usize = 5;
const MAX_TOGETHER: usize = 256;

#[derive(PartialEq, Serialize)]
pub(super) struct Rounds {
    pub together: usize,
    /// Empty for all.
    pub servers: Vec<String>,
    pub repeats: bool,
}

impl Rounds {
    pub fn read(fields: &mut Fields<'_, '_>) -> Result<Option<Self>, Incomplete> {
        let servers = fields.words("servers").unwrap_or_default();
        let repeats = fields.flag("repeat");
        match fields.number("together") {
            Some(together @ 1..=MAX_TOGETHER) => Ok(Some(Self {
                together,
                servers,
                repeats,
            })),
            None if servers.is_empty() && !repeats => Ok(None),
            None => Err(incomplete(
                "`servers` and `repeat` need `together`",
                "add `together: 8`",
            )),
            Some(_) => Err(incomplete(
                format!("`together` must be from 1 to {MAX_TOGETHER}"),
                "write `together: 8`",
            )),
        }
    }

    pub fn count_usual_writes(&self) -> usize {
        USUAL_ROUNDS * self.together
    }

    pub fn describe(&self) -> String {
        let repetition = if self.repeats {
            ", each with repetitions of its id"
        } else {
            ""
        };
        format!(
            "in rounds of {} at the same moment{repetition}",
            self.together
        )
    }

    pub fn require(&self, requirements: &mut Requirements<'_>) {
        let replicas = requirements
            .cluster()
            .map(|cluster| cluster.replicas.clone());
        require_members(
            requirements,
            "workload",
            &self.servers,
            &replicas.unwrap_or_default(),
        );
    }
}
