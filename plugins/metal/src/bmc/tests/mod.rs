//! The Redfish client against a scripted controller with the habits of different vendors.

mod old_tls;
mod shapes;

use std::convert::Infallible;
use std::sync::Arc;

use banquet_sdk::lenient::{self, Seconds};
use banquet_sdk::{Identity, Section};
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpListener;

use super::*;

const SYSTEM: &str = "/redfish/v1/Systems/System.Embedded.1";
const MODE: &str = "BootSourceOverrideMode";

#[derive(Clone, Copy, Debug, PartialEq)]
enum Habit {
    None,
    Redirects,
    NeedsTag,
    NeedsStrongTag,
    RefusesTags,
    RefusesUnchangedFlag,
    ResetsMode,
    NeedsMode,
    RefusesMode,
    PendingSettings,
    OnlyForceOn,
    /// Every third request gets 503.
    Busy,
    /// It switches, and answers with an error.
    FailsAfterSwitching,
    IgnoresFirstSwitch,
    IgnoresBootDevice,
    IgnoresShutdown,
    AlwaysBusy,
    Silent,
    TwoSystems,
}

struct Script {
    habit: Habit,
    power: &'static str,
    boot: Value,
    pending: Value,
    /// These replace properties of the system.
    properties: Value,
    /// The number of the request that gets iLO's "not ready".
    not_ready_at: Option<usize>,
    requests: usize,
    switches: Vec<String>,
}

impl Script {
    fn answer(&mut self, head: &hyper::http::request::Parts, body: &Value) -> (u16, Value) {
        self.requests += 1;
        let header = |name| head.headers.get(name).and_then(|it| it.to_str().ok());
        let (habit, path) = (self.habit, head.uri.path());
        if header("authorization") != Some("Basic bGFiOnJpZ2h0") {
            return (401, json!({}));
        }
        if habit == Habit::AlwaysBusy || (habit == Habit::Busy && self.requests.is_multiple_of(3)) {
            return (
                503,
                json!({"error": {"@Message.ExtendedInfo": [{"Message": "iDRAC is not ready"}]}}),
            );
        }
        if self.not_ready_at == Some(self.requests) {
            let message = json!({"MessageId": "iLO.2.15.InvalidOperationForSystemState"});
            return (400, json!({"error": {"@Message.ExtendedInfo": [message]}}));
        }
        let usual_reset = format!("{SYSTEM}/Actions/ComputerSystem.Reset");
        if habit == Habit::Redirects && !path.ends_with('/') {
            return (308, json!({}));
        }
        match (head.method.as_str(), path.trim_end_matches('/')) {
            ("GET", "/redfish/v1/Systems") => {
                let count = if habit == Habit::TwoSystems { 2 } else { 1 };
                (
                    200,
                    json!({"Members": vec![json!({"@odata.id": SYSTEM}); count]}),
                )
            }
            ("GET", SYSTEM) => (200, self.system()),
            ("GET", "/pending") => (200, json!({"Boot": self.pending})),
            ("PATCH", "/pending") => {
                self.pending = body["Boot"].clone();
                (204, Value::Null)
            }
            ("PATCH", SYSTEM) => (self.patch(header("if-match"), &body["Boot"]), Value::Null),
            ("GET", "/info") => {
                let types = ["ForceOn", "ForceOff", "PushPowerButton"];
                (
                    200,
                    json!({"Parameters": [{"Name": "ResetType", "AllowableValues": types}]}),
                )
            }
            ("POST", path) if path == "/reset" || path == usual_reset => (
                self.switch(body["ResetType"].as_str().unwrap()),
                Value::Null,
            ),
            _ => (404, json!({})),
        }
    }

    fn system(&self) -> Value {
        let mut reset = json!({"target": "/reset"});
        if self.habit == Habit::OnlyForceOn {
            reset["ResetType@Redfish.AllowableValues"] =
                json!(["ForceOn", "ForceOff", "PushPowerButton"]);
        }
        let mut system = json!({"PowerState": self.power, "Boot": self.boot, "Actions": {"#ComputerSystem.Reset": reset}});
        if self.habit == Habit::PendingSettings {
            system["@Redfish.Settings"] = json!({"SettingsObject": {"@odata.id": "/pending"}});
        }
        for (name, value) in self.properties.as_object().unwrap() {
            system[name] = value.clone();
        }
        system
    }

