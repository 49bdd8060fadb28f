//! A plugin in an executable: what it says of itself, and which of its processes takes a request.

use std::collections::HashMap;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use banquet_sdk::{Context, Discard, Error, ErrorKind, Result};
use banquet_system::Owner;
use futures::FutureExt;
use serde::de::DeserializeOwned;
use tokio::sync::Notify;

use super::process::{Process, Processes, Program, blocking};
use super::{renamed, typed};
use crate::endpoint::{locked, pipes};
use crate::limit::{TIMEOUT, limit};
use crate::message::{Initialized, InputsResult, Method, Nothing, PluginKind, Request};

/// An executable that is a plugin of one kind.
pub struct Plugin {
    pub(super) program: Program,
    pub(super) hello: OnceLock<Initialized>,
    /// Receives what a process says of itself, where that is new.
    learn: Box<dyn Fn(&Initialized) + Send + Sync>,
    /// The process of a plugin that is concurrent. The lock is held while one starts.
    shared: tokio::sync::Mutex<Option<Arc<Process>>>,
    /// Processes of any other that wait for something to do.
    idle: Mutex<Vec<Arc<Process>>>,
    pub(super) dropped: Dropped,
}

impl Plugin {
    /// The plugin `name` in the executable `path`, which runs in directory `root`. `hello` is what
    /// it once said of itself, where that is known; what it says now goes to `learn`. What it starts
    /// is one of `processes`.
    pub fn new(
        (kind, name): (PluginKind, &str),
        path: &Path,
        root: &Path,
        hello: Option<Initialized>,
        learn: impl Fn(&Initialized) + Send + Sync + 'static,
        processes: &Processes,
    ) -> Arc<Self> {
        // An earlier release may have stored it. A new handshake then reports the old name.
        let hello = hello.filter(|hello| renamed::check_handshake(hello).is_ok());
        Arc::new(Self {
            program: Program {
                kind,
                name: name.into(),
                path: path.into(),
                root: root.into(),
                processes: processes.clone(),
            },
            hello: hello.map_or_else(OnceLock::new, OnceLock::from),
            learn: Box::new(learn),
            shared: tokio::sync::Mutex::default(),
            idle: Mutex::default(),
            dropped: Dropped::default(),
        })
    }

    /// What it says of itself; starts it where that is not known yet, and blocks the thread until
    /// it has answered.
    pub fn hello(self: &Arc<Self>) -> Result<&Initialized> {
        if let Some(hello) = self.hello.get() {
            return Ok(hello);
        }
        self.greet()
    }

    /// As [`Plugin::hello`], from a process that runs now.
    pub fn greet(self: &Arc<Self>) -> Result<&Initialized> {
        let plugin = self.clone();
        blocking(async move { plugin.lease().await.map(drop) })?;
        self.hello.get().ok_or_else(Error::cancelled)
    }

    /// Whether it answers an optional method.
    pub(super) fn has(self: &Arc<Self>, method: Method) -> bool {
        self.hello().is_ok_and(|hello| {
            hello
                .capabilities
                .methods
                .iter()
                .any(|name| name == method.name())
        })
    }

    pub(super) fn info(self: &Arc<Self>) -> banquet_sdk::PluginInfo {
        match self.hello() {
            Ok(it) => banquet_sdk::PluginInfo::of_schema(
                &self.program.name,
                &it.summary,
                it.schema.clone(),
            )
            .paths(it.paths.clone()),
            Err(_) => banquet_sdk::PluginInfo::of_schema(&self.program.name, "", None),
        }
    }

    /// What is wrong with the settings of `cx`: what the plugin says where it answers `method`, else
    /// what its schema does.
    pub(super) fn check(self: &Arc<Self>, cx: &Context, request: Request) -> Result<()> {
        if self.has(request.kind()) {
            let Nothing {} = self.question(cx, request)?;
            return Ok(());
        }
        let Ok(hello) = self.hello() else {
            return Ok(());
        };
        hello
            .schema
            .as_ref()
            .map_or(Ok(()), |schema| typed::check(schema, &cx.section))
    }

    /// A process that takes a request. Where one must be started, that goes on by itself when this
    /// is dropped: the next one finds it.
    pub(super) async fn lease(self: &Arc<Self>) -> Result<Lease> {
        let work = Owner::kept(self.clone().find_or_start());
        let found = pipes()?.spawn(work.boxed()).await;
        found.unwrap_or_else(|_| Err(Error::cancelled()))
    }

    async fn find_or_start(self: Arc<Self>) -> Result<Lease> {
        let mut shared = self.shared.lock().await;
        if let Some(process) = shared.as_ref().filter(|it| it.is_alive()) {
            return Ok(Lease::new(process.clone(), None));
        }
        let idle = || {
            let mut idle = locked(&self.idle);
            idle.retain(|it| it.is_alive());
            idle.pop()
        };
        if let Some(process) = idle() {
            return Ok(Lease::new(process, Some(&self)));
        }
        let known = self.hello.get();
        if known.is_some_and(|it| !it.capabilities.concurrent) {
            // Many may start at once.
            drop(shared);
            let (process, _) = self.start().await?;
            return Ok(Lease::new(process, Some(&self)));
        }
        let (process, concurrent) = self.start().await?;
        if !concurrent {
            return Ok(Lease::new(process, Some(&self)));
        }
        *shared = Some(process.clone());
        Ok(Lease::new(process, None))
    }

