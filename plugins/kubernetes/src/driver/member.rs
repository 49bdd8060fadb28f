//! What one call of the driver has at hand.

use banquet_sdk::{Context, Error, Result, State, Status};
use serde_json::Value;

use super::names;
use super::settings::Settings;
use crate::api::{Access, Api, Kind, Object, Servers};
use crate::keys::{CLAIM, NAMESPACE};
use crate::pod::{Phase, Pod, ToPod};

/// An instance with its settings and its place in Kubernetes.
pub struct Member<'a> {
    pub cx: &'a Context,
    pub settings: Settings,
    pub access: Access,
    pub api: Api,
    pub namespace: String,
}

impl<'a> Member<'a> {
    /// The place that the state has wins over the settings.
    pub async fn open(servers: &Servers, cx: &'a Context, state: &State) -> Result<Self> {
        let settings = Settings::of(cx)?;
        let access = Access::find(state, settings.access(cx));
        let api = servers.api(&access, settings.answer_timeout.0).await?;
        let namespace = match (state.str(NAMESPACE), &settings.namespace) {
            (Some(noted), _) => noted.into(),
            (None, Some(name)) => name.0.clone(),
            (None, None) if settings.create_namespace => names::namespace(&cx.identity),
            (None, None) => api.server.client.default_namespace().into(),
        };
        Ok(Self {
            cx,
            settings,
            access,
            api,
            namespace,
        })
    }

    /// The object as the API has it, if it exists and belongs to this instance.
    pub async fn own(&self, object: &Object) -> Result<Option<Value>> {
        let found = self.api.get(object).await?;
        Ok(found.filter(|it| names::belongs_to(it, &self.cx.identity)))
    }

    /// The pod of the state, if it exists, and what the API has of it.
    pub async fn pod(&self, state: &State) -> Result<Option<(Pod, Value)>> {
        let Some(pod) = Pod::noted(&self.api, state) else {
            return Ok(None);
        };
        Ok(self.own(&pod.object).await?.map(|found| (pod, found)))
    }

    /// Whether the claim of the state exists.
    pub async fn has_claim(&self, state: &State) -> Result<bool> {
        let Some(name) = state.str(CLAIM) else {
            return Ok(false);
        };
        Ok(self
            .own(&Kind::Claim.named(&self.namespace, name))
            .await?
            .is_some())
    }

    pub fn connection(&self, pod: &Pod) -> ToPod {
        ToPod {
            pod: pod.clone(),
            output: self.cx.output.clone(),
        }
    }

    pub async fn status(&self, state: &State) -> Result<Status> {
        let Some((pod, found)) = self.pod(state).await? else {
            let has_disk = self.has_claim(state).await?;
            return Ok(if has_disk {
                Status::Stopped
            } else {
                Status::Absent
            });
        };
        match pod.phase(Some(&found)) {
            Phase::Running => self.connection(&pod).status().await,
            Phase::Stalled(error) => Err(error.while_doing(&pod.object)),
            Phase::Starting | Phase::Refused(_) | Phase::Ended(_) => Ok(Status::Stopped),
        }
    }

    /// Waits for `work`, at most for the setting `timeout`. `what` names it ("deleting pod ci/db").
    pub async fn in_time<T>(
        &self,
        what: String,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        let limit = self.settings.timeout.0;
        let late =
            |_| Error::timeout(&what, limit).hint("See `kubectl describe`, or raise `timeout`.");
        tokio::time::timeout(limit, work).await.map_err(late)?
    }
}
