//! One site: its last known state, and the limits that keep it from harming the others.

use std::sync::Arc;

use axum::http::Response;
use jiff::Timestamp;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

use super::client::{ANSWER_LIMIT, Budget, Call, Client, no_answer, within};
use super::settings::SiteSettings;
use crate::serve::connections::MOST_STREAMS;
use crate::serve::error::ApiError;
use crate::serve::model::{ProjectView, SiteView};

/// Stands between the names of a project and of its site.
pub const SEPARATOR: char = '@';

/// Bytes of unfinished answers.
const MEMORY: usize = 128 << 20;

/// Held for as long as a request or a stream waits for the site.
pub type Slot = [OwnedSemaphorePermit; 2];

pub struct Site {
    pub name: String,
    pub(super) client: Client,
    pub(super) budget: Budget,
    /// Its projects have the names that the site uses.
    pub(super) state: watch::Sender<SiteView>,
    own_slots: Arc<Semaphore>,
    shared_slots: Arc<Semaphore>,
}

impl Site {
    pub(super) fn new(
        name: &str,
        settings: SiteSettings,
        shared_slots: Arc<Semaphore>,
    ) -> Result<Self, String> {
        let url = settings.check(name)?;
        Ok(Self {
            name: name.into(),
            state: watch::Sender::new(SiteView {
                name: name.into(),
                url: url.to_string(),
                unreachable_since: Some(Timestamp::now()),
                error: Some("it has not answered yet".into()),
                ..SiteView::default()
            }),
            client: Client::new(url, settings),
            budget: Budget::new(MEMORY),
            own_slots: Arc::new(Semaphore::new(MOST_STREAMS)),
            shared_slots,
        })
    }

    pub fn view(&self) -> SiteView {
        let mut view = self.state.borrow().clone();
        let outage = describe_outage(&view).map(|it| format!("site {}: {it}", self.name));
        for project in &mut view.projects {
            *project = ProjectView {
                name: format!("{}{SEPARATOR}{}", project.name, self.name),
                error: outage.clone().or(project.error.take()),
                site: Some(self.name.clone()),
                unreachable_since: view.unreachable_since,
            };
        }
        view
    }

    pub fn accepts_commands(&self) -> bool {
        let state = self.state.borrow();
        state.unreachable_since.is_none() && state.read_only_reason.is_none()
    }

    /// Adds the name of the site to an error.
    pub fn label(&self, mut error: ApiError) -> ApiError {
        error.error = format!("site {}: {}", self.name, error.error);
        error
    }

    /// Returns a successful answer with its whole body.
    pub async fn fetch(&self, call: &Call) -> Result<Response<String>, ApiError> {
        let _slot = self.take_slot()?;
        self.while_reachable(self.client.fetch(call, &self.budget))
            .await
    }

    /// Does not begin `work` if the site is out of reach, and ends it as soon as it is.
    pub(super) async fn while_reachable<T>(
        &self,
        work: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let mut changes = self.state.subscribe();
        if let Some(outage) = describe_outage(&changes.borrow()) {
            return Err(ApiError::unavailable(outage));
        }
        tokio::select! {
            result = within(ANSWER_LIMIT, work) => result,
            Ok(state) = changes.wait_for(|it| it.unreachable_since.is_some()) => {
                Err(no_answer(describe_outage(&state).unwrap_or_default()))
            }
        }
    }

    /// A site may hold only as many slots as are still free, so slow sites always leave some.
    pub(super) fn take_slot(&self) -> Result<Slot, ApiError> {
        let held = MOST_STREAMS - self.own_slots.available_permits();
        match [&self.own_slots, &self.shared_slots].map(|it| it.clone().try_acquire_owned()) {
            [Ok(own), Ok(shared)] if held <= self.shared_slots.available_permits() => {
                Ok([own, shared])
            }
            _ => Err(ApiError::unavailable(format!(
                "{held} requests already wait for it"
            ))),
        }
    }
}

/// `out of reach since TIME: REASON`, unless the site answers.
pub fn describe_outage(site: &SiteView) -> Option<String> {
    let since = site.unreachable_since?.strftime("%Y-%m-%d %H:%M:%S UTC");
    Some(format!(
        "out of reach since {since}: {}",
        site.error.as_ref()?
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_sites_leave_slots_for_the_others() {
        let shared = Arc::new(Semaphore::new(MOST_STREAMS));
        let take_all = |name| {
            let settings =
                serde_json::from_str(r#"{"url": "http://localhost", "token": "twelve-chars"}"#);
            let site = Site::new(name, settings.unwrap(), shared.clone()).unwrap();
            Vec::from_iter(std::iter::from_fn(|| site.take_slot().ok()))
        };
        assert_eq!(
            ["a", "b", "c"].map(take_all).map(|it| it.len()),
            [200, 100, 50]
        );
        assert_eq!(shared.available_permits(), MOST_STREAMS);
    }
}
