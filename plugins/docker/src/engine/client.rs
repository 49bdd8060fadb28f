//! The connection to an engine, made once a process and endpoint.

use std::collections::{HashMap, HashSet};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use banquet_sdk::{Context, Error, Result, State, wording};
use banquet_system::tasks::{self, spawn_blocking};
use bollard::models::ImageSummary;
use bollard::query_parameters::ListImagesOptionsBuilder;
use bollard::{API_DEFAULT_VERSION, Docker};
use tokio::sync::OnceCell;
use tokio_util::task::AbortOnDropHandle;

use crate::engine::endpoint::{Endpoint, Surroundings};
use crate::engine::monitor::Monitor;
use crate::engine::ssh::Tunnel;
use crate::engine::{errors, tls_client};

/// Longest time an engine may take to begin an answer, in seconds, where the section says nothing:
/// building and stopping may take long, and the step's own limit comes first.
const READ_TIMEOUT: u64 = 3600;
/// Longest time an engine may take to say what there is, in seconds, where the section says nothing.
const ANSWER_TIMEOUT: u64 = 60;

/// Longest wait for something that the engine is just doing.
pub const SETTLE: Duration = Duration::from_secs(5);
/// So often it is waited for again while more appears.
const ROUNDS: usize = 6;

/// State keys: how a transport finds the engine that a driver used.
const HOST: &str = "docker_host";
const CERTIFICATES: &str = "docker_cert_path";

/// Where the engine of an instance is: the one that its driver used, else by the section's `socket`.
pub fn endpoint(state: &State, socket: Option<&str>) -> Result<Endpoint> {
    match state.str(HOST) {
        Some(host) => Ok(Endpoint {
            host: host.to_owned(),
            certificates: state.str(CERTIFICATES).map(Into::into),
            origin: "the instance's state".into(),
        }),
        None => Endpoint::find(socket, &Surroundings::real()),
    }
}

/// Whether the section's `socket`, or the environment, names another address than the state.
pub fn has_other_address(state: &State, socket: Option<&str>) -> bool {
    let configured = Endpoint::find(socket, &Surroundings::real());
    configured.is_ok_and(|it| state.str(HOST) != Some(&it.host))
}

/// An engine that has answered.
#[derive(Clone, Debug)]
pub struct Engine {
    /// The client, which speaks the engine's version of the API.
    pub docker: Docker,
    /// The same, for questions that an engine answers at once, or it is stuck.
    pub asked: Docker,
    /// Where the engine is.
    pub endpoint: Endpoint,
    pub monitor: Arc<Monitor>,
}

/// How long an engine is waited for, in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Patience {
    /// Until it begins any answer.
    read: u64,
    /// Until it says what there is.
    answer: u64,
}

impl Patience {
    /// As the keys `read_timeout` and `answer_timeout` have it.
    pub fn of(read: Option<u64>, answer: Option<u64>) -> Self {
        let read = read.unwrap_or(READ_TIMEOUT);
        Self {
            read,
            answer: answer.unwrap_or(ANSWER_TIMEOUT).min(read),
        }
    }
}

/// The tunnel and the client of one engine.
#[derive(Debug)]
struct Link {
    tunnel: Option<Arc<Tunnel>>,
    connected: OnceCell<Connected>,
}

#[derive(Debug)]
struct Connected {
    client: Docker,
    monitor: Arc<Monitor>,
    watching: AbortOnDropHandle<()>,
}

impl Link {
    /// Whether the runtime of its tasks has shut down.
    fn is_closed(&self) -> bool {
        self.tunnel.as_ref().is_some_and(|it| it.is_closed())
            || self
                .connected
                .get()
                .is_some_and(|it| it.watching.is_finished())
    }

    async fn connect(&self, endpoint: &Endpoint, timeout: u64) -> Result<Connected> {
        let explain = |error| errors::explain(endpoint, "reach the engine", error);
        let client = match &self.tunnel {
            Some(tunnel) => Docker::connect_with_local(tunnel.url(), timeout, API_DEFAULT_VERSION),
            None => client(endpoint, timeout),
        };
        // Another version than the engine's own would be refused or misread.
        let negotiation = client.map_err(explain)?.negotiate_version();
        let client = super::requests::modified(&negotiation.await.map_err(explain)?, |it| it);
        let monitor = Monitor::new(client.clone(), endpoint.clone(), self.tunnel.clone());
        let monitor = Arc::new(monitor);
        Ok(Connected {
            client,
            watching: AbortOnDropHandle::new(tasks::spawn(monitor.clone().watch())),
            monitor,
        })
    }
}

