//! Names and labels: how an object says whose it is.
//!
//! A label has at most 63 characters of a few kinds, so labels only serve to find objects. The
//! annotations with the same keys have the whole names, and they decide.

use banquet_sdk::Identity;
use banquet_sdk_tools::provider::cloud::labels::{self, INSTANCE, PROJECT};
use serde_json::{Map, Value, json};

use crate::api::{Object, with_query};

/// Longest name of a host, a namespace or a label's value.
const LONGEST: usize = 63;

/// Name, labels and annotations of an object of `owner`.
pub fn metadata(object: &Object, owner: &Identity) -> Value {
    let whole = labels::of(owner);
    let short = whole
        .iter()
        .map(|(key, name)| (key.clone(), label(name).into()));
    json!({"name": object.name, "labels": Map::from_iter(short), "annotations": whole})
}

/// Whose an object is; none if the kitchen cannot have created it.
pub fn owner(found: &Value) -> Option<Identity> {
    let metadata = &found["metadata"];
    let owner = labels::owner(|key| metadata["annotations"][key].as_str())?;
    // A controller gives its pods the labels of a template, which somebody may have copied from ours.
    let is_copy = metadata["generateName"].is_string();
    (!is_copy && metadata["labels"][PROJECT] == label(&owner.project)).then_some(owner)
}

/// Whether an object belongs to the same instance of the same project as `identity`.
pub fn belongs_to(found: &Value, identity: &Identity) -> bool {
    owner(found)
        .is_some_and(|it| it.project == identity.project && it.instance == identity.instance)
}

/// The list at `path` with only the objects of this instance, or of any project.
pub fn selection(path: &str, identity: Option<&Identity>) -> String {
    let of = |it: &Identity| {
        format!(
            "{PROJECT}={},{INSTANCE}={}",
            label(&it.project),
            label(&it.instance)
        )
    };
    with_query(
        path,
        &[("labelSelector", &identity.map_or(PROJECT.into(), of))],
    )
}

/// The name of a new pod or claim. It is never used twice: after a deletion, an exec can still reach
/// the old container of a name.
pub fn fresh(instance: &str) -> String {
    with_suffix(instance, &format!("{:010x}", rand::random::<u64>() >> 24))
}

/// The name of the namespace that `create_namespace` makes for a cluster or a single instance.
pub fn namespace(identity: &Identity) -> String {
    let group = identity.group();
    with_suffix(
        &format!("kitchen-{group}"),
        &hash(&format!("{} {group}", identity.project)),
    )
}

/// The host name of an instance.
pub fn host(instance: &str) -> String {
    match plain(instance, usize::MAX) {
        name if (1..=LONGEST).contains(&name.len()) => name,
        _ => with_suffix(instance, &hash(instance)),
    }
}

/// `name` as the value of a label, or the name of a directory. Different names give different values.
pub fn label(name: &str) -> String {
    let fits = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    if name.len() <= LONGEST && name.chars().all(fits) && name.trim_matches(['-', '_', '.']) == name
    {
        return name.into();
    }
    with_suffix(name, &hash(name))
}

fn with_suffix(name: &str, suffix: &str) -> String {
    let whole = format!("{}-{suffix}", plain(name, LONGEST - 1 - suffix.len()));
    whole.trim_start_matches('-').into()
}

/// At most `length` small letters, digits and hyphens.
fn plain(name: &str, length: usize) -> String {
    let fit = |c: char| {
        if c.is_ascii_alphanumeric() {
            c.to_ascii_lowercase()
        } else {
            '-'
        }
    };
    let all: String = name.chars().map(fit).take(length).collect();
    all.trim_matches('-').into()
}

fn hash(text: &str) -> String {
    blake3::hash(text.as_bytes()).to_hex()[..12].into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::{Kind, is_name};

    #[test]
    fn any_name_of_an_instance_gives_names_that_kubernetes_takes() {
        for instance in ["db-ubuntu-22.04", "Db_1", "日本", "-", &"x".repeat(240)] {
            let identity = Identity {
                instance: instance.into(),
                ..Identity::for_tests()
            };
            for name in [fresh(instance), host(instance), namespace(&identity)] {
                assert!(is_name(&name), "{name}");
            }
            assert!(label(instance).len() <= LONGEST);
        }
    }

    #[test]
    fn long_names_with_the_same_beginning_stay_apart() {
        let [one, two] = ["1", "2"].map(|end| "x".repeat(70) + end);
        assert_ne!(label(&one), label(&two));
        assert_ne!(host(&one), host(&two));
    }

    #[test]
    fn forged_and_copied_labels_are_nobodys() {
        let ours = Identity::for_tests();
        let pod = json!({"metadata": metadata(&Kind::Pod.named("ci", "db"), &ours)});
        assert_eq!(owner(&pod), Some(ours));
        let (mut forged, mut copied) = (pod.clone(), pod);
        forged["metadata"]["annotations"][INSTANCE] = "../../etc".into();
        copied["metadata"]["generateName"] = "db-".into();
        assert_eq!((owner(&forged), owner(&copied)), (None, None));
    }
}
