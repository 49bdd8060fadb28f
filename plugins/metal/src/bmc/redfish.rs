//! Redfish with basic authentication. It needs no session, of which controllers have few and which a
//! killed run would leave open.

use std::sync::OnceLock;
use std::time::Duration;

use banquet_macros::async_trait;
use banquet_sdk::{Context, Error, ErrorKind, Result};
use banquet_sdk_tools::provider::http::{Bytes, Method, Request, Response, Uri, excerpt};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use tokio::sync::OnceCell;

use super::connector::Connector;
use super::protocol::{Device, PowerState, Protocol, Switch};
use super::refusal;
use crate::host::Bmc;

const SYSTEMS: &str = "/redfish/v1/Systems";
const TARGET: &str = "BootSourceOverrideTarget";
const ENABLED: &str = "BootSourceOverrideEnabled";
const MODE: &str = "BootSourceOverrideMode";
const MOST_REDIRECTS: usize = 3;

pub struct Redfish {
    url: Uri,
    bmc: Bmc,
    connector: Connector,
    /// The limit for one request.
    limit: Duration,
    system_path: OnceCell<String>,
    /// The boot mode before the first change. A repeated attempt may already find another.
    original_mode: OnceLock<Value>,
}

struct Resource {
    path: String,
    json: Value,
    etag: Option<String>,
}

impl Redfish {
    pub fn new(cx: &Context, url: Uri, bmc: &Bmc, limit: Duration) -> Result<Self> {
        Ok(Self {
            connector: Connector::new(cx, url.clone(), bmc, limit)?,
            url,
            bmc: bmc.clone(),
            limit,
            system_path: OnceCell::new(),
            original_mode: OnceLock::new(),
        })
    }

    fn require_success(&self, response: Response<Bytes>) -> Result<Response<Bytes>> {
        if response.status().is_success() {
            Ok(response)
        } else {
            Err(refusal::to_error(&response, &self.bmc.username))
        }
    }

    /// Follows redirects, and returns the last response whatever its status is.
    async fn send(
        &self,
        method: Method,
        path: &str,
        etag: Option<&str>,
        body: Option<&Value>,
    ) -> Result<Response<Bytes>> {
        let credentials = STANDARD.encode(format!("{}:{}", self.bmc.username, self.bmc.password.0));
        let mut path = path.to_owned();
        for _ in 0..=MOST_REDIRECTS {
            let mut head = Request::builder().method(&method).uri(&path);
            head = head.header("Authorization", format!("Basic {credentials}"));
            head = head
                .header("Accept", "application/json")
                .header("OData-Version", "4.0");
            for (name, value) in [
                ("If-Match", etag),
                ("Content-Type", body.map(|_| "application/json")),
            ] {
                head = value
                    .into_iter()
                    .fold(head, |head, value| head.header(name, value));
            }
            let bytes = body.map(Value::to_string).unwrap_or_default().into();
            let response = self
                .connector
                .connect()
                .await?
                .send(head, bytes, self.limit)
                .await?;
            match response.status().as_u16() {
                // Only the path counts, so the password goes to no other server.
                301 | 302 | 307 | 308 => {
                    path = header(&response, "location")
                        .as_deref()
                        .map_or(path, path_of);
                }
                _ => return Ok(response),
            }
        }
        Err(Error::machine(format!(
            "{path} is redirected again and again"
        )))
    }

    async fn get(&self, path: &str) -> Result<Resource> {
        let response = self
            .require_success(self.send(Method::GET, path, None, None).await?)
            .map_err(|it| {
                if is_refusal(&it) {
                    it.while_doing(path)
                } else {
                    it
                }
            })?;
        let json: Value = serde_json::from_slice(response.body()).map_err(|_| {
            Error::machine(format!(
                "{path} is not JSON, so this is probably not Redfish"
            ))
        })?;
        let etag = header(&response, "etag").or_else(|| Some(json["@odata.etag"].as_str()?.into()));
        Ok(Resource {
            path: path.into(),
            json,
            etag,
        })
    }

    async fn system(&self) -> Result<Resource> {
        self.get(
            self.system_path
                .get_or_try_init(|| self.find_system())
                .await?,
        )
        .await
    }

