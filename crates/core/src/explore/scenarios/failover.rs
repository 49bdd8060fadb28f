//! The leader of a replicated store is replaced, and does not know that. It may still acknowledge writes.

use std::time::Duration;

use serde_json::json;

use super::kill::KILL;
use super::pause::PAUSE;
use crate::explore::model::{
    Cast, Effect, Experiment, Extent, FAILOVER, Form, Hazard, Scenario, Script, Survey, Timing,
    sleep,
};

pub(crate) static SPLIT_BRAIN: Scenario = Scenario {
    fault: "partition",
    title: "loses its peers",
    suffix: "",
    event: "a {long}partition of {target} from its peers",
    steps: |Experiment { cast, .. }, _| {
        let leader = &cast.target;
        let mut peers = leader.peers.clone();
        peers.retain(|peer| *peer != leader.name);
        let partition = format!("partition {} | {}", leader.in_step(), peers.join(" "));
        Script::new([json!(partition)], [json!("heal")])
    },
    effect: Effect::Splits,
    hazards: &[Hazard::Own("two leaders")],
    worth: 3000.0,
    forms: &[Form::Long],
    ..OF_LEADER
};

pub(crate) static FROZEN_LEADER: Scenario = Scenario {
    fault: "pause",
    event: "a pause of {target} that outlasts a failover",
    steps: PAUSE.steps,
    effect: Effect::Silences,
    hazards: &[Hazard::Own("former leader")],
    // A request would make its client leave the leader.
    forms: &[Form::Idle],
    milder: |cast| vec![PAUSE.on(&cast.target)],
    ..OF_LEADER
};

pub(crate) static RETURNING_LEADER: Scenario = Scenario {
    fault: "kill",
    event: "a return of {target} during the failover",
    steps: |experiment, _| {
        let leader = &experiment.cast.target;
        // A rule that watched the fault would prolong it.
        let rest = sleep(experiment.length());
        Script::new([leader.step("kill"), rest, leader.begin("start")], [])
    },
    length: Duration::ZERO,
    timing: Timing::DuringFailover,
    hazards: &[Hazard::Own("interrupted failover")],
    milder: |cast| vec![KILL.on(&cast.target)],
    needs_luck: true,
    ..OF_LEADER
};

const OF_LEADER: Scenario = Scenario {
    variation: FAILOVER,
    suffix: ", failover",
    casts: Survey::leaders,
    // Most stores elect another leader within ten seconds, and demote the former one about as quickly.
    length: Duration::from_secs(12),
    timing: Timing::AfterFailover,
    aftermath: Duration::from_secs(15),
    cost: Duration::from_secs(18),
    worth: 1500.0,
    chance: |_, Cast { target, .. }| match target.extent {
        Extent::Busiest => 1.0,
        _ if target.has_roles => 0.02,
        _ => 0.3,
    },
    ..Scenario::BASE
};
