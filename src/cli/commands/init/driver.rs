//! Chooses the driver of `init --cluster`, by trying the candidates.

use std::sync::Arc;
use std::time::Duration;

use banquet_core::plan::context_of;
use banquet_core::state::Project;
use banquet_sdk::{Context, Finding, Identity, State};
use banquet_system::os;

use crate::cli::error::CliError;
use crate::cli::runtime::runtime;

const CANDIDATES: &[&str] = if os::IS_LINUX {
    &["sandbox", "docker"]
} else {
    &["docker"]
};
const TRIAL_LIMIT: Duration = Duration::from_secs(30);

pub struct Choice {
    pub driver: &'static str,
    /// Why other drivers were passed over, or what the user must do first.
    pub notes: Vec<String>,
}

/// The first driver that works. If none does, the first one, with the remedies for all.
pub fn choose() -> Result<Choice, CliError> {
    let (runtime, directory) = (runtime()?, tempfile::tempdir()?);
    let project = Project::new(directory.path(), None, &Default::default());
    let (mut reasons, mut remedies) = (Vec::new(), Vec::new());
    for driver in CANDIDATES {
        let Some(problem) = runtime.block_on(find_problem(driver, &trial_context(&project))) else {
            if !reasons.is_empty() {
                reasons.push(format!("So kitchen.yml uses the driver {driver}."));
            }
            return Ok(Choice {
                driver,
                notes: reasons,
            });
        };
        let reason = format!(
            "The driver {driver} does not work here: {}",
            problem.message
        );
        remedies.push(reason.clone());
        remedies.extend(problem.advice.lines().map(|it| format!("  {it}")));
        reasons.push(reason);
    }
    let driver = CANDIDATES[0];
    remedies.push(format!(
        "kitchen.yml uses the driver {driver}, so follow its advice first."
    ));
    Ok(Choice {
        driver,
        notes: remedies,
    })
}

fn trial_context(project: &Project) -> Context {
    let identity = Identity {
        project: project.id.clone(),
        instance: "trial".into(),
        cluster: None,
        suite: "trial".into(),
        platform: "host".into(),
        run: String::new(),
    };
    let mut cx = context_of(project, identity, Arc::default());
    cx.deadline = Some(tokio::time::Instant::now() + TRIAL_LIMIT);
    cx
}

async fn find_problem(name: &str, cx: &Context) -> Option<Finding> {
    let driver = match crate::registry::builtin().driver(name) {
        Ok(driver) => driver,
        Err(unknown) => {
            return Some(Finding {
                message: unknown.to_string(),
                advice: unknown.hint(),
            });
        }
    };
    match name {
        // A container would need the download of an image, so it is enough that the engine answers.
        "docker" => driver
            .status(cx, &State::in_memory())
            .await
            .err()
            .map(Finding::from),
        _ => driver
            .doctor(cx)
            .await
            .map_or_else(|it| Some(it.into()), |mut it| it.pop()),
    }
}