    async fn find_system(&self) -> Result<String> {
        if self.url.path().trim_end_matches('/').contains("/Systems/") {
            return Ok(self.url.path().into());
        }
        let collection = self.get(SYSTEMS).await?.json;
        let members = collection["Members"].as_array().into_iter().flatten();
        match members
            .filter_map(|it| it["@odata.id"].as_str())
            .collect::<Vec<_>>()[..]
        {
            [only] if collection["Members@odata.nextLink"].is_null() => Ok(path_of(only)),
            [] => Err(Error::lost("it lists no system")),
            ref all => Err(
                Error::machine(format!("it has several systems: {}", all.join(", ")))
                    .hint("Add the path of the host's system to `bmc.url`."),
            ),
        }
    }

    /// The resource with pending settings. Some controllers take a boot device only there.
    async fn pending_settings(&self, system: &Resource) -> Result<Option<Resource>> {
        match system.json["@Redfish.Settings"]["SettingsObject"]["@odata.id"].as_str() {
            Some(path) => self.get(&path_of(path)).await.map(Some),
            None => Ok(None),
        }
    }

    /// Controllers disagree on `If-Match`: some need the tag as it came, some its strong form, some none.
    async fn patch_boot(&self, resource: &Resource, boot: &Value) -> Result<()> {
        let (body, etag) = (json!({"Boot": boot}), resource.etag.as_deref());
        let mut tags = vec![etag, etag.map(|it| it.trim_start_matches("W/")), None];
        tags.dedup();
        for tag in tags {
            let response = self
                .send(Method::PATCH, &resource.path, tag, Some(&body))
                .await?;
            if ![412, 428].contains(&response.status().as_u16()) {
                return self.require_success(response).map(drop);
            }
        }
        Err(Error::lost("it refuses the tag of its own resource"))
    }

    /// Tries the forms of the request that vendors need, the most common one first.
    async fn override_boot(&self, resource: &Resource, target: &str, mode: &Value) -> Result<()> {
        let boot = &resource.json["Boot"];
        let mut result = self
            .patch_boot(resource, &json!({TARGET: target, ENABLED: "Once"}))
            .await;
        // Some refuse a flag that has the value already.
        let without_flag = (boot[ENABLED] == "Once").then(|| json!({TARGET: target}));
        // AMI and ASRock Rack need the mode, which iLO can refuse.
        let mode = mode
            .as_str()
            .or(boot[MODE].as_str())
            .or(self.bmc.uefi.then_some("UEFI"));
        let with_mode = mode.map(|mode| json!({TARGET: target, ENABLED: "Once", MODE: mode}));
        for body in without_flag.iter().chain(&with_mode) {
            let Some(earlier) = result.as_ref().err().filter(|it| is_refusal(it)) else {
                break;
            };
            result = self.patch_boot(resource, body).await.map_err(|mut error| {
                if is_refusal(&error) && error.message != earlier.message {
                    error.message = format!(
                        "{}; to another form of the request {}",
                        earlier.message, error.message
                    );
                }
                error
            });
        }
        result
    }

    /// The values of `ResetType`, which are in the action or in a resource of their own. Null if unknown.
    async fn reset_types(&self, action: &Value) -> Result<Value> {
        let inline = &action["ResetType@Redfish.AllowableValues"];
        let (Value::Null, Some(path)) = (inline, action["@Redfish.ActionInfo"].as_str()) else {
            return Ok(inline.clone());
        };
        // The usual value is worth a try if that resource is broken or needs more privileges.
        let response = self.send(Method::GET, &path_of(path), None, None).await?;
        let info: Value = serde_json::from_slice(response.body()).unwrap_or_default();
        let mut parameters = info["Parameters"].as_array().into_iter().flatten();
        let reset_type = parameters.find(|it| it["Name"] == "ResetType");
        Ok(reset_type.map_or(Value::Null, |it| it["AllowableValues"].clone()))
    }
}

#[async_trait]
impl Protocol for Redfish {
    async fn power_state(&self) -> Result<PowerState> {
        match self.system().await?.json["PowerState"].as_str() {
            Some("On") => Ok(PowerState::On),
            Some("Off") => Ok(PowerState::Off),
            Some(_) => Ok(PowerState::Changing),
            None => Err(Error::lost("it reports no power state")),
        }
    }