/// The monitor of an engine, and the number of interruptions before it was first used.
type Use = (Arc<Monitor>, u64);
/// The address and the certificates: the engine that a state names is the one that the settings named.
type LinkKey = (String, Option<PathBuf>);

/// The engines that have been used so far.
#[derive(Debug, Default)]
pub struct Engines {
    links: Mutex<HashMap<LinkKey, Arc<Link>>>,
    /// By [`subject`].
    uses: Mutex<HashMap<(String, String), Vec<Use>>>,
}

impl Engines {
    /// A connection to the engine at `endpoint`.
    pub async fn get(
        &self,
        cx: &Context,
        endpoint: Endpoint,
        patience: Patience,
    ) -> Result<Engine> {
        let link = self.link(cx, &endpoint)?;
        let what = format!("waiting for the engine at {}", endpoint.host);
        let connect = || link.connect(&endpoint, patience.answer);
        let connecting = link.connected.get_or_try_init(connect);
        let Connected {
            client, monitor, ..
        } = cx.bounded(&what, connecting).await?;
        self.record_use(cx, monitor);
        let within = |seconds| client.clone().with_timeout(Duration::from_secs(seconds));
        Ok(Engine {
            docker: within(patience.read),
            asked: within(patience.answer),
            endpoint,
            monitor: monitor.clone(),
        })
    }

    /// The value of `DOCKER_HOST` for tools of this run. They share the kitchen's ssh login, which
    /// also serves those that do not know `ssh://`.
    pub fn host_for_tools(&self, cx: &Context, endpoint: &Endpoint) -> String {
        let link = endpoint.ssh().and_then(|_| self.link(cx, endpoint).ok());
        let tunnel = link.and_then(|link| link.tunnel.clone());
        tunnel.map_or_else(|| endpoint.docker_host(), |tunnel| tunnel.url().to_owned())
    }

    /// Fails if an engine was interrupted since this run first used it for this cluster or instance.
    pub async fn check(&self, cx: &Context) -> Result<()> {
        let uses = lock(&self.uses).get(&subject(cx)).cloned();
        for (monitor, known) in uses.unwrap_or_default() {
            cx.bounded("checking the engine", monitor.check(known))
                .await?;
        }
        Ok(())
    }

    fn link(&self, cx: &Context, endpoint: &Endpoint) -> Result<Arc<Link>> {
        let key = (endpoint.host.clone(), endpoint.certificates.clone());
        let mut links = lock(&self.links);
        if let Some(link) = links.get(&key).filter(|link| !link.is_closed()) {
            return Ok(link.clone());
        }
        let tunnel = endpoint.ssh().map(|it| Tunnel::open(it, &cx.kitchen_dir));
        let link = Arc::new(Link {
            tunnel: tunnel.transpose()?.map(Arc::new),
            connected: OnceCell::new(),
        });
        links.insert(key, link.clone());
        Ok(link)
    }

    fn record_use(&self, cx: &Context, monitor: &Arc<Monitor>) {
        let mut uses = lock(&self.uses);
        let uses = uses.entry(subject(cx)).or_default();
        if !uses.iter().any(|(used, _)| Arc::ptr_eq(used, monitor)) {
            uses.push((monitor.clone(), monitor.interruptions()));
        }
    }
}

/// The run, and the cluster or else the instance.
fn subject(cx: &Context) -> (String, String) {
    let identity = &cx.identity;
    let name = identity.cluster.as_ref().unwrap_or(&identity.instance);
    (identity.run.clone(), name.clone())
}

pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs `work` on a thread that may block.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    let joined = spawn_blocking(work).await;
    joined.map_err(|error| Error::machine(error.to_string()))
}

impl Engine {
    /// Notes in `state` where the engine is.
    pub fn note(&self, state: &mut State) {
        state.set(HOST, self.endpoint.host.clone());
        if let Some(path) = &self.endpoint.certificates {
            state.set(CERTIFICATES, path.display().to_string());
        }
    }

    /// Makes `call` again while the answer reports a container in a state that the API does not
    /// have: Podman's `stopped`, between running and exited.
    pub async fn settled<T, F>(&self, call: impl Fn() -> F) -> Result<T, bollard::errors::Error>
    where
        F: Future<Output = Result<T, bollard::errors::Error>>,
    {
        retry_while(errors::is_between_states, SETTLE, call).await
    }

