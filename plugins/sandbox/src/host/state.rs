//! Finds the processes of an instance from its state.

use banquet_sdk::{Context, Error, Result, State, Status};
use banquet_system::procfs::stat_of;

use super::group::Keeper;
use super::keys;
use crate::wire::Target;

/// The instance's init, if it lives and is the one that the state means.
pub fn live_init(state: &State) -> Option<Target> {
    let init: Target = serde_json::from_value(state.get(keys::INIT)?.clone()).ok()?;
    init.process.open_labelled(state.str(keys::ID)?)?;
    Some(init)
}

/// As [`live_init`], but not one that an interrupted silent kill has left without its link.
pub fn working_init(state: &State) -> Option<Target> {
    live_init(state).filter(|_| state.get(keys::UNPLUGGED).is_none())
}

/// The context of an instance that may be a member of a cluster though it is now addressed alone.
pub fn placed(cx: &Context, state: &State) -> Context {
    let mut placed = cx.clone();
    if placed.identity.cluster.is_none() {
        placed.identity.cluster = state.str(keys::CLUSTER).map(str::to_owned);
    }
    placed
}

/// Refuses a sandbox that release 20f5c1f left behind. It has no user namespace of its own, so it
/// cannot be entered, only destroyed. That release did not store the host name.
pub fn check_version(state: &State) -> Result<()> {
    let is_old = state.get(keys::INIT).is_some() && state.get(keys::HOST_NAME).is_none();
    if is_old && keeper_of(state).is_some_and(|keeper| keeper.lives()) {
        let message =
            "an older version of the kitchen made this sandbox, and this version cannot use it";
        return Err(Error::machine(message)
            .hint("Destroy and create it again: `kitchen destroy`, then `kitchen create`."));
    }
    Ok(())
}

/// As [`live_init`]; an error where it does not.
pub fn running(state: &State) -> Result<Target> {
    check_version(state)?;
    live_init(state).ok_or_else(|| {
        Error::machine("the sandbox is not running").hint("`kitchen create` makes or starts it.")
    })
}

/// The living keeper, and the name of the instance's layer in its store.
pub fn layer_of(state: &State) -> Result<(Target, String)> {
    check_version(state)?;
    let found = keeper_of(state)
        .filter(Keeper::lives)
        .zip(state.str(keys::ID));
    let (keeper, id) =
        found.ok_or_else(|| Error::machine("there is no sandbox").hint("Create it first."))?;
    Ok((keeper.target, id.into()))
}

pub fn keeper_of(state: &State) -> Option<Keeper> {
    Some(Keeper {
        id: state.str(keys::KEEPER_ID)?.to_owned(),
        target: serde_json::from_value(state.get(keys::KEEPER)?.clone()).ok()?,
    })
}

pub fn status_of(state: &State) -> Status {
    if let Some(init) = working_init(state) {
        let stopped = stat_of(init.process.pid).is_some_and(|stat| stat.state == 'T');
        return if stopped {
            Status::Paused
        } else {
            Status::Running
        };
    }
    let kept = state.get(keys::INIT).is_some() && keeper_of(state).is_some_and(|k| k.lives());
    if kept {
        Status::Stopped
    } else {
        Status::Absent
    }
}
