//! Redfish with basic authentication. It needs no session, of which controllers have few and which a
//! killed run would leave open.

use std::time::Duration;

use banquet_sdk::{Context, Error, ErrorKind, Result, async_trait};
use banquet_sdk_tools::encoding::hex;
use banquet_sdk_tools::files;
use banquet_sdk_tools::http::{self, Bytes, Link, Method, Request, Response, Tls, Uri};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use tokio::sync::OnceCell;

use super::protocol::{Device, PowerState, Protocol, Switch, wrong_login};
use crate::host::Bmc;

const SYSTEMS: &str = "/redfish/v1/Systems";
const TARGET: &str = "BootSourceOverrideTarget";
const ENABLED: &str = "BootSourceOverrideEnabled";
const MODE: &str = "BootSourceOverrideMode";
const MOST_REDIRECTS: usize = 3;

pub struct Redfish {
    url: Uri,
    bmc: Bmc,
    fingerprint: Option<String>,
    tls: Tls,
    /// The limit for one request.
    limit: Duration,
    system_path: OnceCell<String>,
}

struct Resource {
    path: String,
    json: Value,
    etag: Option<String>,
}

impl Redfish {
    pub fn new(cx: &Context, url: Uri, bmc: &Bmc, limit: Duration) -> Result<Self> {
        let fingerprint = bmc
            .parsed_fingerprint()
            .map_err(|it| Error::config("/hosts", it))?;
        let mut tls = Tls::default();
        // `connect` compares the fingerprint before anything is sent.
        tls.insecure = fingerprint.is_some();
        tls.authorities = bmc.ca_file.as_ref().map(|it| files::locate(it, &cx.root));
        Ok(Self {
            url,
            bmc: bmc.clone(),
            fingerprint,
            tls,
            limit,
            system_path: OnceCell::new(),
        })
    }

    async fn connect(&self) -> Result<Link> {
        let link = match Link::open(&self.url, &self.tls, self.limit).await {
            Err(error) if error.kind == ErrorKind::Config => {
                return Err(self.advise_on_trust(error).await);
            }
            opened => opened.map_err(|error| Error::lost(error.message))?,
        };
        let seen = fingerprint_of(&link);
        if self.fingerprint.is_some() && seen != self.fingerprint {
            let message = format!(
                "its certificate has another fingerprint: {}",
                seen.unwrap_or("none".into())
            );
            return Err(Error::new(ErrorKind::Config, message));
        }
        Ok(link)
    }

    async fn advise_on_trust(&self, error: Error) -> Error {
        let mut any = Tls::default();
        any.insecure = true;
        let link = Link::open(&self.url, &any, self.limit).await.ok();
        let seen = link
            .as_ref()
            .and_then(fingerprint_of)
            .unwrap_or("DIGITS".into());
        error.hint(format!("Set `bmc.ca_file`, or if this is the controller's own certificate, `fingerprint: {seen}`."))
    }

    /// Returns every answer but those about the login and those that ask for patience.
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
            let response = self.connect().await?.send(head, bytes, self.limit).await?;
            match response.status().as_u16() {
                401 | 403 => {
                    return Err(wrong_login(
                        &self.bmc.username,
                        &response.status().to_string(),
                    ));
                }
                409 | 429 | 500 | 502..=504 => return Err(Error::lost(describe(&response))),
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
        let response = succeeded(self.send(Method::GET, path, None, None).await?)
            .map_err(|it| it.while_doing(path))?;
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
            [only] => Ok(path_of(only)),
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
                return succeeded(response).map(drop);
            }
        }
        Err(Error::lost("it refuses the tag of its own resource"))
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
        let choices: &[&str] = match switch {
            Switch::On => &["On", "ForceOn"],
            Switch::Cut => &["ForceOff"],
            Switch::ShutDown => &["GracefulShutdown", "PushPowerButton"],
        };
        let allowed = action["ResetType@Redfish.AllowableValues"].as_array();
        let kind = choices
            .iter()
            .find(|it| allowed.is_some_and(|all| all.contains(&json!(it))));
        let body = json!({"ResetType": kind.unwrap_or(&choices[0])});
        succeeded(self.send(Method::POST, &path, None, Some(&body)).await?).map(drop)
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
        let (system, once) = (
            self.system().await?,
            json!({TARGET: target, ENABLED: "Once"}),
        );
        let is_refused = |result: &Result<()>| {
            result
                .as_ref()
                .is_err_and(|it| it.kind == ErrorKind::Machine && !it.lost)
        };
        let mut result = self.patch_boot(&system, &once).await;
        // Some refuse a flag that has the value already.
        if is_refused(&result) && system.json["Boot"][ENABLED] == "Once" {
            result = self.patch_boot(&system, &json!({TARGET: target})).await;
        }
        if is_refused(&result)
            && let Some(pending) = self.pending_settings(&system).await?
        {
            return self.patch_boot(&pending, &once).await;
        }
        result?;
        // Some fall back from UEFI to BIOS with every change of the device.
        let (mode, changed) = (&system.json["Boot"][MODE], self.system().await?);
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

fn fingerprint_of(link: &Link) -> Option<String> {
    link.certificate.as_ref().map(|it| hex(&Sha256::digest(it)))
}

fn header(response: &Response<Bytes>, name: &str) -> Option<String> {
    Some(response.headers().get(name)?.to_str().ok()?.into())
}

fn path_of(reference: &str) -> String {
    reference
        .parse::<Uri>()
        .map_or(reference.into(), |it| it.path().into())
}

fn succeeded(response: Response<Bytes>) -> Result<Response<Bytes>> {
    if response.status().is_success() {
        Ok(response)
    } else {
        Err(Error::machine(describe(&response)))
    }
}

fn describe(response: &Response<Bytes>) -> String {
    let error =
        serde_json::from_slice::<Value>(response.body()).unwrap_or_default()["error"].clone();
    let message = error["@Message.ExtendedInfo"][0]["Message"]
        .as_str()
        .or(error["message"].as_str());
    let message = http::excerpt(message.map_or(response.body(), str::as_bytes));
    format!("it answers {}: {message}", response.status())
        .trim_end_matches([':', ' '])
        .into()
}
