//! Switches a container off and on.

use banquet_sdk::{Power, Result, Status};

use crate::containers::{container, find};
use crate::engine::client::Engine;
use crate::engine::errors::{Cause, cause, is_not_paused};

pub(crate) async fn switch(engine: &Engine, id: &str, power: Power) -> Result<()> {
    let docker = &engine.docker;
    let (result, wanted) = match power {
        Power::Stop => (docker.stop_container(id, None).await, Status::Stopped),
        Power::Start => (docker.start_container(id, None).await, Status::Running),
        Power::Kill => (docker.kill_container(id, None).await, Status::Stopped),
        Power::Reboot => (docker.restart_container(id, None).await, Status::Running),
        Power::Pause => (docker.pause_container(id).await, Status::Paused),
        Power::Resume => (docker.unpause_container(id).await, Status::Running),
    };
    let Err(error) = result else { return Ok(()) };
    let word = format!("{power:?}").to_lowercase();
    // What is so already is what was wanted.
    if cause(&error) == Cause::Conflict || is_not_paused(&error) {
        let found = find::inspect(engine, id).await?;
        if found.as_ref().map(container::status) == Some(wanted) {
            return Ok(());
        }
    }
    Err(engine.error(&format!("{word} the container"), error))
}
