//! Finds the API server and the credentials, and keeps one pool of connections for each.

use std::collections::HashMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::{Error, Result, State};
use kube::config::{ExecInteractiveMode, KubeConfigOptions, Kubeconfig, KubeconfigError};
use kube::{Client, Config};
use serde_json::json;
use tokio::sync::Mutex;

use super::client::{Api, Server};
use super::refusal::{Refusal, first_line};
use crate::keys::{CONTEXT, KUBECONFIG, SERVER};

/// Where the credentials are.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Access {
    /// Absolute paths of kubeconfig files. Without any: the service account of the kitchen's pod.
    pub files: Vec<PathBuf>,
    /// None: the current context.
    pub context: Option<String>,
}

impl Access {
    /// Prefers what the state has, because people change their current context. A file that has
    /// vanished does not count: build servers make a new one for each step.
    pub fn find(state: &State, configured: Self) -> Self {
        let noted = state.get(KUBECONFIG).cloned().unwrap_or_default();
        let mut noted: Vec<PathBuf> = serde_json::from_value(noted).unwrap_or_default();
        noted.retain(|file| file.exists());
        let files = [noted, configured.files]
            .into_iter()
            .find(|it| !it.is_empty());
        Self {
            files: files.unwrap_or_else(usual_files),
            context: state.str(CONTEXT).map(String::from).or(configured.context),
        }
    }

    /// Writes into the state how its objects are reached.
    pub fn note(&self, api: &Api, state: &mut State) {
        let files: Vec<_> = self.files.iter().map(|it| it.to_string_lossy()).collect();
        state.set(KUBECONFIG, json!(files));
        state.set(CONTEXT, api.server.context.clone());
        state.set(SERVER, api.server.url.clone());
    }

    /// The configuration, and the name of its context.
    async fn load(&self) -> Result<(Config, Option<String>)> {
        if self.files.is_empty() {
            let config = Config::incluster().map_err(|_| {
                Error::unsupported(
                    "there is no kubeconfig, and the kitchen runs in no pod with a service account",
                )
                .hint("Set KUBECONFIG or the driver's `kubeconfig`, or write ~/.kube/config.")
            })?;
            return Ok((config, None));
        }
        let wrong = |error: KubeconfigError| Error::config("/kubeconfig", first_line(&error));
        let mut all = Kubeconfig::default();
        for file in &self.files {
            let read = Kubeconfig::read_from(file).and_then(|one| all.merge(one));
            all = read.map_err(|error| wrong(error).while_doing(file.display()))?;
        }
        let context = self.context.clone().or(all.current_context.clone());
        let known: Vec<_> = all.contexts.iter().map(|it| it.name.clone()).collect();
        if !context.as_ref().is_some_and(|name| known.contains(name)) {
            let name = context.map_or("current context".into(), |it| format!("context {it:?}"));
            let message = format!("{} has no {name}", self.files[0].display());
            return Err(Error::config("/context", message)
                .hint(format!("Set `context` to one of: {}.", known.join(", "))));
        }
        let options = KubeConfigOptions {
            context: context.clone(),
            ..KubeConfigOptions::default()
        };
        let config = Config::from_custom_kubeconfig(all, &options).await;
        Ok((config.map_err(wrong)?, context))
    }

    async fn open(&self, limit: Duration) -> Result<Server> {
        let (mut config, context) = self.load().await?;
        let url = config
            .cluster_url
            .to_string()
            .trim_end_matches('/')
            .to_owned();
        // `Api` repeats requests within its own limit.
        config.default_retry = false;
        // Nobody can answer a question: standard input may belong to the protocol of plugins.
        if let Some(exec) = &mut config.auth_info.exec {
            exec.interactive_mode = Some(ExecInteractiveMode::Never);
        }
        // This runs the user's credential plugin.
        let opening =
            tokio::task::spawn_blocking(|| Client::try_from(config).map_err(Refusal::from));
        let client = tokio::time::timeout(limit, opening)
            .await
            .map_err(|_| Error::timeout(format!("logging in to {url} (`answer_timeout`)"), limit))?
            .map_err(std::io::Error::from)?
            .map_err(|refusal| refusal.into_error(&url))?;
        Ok(Server::new(client, url, context))
    }
}

/// The files that kubectl reads. If KUBECONFIG names only missing files, reading them says so.
fn usual_files() -> Vec<PathBuf> {
    let variable = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let named = std::env::split_paths(&variable).filter_map(|it| std::path::absolute(it).ok());
    let (present, missing): (Vec<_>, Vec<_>) = named.partition(|file| file.exists());
    let home = std::env::home_dir().map(|home| home.join(".kube/config"));
    let home = Vec::from_iter(home.filter(|file| file.exists()));
    let mut choices = [present, missing, home].into_iter();
    choices.find(|it| !it.is_empty()).unwrap_or_default()
}

/// The API servers that this process has logged in to.
#[derive(Clone, Default)]
pub struct Servers(Arc<Mutex<HashMap<Access, Arc<Server>>>>);

impl Servers {
    /// The API behind `access`. `limit` is the time for one request with its repetitions.
    pub async fn api(&self, access: &Access, limit: Duration) -> Result<Api> {
        let mut all = self.0.lock().await;
        let server = match all.get(access).filter(|it| !it.has_expired()) {
            Some(server) => server.clone(),
            None => Arc::new(access.open(limit).await?),
        };
        // States name the context that was the current one.
        let named = Access {
            context: server.context.clone(),
            ..access.clone()
        };
        all.extend([(access.clone(), server.clone()), (named, server.clone())]);
        Ok(Api { server, limit })
    }
}