    fn patch(&mut self, tag: Option<&str>, boot: &Value) -> u16 {
        let flag = "BootSourceOverrideEnabled";
        match self.habit {
            Habit::NeedsTag if tag != Some("W/\"1\"") => return 428,
            Habit::NeedsStrongTag if tag != Some("\"1\"") => return 412,
            Habit::RefusesTags if tag.is_some() => return 412,
            Habit::RefusesUnchangedFlag if boot[flag] == self.boot[flag] => return 400,
            Habit::NeedsMode if boot[MODE].is_null() => return 400,
            Habit::RefusesMode if !boot[MODE].is_null() => return 400,
            Habit::PendingSettings => return 400,
            Habit::IgnoresBootDevice => return 200,
            Habit::ResetsMode => self.boot[MODE] = "Legacy".into(),
            _ => {}
        }
        self.boot
            .as_object_mut()
            .unwrap()
            .extend(boot.as_object().unwrap().clone());
        200
    }

    fn switch(&mut self, kind: &str) -> u16 {
        self.switches.push(kind.into());
        match (self.habit, kind) {
            (Habit::OnlyForceOn, "On" | "GracefulShutdown") => return 400,
            (Habit::IgnoresShutdown, "GracefulShutdown") => {}
            (Habit::IgnoresFirstSwitch, _) if self.switches.len() == 1 => {}
            (_, "On" | "ForceOn" | "PowerOn") => self.power = "On",
            _ => self.power = "Off",
        }
        if self.habit == Habit::FailsAfterSwitching {
            500
        } else {
            204
        }
    }
}

struct Bench {
    script: Arc<Mutex<Script>>,
    host: Host,
    settings: Settings,
    cx: Context,
    refused: RefusedLogins,
}

async fn respond(
    script: Arc<Mutex<Script>>,
    request: Request<Incoming>,
) -> Result<Response<Full<Bytes>>, Infallible> {
    if script.lock().unwrap().habit == Habit::Silent {
        std::future::pending::<()>().await;
    }
    let (head, body) = request.into_parts();
    let body =
        serde_json::from_slice(&body.collect().await.unwrap().to_bytes()).unwrap_or_default();
    let (status, body) = script.lock().unwrap().answer(&head, &body);
    let location = format!("https://elsewhere.invalid{}/", head.uri.path());
    let response = Response::builder()
        .status(status)
        .header("ETag", "W/\"1\"")
        .header("Location", location);
    Ok(response.body(body.to_string().into()).unwrap())
}

async fn serve(listener: TcpListener, script: Arc<Mutex<Script>>) {
    while let Ok((stream, _)) = listener.accept().await {
        let script = script.clone();
        let service = service_fn(move |request| respond(script.clone(), request));
        tokio::spawn(
            hyper::server::conn::http1::Builder::new()
                .serve_connection(TokioIo::new(stream), service),
        );
    }
}

impl Bench {
    async fn new(habit: Habit, password: &str, seconds: u64) -> Self {
        let boot = json!({"BootSourceOverrideEnabled": "Disabled", MODE: "UEFI"});
        let script = Script {
            habit,
            power: "Off",
            boot,
            pending: json!({}),
            properties: json!({}),
            not_ready_at: None,
            requests: 0,
            switches: Vec::new(),
        };
        let (script, listener) = (
            Arc::new(Mutex::new(script)),
            TcpListener::bind("127.0.0.1:0").await.unwrap(),
        );
        let bmc = json!({"url": format!("http://{}", listener.local_addr().unwrap()), "username": "lab", "password": password});
        tokio::spawn(serve(listener, script.clone()));
        Self {
            script,
            host: lenient::from_value(
                json!({"name": "r1", "mac": "", "address": "192.0.2.1", "bmc": bmc}),
            )
            .unwrap(),
            settings: Settings {
                bmc_timeout: Seconds(Duration::from_secs(seconds)),
                ..Settings::default()
            },
            cx: Context::for_tests(Identity::for_tests(), ".".into(), Section::default()),
            refused: RefusedLogins::default(),
        }
    }

