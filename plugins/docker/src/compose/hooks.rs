//! Runs `pre_stop` and `post_start` when a step switches a service. Compose cannot do that: its `start`
//! would also start the dependencies, which may be off on purpose.

use banquet_sdk::{Context, Error, Exec, Result, Status};
use banquet_sdk_tools::tool::shorten_line;
use banquet_stack::compose::model::{Definition, Hook, Model};
use banquet_system::process::Collect;

use super::isolation::container_name;
use super::settings::Settings;
use super::stored_file::{find_definition, read_file};
use crate::access::exec::{self, Place};
use crate::containers::{container, find};
use crate::engine::client::Engine;

pub struct Hooks<'a> {
    engine: &'a Engine,
    cx: &'a Context,
    suite: &'a str,
    definition: Definition,
}

impl<'a> Hooks<'a> {
    pub fn read(engine: &'a Engine, cx: &'a Context) -> Result<Self> {
        let model = read_file(cx)?.unwrap_or_default();
        Ok(Self::of_member(engine, cx, &model, &cx.identity.suite))
    }

    pub fn of_member(engine: &'a Engine, cx: &'a Context, model: &Model, suite: &'a str) -> Self {
        Self {
            engine,
            cx,
            suite,
            definition: find_definition(model, suite),
        }
    }

    /// Such a hook needs a container of its own, so it is left to `compose up`.
    pub fn has_pre_start(&self) -> bool {
        !self.definition.pre_start.is_empty()
    }

    /// Another fault can make this hook fail, and the service must stop all the same.
    pub async fn run_pre_stop(&self) -> Result<()> {
        if let Some(failure) = self
            .find_failure("pre_stop", &self.definition.pre_stop)
            .await?
        {
            self.cx.note(format!("warning: {}", failure.message)).await;
        }
        Ok(())
    }

    pub async fn run_post_start(&self) -> Result<()> {
        let hooks = &self.definition.post_start;
        self.find_failure("post_start", hooks)
            .await?
            .map_or(Ok(()), Err)
    }

    /// Runs `hooks`, which are below `key`, until one fails, or the container ends.
    async fn find_failure(&self, key: &str, hooks: &[Hook]) -> Result<Option<Error>> {
        for hook in hooks {
            if let Err(error) = self.run(key, hook).await {
                let found = find::inspect(self.engine, &self.container()).await?;
                let runs = found.is_some_and(|found| container::status(&found) == Status::Running);
                return Ok(runs.then_some(error));
            }
        }
        Ok(None)
    }

    async fn run(&self, key: &str, hook: &Hook) -> Result<()> {
        let variables = hook.environment.iter();
        let place = Place {
            user: hook.user.clone(),
            directory: hook.working_dir.clone(),
            environment: variables
                .filter_map(|(name, value)| Some(format!("{name}={}", value.as_ref()?)))
                .collect(),
            is_privileged: hook.privileged,
            has_no_input: true,
            ..Place::default()
        };
        let command = hook.command.clone();
        let subject = format!("the `{key}` hook of {}", self.suite);
        let limit = self.cx.config::<Settings>()?.start_timeout();
        let container = self.container();
        let output = Collect::default();
        let plain = Exec::new("");
        let running = exec::run_program(self.engine, &container, place, &plain, command, &output);
        let ended = tokio::time::timeout(limit, running).await;
        let status = ended.map_err(|_| Error::timeout(&subject, limit))??;
        if status.success() {
            return Ok(());
        }
        let (out, err) = output.into_parts();
        let mut message = format!("{subject} exits with {}", status.0);
        if let Some(line) = err.lines().last().or(out.lines().last()) {
            message = format!("{message}: {}", shorten_line(line));
        }
        Err(Error::action(message))
    }

    fn container(&self) -> String {
        container_name(&self.cx.identity, self.suite)
    }
}
