//! Removes what a run has left: its faults, and all that belongs to a checkout.

use std::time::Duration;

use crate::serve::model::Status;
use crate::serve::project::Project;
use crate::serve::project::process::capture;
use crate::serve::project::request::Request;
use crate::serve::webhook::checkout;

/// The limit for each command.
const LIMIT: Duration = Duration::from_secs(30 * 60);

/// Gives several directories the same machines and images.
const SHARED_NAME: &str = "KITCHEN_PROJECT";

/// After an error, the checkout stays for another attempt. `warn` gets the problems that need none.
pub async fn clean_up(
    project: &Project,
    request: &Request,
    warn: impl Fn(&str),
) -> Result<(), String> {
    let (id, has_checkout) = (&request.id, request.push.is_some());
    let directory = project.working_directory(id, has_checkout);
    let has_begun = project.record(id).is_some()
        || request.strength.is_some()
        || (request.status == Status::Interrupted && request.retry().is_none());
    let kitchen = async |arguments: &[&str]| {
        if has_begun && directory.join(".kitchen").is_dir() {
            let mut command = project.kitchen(&directory);
            command.args(arguments);
            capture(command, LIMIT).await.map_err(|it| it.message)?;
        }
        Ok::<_, String>(())
    };
    if !has_checkout {
        return match request.status {
            Status::Passed | Status::Failed => Ok(()),
            _ => kitchen(&["__project", "heal"]).await,
        };
    }
    // Nobody else can reach these machines, snapshots and images.
    if request.status != Status::Passed {
        kitchen(&["destroy", "--quiet"]).await?;
    }
    kitchen(&["__project", "remove-snapshots"]).await?;
    let is_shared = project.settings.environment.contains_key(SHARED_NAME)
        || std::env::var_os(SHARED_NAME).is_some();
    // It also fails if the driver of a cluster that was not tested is missing.
    if !is_shared && let Err(error) = kitchen(&["gc", "--all", "--yes"]).await {
        warn(&format!("built images may remain: {error}"));
    }
    checkout::remove(project, id)
        .await
        .map_err(|it| format!("remove the checkout: {it}"))
}
