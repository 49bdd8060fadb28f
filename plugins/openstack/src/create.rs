//! From an instance to a server that answers, whatever an earlier call left.

use std::time::Duration;

use banquet_sdk::{Error, Power, Result, State, Status};
use banquet_sdk_tools::provider::cloud::key::{self, KeyPair, KeyType};
use banquet_sdk_tools::provider::cloud::{labels, password};
use banquet_sdk_tools::shell::script::clean_user_data;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use crate::api::{Api, NOVA, items, text};
use crate::network::{self, PORTS};
use crate::resource::{self, KEY_PAIR, SERVER, SERVER_GROUP};
use crate::settings::{LONGEST_NAME, Volume};
use crate::{lookup, mark, remove, server};

/// Key of the state, as in kitchen-openstack.
pub const ID: &str = "server_id";
/// Key of the state: the run that last checked the ports.
const PREPARED: &str = "openstack_prepared";

/// Checks what the settings name, then creates the ports.
pub async fn prepare(api: &Api<'_>, state: &mut State) -> Result<()> {
    resource::await_pending(api, state).await?;
    if state.str(PREPARED) == Some(&api.cx.identity.run) {
        return Ok(());
    }
    user_data(api)?;
    tokio::try_join!(
        async { lookup::flavor(api, &lookup::image(api).await?).await },
        lookup::pool(api)
    )?;
    network::ports(api, state).await?;
    state.set(PREPARED, &*api.cx.identity.run);
    Ok(())
}

pub async fn create(api: &Api<'_>, state: &mut State) -> Result<()> {
    prepare(api, state).await?;
    let id = match adopt(api, state).await? {
        Some(id) => id,
        None => launch(api, state).await?,
    };
    state.set(ID, &*id);
    state.checkpoint()?;
    let active = server::until(api, &id, "ACTIVE").await?;
    network::note_addresses(api, state, &active).await?;
    state.checkpoint()?;
    let reached = reach(api, &id, state).await;
    if reached.is_err() {
        server::show_console(api, &id).await;
        server::find(api)
            .await?
            .as_ref()
            .map(server::status)
            .transpose()?;
    }
    reached
}

/// The id of the server of an earlier call. A broken one, or one whose key is lost, is removed.
async fn adopt(api: &Api<'_>, state: &State) -> Result<Option<String>> {
    let Some(found) = server::find(api).await? else {
        return Ok(None);
    };
    let has_key = state.get("openstack_pair") == Some(&found["key_name"]);
    match server::status(&found) {
        Ok(Status::Running) if has_key => {}
        Ok(Status::Stopped | Status::Paused) if has_key => {
            server::switch(api, Power::Start).await?;
        }
        _ => return remove::all(api, SERVER).await.map(|()| None),
    }
    Ok(Some(text(&found["id"]).into()))
}

async fn launch(api: &Api<'_>, state: &mut State) -> Result<String> {
    let (settings, identity) = (&api.settings, &api.cx.identity);
    let image = lookup::image(api).await?;
    if settings.boots_image() && image["status"] != "active" {
        lookup::await_image(api, text(&image["id"])).await?;
    }
    let username = settings
        .username
        .as_ref()
        .map(|it| &*it.0)
        .or_else(|| lookup::username(&image, &identity.platform));
    if let (None, Some(username)) = (api.cx.transport_setting("username"), username) {
        state.set("username", username);
    }
    if let Some(port) = settings
        .port
        .as_ref()
        .and_then(|it| it.0.parse::<u16>().ok())
    {
        state.set("port", port);
    }
    let own = settings
        .metadata
        .iter()
        .map(|(key, value)| (key.clone(), value.0.clone()));
    let metadata: Value = own.chain(labels::of(identity)).collect();
    let ports: Value = state
        .get(PORTS)
        .map_or(&[][..], items)
        .iter()
        .map(|id| json!({"port": id}))
        .collect();
    let volumes = volumes(&settings.block_device_mapping.0, &image);
    let flavor = lookup::flavor(api, &image).await?;
    let (key, group) = (key_pair(api, state).await?, server_group(api, state).await?);
    state.set("openstack_pair", &*key);
    let fields = json!({
        "name": name(api),
        "imageRef": volumes.is_none().then_some(&image["id"]),
        "block_device_mapping_v2": volumes,
        "flavorRef": flavor["id"],
        "networks": ports,
        "key_name": key,
        "user_data": user_data(api)?,
        "availability_zone": settings.availability_zone,
        "config_drive": settings.config_drive,
        "metadata": metadata,
        "tags": mark::tags(identity),
        "os:scheduler_hints": group.map(|id| json!({"group": id})),
    });
    Ok(text(&SERVER.create(api, state, without_nulls(fields)).await?["id"]).into())
}

fn without_nulls(mut fields: Value) -> Value {
    if let Some(fields) = fields.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    fields
}

