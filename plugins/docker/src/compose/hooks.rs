//! Runs `pre_stop` and `post_start` when a step switches a service. Compose cannot do that: its `start`
//! would also start the dependencies, which may be off on purpose.

use banquet_sdk::{Context, Error, Exec, Result, Status};
use banquet_sdk_tools::tool::shorten_line;
use banquet_system::process::Collect;
use serde_json::Value;

use super::isolation::{container_name, entries, items, unescape};
use super::settings::Settings;
use super::stored_file::read_file;
use crate::access::exec::{self, Place};
use crate::containers::{container, find};
use crate::engine::client::Engine;

pub struct Hooks<'a> {
    engine: &'a Engine,
    cx: &'a Context,
    suite: &'a str,
    definition: Value,
}

impl<'a> Hooks<'a> {
    pub fn read(engine: &'a Engine, cx: &'a Context) -> Result<Self> {
        let model = read_file(cx)?.unwrap_or_default();
        Ok(Self::of_member(engine, cx, &model, &cx.identity.suite))
    }

    pub fn of_member(engine: &'a Engine, cx: &'a Context, model: &Value, suite: &'a str) -> Self {
        Self {
            engine,
            cx,
            suite,
            definition: model["services"][suite].clone(),
        }
    }

    /// Such a hook needs a container of its own, so it is left to `compose up`.
    pub fn has_pre_start(&self) -> bool {
        items(&self.definition["pre_start"]).next().is_some()
    }

    /// Another fault can make this hook fail, and the service must stop all the same.
    pub async fn run_pre_stop(&self) -> Result<()> {
        if let Some(failure) = self.find_failure("pre_stop").await? {
            self.cx.note(format!("warning: {}", failure.message)).await;
        }
        Ok(())
    }

    pub async fn run_post_start(&self) -> Result<()> {
        self.find_failure("post_start").await?.map_or(Ok(()), Err)
    }

    /// Runs the hooks below `key` until one fails, or the container ends.
    async fn find_failure(&self, key: &str) -> Result<Option<Error>> {
        for hook in items(&self.definition[key]) {
            if let Err(error) = self.run(key, hook).await {
                let found = find::inspect(self.engine, &self.container()).await?;
                let runs = found.is_some_and(|found| container::status(&found) == Status::Running);
                return Ok(runs.then_some(error));
            }
        }
        Ok(None)
    }

    async fn run(&self, key: &str, hook: &Value) -> Result<()> {
        let read_text = |value: &Value| value.as_str().map(unescape);
        let place = Place {
            user: read_text(&hook["user"]),
            directory: read_text(&hook["working_dir"]),
            environment: entries(&hook["environment"])
                .filter_map(|(name, value)| Some(format!("{name}={}", read_text(value)?)))
                .collect(),
            is_privileged: hook["privileged"] == true,
            has_no_input: true,
            ..Place::default()
        };
        let command = items(&hook["command"]).filter_map(read_text).collect();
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
