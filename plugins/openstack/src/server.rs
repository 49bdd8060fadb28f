//! A server that exists: its status, its power, its console and its image.

use std::net::IpAddr;
use std::time::Duration;

use banquet_sdk::{Error, Power, Result, Status};
use banquet_sdk_tools::provider::cloud;
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::api::{Api, NOVA, text};
use crate::resource::SERVER;
use crate::{lookup, refusal};

/// The pause between two looks at a server is an eighth of the time waited, within these bounds.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(5));

/// The server of the instance. Its metadata decides, not an id in the state.
pub async fn find(api: &Api<'_>) -> Result<Option<Value>> {
    Ok(SERVER.of_instance(api).await?.pop().map(|it| it.facts))
}

async fn existing(api: &Api<'_>) -> Result<Value> {
    find(api).await?.ok_or_else(gone)
}

fn gone() -> Error {
    Error::machine("the server does not exist: somebody else may have deleted it")
        .hint("Run `kitchen destroy`, then `kitchen create`.")
}

/// The fixed and floating addresses of a server in all its networks.
pub fn addresses(server: &Value) -> Vec<IpAddr> {
    let networks = server["addresses"].as_object().into_iter().flatten();
    let entries = networks.filter_map(|(_, list)| list.as_array()).flatten();
    entries
        .filter_map(|entry| text(&entry["addr"]).parse().ok())
        .collect()
}

/// Fails for a server in the status ERROR.
pub fn status(server: &Value) -> Result<Status> {
    Ok(match text(&server["status"]) {
        "ERROR" => {
            let why = server["fault"]["message"]
                .as_str()
                .unwrap_or("nova gives no reason");
            return Err(refusal::advised(format!(
                "the server {} has the status ERROR: {why}",
                text(&server["id"])
            )));
        }
        "DELETED" | "SOFT_DELETED" => Status::Absent,
        "SHUTOFF" | "SHELVED" | "SHELVED_OFFLOADED" => Status::Stopped,
        "PAUSED" | "SUSPENDED" => Status::Paused,
        _ => Status::Running,
    })
}

/// Waits until the server `id` has the status `wanted` and no task. One request serves all members that wait.
pub async fn until(api: &Api<'_>, id: &str, wanted: &str) -> Result<Value> {
    let begun = Instant::now();
    let probe = || async {
        let since = Instant::now();
        tokio::time::sleep((begun.elapsed() / 8).clamp(PAUSES.0, PAUSES.1)).await;
        let listing = async {
            let servers = SERVER.of_project(api, None).await?.into_iter();
            Ok(servers.map(|it| (it.id().to_owned(), it.facts)).collect())
        };
        let all = api.shared("servers", Some(since), listing).await?;
        let server = match all.get(id) {
            Some(server) => server.clone(),
            // A new server is missing from lists while nova moves it to its cell.
            None if begun.elapsed() < api.settings.consistency_wait() => return Ok(None),
            None => existing(api).await?,
        };
        status(&with_reason(api, &server).await?)?;
        Ok(
            (server["status"] == wanted && server["OS-EXT-STS:task_state"].is_null())
                .then_some(server),
        )
    };
    api.cx
        .poll(
            &format!("waiting for the server {id} to be {wanted}"),
            Duration::ZERO,
            api.settings.patience(),
            probe,
        )
        .await
}

/// Nova sets the status ERROR before it stores the reason, and a list may lack the reason.
async fn with_reason(api: &Api<'_>, server: &Value) -> Result<Value> {
    if server["status"] != "ERROR" || !server["fault"].is_null() {
        return Ok(server.clone());
    }
    let path = SERVER.path_of(text(&server["id"]));
    let explained = || async {
        Ok(api
            .get(NOVA, &path)
            .await?
            .get("server")
            .filter(|it| !it["fault"].is_null())
            .cloned())
    };
    let found = cloud::appears(api.cx, api.settings.consistency_wait(), explained).await?;
    Ok(found.unwrap_or_else(|| server.clone()))
}

async fn act(api: &Api<'_>, id: &str, action: Value) -> Result<Value> {
    api.post(NOVA, &format!("{}/action", SERVER.path_of(id)), &action)
        .await
}

pub async fn switch(api: &Api<'_>, power: Power) -> Result<()> {
    let server = existing(api).await?;
    status(&server)?;
    let (action, wanted) = match (power, text(&server["status"])) {
        (Power::Kill, _) => return Err(Error::unsupported("driver openstack cannot kill")),
        (Power::Stop, "SHUTOFF")
        | (Power::Pause, "PAUSED")
        | (Power::Start | Power::Resume, "ACTIVE") => return Ok(()),
        (Power::Stop, _) => (json!({"os-stop": null}), "SHUTOFF"),
        (Power::Pause, _) => (json!({"pause": null}), "PAUSED"),
        (Power::Reboot, "ACTIVE") => (json!({"reboot": {"type": "SOFT"}}), "ACTIVE"),
        (Power::Reboot, _) => (json!({"reboot": {"type": "HARD"}}), "ACTIVE"),
        (_, "PAUSED") => (json!({"unpause": null}), "ACTIVE"),
        (_, "SUSPENDED") => (json!({"resume": null}), "ACTIVE"),
        (_, "SHELVED" | "SHELVED_OFFLOADED") => (json!({"unshelve": null}), "ACTIVE"),
        _ => (json!({"os-start": null}), "ACTIVE"),
    };
    act(api, text(&server["id"]), action).await?;
    until(api, text(&server["id"]), wanted).await.map(drop)
}

/// Saves the disk as an image, which then belongs to the user. Returns its id.
pub async fn package(api: &Api<'_>) -> Result<String> {
    let server = existing(api).await?;
    let (id, identity) = (text(&server["id"]), &api.cx.identity);
    let name = format!("{}-{}", identity.instance, identity.run);
    let answer = act(api, id, json!({"createImage": {"name": name}})).await?;
    let image = text(&answer["image_id"]);
    lookup::await_image(api, image).await?;
    until(api, id, text(&server["status"])).await?;
    Ok(image.into())
}

pub async fn show_console(api: &Api<'_>, id: &str) {
    if let Ok(answer) = act(api, id, json!({"os-getConsoleOutput": {"length": 50}})).await {
        cloud::show_console(api.cx, id, text(&answer["output"])).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_include_all_networks_families_and_floating_ones() {
        let server = json!({"addresses": {
            "back": [{"addr": "10.1.0.5"}, {"addr": "fd00::5"}],
            "front": [{"addr": "203.0.113.5", "OS-EXT-IPS:type": "floating"}],
        }});
        let found: Vec<_> = addresses(&server).iter().map(IpAddr::to_string).collect();
        assert_eq!(found, ["10.1.0.5", "fd00::5", "203.0.113.5"]);
    }
}