fn name(api: &Api<'_>) -> String {
    let identity = &api.cx.identity;
    if let Some(name) = &api.settings.server_name {
        return name.0.clone();
    }
    let prefix = api
        .settings
        .server_name_prefix
        .as_ref()
        .map_or(&identity.instance, |it| &it.0);
    let suffix = blake3::hash(mark::of(identity).as_bytes()).to_hex();
    format!("{prefix:.0$}-{suffix:.8}", LONGEST_NAME - 9)
}

pub fn user_data(api: &Api<'_>) -> Result<Option<String>> {
    let bytes = match (&api.settings.user_data, &api.settings.cloud_config) {
        (Some(file), _) => {
            let bytes = std::fs::read(api.cx.root.join(file))
                .map_err(|error| Error::missing("/user_data", format!("{file}: {error}")))?;
            clean_user_data(file.as_ref(), bytes)?
        }
        (_, Some(config)) => format!("#cloud-config\n{:#}\n", json!(config)).into(),
        _ => return Ok(None),
    };
    Ok(Some(BASE64_STANDARD.encode(bytes)))
}

/// Nova creates the volumes, and removes them with the server.
fn volumes(volumes: &[Volume], image: &Value) -> Option<Value> {
    let mappings = volumes.iter().enumerate().map(|(index, volume)| {
        let (source, id) = match (&volume.volume_id, &volume.snapshot_id) {
            (Some(id), _) => ("volume", json!(id)),
            (_, Some(id)) => ("snapshot", json!(id)),
            _ if index == 0 => ("image", image["id"].clone()),
            _ => ("blank", Value::Null),
        };
        // Nova refuses a volume from an image without a size.
        let size = match &volume.volume_size {
            None if source == "image" => json!(lookup::disk_size(image)),
            size => json!(size),
        };
        without_nulls(json!({
            "source_type": source,
            "uuid": id,
            "destination_type": "volume",
            "boot_index": if index == 0 { 0 } else { -1 },
            "volume_size": size,
            "volume_type": volume.volume_type,
            "device_name": volume.device_name,
            "delete_on_termination": volume.delete_on_termination.unwrap_or(source != "volume"),
        }))
    });
    (!volumes.is_empty()).then(|| mappings.collect())
}

/// The name of the user's key pair, or of the temporary one.
async fn key_pair(api: &Api<'_>, state: &mut State) -> Result<String> {
    if let Some(name) = &api.settings.key_name {
        if let (None, Some(file)) = (
            api.cx.transport_setting("ssh_key"),
            &api.settings.private_key_path,
        ) {
            state.set("ssh_key", &**file);
        }
        return Ok(name.0.clone());
    }
    let mark = mark::of(&KEY_PAIR.owner(api));
    let name = key::name_for(api.cx, &mark);
    state.set("ssh_key", key::file(api.cx, &name)?.display().to_string());
    let importing = async {
        let pair = KeyPair::prepare(api.cx, &mark, KeyType::Ed25519).await?;
        if !pair.fresh
            && KEY_PAIR
                .of_instance(api)
                .await?
                .iter()
                .any(|it| it.id() == name)
        {
            return Ok(Value::Null);
        }
        KEY_PAIR
            .create(api, state, json!({"name": name, "public_key": pair.public}))
            .await
    };
    api.shared(&format!("key pair {name}"), None, importing)
        .await?;
    Ok(name)
}

async fn server_group(api: &Api<'_>, state: &mut State) -> Result<Option<Value>> {
    let Some(policy) = api.settings.server_group_policy else {
        return Ok(None);
    };
    let name = mark::of(&SERVER_GROUP.owner(api));
    let fields = json!({"name": name, "policy": policy});
    let finding = SERVER_GROUP.find_or_create(api, state, "policy", fields);
    let id = api
        .shared(&format!("{} {name}", json!(policy)), None, finding)
        .await?["id"]
        .clone();
    state.set("openstack_server_group", id.clone());
    Ok(Some(id))
}

async fn reach(api: &Api<'_>, id: &str, state: &mut State) -> Result<()> {
    let cx = api.cx;
    let path = format!("/servers/{id}/os-server-password");
    let ask = || async { Ok(text(&api.get(NOVA, &path).await?["password"]).to_owned()) };
    password::note(cx, state, Duration::from_secs(5), ask).await?;
    tokio::time::sleep(api.settings.server_wait.0).await;
    if api.settings.no_ssh_tcp_check || cx.transport.is_none() {
        return Ok(());
    }
    cx.connect(state).await.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_new_volumes_are_removed_with_the_server() {
        let existing = Volume {
            volume_id: Some("mine".into()),
            ..Volume::default()
        };
        let mapped = volumes(&[Volume::default(), existing], &json!({"id": "debian"})).unwrap();
        let brief = |it: &Value| json!([it["uuid"], it["boot_index"], it["delete_on_termination"]]);
        assert_eq!(
            items(&mapped).iter().map(brief).collect::<Value>(),
            json!([["debian", 0, true], ["mine", -1, false]])
        );
    }
}
