//! Containers hold to the contract.

use banquet_docker::{Docker, DockerTransport};
use banquet_sdk_testing::{self as conformance, Subject};
use serde_json::json;

use crate::support;

fn subject() -> Subject {
    Subject::new(Docker::default(), DockerTransport::default())
        .driver_settings(json!({"image": support::IMAGE}))
        .listen(7000, "exec nc -ll -p 7000 -e cat")
}

#[tokio::test]
#[ignore = "needs docker"]
async fn driver_conforms() {
    support::require_docker().await;
    conformance::driver(&subject()).await;
}

#[tokio::test]
#[ignore = "needs docker"]
async fn transport_conforms() {
    support::require_docker().await;
    conformance::connection(&subject()).await;
}
