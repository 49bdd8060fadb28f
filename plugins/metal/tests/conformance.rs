//! The common suite of all drivers, with real dnsmasq, ipmitool and emulated controllers. Namespaces
//! stand in for the servers, because the suite boots dozens of times.
#![cfg(unix)]

use std::process::Command;

use banquet_metal::Metal;
use banquet_sdk_testing::{self as conformance, Subject};
use banquet_ssh::Ssh;
use banquet_test_kit::needs;
use banquet_test_kit::stand_ins::lab;
use serde_json::json;

#[needs("metal")]
#[tokio::test]
async fn driver_conforms() {
    let Ok(fingerprint) = std::env::var("BMC_FINGERPRINT") else {
        // The driver runs in this process, which must be in the lab's network.
        let mut again = Command::new(lab::fixture().join("lab/run"));
        again
            .args(["--light", "5"])
            .arg(std::env::current_exe().unwrap());
        return assert!(
            again
                .args(["driver_conforms", "--include-ignored", "--nocapture"])
                .status()
                .unwrap()
                .success()
        );
    };
    let leases = tempfile::tempdir().unwrap();
    let subject = Subject::new(Metal::default(), Ssh::default()).driver_settings(json!({
        "hosts": Vec::from_iter((1..=5).map(|number| lab::host(number, &fingerprint))),
        "boot": lab::boot(),
        "lease_directory": leases.path(),
    }));
    conformance::driver(&subject).await;
}
