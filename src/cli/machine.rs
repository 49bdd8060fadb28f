//! One instance, for commands that reach it outside of a run.

use std::sync::Arc;
use std::time::Duration;

use banquet_core::matrix::limits::LAST_WORD;
use banquet_core::matrix::{Instance, Kind};
use banquet_core::plan;
use banquet_core::registry::Unknown;
use banquet_core::state;
use banquet_sdk::{Connection, Context, MemoryStore, State};
use tokio::time::Instant;

use super::error::{self, CliError};
use super::exit::Exit;
use super::loaded::Loaded;
use super::terminal::mask;

/// An instance, and what is remembered of it.
pub struct Machine<'a> {
    loaded: &'a Loaded,
    pub instance: &'a Arc<Instance>,
    /// Its state; checkpoints are not kept.
    pub state: State,
    /// How long a plugin may take to answer; none: no limit.
    limit: Option<Duration>,
}

impl<'a> Machine<'a> {
    /// The instance with its state as it is now.
    pub fn read(loaded: &'a Loaded, instance: &'a Arc<Instance>) -> Result<Self, CliError> {
        let values = loaded.session.project().state_file(&instance.name).read()?;
        mask::learn_state(&values);
        Ok(Self {
            loaded,
            instance,
            state: State::new(values, Arc::new(MemoryStore::default())),
            limit: None,
        })
    }

    /// The same, whose plugins must answer within `limit`.
    pub fn within(self, limit: Duration) -> Self {
        let limit = Some(limit);
        Self { limit, ..self }
    }

    /// What a plugin answers, within the limit.
    pub async fn bounded<T>(
        &self,
        kind: Kind,
        work: impl Future<Output = banquet_sdk::Result<T>>,
    ) -> banquet_sdk::Result<T> {
        let Some(limit) = self.limit else {
            return work.await;
        };
        let late = tokio::time::timeout(limit + LAST_WORD, work);
        let (name, instance) = (&self.instance.plugin(kind).name, &self.instance.name);
        late.await.unwrap_or_else(|_| {
            let what = format!("an answer of {} {name} for {instance}", kind.key());
            Err(banquet_sdk::Error::timeout(what, limit)
                .hint("Look whether what it talks to still answers; --timeout gives it more time."))
        })
    }

    /// As [`Machine::read`], but the instance must exist.
    pub fn living(loaded: &'a Loaded, instance: &'a Arc<Instance>) -> Result<Self, CliError> {
        let machine = Self::read(loaded, instance)?;
        let maker = state::Maker::of(machine.state.values());
        if let Some(made) = plan::as_made(instance, maker, loaded.session.registry()) {
            let (message, hints) = plan::made_otherwise(instance, &made);
            return Err(CliError::new(Exit::Config, message, hints));
        }
        if machine.lives() {
            Ok(machine)
        } else {
            Err(CliError::usage(
                format!("Instance <{}> has not yet been created", instance.name),
                [format!("Run `kitchen create {}`.", instance.name)],
            ))
        }
    }

    /// Whether it was created and not destroyed.
    pub fn lives(&self) -> bool {
        self.state
            .str("last_action")
            .is_some_and(|last| last != "destroy")
    }

    /// What a plugin of this instance is given.
    pub fn context(&self, kind: Kind) -> Context {
        let section = self.instance.plugin(kind).section.shared();
        let mut context = plan::context(self.loaded.session.project(), self.instance, section, "");
        context.secrets = Arc::new(mask::secrets().clone());
        context.deadline = self.limit.map(|limit| Instant::now() + limit);
        context
    }

    /// Does what a person wants on it. Before and after, `--reuse` stops trusting the living machines.
    pub fn by_hand<T>(&self, work: impl FnOnce() -> Result<T, CliError>) -> Result<T, CliError> {
        let marks = self
            .loaded
            .session
            .marks(&plan::Subject::Instance(self.instance.clone()));
        marks.touch()?;
        let ended = work();
        marks.touch()?;
        ended
    }

    /// A connection to it.
    pub async fn connect(&self) -> Result<Box<dyn Connection>, CliError> {
        let transport = self
            .loaded
            .session
            .registry()
            .transport(&self.instance.transport.name)?;
        let context = self.context(Kind::Transport);
        let connecting = transport.connect(&context, &self.state);
        let connected = self.bounded(Kind::Transport, connecting).await;
        connected.map_err(|error| self.failed(&error))
    }

    /// What a plugin said when it failed.
    pub fn failed(&self, error: &banquet_sdk::Error) -> CliError {
        error::plugin(&self.instance.name, error)
    }
}

impl From<state::Error> for CliError {
    fn from(error: state::Error) -> Self {
        Self::new(Exit::Infrastructure, error.to_string(), error.hints())
    }
}

impl From<Unknown> for CliError {
    fn from(unknown: Unknown) -> Self {
        Self::new(Exit::Config, unknown.to_string(), [unknown.hint()])
    }
}
