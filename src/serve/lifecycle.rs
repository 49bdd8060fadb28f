//! Starts the server, as a standby if it has a Lease, and ends it after a signal or the loss of the Lease.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banquet_system::Secrets;
use banquet_system::os::terminal::Signals;
use banquet_system::tasks::spawn_blocking;
use futures::FutureExt;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::error::StartError;
use super::lease::Lease;
use super::listener::Listener;
use super::metrics::Metrics;
use super::options::Options;
use super::project::{Project, directory};
use super::server::{Server, log};
use super::settings::Settings;
use super::sites::{Sites, probe};
use super::tokens::{SHORTEST_MASKED, Tokens};
use super::{router, worker};

/// The time after `--grace` for undoing faults and reporting commit statuses.
const CLEANUP: Duration = Duration::from_secs(60);

/// The time for clients to receive the last events.
const LAST_EVENTS: Duration = Duration::from_millis(300);

/// Reports need much memory, so only this many are made at once.
const REPORTS_AT_ONCE: usize = 2;

/// Anybody can send a large body to a webhook, and it must be read before its signature is known.
const LARGE_BODIES_AT_ONCE: usize = 4;

/// The new holder of the Lease waits this long for the locks. NFS frees those of a lost machine late.
const LOCK_PATIENCE: Duration = Duration::from_secs(5 * 60);

/// Serves until a signal comes and the runs have ended. A second signal ends them at once.
pub async fn run(options: Options) -> Result<(), StartError> {
    let mut signals =
        Signals::take().map_err(|it| StartError::System(format!("handle signals: {it}")))?;
    let lease = options
        .lease
        .as_deref()
        .map(Lease::from_pod)
        .transpose()
        .map_err(StartError::Settings)?;
    let setup = Setup::check(options)?;
    let listener = Listener::bind(setup.options.listen, setup.options.tls.as_ref()).await?;
    match lease {
        Some(lease) => run_replica(lease, setup, &listener, &mut signals).await,
        None => {
            let server = setup.open(&listener, Duration::ZERO).await?;
            serve(&server, &listener, &mut signals).await;
            Ok(())
        }
    }
}

/// A replica that loses the Lease exits, and Kubernetes starts it again as the standby.
async fn run_replica(
    mut lease: Lease,
    setup: Setup,
    listener: &Listener,
    signals: &mut Signals,
) -> Result<(), StartError> {
    if setup.tokens.generated().is_some() {
        return Err(StartError::Settings("--lease needs --token-file or KITCHEN_SERVE_TOKEN, so that all replicas have the same tokens".into()));
    }
    match stand_by(lease.acquire(log), listener, signals).await {
        Some(acquired) => acquired.map_err(StartError::System)?,
        None => return Ok(()),
    }
    log(&format!("This replica holds the Lease {}", lease.name));
    let (stopping, mut loss) = (setup.stopping.clone(), None);
    let stop = |reason: &str| {
        stopping.cancel();
        log(&format!("Ending the runs in order, because {reason}"));
        loss = Some(StartError::System(reason.into()));
    };
    let active = async {
        if let Some(server) = stand_by(setup.open(listener, LOCK_PATIENCE), listener, signals).await
        {
            serve(&server?, listener, signals).await;
        }
        Ok(())
    };
    let result = tokio::select! {
        biased;
        // Dropping `active` kills the runs.
        reason = lease.hold(stop) => {
            stopping.cancel();
            return Err(StartError::System(reason));
        }
        result = active => result,
    };
    if let Err(error) = lease.release().await {
        log(&format!(
            "The Lease cannot be released, so it must expire: {error}"
        ));
    }
    loss.map_or(result, Err)
}

/// Answers only probes during `work`. Returns `None` after a signal.
async fn stand_by<T>(
    work: impl Future<Output = T>,
    listener: &Listener,
    signals: &mut Signals,
) -> Option<T> {
    tokio::select! {
        result = work => Some(result),
        () = signals.next() => None,
        never = listener.serve(router::standby()) => match never {},
    }
}

/// The checked inputs. A standby must find mistakes in them before it is needed.
struct Setup {
    options: Options,
    settings: Settings,
    tokens: Tokens,
    secrets: Secrets,
    sites: Sites,
    roots: BTreeMap<String, PathBuf>,
    stopping: CancellationToken,
}

