//! A command that prints 200 MB leaves the memory of this process flat. Alone in its file: the
//! peak is the whole process's.
#![cfg(target_os = "linux")]

use banquet_docker::{Docker, DockerTransport};
use banquet_sdk::{Exec, ExitStatus};
use banquet_test_kit::memory::{ByteCount, own_peak_kib};
use banquet_test_kit::{Fixture, Machine, needs};
use serde_json::json;

const BYTES: u64 = 200_000_000;
const MOST_KIB: u64 = 64 * 1024;

#[needs("docker")]
#[tokio::test]
async fn much_output_is_complete_and_memory_stays_flat() {
    let fixture = Fixture::unique("busybox");
    let (driver, transport) = (Docker::default(), DockerTransport::default());
    let cx = fixture.context(None, "web", json!({"image": "banquet/busybox:1"}));
    let mut machine = Machine::new(&driver, cx).with_transport(&transport);
    machine.create().await.unwrap();
    let counted = ByteCount::default();
    let exec = Exec::new(format!("yes a line of some length | head -c {BYTES}"));
    let status = machine.connect().await.exec(&exec, &counted).await.unwrap();
    machine.destroy().await;
    assert_eq!(status, ExitStatus(0));
    let counted = counted.total();
    // The last line may be cut off, and so has no end of its own.
    assert!(counted.abs_diff(BYTES) <= 1, "{counted}");
    let peak = own_peak_kib();
    assert!(peak < MOST_KIB, "{peak} KiB");
}
