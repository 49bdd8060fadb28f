//! The tags or metadata by which a resource of a cloud says whose it is.

use std::collections::BTreeMap;

use banquet_sdk::Identity;
use banquet_sdk::names::Claim;

/// The label that every resource has.
pub const PROJECT: &str = "org.banquet.project";
/// The label of the members of a cluster, and of what they share.
pub const CLUSTER: &str = "org.banquet.cluster";
/// The label of what belongs to one instance.
pub const INSTANCE: &str = "org.banquet.instance";
const SUITE: &str = "org.banquet.suite";
const PLATFORM: &str = "org.banquet.platform";
const RUN: &str = "org.banquet.run";

/// The labels of a resource of `owner`. No value is empty, or longer than 240 bytes.
pub fn of(owner: &Identity) -> BTreeMap<String, String> {
    let cluster = owner.cluster.clone().unwrap_or_default();
    let all = [
        (PROJECT, &owner.project),
        (CLUSTER, &cluster),
        (INSTANCE, &owner.instance),
        (SUITE, &owner.suite),
        (PLATFORM, &owner.platform),
        (RUN, &owner.run),
    ];
    let set = all.into_iter().filter(|(_, value)| !value.is_empty());
    set.map(|(key, value)| (key.into(), value.clone()))
        .collect()
}

/// The owner of what `member` shares with its cluster. An instance without a cluster owns all itself.
pub fn shared(member: &Identity) -> Identity {
    let instance = if member.cluster.is_some() {
        ""
    } else {
        &member.instance
    };
    Identity {
        instance: instance.into(),
        suite: String::new(),
        platform: String::new(),
        ..member.clone()
    }
}

/// The owner of a resource, of which `label` returns the labels. None if the kitchen cannot have
/// written them: everybody in the account can set labels.
pub fn owner<'a>(label: impl Fn(&str) -> Option<&'a str>) -> Option<Identity> {
    let text = |key| label(key).unwrap_or_default().to_owned();
    let claim = Claim {
        project: text(PROJECT),
        cluster: Some(text(CLUSTER)),
        instance: text(INSTANCE),
        suite: text(SUITE),
        platform: text(PLATFORM),
        run: text(RUN),
    };
    claim.identity().ok()
}
