//! Converts between the released `Action` and `Shape`, and the steps.

use std::sync::Arc;

use serde_json::Value;

use super::carrier::{Placeholder, added_keys};
use crate::matrix::steps::declare::Encoded;
use crate::matrix::{Action, ReinstallSettings, Shape};
use crate::step::entry::{DecodeBlock, EncodeStep};
use crate::step::{Execute, ExecuteBlock};
use crate::steps::blocks::{chaos, concurrent, during, rolling, sequence};
use crate::steps::checks::{exec, heartbeat, run, wait, workload};
use crate::steps::faults::heal;
use crate::steps::faults::step::FaultStep;
use crate::steps::lifecycle::{
    approve, converge, create, destroy, fetch, reinstall, restore, setup, sleep, snapshot, verify,
};
use crate::steps::table;

/// Makes both directions from lines `STEP = [ACTION];`. In `STEP + FIELD = [ACTION];`, the field has
/// the keys that the released action lacks. They travel in the carrier.
macro_rules! conversions {
    ($($module:ident::$type:ident $({ $($field:ident),* } $(+ $added:ident)?)? = [$($action:tt)*];)*) => {
        $(impl EncodeStep for $module::$type {
            fn encode(self) -> Encoded {
                $(let Self { $($field,)* $($added)? } = self;)?
                Encoded::from($($action)*)$($(.with_added_keys(&$added))?)?
            }
        })*

        fn decode_released(action: Action, keys: Option<&Value>) -> Arc<dyn Execute> {
            match action {
                $($($action)* => Arc::new($module::$type $({ $($field,)* $($added: added_keys(keys))? })?),)*
                Action::Fault { fault, lasts } => Arc::new(FaultStep { fault: fault.decode(), lasts }),
            }
        }
    };
}

conversions! {
    create::Create = [Action::Create];
    converge::Converge = [Action::Converge];
    setup::Setup = [Action::Setup];
    verify::Verify = [Action::Verify];
    destroy::Destroy = [Action::Destroy];
    reinstall::Reinstall = [Action::Reinstall(ReinstallSettings)];
    snapshot::Snapshot { name } = [Action::Snapshot(name)];
    restore::Restore { name } = [Action::Restore(name)];
    fetch::Fetch { paths } = [Action::Fetch(paths)];
    sleep::Sleep { length } = [Action::Sleep(length)];
    approve::Approve { question } = [Action::Approve(question)];
    exec::Exec { command, environment, expect } + forbidden = [Action::Exec { command, environment, expect }];
    run::Run { command, cwd, environment } + added = [Action::Run { command, cwd, environment }];
    wait::Wait { condition, interval } + added = [Action::Wait { condition, interval }];
    heartbeat::HeartbeatStep { beat } + trust = [Action::Heartbeat(beat)];
    workload::WorkloadStep { workload } + added = [Action::Workload(workload)];
    heal::Heal = [Action::Heal];
    chaos::ChaosStep { chaos } = [Action::Chaos(chaos)];
}

/// `keys` is the content of the step's carrier.
pub(super) fn decode_action(action: &Action, keys: Option<&Value>) -> Arc<dyn Execute> {
    let carried = keys
        .and_then(|keys| (table::find(&Placeholder::of_action(action)?.word)?.decode_step)(keys));
    carried.unwrap_or_else(|| decode_released(action.clone(), keys))
}

impl DecodeBlock for concurrent::Concurrent {}
impl DecodeBlock for sequence::Sequence {}
impl DecodeBlock for during::During {}
impl DecodeBlock for rolling::Rolling {}

pub(super) fn decode_shape(shape: &Shape) -> Arc<dyn ExecuteBlock> {
    match shape {
        Shape::Concurrent(_) => Arc::new(concurrent::Concurrent),
        Shape::Sequence(_) => Arc::new(sequence::Sequence),
        Shape::During { beside, .. } => Arc::new(during::During {
            background_count: beside.len(),
        }),
        Shape::Rolling { back, rules, .. } => Arc::new(rolling::Rolling {
            back_count: back.len(),
            rules: rules.clone(),
        }),
    }
}

impl Shape {
    /// The one number of a block that the stored hashes of `--reuse` include.
    pub(crate) fn hashed_count(&self) -> usize {
        match self {
            Self::Rolling { rules, .. } => rules.max_unavailable,
            Self::During { beside, .. } => beside.len(),
            Self::Concurrent(_) | Self::Sequence(_) => 0,
        }
    }
}