    /// Waits for `call`, and says so each time that `answer_timeout` has passed.
    pub async fn patiently<T>(&self, cx: &Context, what: &str, call: impl Future<Output = T>) -> T {
        let mut call = std::pin::pin!(call);
        let (host, limit) = (&self.endpoint.host, wording::time(self.docker.timeout()));
        loop {
            if let Ok(answer) = tokio::time::timeout(self.asked.timeout(), &mut call).await {
                return answer;
            }
            let text = format!(
                "still waiting for the engine at {host} to {what}, at most {limit} (`read_timeout`)"
            );
            cx.note(text).await;
        }
    }

    /// Takes out what [`Engine::note`] noted.
    pub fn forget(state: &mut State) {
        state.remove(HOST);
        state.remove(CERTIFICATES);
    }

    /// An error of this engine while `doing` something, with what to do.
    pub fn error(&self, doing: &str, error: bollard::errors::Error) -> Error {
        errors::explain(&self.endpoint, doing, error)
    }

    /// Turns errors of this engine into the kitchen's: `.map_err(engine.doing("start it"))`.
    pub fn doing<'a>(&'a self, doing: &'a str) -> impl Fn(bollard::errors::Error) -> Error + 'a {
        move |error| self.error(doing, error)
    }

    /// With the containerd store, a listing fails if anybody removes an image meanwhile. It is then repeated.
    pub async fn list_images(
        &self,
        filters: &HashMap<String, Vec<String>>,
    ) -> Result<Vec<ImageSummary>, bollard::errors::Error> {
        let options = ListImagesOptionsBuilder::default().filters(filters).build();
        let list = || self.asked.list_images(Some(options.clone()));
        retry_while(errors::is_vanished_content, self.asked.timeout(), list).await
    }
}

/// Repeats `call` while it fails with a transient error, for at most `limit`.
async fn retry_while<T, E, F>(
    is_transient: fn(&E) -> bool,
    limit: Duration,
    call: impl Fn() -> F,
) -> Result<T, E>
where
    F: Future<Output = Result<T, E>>,
{
    let deadline = Instant::now() + limit;
    loop {
        match call().await {
            Err(error) if is_transient(&error) && Instant::now() < deadline => {
                tokio::time::sleep(ASK_AGAIN).await;
            }
            result => return result,
        }
    }
}

/// Waits until `list` has shown nothing new for [`SETTLE`]: the engine ends what a killed kitchen had
/// asked for. It leaves the caller half of its time, and gives up on a list that keeps growing.
pub async fn until_nothing_new<L>(cx: &Context, list: impl Fn() -> L) -> Result<()>
where
    L: Future<Output = Result<HashSet<String>>>,
{
    let mut before = list().await?;
    for _ in 0..ROUNDS {
        tokio::time::sleep(cx.within(2 * SETTLE) / 2).await;
        let now = list().await?;
        if now.is_subset(&before) {
            break;
        }
        before = now;
    }
    Ok(())
}

/// What `list` finds within `limit`: the engine may still make what a killed kitchen had asked for.
/// Mostly nothing comes, so the pauses grow.
pub async fn appearing<L>(limit: Duration, list: impl Fn() -> L) -> Result<Vec<String>>
where
    L: Future<Output = Result<Vec<String>>>,
{
    let end = tokio::time::Instant::now() + limit;
    let mut pause = ASK_AGAIN;
    loop {
        let asked = tokio::time::Instant::now();
        let found = list().await?;
        if !found.is_empty() || asked >= end {
            return Ok(found);
        }
        tokio::time::sleep_until(end.min(asked + pause)).await;
        pause *= 2;
    }
}

fn client(endpoint: &Endpoint, timeout: u64) -> Result<Docker, bollard::errors::Error> {
    let host = &endpoint.docker_host();
    if let Some(path) = &endpoint.certificates {
        return tls_client::connect(host, path, timeout);
    }
    if host.starts_with("tcp://") {
        return Docker::connect_with_http(host, timeout, API_DEFAULT_VERSION);
    }
    Docker::connect_with_local(host, timeout, API_DEFAULT_VERSION)
}

/// How often the engine is asked again where a wait has no better sign.
pub const ASK_AGAIN: Duration = Duration::from_millis(20);

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn few_questions_find_what_appears_at_the_last_moment() {
        for (comes, wanted) in [(SETTLE, 1), (SETTLE + ASK_AGAIN, 0)] {
            let (began, asked) = (tokio::time::Instant::now(), Cell::new(0));
            let list = || async {
                asked.set(asked.get() + 1);
                Ok(Vec::from_iter((began.elapsed() >= comes).then(String::new)))
            };
            assert_eq!(appearing(SETTLE, list).await.unwrap().len(), wanted);
            assert!(asked.get() <= 10, "{asked:?}");
        }
    }
}
