//! The holders of a machine, as its state stores them.

use std::hash::{BuildHasher, RandomState};

use banquet_sdk::{Result, State};
use serde::{Deserialize, Serialize};

use crate::links::rules::{Action, Direction, Rule};

/// The key of the list of holders in the state.
pub const STATE_KEY: &str = "packet_holders";

/// A process that disturbs the packets of one queue.
#[derive(Clone, Serialize, Deserialize)]
pub struct Holder {
    /// Unique. `gc` keeps a container whose name is in a state.
    pub name: String,
    /// The number of its NFQUEUE.
    pub queue: u16,
    pub(super) settings: String,
    /// False while it starts or ends.
    pub(super) is_active: bool,
    boot_id: String,
}

impl Holder {
    pub(super) fn new(boot_id: &str, queue: u16, settings: String) -> Self {
        Self {
            name: format!("banquet-holder-{:016x}", RandomState::new().hash_one(queue)),
            queue,
            settings,
            is_active: false,
            boot_id: boot_id.into(),
        }
    }

    /// The name of its nftables chain, from which the process reads its settings.
    pub fn chain(&self) -> String {
        format!("queue{}_{}", self.queue, self.settings)
    }

    pub(super) fn is_active_in(&self, boot_id: &str) -> bool {
        self.is_active && self.boot_id == boot_id
    }
}

/// The holders that must be running. Those of an earlier boot have ended with it.
pub fn list_active(state: &State, boot_id: &str) -> Vec<Holder> {
    load(state)
        .into_iter()
        .filter(|it| it.is_active_in(boot_id))
        .collect()
}

pub fn load(state: &State) -> Vec<Holder> {
    let stored = state
        .get(STATE_KEY)
        .and_then(|it| Vec::deserialize(it).ok());
    stored.unwrap_or_default()
}

pub fn save(state: &mut State, holders: &[Holder]) -> Result<()> {
    let value = (!holders.is_empty()).then(|| serde_json::json!(holders));
    match value {
        _ if state.get(STATE_KEY) == value.as_ref() => return Ok(()),
        Some(value) => state.set(STATE_KEY, value),
        None => drop(state.remove(STATE_KEY)),
    }
    state.checkpoint()
}

/// In microseconds and millionths. `None` if the rule needs no holder.
pub fn encode_settings(rule: &Rule) -> Option<String> {
    let (Direction::Incoming, Action::Disturb(it)) = (rule.direction, rule.action) else {
        return None;
    };
    let [delay, jitter] = [it.delay.by, it.delay.jitter].map(|time| time.as_micros());
    let [duplicate, reorder, corrupt] =
        [it.duplicate, it.reorder, it.corrupt].map(|percent| (percent * 1e4).round() as u32);
    Some(format!(
        "delay{delay}_jitter{jitter}_duplicate{duplicate}_reorder{reorder}_corrupt{corrupt}"
    ))
}
