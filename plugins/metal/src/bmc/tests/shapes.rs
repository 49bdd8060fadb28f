//! Systems with the shapes that occur in DMTF's public mockups, and vendors' refusals. The controller
//! is a stand-in, and the documents are our own.

use super::*;

const RESET: &str = "#ComputerSystem.Reset";

async fn bench_with(habit: Habit, properties: Value) -> Bench {
    let bench = Bench::new(habit, "right", 60).await;
    bench.script.lock().unwrap().properties = properties;
    bench
}

#[tokio::test]
async fn reset_types_are_taken_from_wherever_the_system_lists_them() {
    let usual = ["On", "GracefulShutdown", "On", "ForceOff"];
    let unusual = [
        "PowerOn",
        "PowerOffGraceful",
        "PowerOn",
        "PowerOffNonGraceful",
    ];
    for (actions, expected) in [
        (json!(null), usual),
        (
            json!({RESET: {"target": "/reset", "@Redfish.ActionInfo": "/missing"}}),
            usual,
        ),
        (
            json!({RESET: {"target": "/reset", "@Redfish.ActionInfo": "/info"}}),
            ["ForceOn", "PushPowerButton", "ForceOn", "ForceOff"],
        ),
        (
            json!({RESET: {"target": "/reset", "ResetType@Redfish.AllowableValues": unusual}}),
            unusual,
        ),
    ] {
        let bench = bench_with(Habit::None, json!({"Actions": actions})).await;
        let controller = bench.controller();
        controller.switch_on().await.unwrap();
        controller.shut_down(Duration::from_secs(60)).await.unwrap();
        controller.switch_on().await.unwrap();
        controller.cut_power().await.unwrap();
        assert_eq!(bench.script.lock().unwrap().switches, expected);
    }
}

#[tokio::test]
async fn a_system_that_cannot_boot_from_the_network_gets_advice() {
    for (boot, advice) in [
        (json!(null), "has no boot override"),
        (
            json!({"BootSourceOverrideTarget@Redfish.AllowableValues": ["Hdd"]}),
            "cannot boot from Pxe",
        ),
        (
            json!({"BootSourceOverrideTarget": "None"}),
            "`bmc.uefi: true`",
        ),
    ] {
        let bench = bench_with(Habit::NeedsMode, json!({"Boot": boot})).await;
        let error = bench
            .controller()
            .boot_once_from(Device::Network)
            .await
            .unwrap_err();
        assert!(error.hints[0].contains(advice), "{error:?}");
    }
}

#[tokio::test]
async fn a_system_without_a_power_state_does_not_count_as_off() {
    let bench = bench_with(Habit::None, json!({"PowerState": null})).await;
    let error = bench.controller().protocol.power_state().await.unwrap_err();
    assert_eq!(error.message, "it reports no power state");
}

#[tokio::test]
async fn a_required_boot_mode_is_the_reported_one_or_else_the_configured_one() {
    for (reported, sent) in [(json!("Legacy"), "Legacy"), (json!(null), "UEFI")] {
        let mut bench = Bench::new(Habit::NeedsMode, "right", 60).await;
        bench.host.bmc.uefi = true;
        bench.script.lock().unwrap().boot[MODE] = reported;
        bench
            .controller()
            .boot_once_from(Device::Network)
            .await
            .unwrap();
        assert_eq!(bench.script.lock().unwrap().boot[MODE], sent);
    }
}

#[tokio::test]
async fn not_ready_at_any_request_is_waited_out_and_keeps_the_boot_mode() {
    let check = async |request| {
        let bench = Bench::new(Habit::ResetsMode, "right", 60).await;
        bench.script.lock().unwrap().not_ready_at = Some(request);
        let controller = bench.controller();
        controller.boot_once_from(Device::Network).await.unwrap();
        controller.switch_on().await.unwrap();
        let script = bench.script.lock().unwrap();
        assert!(script.requests > request);
        assert_eq!(
            (script.power, &script.boot[MODE]),
            ("On", &json!("UEFI")),
            "{request}"
        );
    };
    futures::future::join_all((1..=10).map(check)).await;
}

#[tokio::test]
async fn doctor_reports_a_closed_port_that_a_run_waits_out() {
    let mut bench = Bench::new(Habit::None, "right", 60).await;
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    bench.host.bmc.url = format!("http://{}", socket.local_addr().unwrap());
    let (sender, mut notes) = tokio::sync::mpsc::unbounded_channel();
    bench.cx.output = Arc::new(Notes(sender));
    let controller = bench.controller();

    let error = Checkup::default().is_on(&controller).await.unwrap_err();
    assert!(
        error.message.contains("connect to 127.0.0.1") && notes.is_empty(),
        "{error}"
    );

    let script = bench.script.clone();
    tokio::spawn(async move {
        assert!(notes.recv().await.unwrap().ends_with("trying again"));
        serve(socket.listen(8).unwrap(), script).await;
    });
    assert!(!controller.is_on().await.unwrap());
}

struct Notes(tokio::sync::mpsc::UnboundedSender<String>);

#[banquet_sdk::async_trait]
impl banquet_sdk::Output for Notes {
    async fn line(&self, line: banquet_sdk::Line) {
        self.0.send(line.text).unwrap();
    }
}
