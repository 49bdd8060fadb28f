//! The suites that every driver and every transport runs.

use banquet_kubernetes::Kubernetes;
use banquet_sdk_testing::Subject;
use banquet_test_kit::needs;
use serde_json::json;

use crate::support::{BUSYBOX, Project, shared};

fn subject(project: &Project) -> Subject {
    let driver = Kubernetes::default();
    let settings =
        json!({"kubeconfig": project.path("config"), "image": BUSYBOX, "consistency_wait": 1});
    Subject::new(driver.clone(), driver.transport()).driver_settings(settings)
}

#[needs("kubernetes")]
#[tokio::test(flavor = "multi_thread")]
async fn the_driver_holds_to_the_contract() {
    let kubernetes = shared();
    let project = Project::new(kubernetes);
    banquet_sdk_testing::driver(&subject(&project)).await;
}

#[needs("kubernetes")]
#[tokio::test(flavor = "multi_thread")]
async fn the_transport_holds_to_the_contract() {
    let kubernetes = shared();
    let project = Project::new(kubernetes);
    let subject = subject(&project).listen(7777, "nc -ll -p 7777 -e cat");
    banquet_sdk_testing::connection(&subject).await;
}
