//! Follows the events of a run at a site across outages. Each comes once, whole and in order.

use std::sync::Arc;
use std::time::Duration;

use axum::http::StatusCode;
use tokio::time::{Instant, sleep};

use super::client::{Body, Call, bad_answer, foreign_answer, media_type, within};
use super::site::{Site, Slot};
use crate::serve::error::ApiError;
use crate::serve::headers::LAST_EVENT_ID;
use crate::serve::sse::{MEDIA_TYPE, Message};

/// A site sends at least a comment every 15 seconds.
const LONGEST_SILENCE: Duration = Duration::from_secs(40);
const LONGEST_OUTAGE: Duration = Duration::from_secs(3600);
const RECONNECT_PAUSE: Duration = Duration::from_secs(1);

/// Slows down a site that sends endless messages without an event.
const IDLE_PAUSE: Duration = Duration::from_millis(50);

pub struct EventStream {
    site: Arc<Site>,
    path: String,
    position: Position,
    body: Option<Body>,
    last_message: Instant,
    _slot: Slot,
}

impl EventStream {
    /// Follows the route `path` after the event `last_seen`.
    pub fn new(site: Arc<Site>, path: String, last_seen: u64) -> Result<Self, ApiError> {
        Ok(Self {
            _slot: site.take_slot()?,
            site,
            path,
            position: Position {
                last_seen,
                has_ended: false,
            },
            body: None,
            last_message: Instant::now(),
        })
    }

    pub fn has_ended(&self) -> bool {
        self.position.has_ended
    }

    pub async fn connect(&mut self) -> Result<(), ApiError> {
        let (site, mut call) = (&self.site, Call::get(&self.path));
        call.headers
            .insert(LAST_EVENT_ID, self.position.last_seen.into());
        let response = site
            .while_reachable(site.client.open(&call, &site.budget))
            .await?;
        if media_type(response.headers()) != MEDIA_TYPE {
            return Err(foreign_answer());
        }
        self.body = Some(response.into_body());
        Ok(())
    }

    /// Passes the next messages to `take`. During an outage it returns regularly without any.
    pub async fn advance(&mut self, take: impl FnMut(Message<'_>)) -> Result<(), ApiError> {
        let Some(body) = &mut self.body else {
            return match self.connect().await {
                Err(error) if error.status.is_server_error() => self.disconnect(error).await,
                result => result,
            };
        };
        let text = match self
            .site
            .while_reachable(within(LONGEST_SILENCE, body.read_messages()))
            .await
        {
            Err(error) if error.status != StatusCode::BAD_GATEWAY => {
                return self.disconnect(error).await;
            }
            result => result?,
        };
        self.last_message = Instant::now();
        let before = self.position;
        self.position.accept(&text, take)?;
        if self.position == before {
            sleep(IDLE_PAUSE).await;
        }
        Ok(())
    }

    /// Drops a partly received event too. The site sends it again.
    async fn disconnect(&mut self, error: ApiError) -> Result<(), ApiError> {
        self.body = None;
        if self.last_message.elapsed() > LONGEST_OUTAGE {
            return Err(error);
        }
        sleep(RECONNECT_PAUSE).await;
        Ok(())
    }
}

#[derive(Clone, Copy, Default, PartialEq)]
struct Position {
    last_seen: u64,
    has_ended: bool,
}

impl Position {
    fn accept(&mut self, text: &str, mut take: impl FnMut(Message<'_>)) -> Result<(), ApiError> {
        for message in text.split("\n\n").filter_map(Message::parse) {
            match message {
                _ if self.has_ended => break,
                Message::Event(number, _) if number <= self.last_seen => continue,
                Message::Event(number, _) if number - 1 == self.last_seen => {
                    self.last_seen = number;
                }
                Message::Event(..) => {
                    return Err(bad_answer(format!(
                        "it has left out event {}",
                        self.last_seen + 1
                    )));
                }
                Message::End(_) => self.has_ended = true,
            }
            take(message);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pass(text: &str) -> Result<String, String> {
        let mut piece = Vec::new();
        Position::default()
            .accept(text, |it| it.append_to(&mut piece))
            .map_err(|it| it.error)?;
        Ok(String::from_utf8(piece).unwrap())
    }

    #[test]
    fn repeated_events_are_dropped_and_a_gap_is_an_error() {
        let [one, two, three] = [1, 2, 3].map(|it| format!("id: {it}\ndata: {{}}\n\n"));
        let end = "event: end\ndata: {\"status\":\"passed\"}\n\n";
        assert_eq!(
            pass(&format!("{one}:\n\n{one}{two}{end}{three}")),
            Ok(format!("{one}{two}{end}"))
        );
        assert_eq!(
            pass(&format!("{one}{three}{end}")),
            Err("it has left out event 2".into())
        );
        assert_eq!(pass("id: 1\ndata: {}\rid: 9\n\n"), Ok(one));
    }
}
