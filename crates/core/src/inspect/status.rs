//! Asks the driver and the transport of an instance about its machine, for `list --live` and
//! `--probe`. The keys are Test Kitchen's (lib/kitchen/instance.rb, `status`).

use std::sync::Arc;
use std::time::Duration;

use banquet_sdk::Status::{Absent, Paused, Running, Stopped};
use banquet_sdk::wording::without_os_codes;
use serde::Serialize;

use super::machine::Machine;
use crate::Session;
use crate::matrix::{Instance, Kind};

/// The driver's answer. Unknown values are not serialised.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Status {
    /// Whether the machine runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub live: Option<bool>,
    /// `running`, `stopped`, `paused`, `not_created` or `unknown`.
    pub state: &'static str,
    source: &'static str,
    /// The machine's id on the driver's platform.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resource_id: Option<String>,
    /// Why the state is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    pub checked_at: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transport_probe: Option<Probe>,
}

/// The result of an attempt to connect.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Probe {
    pub reachable: bool,
    /// `reachable`, `unreachable` or `not_created`.
    pub state: &'static str,
    source: &'static str,
    pub message: String,
    pub checked_at: String,
}

/// Keys of the state under which drivers store the machine's id.
const RESOURCE_KEYS: [&str; 6] = [
    "container_id",
    "server_id",
    "instance_id",
    "vm_name",
    "resource_id",
    "my_id",
];

impl Session {
    /// Asks the driver of `instance`, and with `probe` also connects. Each call may take `limit`.
    pub async fn status(&self, instance: &Arc<Instance>, probe: bool, limit: Duration) -> Status {
        let now = jiff::Timestamp::now().strftime("%Y-%m-%dT%H:%M:%SZ");
        let mut status = Status {
            state: "unknown",
            source: "driver",
            checked_at: now.to_string(),
            ..Status::default()
        };
        let mut machine = match self.machine(instance) {
            Ok(machine) => machine,
            Err(error) => {
                status.message = Some(without_os_codes(&error.to_string()).into_owned());
                return status;
            }
        };
        machine.limit = Some(limit);
        let resource = RESOURCE_KEYS.iter().find_map(|key| machine.state.str(key));
        status.resource_id = resource.map(str::to_owned);
        match self.ask_driver(&machine).await {
            Ok(reported) => {
                status.live = Some(reported == Running);
                status.state = match reported {
                    Absent => "not_created",
                    Running => "running",
                    Stopped => "stopped",
                    Paused => "paused",
                };
            }
            Err(message) => status.message = Some(message),
        }
        if probe {
            status.transport_probe = Some(probe_transport(&machine, &status.checked_at).await);
        }
        status
    }

    async fn ask_driver(&self, machine: &Machine<'_>) -> Result<banquet_sdk::Status, String> {
        let driver = self.registry().driver(&machine.instance.driver.name);
        let driver = driver.map_err(|unknown| unknown.to_string())?;
        let context = machine.context(Kind::Driver);
        let call = driver.status(&context, &machine.state);
        let answer = machine.within_limit(Kind::Driver, call).await;
        answer.map_err(|error| error.message)
    }
}

async fn probe_transport(machine: &Machine<'_>, checked_at: &str) -> Probe {
    let (state, message) = if !machine.exists() {
        ("not_created", "Instance has not yet been created".into())
    } else if let Err(error) = machine.connect().await {
        ("unreachable", without_os_codes(&error.message).into_owned())
    } else {
        ("reachable", "Transport connection succeeded".into())
    };
    Probe {
        reachable: state == "reachable",
        state,
        source: "transport",
        message,
        checked_at: checked_at.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_values_are_not_serialised() {
        let mut status = Status::default();
        let json = serde_json::json!(status);
        let keys = Vec::from_iter(json.as_object().expect("a map").keys());
        assert_eq!(keys, ["state", "source", "checked_at"]);

        status.transport_probe = Some(Probe {
            message: "no route".into(),
            ..Probe::default()
        });
        let json = serde_json::json!(status);
        assert_eq!(json["transport_probe"]["message"], "no route");
    }
}
