//! Holds a Lease of Kubernetes by the rules of its own controllers. The API server chooses among
//! replicas, because it accepts only one write to each version. Each replica measures time with its
//! own monotonic clock, so the clocks of the nodes may differ.

mod api;
#[cfg(test)]
mod tests;

use std::time::Duration;

use banquet_core::state::unique_id;
use banquet_sdk::wording::time;
use banquet_system::os;
use jiff::Timestamp;
use serde_json::Value;
use tokio::time::{Instant, sleep, sleep_until, timeout_at};

use api::{Kubernetes, Store, StoreError};

// These count from the start of the last successful renewal.
/// The holder asks its runs to end in order.
const STOP_AFTER: Duration = Duration::from_secs(10);
/// The holder kills its runs.
const KILL_AFTER: Duration = Duration::from_secs(17);
/// Another replica may take the Lease.
const DURATION: Duration = Duration::from_secs(20);

const RENEW_PAUSE: Duration = Duration::from_secs(2);
const POLL_PAUSE: Duration = Duration::from_secs(1);

pub struct Lease<S = Kubernetes> {
    store: S,
    pub name: String,
    /// Unique to this process, so that a restarted container waits like any other replica.
    identity: String,
    /// The start of the last successful write.
    renewed: Instant,
}

impl Lease {
    pub fn from_pod(name: &str) -> Result<Self, String> {
        Ok(Self::new(Kubernetes::from_pod(name)?, name))
    }
}

impl<S: Store> Lease<S> {
    fn new(store: S, name: &str) -> Self {
        let identity = format!("{}_{}", os::host_name(), unique_id());
        Self {
            store,
            name: name.into(),
            identity,
            renewed: Instant::now(),
        }
    }

    /// Waits until the Lease is free or expired, and takes it. `log` gets each new reason to wait.
    pub async fn acquire(&mut self, log: impl Fn(&str)) -> Result<(), String> {
        let (mut seen, mut last_reason) = ((Value::Null, Instant::now()), String::new());
        loop {
            let reason = match self.try_acquire(&mut seen).await {
                Ok(None) => return Ok(()),
                Ok(Some(holder)) => format!("{holder} holds it"),
                Err(StoreError::Refused(message)) => {
                    return Err(format!("take the Lease {}: {message}", self.name));
                }
                Err(error) => error.to_string(),
            };
            if reason != last_reason {
                log(&format!(
                    "Standing by for the Lease {}: {reason}",
                    self.name
                ));
                last_reason = reason;
            }
            sleep(POLL_PAUSE).await;
        }
    }

    /// Returns the other holder, if there is one. `seen` is the last Lease, and since when it is unchanged.
    async fn try_acquire(
        &mut self,
        seen: &mut (Value, Instant),
    ) -> Result<Option<String>, StoreError> {
        let lease = self.store.read().await?;
        // The holder of a deleted Lease still runs, and has the usual time to create it again.
        if !lease.is_null() && lease["spec"] != seen.0["spec"] {
            *seen = (lease.clone(), Instant::now());
        }
        let duration = lease["spec"]["leaseDurationSeconds"]
            .as_u64()
            .map_or(DURATION, Duration::from_secs);
        match self.other_holder(&seen.0) {
            Some(holder) if seen.1.elapsed() < duration => Ok(Some(holder)),
            _ => self.claim(lease).await.map(|()| None),
        }
    }

    /// Renews the Lease. If that fails for too long, `stop` gets the reason and must end the runs in
    /// order. Returns the reason when they must be killed.
    pub async fn hold(&mut self, stop: impl FnOnce(&str)) -> String {
        let reason = match self.renew_until_late(STOP_AFTER).await {
            Loss::Taken(reason) => return reason,
            Loss::Late(reason) => reason,
        };
        stop(&reason);
        // If Kubernetes comes back, the runs get all their time to end.
        let (Loss::Taken(reason) | Loss::Late(reason)) = self.renew_until_late(KILL_AFTER).await;
        reason
    }

    async fn renew_until_late(&mut self, limit: Duration) -> Loss {
        let mut last_error = String::new();
        loop {
            let deadline = self.renewed + limit;
            sleep_until(deadline.min(Instant::now() + RENEW_PAUSE)).await;
            if Instant::now() >= deadline {
                return Loss::Late(format!(
                    "the Lease {} was not renewed for {}{last_error}",
                    self.name,
                    time(limit)
                ));
            }
            match timeout_at(deadline, self.renew()).await {
                Ok(Ok(None)) => last_error.clear(),
                Ok(Ok(Some(holder))) => {
                    return Loss::Taken(format!("{holder} has taken the Lease {}", self.name));
                }
                Ok(Err(error)) => last_error = format!(": {error}"),
                Err(_) => {}
            }
        }
    }

    /// Returns the other holder, if there is one.
    async fn renew(&mut self) -> Result<Option<String>, StoreError> {
        let lease = self.store.read().await?;
        match self.other_holder(&lease) {
            None => self.claim(lease).await.map(|()| None),
            holder => Ok(holder),
        }
    }

    /// Spares the standby its wait. After an error, the Lease expires by itself.
    pub async fn release(&self) -> Result<(), StoreError> {
        let mut lease = self.store.read().await?;
        if lease["spec"]["holderIdentity"] != self.identity {
            return Ok(());
        }
        lease["spec"]["holderIdentity"] = Value::Null;
        self.store.write(lease).await
    }

    async fn claim(&mut self, mut lease: Value) -> Result<(), StoreError> {
        let (started, now) = (
            Instant::now(),
            Value::from(format!("{:.6}", Timestamp::now())),
        );
        let spec = &mut lease["spec"];
        if spec["holderIdentity"] != self.identity {
            spec["holderIdentity"] = self.identity.as_str().into();
            spec["acquireTime"] = now.clone();
            spec["leaseTransitions"] = spec["leaseTransitions"]
                .as_u64()
                .map_or(0, |it| it + 1)
                .into();
        }
        spec["renewTime"] = now;
        spec["leaseDurationSeconds"] = DURATION.as_secs().into();
        self.store.write(lease).await?;
        self.renewed = started;
        Ok(())
    }

    fn other_holder(&self, lease: &Value) -> Option<String> {
        let holder = lease["spec"]["holderIdentity"].as_str();
        holder
            .filter(|it| !it.is_empty() && *it != self.identity)
            .map(Into::into)
    }
}

enum Loss {
    Late(String),
    Taken(String),
}
