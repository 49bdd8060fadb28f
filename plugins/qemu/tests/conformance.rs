//! The common suite of all drivers, with real QEMU and the small guest.
#![cfg(unix)]

use banquet_qemu::Qemu;
use banquet_sdk_testing::{self as conformance, Subject};
use banquet_ssh::Ssh;
use banquet_test_kit::{needs, small_guest};
use serde_json::json;

#[tokio::test]
async fn driver_conforms() {
    if !needs("qemu") {
        return;
    }
    let images = small_guest().unwrap();
    let driver = Qemu::new(env!("CARGO_BIN_EXE_banquet-qemu").into());
    let subject = Subject::new(driver, Ssh::default()).driver_settings(json!({
        "memory": "192M",
        "image": images.join("root.qcow2"),
        "kernel": images.join("vmlinux"),
        "initrd": images.join("initrd"),
        "append": "quiet mitigations=off cryptomgr.notests",
    }));
    conformance::driver(&subject).await;
}