impl Setup {
    fn check(options: Options) -> Result<Self, StartError> {
        let mut settings =
            Settings::read(options.config.as_deref()).map_err(StartError::Settings)?;
        let tokens = Tokens::read(options.token_file.as_deref()).map_err(StartError::Settings)?;
        let secrets = tokens.values().chain(settings.secrets());
        let secrets = Secrets::new(
            secrets
                .filter(|it| it.len() >= SHORTEST_MASKED)
                .map(Into::into),
        );
        let sites =
            Sites::new(std::mem::take(&mut settings.sites)).map_err(StartError::Settings)?;
        if let Some(remote) = settings.projects.keys().find_map(|it| sites.project(it)) {
            return Err(StartError::Settings(format!(
                "the settings of {} belong in the --config of that site",
                remote.name
            )));
        }
        let roots = directory::locate(&options.projects, &settings, sites.iter().next().is_some())?;
        if let Some(remote) = roots.keys().find_map(|it| sites.project(it)) {
            return Err(StartError::Settings(format!(
                "the directory {} has the name of a project of the site {}; rename one of them",
                remote.name, remote.site.name
            )));
        }
        Ok(Self {
            options,
            settings,
            tokens,
            secrets,
            sites,
            roots,
            stopping: CancellationToken::new(),
        })
    }

    /// Locks the projects, each within `patience`, and reads their queues.
    async fn open(
        mut self,
        listener: &Listener,
        patience: Duration,
    ) -> Result<Arc<Server>, StartError> {
        let mut projects = BTreeMap::new();
        for (name, root) in self.roots {
            let settings = self.settings.projects.remove(&name).unwrap_or_default();
            let project = async {
                let on_wait = || log(&format!("Waiting for the previous server to unlock {name}"));
                let lock = directory::lock(&root, patience, on_wait).await?;
                let (name, root) = (name.clone(), root.clone());
                // A slow volume must not delay the renewal of the Lease.
                spawn_blocking(move || Project::open(&name, &root, settings, lock)).await?
            };
            let project = project
                .await
                .map_err(|it| StartError::System(format!("serve {}: {it}", root.display())))?;
            projects.insert(name, Arc::new(project));
        }
        Ok(Arc::new(Server {
            projects,
            sites: self.sites,
            tokens: self.tokens,
            secrets: self.secrets,
            options: self.options,
            address: listener.address,
            link_key: rand::random(),
            stopping: self.stopping,
            report_slots: Semaphore::new(REPORTS_AT_ONCE),
            large_body_slots: Semaphore::new(LARGE_BODIES_AT_ONCE),
            metrics: Metrics::default(),
        }))
    }
}

async fn serve(server: &Arc<Server>, listener: &Listener, signals: &mut Signals) {
    announce(server);
    let (mut workers, mut probes) = (JoinSet::new(), JoinSet::new());
    for project in server.projects.values() {
        workers.spawn(worker::work(server.clone(), project.clone()).boxed());
    }
    let first_answers = server.sites.first_answers();
    for site in server.sites.iter() {
        let (server, site) = (server.clone(), site.clone());
        probes.spawn(async move { probe::watch(&site, |it| server.log(it)).await }.boxed());
    }
    first_answers.await;
    tokio::select! {
        () = shut_down(server, workers, signals) => probes.shutdown().await,
        never = listener.serve(router::build(server)) => match never {},
    }
}

/// Waits until the server must stop, and then for its runs.
async fn shut_down(server: &Server, mut workers: JoinSet<()>, signals: &mut Signals) {
    if server
        .stopping
        .run_until_cancelled(signals.next())
        .await
        .is_some()
    {
        server.stopping.cancel();
        server.log("Ending the runs in order. Interrupt again to stop at once.");
    }
    let ended = async {
        while workers.join_next().await.is_some() {}
        tokio::time::sleep(LAST_EVENTS).await;
    };
    tokio::select! {
        _ = tokio::time::timeout(server.options.grace + CLEANUP, ended) => {}
        () = signals.next() => {}
    }
    workers.shutdown().await;
}

fn announce(server: &Server) {
    let sites = server.sites.iter().map(|it| format!("site {}", it.name));
    let names = Vec::from_iter(server.projects.keys().cloned().chain(sites));
    let fragment = server.tokens.generated().map(|it| format!("#token={it}"));
    let link = server.url() + &fragment.unwrap_or_default();
    // The server goes on without a reader.
    let _ = writeln!(
        std::io::stdout(),
        "-----> Serving {} at {link}",
        names.join(", ")
    );
    if server.options.public_url.is_some() || server.address.ip().is_unspecified() {
        server.log(&format!("Listening on {}", server.address));
    }
    if server.tokens.values().any(|it| it.len() < SHORTEST_MASKED) {
        server
            .log("A token is short enough to be guessed. `openssl rand -hex 24` makes a good one.");
    }
    for warning in server.projects.values().flat_map(|it| &it.queue.warnings) {
        server.log(warning);
    }
}
