//! How a resource says whose it is. Neutron sets tags only in a second request, which a kill can
//! prevent, and key pairs have none. So the owner is also written as one word, the mark:
//! `banquet__PROJECT__CLUSTER__INSTANCE__RUN`.

use banquet_sdk::names::{Claim, LONGEST};
use banquet_sdk::{Error, Identity, Result};
use banquet_sdk_tools::provider::cloud::key;
use banquet_system::encoding;

const LONGEST_TAG: usize = 60;
/// Room for the id of a run.
const RESERVED: usize = 50;

/// The mark of `owner`. It has only the characters that the name of a key pair may have.
pub fn of(owner: &Identity) -> String {
    format!("{}__{}", name(owner), escape(&owner.run))
}

/// The mark without the run: the name of ports and security groups.
pub fn name(owner: &Identity) -> String {
    let cluster = owner.cluster.as_deref().unwrap_or_default();
    ["banquet", &owner.project, cluster, &owner.instance]
        .map(escape)
        .join("__")
}

pub fn check(owner: &Identity) -> Result<()> {
    if name(owner).len() + RESERVED > LONGEST {
        return Err(Error::config(
            "/name",
            "the names of the cluster and the instance are too long for OpenStack",
        )
        .hint("Shorten them to 150 letters and digits together."));
    }
    Ok(())
}

/// The owner that `mark` names; none if the driver cannot have written it.
pub fn owner(mark: &str) -> Option<Identity> {
    let mark = mark.strip_suffix(key::WINDOWS).unwrap_or(mark);
    let parts: Vec<String> = mark.split("__").map(unescape).collect::<Option<_>>()?;
    let [_, project, cluster, instance, run] = parts.try_into().ok()?;
    let claim = Claim {
        project,
        cluster: Some(cluster),
        instance,
        run,
        ..Claim::default()
    };
    claim.identity().ok().filter(|owner| of(owner) == mark)
}

pub fn tags(owner: &Identity) -> Vec<String> {
    let cluster = owner.cluster.as_deref().unwrap_or_default();
    let all = [
        ("project", &*owner.project),
        ("cluster", cluster),
        ("instance", &owner.instance),
        ("run", &owner.run),
    ];
    all.into_iter()
        .filter(|it| !it.1.is_empty())
        .map(|(key, value)| tag(key, value))
        .collect()
}

/// `banquet-KEY=VALUE`, with a hash in place of a value that no tag can hold.
pub fn tag(key: &str, value: &str) -> String {
    let tag = format!("banquet-{key}={value}");
    if tag.len() <= LONGEST_TAG && !tag.contains([',', '/']) {
        return tag;
    }
    format!(
        "banquet-{key}={:.32}",
        blake3::hash(value.as_bytes()).to_hex()
    )
}

fn escape(text: &str) -> String {
    encoding::escape(text, '_', b"-")
}

fn unescape(text: &str) -> Option<String> {
    encoding::unescape(text, '_')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mark_names_its_owner() {
        for (cluster, instance) in [(None, "_a__ü.b_"), (Some("c,d".repeat(20)), "")] {
            let it = Identity {
                cluster,
                instance: instance.into(),
                suite: String::new(),
                platform: String::new(),
                ..Identity::for_tests()
            };
            assert!(
                tags(&it)
                    .iter()
                    .all(|tag| tag.len() <= 60 && !tag.contains(','))
            );
            assert_eq!(owner(&of(&it)), Some(it));
        }
    }

    #[test]
    fn a_similar_word_or_a_path_is_no_mark() {
        for word in [
            "",
            "other__p__c__i__r",
            "banquet__p__c__i",
            "banquet__p__c__i__r__x",
            "banquet__p__c___2e_2e_2fi__r",
            "banquet__p__c___61__r",
        ] {
            assert_eq!(owner(word), None, "{word}");
        }
    }
}
