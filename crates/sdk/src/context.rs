//! What the kitchen hands to a plugin with every call.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::names::Identity;
use crate::{
    Connection, Discard, Environment, Error, Output, Peers, Result, Section, State, Target,
    Transport,
};

/// Names of the plugins that an instance uses, as the configuration has them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plugins {
    /// Name of the driver, which created the machine.
    pub driver: String,
    /// Name of the transport, which runs commands on it.
    pub transport: String,
    /// Name of the provisioner, which configures it.
    pub provisioner: String,
    /// Name of the verifier, which tests it.
    pub verifier: String,
}

/// What kind of system an instance is.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Platform {
    /// `unix` or `windows`.
    pub os: String,
    /// `bourne` or `powershell`.
    pub shell: String,
}

impl Default for Platform {
    fn default() -> Self {
        Self {
            os: "unix".into(),
            shell: "bourne".into(),
        }
    }
}

/// The language of the commands that a machine takes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Shell {
    /// `sh`, as POSIX defines it.
    #[default]
    Posix,
    /// Windows PowerShell 4 or later. Paths of the machine may contain `$env:NAME`.
    PowerShell,
}

impl Platform {
    /// Windows, with PowerShell.
    pub fn windows() -> Self {
        Self {
            os: "windows".into(),
            shell: "powershell".into(),
        }
    }

    /// The language that `shell_type` of the platform names.
    pub fn shell(&self) -> Shell {
        if self.shell == "powershell" {
            Shell::PowerShell
        } else {
            Shell::Posix
        }
    }
}

/// Knows which values must not be shown.
pub trait Mask: Send + Sync {
    /// `text` with every secret replaced.
    fn mask<'a>(&self, text: &'a str) -> Cow<'a, str>;

    /// Masks from now on the values in `tree` whose keys name a secret.
    fn learn_from(&self, _tree: &serde_json::Value) {}
}

/// Knows of no secret.
struct Shown;

impl Mask for Shown {
    fn mask<'a>(&self, text: &'a str) -> Cow<'a, str> {
        Cow::Borrowed(text)
    }
}

/// Everything a call needs besides the state. Cheap to clone.
#[derive(Clone)]
pub struct Context {
    /// The project, cluster, instance and run of this call.
    pub identity: Identity,
    /// The plugins of the instance.
    pub plugins: Plugins,
    /// The operating system and the shell of the instance.
    pub platform: Platform,
    /// The plugin's settings with their origins.
    pub section: Arc<Section>,
    /// Whether the last command on the instance was killed. A resource that it requested may still
    /// appear, even if the state does not have it.
    pub after_crash: bool,
    /// The settings of the instance's provisioner, for a driver that brings what it needs.
    pub provisioner: Arc<Section>,
    /// All living members; empty for an instance without a cluster.
    pub peers: Arc<Peers>,
    /// Absolute path of the directory that holds the configuration (`kitchen_root`).
    pub root: PathBuf,
    /// Absolute path of `.kitchen`; a plugin's own files go below `work_dir()`.
    pub kitchen_dir: PathBuf,
    /// Absolute path of the directory with the tests (`test_base_path`).
    pub test_dir: PathBuf,
    /// Name of the directory below `test_dir` whose tests are run: the first of `tests_names` that
    /// has a test for the verifier ([`Verifier::tests`](crate::Verifier::tests)).
    pub tests_name: String,
    /// Names of the directories below `test_dir` that may have tests, the preferred one first: the
    /// names of the step, the multisuite and the suite. Outside of clusters, only that of the
    /// suite.
    pub tests_names: Vec<String>,
    /// Variables for every process of the user's: instance, suite, platform, peers.
    pub environment: Environment,
    /// Words before a command of the workstation so that it reaches the members' addresses
    /// ([`Routes::local_prefix`](crate::Routes::local_prefix)); mostly none.
    pub local_prefix: Vec<String>,
    /// The instance's transport and its settings; none in calls of the transport itself.
    pub transport: Option<(Arc<dyn Transport>, Arc<Section>)>,
    /// Where each member of the cluster is, by suite, for tools of provisioners and verifiers that
    /// reach machines by themselves; an instance without a cluster has itself alone.
    pub targets: Arc<BTreeMap<String, Target>>,
    /// `--debug`: tools of provisioners and verifiers should report all that they can.
    pub debug: bool,
    /// Values that must not be shown.
    pub secrets: Arc<dyn Mask>,
    /// Where output goes.
    pub output: Arc<dyn Output>,
    /// When the call must have ended; none: no limit.
    pub deadline: Option<Instant>,
    /// Cancelled when the run is.
    pub cancel: CancellationToken,
}

impl Context {
    /// A context for tests: output is discarded, nothing is limited.
    pub fn for_tests(identity: Identity, root: PathBuf, section: Section) -> Self {
        Self {
            tests_name: identity.suite.clone(),
            tests_names: vec![identity.suite.clone()],
            identity,
            plugins: Plugins::default(),
            platform: Platform::default(),
            section: Arc::new(section),
            after_crash: false,
            provisioner: Arc::default(),
            peers: Arc::default(),
            kitchen_dir: root.join(".kitchen"),
            test_dir: root.join("test/integration"),
            root,
            environment: Environment::default(),
            local_prefix: Vec::new(),
            transport: None,
            targets: Arc::default(),
            debug: false,
            secrets: Arc::new(Shown),
            output: Arc::new(Discard),
            deadline: None,
            cancel: CancellationToken::new(),
        }
    }

