//! Programs and plugins that were written against the Rust API of each release.
//!
//! They compile and pass with that release. Never edit them: if one fails, restore the API.
#![allow(deprecated)]

#[path = "20f5c1f/rust/mod.rs"]
mod release_20f5c1f;
#[path = "d0ead41/rust/mod.rs"]
mod release_d0ead41;
#[path = "e52765d/rust/mod.rs"]
mod release_e52765d;
#[path = "f80f04d/rust/mod.rs"]
mod release_f80f04d;

#[tokio::test]
async fn the_kitchen_reaches_methods_under_their_former_names() {
    use banquet_sdk::{Context, Driver, Identity, LinkFault, Provisioner, Section, State};
    use release_20f5c1f::plugin::{Lab, Touch};

    let cx = Context::for_tests(Identity::for_tests(), "/".into(), Section::default());
    assert!(Touch.reports_changes(&cx).is_ok());
    assert!(Lab.lacks_link(&cx, LinkFault::Delay).is_some());
    let prefix = Lab.network_prefix(&cx, &State::in_memory()).await.unwrap();
    assert_eq!(prefix.unwrap(), ["lab-exec"]);
}
