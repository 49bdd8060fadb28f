//! The suite that every driver runs, against a real cloud.
#![cfg(target_os = "linux")]

use std::process::Command;

use banquet_sdk_testing::{Subject, requires};
use serde_json::json;

#[tokio::test(flavor = "multi_thread")]
async fn the_driver_holds_to_the_contract() {
    let image = Command::new("docker")
        .args(["image", "inspect", "banquet/debian-openstack:1"])
        .output();
    let found = image.is_ok_and(|it| it.status.success()).then_some(());
    if !requires(
        "openstack",
        found.ok_or("no image: fixtures/images/build debian-openstack"),
    ) {
        return;
    }
    let cloud = banquet_chaos::OpenStack::shared().unwrap();
    let settings = json!({
        "openstack_auth_url": cloud.url, "openstack_username": "demo", "openstack_tenant": "demo",
        "openstack_api_key": "secret-of-demo", "image_ref": "debian-12", "consistency_wait": 8,
    });
    let subject = Subject::new(
        banquet_openstack::OpenStack::default(),
        banquet_ssh::Ssh::default(),
    );
    banquet_sdk_testing::driver(&subject.driver_settings(settings)).await;
}