    fn controller(&self) -> Controller<'_> {
        Controller::new(&self.cx, &self.settings, &self.host, &self.refused).unwrap()
    }
}

#[banquet_test_kit::needs("time")]
#[tokio::test]
async fn a_host_is_switched_and_keeps_its_boot_mode_with_every_vendor() {
    use Habit::*;
    let habits = [
        None,
        Redirects,
        NeedsTag,
        NeedsStrongTag,
        RefusesTags,
        RefusesUnchangedFlag,
        ResetsMode,
        NeedsMode,
        RefusesMode,
        PendingSettings,
        OnlyForceOn,
        FailsAfterSwitching,
        IgnoresFirstSwitch,
    ];
    let check = async |habit| {
        let bench = Bench::new(habit, "right", 20).await;
        let controller = bench.controller();
        let work = async {
            controller.boot_once_from(Device::Network).await?;
            controller.switch_on().await?;
            assert_eq!(bench.script.lock().unwrap().power, "On", "{habit:?}");
            controller.boot_once_from(Device::Disk).await?;
            controller.shut_down(Duration::from_secs(60)).await
        };
        work.await
            .unwrap_or_else(|error| panic!("{habit:?}: {error}"));
        let script = bench.script.lock().unwrap();
        let boot = if habit == PendingSettings {
            &script.pending
        } else {
            &script.boot
        };
        assert_eq!(boot["BootSourceOverrideTarget"], "Hdd", "{habit:?}");
        assert_eq!(
            (script.power, &script.boot[MODE]),
            ("Off", &json!("UEFI")),
            "{habit:?}"
        );
        assert!(!script.switches.contains(&"ForceOff".into()), "{habit:?}");
    };
    futures::future::join_all(habits.map(check)).await;
}

#[tokio::test]
async fn a_busy_controller_is_asked_again() {
    let bench = Bench::new(Habit::Busy, "right", 20).await;
    for _ in 0..4 {
        assert!(!bench.controller().is_on().await.unwrap());
    }
    assert!(bench.script.lock().unwrap().requests > 8);
}

#[tokio::test]
async fn the_power_is_cut_if_the_system_does_not_shut_down() {
    let bench = Bench::new(Habit::IgnoresShutdown, "right", 20).await;
    bench.controller().switch_on().await.unwrap();
    bench
        .controller()
        .shut_down(Duration::from_secs(2))
        .await
        .unwrap();
    assert_eq!(
        bench.script.lock().unwrap().switches,
        ["On", "GracefulShutdown", "ForceOff"]
    );
}

#[tokio::test]
async fn a_wrong_password_is_sent_only_once() {
    let bench = Bench::new(Habit::None, "wrong", 20).await;
    for _ in 0..2 {
        let error = bench.controller().switch_on().await.unwrap_err();
        assert!(
            error.message.starts_with("host r1") && error.message.contains("refuses the user lab"),
            "{error}"
        );
    }
    assert_eq!(bench.script.lock().unwrap().requests, 1);
}

#[tokio::test]
async fn a_failure_names_the_host_and_the_cause() {
    let check = async |(habit, cause)| {
        let bench = Bench::new(habit, "right", 4).await;
        let error = bench
            .controller()
            .boot_once_from(Device::Network)
            .await
            .unwrap_err();
        assert!(
            error.message.starts_with("host r1") && error.message.contains(cause),
            "{error}"
        );
    };
    let cases = [
        (
            Habit::AlwaysBusy,
            "503 Service Unavailable: iDRAC is not ready",
        ),
        (Habit::Silent, "no complete answer"),
        (Habit::IgnoresBootDevice, "ignores the setting"),
        (Habit::TwoSystems, "several systems"),
    ];
    futures::future::join_all(cases.map(check)).await;
}