    /// A new process, and whether it takes many requests at once.
    pub(super) async fn start(self: &Arc<Self>) -> Result<(Arc<Process>, bool)> {
        let (process, hello) = Process::start(&self.program).await?;
        let concurrent = hello.capabilities.concurrent;
        let json = |hello: &Initialized| serde_json::to_value(hello).ok();
        let known = self.hello.get();
        if known.is_none_or(|known| json(known) != json(&hello)) {
            (self.learn)(&hello);
        }
        self.hello.get_or_init(|| hello);
        Ok((process, concurrent))
    }

    /// What the plugin says that it reads, and its own executable.
    pub(super) fn inputs(
        self: &Arc<Self>,
        cx: &Context,
        request: Request,
    ) -> Result<Option<Vec<std::path::PathBuf>>> {
        if !self.has(request.kind()) {
            return Ok(None);
        }
        let InputsResult { paths } = self.question(cx, request)?;
        Ok(paths.map(|paths| [paths, vec![self.program.path.clone()]].concat()))
    }

    /// Asks a question and blocks the thread until it is answered.
    pub(super) fn question<T>(self: &Arc<Self>, cx: &Context, request: Request) -> Result<T>
    where
        T: DeserializeOwned + Send + 'static,
    {
        let plugin = self.clone();
        let cx = cx.clone();
        let method = request.kind().name();
        blocking(async move {
            let limit = limit(TIMEOUT);
            let answered = async {
                let mut lease = plugin.lease().await?;
                lease.process.heed(&cx);
                let _hurry = lease.process.endpoint.unread.hurry();
                lease.begin();
                let typed = typed::with_typed_settings(plugin.hello.get(), &request);
                let call = lease.process.endpoint.call(&typed).await?;
                let answer = call.answer(&Discard).await;
                lease.finish();
                answer
            };
            let answered = tokio::time::timeout(limit, answered).await;
            answered.unwrap_or_else(|_| {
                let what = format!("the answer of {} to {method}", plugin.program.title());
                Err(Error::timeout(what, limit)
                    .hint(format!("{} gives it more seconds.", TIMEOUT.0)))
            })
        })
        .map_err(|error| failed(error, method))
    }
}

/// Says what a process was asked when it went.
pub(super) fn failed(error: Error, method: &str) -> Error {
    match error.kind {
        ErrorKind::Internal => error.while_doing(method),
        _ => error,
    }
}

/// Its processes are no longer needed.
impl Drop for Plugin {
    fn drop(&mut self) {
        let idle = std::mem::take(self.idle.get_mut().unwrap_or_else(PoisonError::into_inner));
        let all = self.shared.get_mut().take().into_iter().chain(idle);
        if let Ok(pipes) = pipes() {
            for process in all {
                pipes.spawn(process.end().boxed());
            }
        }
    }
}

impl std::fmt::Debug for Plugin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.program.title())
    }
}

/// A process for one request.
pub(super) struct Lease {
    pub(super) process: Arc<Process>,
    /// To whom it goes back; none where others use it too.
    pub(super) owner: Option<Arc<Plugin>>,
    /// A request is under way.
    busy: bool,
}

impl Lease {
    fn new(process: Arc<Process>, owner: Option<&Arc<Plugin>>) -> Self {
        Self {
            process,
            owner: owner.cloned(),
            busy: false,
        }
    }

    pub(super) fn begin(&mut self) {
        self.busy = true;
    }

    pub(super) fn finish(&mut self) {
        self.busy = false;
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        let Some(owner) = self.owner.take() else {
            return;
        };
        if self.busy {
            self.process.kill("what it was doing was cancelled");
        } else {
            locked(&owner.idle).push(self.process.clone());
        }
    }
}

/// Calls that were dropped and have not ended, by instance: nothing else is begun for it.
#[derive(Clone, Default)]
pub(super) struct Dropped(Arc<(Mutex<HashMap<String, usize>>, Notify)>);

impl Dropped {
    /// One more, until the answer is dropped.
    pub(super) fn add(&self, instance: String) -> StillThere {
        *locked(&self.0.0).entry(instance.clone()).or_default() += 1;
        StillThere(self.clone(), instance)
    }

    /// Waits until there is none.
    pub(super) async fn none(&self, instance: &str) {
        loop {
            let changed = self.0.1.notified();
            if !locked(&self.0.0).contains_key(instance) {
                return;
            }
            changed.await;
        }
    }
}

pub(super) struct StillThere(Dropped, String);

impl Drop for StillThere {
    fn drop(&mut self) {
        let (counts, changed) = &*self.0.0;
        let mut counts = locked(counts);
        if let Some(count) = counts.get_mut(&self.1) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.1);
            }
        }
        drop(counts);
        changed.notify_waiters();
    }
}
