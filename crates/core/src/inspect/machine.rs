//! Calls the plugins of one instance outside of a run.

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Connection, Context, Error, MemoryStore, Result, State};
use banquet_system::Gather;
use serde_json::Value;
use tokio::time::Instant;

use crate::matrix::limits::LAST_WORD;
use crate::matrix::{Instance, Kind};
use crate::{Session, plan, state};

/// An instance with its state.
pub struct Machine<'a> {
    pub(super) session: &'a Session,
    pub instance: &'a Arc<Instance>,
    /// A copy in memory: changes are not written.
    pub state: State,
    /// How long a plugin may take to answer. There is no limit at first.
    pub limit: Option<Duration>,
}

impl Session {
    /// Reads the state of `instance`, and adds the secrets in it to those of the session.
    pub fn machine<'a>(&'a self, instance: &'a Arc<Instance>) -> Result<Machine<'a>, state::Error> {
        let values = self.project().state_file(&instance.name).read()?;
        let mut gather = Gather::default();
        gather.tree(&Value::Object(values.clone()));
        self.secrets().learn(gather);
        Ok(Machine {
            session: self,
            instance,
            state: State::new(values, Arc::new(MemoryStore::default())),
            limit: None,
        })
    }

    /// Adds the secrets that only the module of `instance` reveals, such as Terraform's sensitive variables,
    /// to those of the session.
    pub fn learn_module_secrets(&self, instance: &Instance) {
        let driver = self.registry().builtin_driver(&instance.driver.name);
        let Some(modules) = driver.and_then(|driver| driver.modules()) else {
            return;
        };
        let context = plan::plugin_context(self.project(), instance, Kind::Driver, "");
        let mut found = Gather::default();
        for value in modules.secrets(&context) {
            found.value(&value);
        }
        self.secrets().learn(found);
    }
}

impl Machine<'_> {
    /// Whether it was created and not destroyed.
    pub fn exists(&self) -> bool {
        let last_action = self.state.str("last_action");
        last_action.is_some_and(|it| it != "destroy")
    }

    /// The context for a call of its plugin of this kind.
    pub fn context(&self, kind: Kind) -> Context {
        let mut context = plan::plugin_context(self.session.project(), self.instance, kind, "");
        context.secrets = Arc::new(self.session.secrets().clone());
        context.deadline = self.limit.map(|limit| Instant::now() + limit);
        if kind == Kind::Driver {
            let configured = &self.instance.transport;
            let transport = self.session.registry().transport(&configured.name).ok();
            context.transport = transport.map(|it| (it.clone(), configured.section.shared()));
        }
        context
    }

    /// The context for a user's command on the machine.
    pub fn command_context(&self) -> Context {
        let mut context = self.context(Kind::Transport);
        plan::name_peers_file(self.session.registry(), self.instance, &mut context);
        context
    }

    pub(super) fn lacks_machine(&self) -> bool {
        let driver = self
            .session
            .registry()
            .builtin_driver(&self.instance.driver.name);
        driver.is_some_and(|it| self.instance.lacks_machine(&**it, &self.state))
    }

    /// The transport for `kitchen login`. A module without a machine has that of its driver's name.
    pub fn login_transport(&self) -> &str {
        let kind = if self.lacks_machine() {
            Kind::Driver
        } else {
            Kind::Transport
        };
        &self.instance.plugin(kind).name
    }

    pub async fn connect(&self) -> Result<Box<dyn Connection>> {
        if self.lacks_machine() {
            return Err(self.name_in(plan::module_without_machine()));
        }
        let transport = self
            .session
            .registry()
            .transport(&self.instance.transport.name);
        let transport =
            transport.map_err(|it| Error::config("", it.to_string()).hint(it.hint()))?;
        let driver = self
            .session
            .registry()
            .builtin_driver(&self.instance.driver.name);
        self.learn_service_secrets().await?;
        // The transport would wait for minutes for a machine whose hypervisor has ended.
        if let Some(driver) = driver.filter(|it| it.hypervisor().is_some()) {
            let context = self.context(Kind::Driver);
            let checked = driver.check_infrastructure(&context, &self.state).await;
            checked.map_err(|error| self.name_in(error))?;
            if driver.status(&context, &self.state).await? == banquet_sdk::Status::Stopped {
                let hint =
                    "The step `start` switches it on, and outside of a cluster `kitchen create`.";
                return Err(self.name_in(Error::machine("the machine is off").hint(hint)));
            }
        }
        let context = self.context(Kind::Transport);
        let connecting = transport.connect(&context, &self.state);
        let connected = self.within_limit(Kind::Transport, connecting).await;
        connected.map_err(|error| self.name_in(error))
    }

    /// Adds the secrets in the variables of its cluster's services to those of the session.
    pub(super) async fn learn_service_secrets(&self) -> Result<()> {
        let registry = self.session.registry();
        let driver = registry.builtin_driver(&self.instance.driver.name);
        if let Some(services) = driver.and_then(|driver| driver.services()) {
            let variables = services.variables(&self.context(Kind::Driver)).await;
            let mut gather = Gather::default();
            gather.tree(&variables.map_err(|error| self.name_in(error))?);
            self.session.secrets().learn(gather);
        }
        Ok(())
    }

    /// Puts the name of the instance in front of a plugin's error.
    pub fn name_in(&self, mut error: Error) -> Error {
        error.message = format!("{}: {}", self.instance.name, error.message);
        error
    }

    /// Awaits a call of the plugin of this kind, and fails it if the limit passes.
    pub(super) async fn within_limit<T>(
        &self,
        kind: Kind,
        call: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let Some(limit) = self.limit else {
            return call.await;
        };
        let answer = tokio::time::timeout(limit + LAST_WORD, call).await;
        answer.unwrap_or_else(|_| {
            let (name, instance) = (&self.instance.plugin(kind).name, &self.instance.name);
            let what = format!("an answer of {} {name} for {instance}", kind.key());
            Err(Error::timeout(what, limit)
                .hint("Look whether what it talks to still answers; --timeout gives it more time."))
        })
    }
}