    /// The plugin's settings as its own type. An error names the key at fault.
    pub fn config<T: DeserializeOwned>(&self) -> Result<T> {
        self.section.parse()
    }

    /// The language of commands on the instance.
    pub fn shell(&self) -> Shell {
        self.platform.shell()
    }

    /// Fails if the instance has PowerShell. `what` names the plugin or its mode ("verifier bats").
    pub fn needs_posix(&self, what: &str) -> Result<()> {
        if self.shell() == Shell::Posix {
            return Ok(());
        }
        let platform = &self.identity.platform;
        Err(Error::config(
            "/name",
            format!("{what} needs a POSIX shell, and platform {platform} has PowerShell"),
        )
        .hint(
            "docs/reference/windows.md lists what works on Windows. If the machine has `sh`, set \
             `shell_type: bourne` on the platform.",
        ))
    }

    /// A connection to the instance over its own transport, for a driver that runs a command on
    /// the machine. Fails where the kitchen gave none.
    pub async fn connect(&self, state: &State) -> Result<Box<dyn Connection>> {
        let Some((transport, section)) = &self.transport else {
            return Err(Error::unsupported("the machine cannot be reached here"));
        };
        let mut cx = self.clone();
        cx.section = section.clone();
        transport.connect(&cx, state).await
    }

    /// The value of `key` in the settings of the transport, which wins over what a driver guesses.
    pub fn transport_setting(&self, key: &str) -> Option<&serde_json::Value> {
        self.transport
            .as_ref()?
            .1
            .values
            .get(key)
            .filter(|value| !value.is_null())
    }

    /// Where the instance is, for a tool that reaches it by itself.
    pub fn target(&self) -> Target {
        let own = self.targets.get(&self.identity.suite);
        own.cloned().unwrap_or_default()
    }

    /// Directory of the tests that are looked up: `test/integration/NAME`; it need not be there.
    pub fn tests(&self) -> PathBuf {
        self.test_dir.join(&self.tests_name)
    }

    /// Sets `tests_name` to the first of `tests_names` whose directory exists, or else to the first.
    pub fn take_first_directory(&mut self) {
        let names = &self.tests_names;
        let there = |name: &&String| names.len() == 1 || self.test_dir.join(name).is_dir();
        if let Some(name) = names.iter().find(there).or(names.first()) {
            self.tests_name.clone_from(name);
        }
    }

    /// A directory for the plugin's own files of this instance; not made yet.
    pub fn work_dir(&self) -> PathBuf {
        self.kitchen_dir.join("work").join(&self.identity.instance)
    }

    /// A directory that the plugins of all members of the cluster share, removed with the last
    /// member; not made yet. Members work at the same time: write files whole, by renaming. None
    /// outside of a cluster.
    pub fn cluster_dir(&self) -> Option<PathBuf> {
        let cluster = self.identity.cluster.as_ref()?;
        Some(self.kitchen_dir.join("clusters").join(cluster))
    }

    /// A directory for what a plugin has learnt about the machine of `instance`, a member of the
    /// cluster. It is removed with that machine; not made yet. None outside of a cluster.
    pub fn member_cache_dir(&self, instance: &str) -> Option<PathBuf> {
        Some(self.cluster_dir()?.join("cache").join(instance))
    }

    /// Says what the plugin is doing.
    pub async fn note(&self, text: impl Into<String>) {
        self.output.note(text.into()).await;
    }

    /// Time that is left, at most `limit`.
    pub fn within(&self, limit: Duration) -> Duration {
        match self.deadline {
            Some(deadline) => limit.min(deadline.saturating_duration_since(Instant::now())),
            None => limit,
        }
    }

    /// Runs `work` until it ends, the deadline passes or the run is cancelled, whichever is first.
    /// `what` goes into the message ("starting the container").
    pub async fn bounded<T>(&self, what: &str, work: impl Future<Output = Result<T>>) -> Result<T> {
        let started = Instant::now();
        let expired = async {
            match self.deadline {
                Some(deadline) => tokio::time::sleep_until(deadline).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            () = self.cancel.cancelled() => Err(Error::cancelled()),
            () = expired => Err(Error::timeout(what, started.elapsed())),
            result = work => result,
        }
    }

    /// Waits until `probe` answers `Some`, asking every `interval`, at most `limit` and the deadline.
    pub async fn poll<T, F>(
        &self,
        what: &str,
        interval: Duration,
        limit: Duration,
        mut probe: impl FnMut() -> F,
    ) -> Result<T>
    where
        F: Future<Output = Result<Option<T>>>,
    {
        let limited = self.within(limit);
        let polling = async {
            loop {
                if let Some(value) = probe().await? {
                    return Ok(value);
                }
                tokio::time::sleep(interval).await;
            }
        };
        tokio::select! {
            biased;
            () = self.cancel.cancelled() => Err(Error::cancelled()),
            () = tokio::time::sleep(limited) => Err(Error::timeout(what, limited)),
            result = polling => result,
        }
    }
}
