//! The suite that every driver runs, against a real cloud.
#![cfg(target_os = "linux")]

use banquet_sdk_testing::Subject;
use banquet_test_kit::needs;
use serde_json::json;

#[needs("openstack")]
#[tokio::test(flavor = "multi_thread")]
async fn the_driver_holds_to_the_contract() {
    let cloud = banquet_chaos::OpenStack::shared().unwrap();
    let settings = json!({
        "openstack_auth_url": cloud.url, "openstack_username": "demo", "openstack_tenant": "demo",
        "openstack_api_key": "secret-of-demo", "image_ref": "debian-12", "consistency_wait": 8,
        "security_group_cidr_ip": "10.0.0.0/8",
    });
    let subject = Subject::new(
        banquet_openstack::OpenStack::default(),
        banquet_ssh::Ssh::default(),
    );
    banquet_sdk_testing::driver(&subject.driver_settings(settings)).await;
}
