//! Contexts for the unit tests of this crate.

use banquet_sdk::{Context, Identity, Section};

/// A context of an instance by itself.
pub fn cx(section: Section) -> Context {
    let identity = Identity {
        project: "p1".into(),
        cluster: None,
        instance: "web-linux".into(),
        suite: "web".into(),
        platform: "linux".into(),
        run: "r1".into(),
    };
    Context::for_tests(identity, "/project".into(), section)
}

/// A context of a member of a cluster.
pub fn in_cluster(section: Section) -> Context {
    let mut cx = cx(section);
    cx.identity.cluster = Some("shop-linux".into());
    cx
}
