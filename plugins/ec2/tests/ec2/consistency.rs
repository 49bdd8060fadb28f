//! EC2 does not find at once what it has created. The stand-in also delays every security group and
//! every start, so all other tests cover those.

use banquet_sdk::ErrorKind;
use banquet_test_kit::needs;
use serde_json::json;

use crate::support::{Project, cloud};

#[needs("moto")]
#[tokio::test(flavor = "multi_thread")]
async fn a_launch_waits_for_the_temporary_group_and_key_pair() {
    let cloud = cloud();
    let project = Project::new(cloud);
    let mut web = project.machine(json!({"instance_type": "finds.late"}));
    web.create().await.unwrap();
    assert_eq!(project.machines().await.len(), 1);
    web.destroy().await;
    assert_eq!(project.left(&web).await, [""; 0]);
}

#[needs("moto")]
#[tokio::test(flavor = "multi_thread")]
async fn a_temporary_group_that_never_appears_is_not_blamed_on_the_configuration() {
    let cloud = cloud();
    let project = Project::new(cloud);
    let mut web = project.machine(json!({"instance_type": "finds.nothing", "retryable_tries": 5}));
    let error = web.create().await.unwrap_err();
    assert!(error.message.contains("InvalidGroup.NotFound"), "{error}");
    assert_eq!((error.kind, error.key), (ErrorKind::Machine, None));
    project.machine(json!({})).destroy().await;
    assert_eq!(project.left(&web).await, [""; 0]);
}
