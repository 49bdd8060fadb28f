//! Containers hold to the contract.

use banquet_docker::{Docker, DockerTransport};
use banquet_sdk_testing::{self as conformance, Subject};
use banquet_test_kit::needs;
use serde_json::json;

use crate::support;

fn subject() -> Subject {
    Subject::new(Docker::default(), DockerTransport::default())
        .driver_settings(json!({"image": support::IMAGE}))
        .listen(7000, "exec nc -ll -p 7000 -e cat")
}

#[needs("docker")]
#[tokio::test]
async fn driver_conforms() {
    conformance::driver(&subject()).await;
}

#[needs("docker")]
#[tokio::test]
async fn transport_conforms() {
    conformance::connection(&subject()).await;
}
