//! `kitchen serve`. The `listener` accepts connections, the `guard` checks each request, and the
//! `router` passes it to `api`, `page` or `webhook`. Each `project` has a queue, whose `worker` starts
//! the command `kitchen` for every run. All that is shown of a run is read from its record.

mod api;
mod connections;
mod error;
mod guard;
mod hosts;
mod links;
mod listener;
mod metrics;
pub mod model;
mod options;
mod page;
mod project;
mod router;
mod server;
mod settings;
mod threads;
mod tokens;
mod webhook;
mod worker;

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk_tools::Secrets;
use banquet_sdk_tools::os::terminal::Signals;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

pub use error::StartError;
use listener::Listener;
use metrics::Metrics;
pub use options::{Options, PublicUrl};
use server::Server;
use settings::Settings;
use tokens::Tokens;

/// A shorter token is probably a word, and masking it would damage the answers.
const SHORTEST_MASKED: usize = 12;

/// The time after `--grace` for undoing faults and reporting commit statuses.
const CLEANUP: Duration = Duration::from_secs(60);

/// The time for clients to receive the last events.
const LAST_EVENTS: Duration = Duration::from_millis(300);

/// Reports need much memory, so only this many are made at once.
const REPORTS_AT_ONCE: usize = 2;

/// Anybody can send a large body to a webhook, and it must be read before its signature is known.
const LARGE_BODIES_AT_ONCE: usize = 4;

/// Serves until a signal comes and the runs have ended. A second signal ends them at once.
pub async fn run(options: Options) -> Result<(), StartError> {
    let mut signals =
        Signals::take().map_err(|it| StartError::System(format!("handle signals: {it}")))?;
    let settings = Settings::read(options.config.as_deref()).map_err(StartError::Settings)?;
    let tokens = Tokens::read(options.token_file.as_deref()).map_err(StartError::Settings)?;
    let listener = Listener::bind(options.listen, options.tls.as_ref()).await?;
    let secrets = tokens.values().chain(settings.secrets());
    let secrets = Secrets::new(
        secrets
            .filter(|it| it.len() >= SHORTEST_MASKED)
            .map(Into::into),
    );
    let server = Arc::new(Server {
        projects: project::open_all(&options.projects, settings)?,
        tokens,
        secrets,
        options,
        address: listener.address,
        link_key: rand::random(),
        stopping: CancellationToken::new(),
        report_slots: Semaphore::new(REPORTS_AT_ONCE),
        large_body_slots: Semaphore::new(LARGE_BODIES_AT_ONCE),
        metrics: Metrics::default(),
    });
    announce(&server);

    let mut workers = JoinSet::new();
    for project in server.projects.values() {
        workers.spawn(worker::work(server.clone(), project.clone()));
    }
    let shutdown = async {
        signals.next().await;
        server.stopping.cancel();
        server.log("Ending the runs in order. Interrupt again to stop at once.");
        let ended = async {
            while workers.join_next().await.is_some() {}
            tokio::time::sleep(LAST_EVENTS).await;
        };
        tokio::select! {
            _ = tokio::time::timeout(server.options.grace + CLEANUP, ended) => {}
            () = signals.next() => {}
        }
        workers.shutdown().await;
    };
    tokio::select! {
        () = shutdown => Ok(()),
        never = listener.serve(router::build(&server)) => match never {},
    }
}

fn announce(server: &Server) {
    let names: Vec<&str> = server.projects.keys().map(String::as_str).collect();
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