    async fn switch(&self, switch: Switch) -> Result<()> {
        let system = self.system().await?;
        let action = &system.json["Actions"]["#ComputerSystem.Reset"];
        let usual = || {
            format!(
                "{}/Actions/ComputerSystem.Reset",
                system.path.trim_end_matches('/')
            )
        };
        let path = action["target"].as_str().map_or_else(usual, path_of);
        // The names that begin with `Power` are not in the schema, but in one of DMTF's mockups.
        let choices: &[&str] = match switch {
            Switch::On => &["On", "ForceOn", "PowerOn"],
            Switch::Cut => &["ForceOff", "PowerOffNonGraceful"],
            Switch::ShutDown => &["GracefulShutdown", "PushPowerButton", "PowerOffGraceful"],
        };
        let allowed = self.reset_types(action).await?;
        let kind = choices.iter().find(|it| {
            allowed
                .as_array()
                .is_some_and(|all| all.contains(&json!(it)))
        });
        let body = json!({"ResetType": kind.unwrap_or(&choices[0])});
        self.require_success(self.send(Method::POST, &path, None, Some(&body)).await?)
            .map(drop)
    }

    async fn boot_device(&self) -> Result<Option<Device>> {
        let system = self.system().await?;
        let pending = self.pending_settings(&system).await?;
        Ok(pending
            .and_then(|it| device_of(&it))
            .or_else(|| device_of(&system)))
    }

    async fn set_boot_device(&self, device: Device) -> Result<()> {
        let target = if device == Device::Network {
            "Pxe"
        } else {
            "Hdd"
        };
        let system = self.system().await?;
        let mode = self
            .original_mode
            .get_or_init(|| system.json["Boot"][MODE].clone());
        let result = self.override_boot(&system, target, mode).await;
        if result.as_ref().is_err_and(is_refusal)
            && let Some(pending) = self.pending_settings(&system).await?
        {
            return self.override_boot(&pending, target, mode).await;
        }
        result.map_err(|error| advise_on_boot(error, &system.json["Boot"], target))?;
        // Some fall back from UEFI to BIOS with every change of the device.
        let changed = self.system().await?;
        if mode.is_string() && changed.json["Boot"][MODE] != *mode {
            self.patch_boot(
                &changed,
                &json!({TARGET: target, ENABLED: "Once", MODE: mode}),
            )
            .await?;
        }
        Ok(())
    }
}

/// `Continuous` counts too: some controllers report it after `Once` was set.
fn device_of(resource: &Resource) -> Option<Device> {
    let boot = &resource.json["Boot"];
    match boot[TARGET]
        .as_str()
        .filter(|_| boot[ENABLED] != "Disabled")?
    {
        "Pxe" => Some(Device::Network),
        "Hdd" => Some(Device::Disk),
        _ => None,
    }
}

/// Whether the controller rejects this request for good, and might accept a different one.
fn is_refusal(error: &Error) -> bool {
    error.kind == ErrorKind::Machine && !error.lost
}

fn advise_on_boot(error: Error, boot: &Value, target: &str) -> Error {
    let allowed = &boot["BootSourceOverrideTarget@Redfish.AllowableValues"];
    if !is_refusal(&error) {
        error
    } else if boot.is_null() {
        error.hint("This system has no boot override. Check the path in `bmc.url`.")
    } else if allowed
        .as_array()
        .is_some_and(|all| !all.contains(&json!(target)))
    {
        let allowed = excerpt(allowed.to_string().as_bytes());
        error.hint(format!(
            "This system cannot boot from {target}, only from {allowed}."
        ))
    } else if boot[MODE].is_null() {
        error.hint(
            "The controller reports no boot mode. If it needs one, `bmc.uefi: true` sends UEFI.",
        )
    } else {
        error
    }
}

fn header(response: &Response<Bytes>, name: &str) -> Option<String> {
    Some(response.headers().get(name)?.to_str().ok()?.into())
}

fn path_of(reference: &str) -> String {
    reference
        .parse::<Uri>()
        .map_or(reference.into(), |it| it.path().into())
}
