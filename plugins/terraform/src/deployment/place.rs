//! Where a deployment keeps its files, and the names that it uses outside of the project.

use std::path::PathBuf;

use banquet_sdk::{Context, Identity, Result};
use banquet_system::files;

/// In a copy of a project, the kitchen sets aside the directories of `.kitchen` with this beginning.
pub(crate) const DIRECTORY: &str = "kitchen-terraform";
const CLUSTERS: &str = "clusters";
const INSTANCES: &str = "instances";
/// With the hash, an id has at most 32 characters, as many clouds demand of names.
const LONGEST_STEM: usize = 23;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Place {
    pub directory: PathBuf,
    /// The name of the cluster or the instance.
    pub name: String,
    /// Whether it creates the machines of a cluster, and not the resources of one instance.
    pub is_shared: bool,
    /// Distinguishes it from the deployments of other projects and workstations.
    hash: String,
}

impl Place {
    fn new(cx: &Context, name: &str, is_shared: bool) -> Self {
        let kind = if is_shared { CLUSTERS } else { INSTANCES };
        let hash = blake3::hash([&cx.identity.project, kind, name].join("/").as_bytes());
        Self {
            directory: cx.kitchen_dir.join(DIRECTORY).join(kind).join(name),
            name: name.into(),
            is_shared,
            hash: hash.to_hex()[..8].into(),
        }
    }

    pub fn of_instance(cx: &Context) -> Self {
        Self::new(cx, &cx.identity.instance, false)
    }

    pub fn of_cluster(cx: &Context) -> Option<Self> {
        Some(Self::new(cx, cx.identity.cluster.as_ref()?, true))
    }

    /// The deployment that the instance belongs to, if it exists.
    pub fn find(cx: &Context) -> Option<Self> {
        let places = [Self::of_instance(cx)]
            .into_iter()
            .chain(Self::of_cluster(cx));
        places.into_iter().find(Self::exists)
    }

    /// All deployments of the project.
    pub fn list(cx: &Context) -> Result<Vec<Self>> {
        let mut places = Vec::new();
        for (kind, is_shared) in [(CLUSTERS, true), (INSTANCES, false)] {
            let entries = files::if_exists(cx.kitchen_dir.join(DIRECTORY).join(kind).read_dir())?;
            for entry in entries.into_iter().flatten() {
                places.push(Self::new(
                    cx,
                    &entry?.file_name().to_string_lossy(),
                    is_shared,
                ));
            }
        }
        places.retain(Self::exists);
        Ok(places)
    }

    pub fn exists(&self) -> bool {
        self.record_file().exists()
    }

    /// The owner of the deployment. That of a shared one has no instance.
    pub fn owner(&self, cx: &Context) -> Identity {
        let mut identity = cx.identity.clone();
        if self.is_shared {
            (identity.instance, identity.suite) = Default::default();
        }
        identity
    }

    pub fn record_file(&self) -> PathBuf {
        self.directory.join("record.json")
    }

    /// It lies outside of the directory, which is removed while others wait for the lock.
    pub fn lock_file(&self) -> PathBuf {
        self.directory
            .with_file_name(format!(".{}.lock", self.name))
    }

    pub fn data_directory(&self) -> PathBuf {
        self.directory.join("data")
    }

    /// A new directory for the files that outlive the deployment.
    pub fn choose_kept_directory(&self, cx: &Context) -> PathBuf {
        let kept = cx.kitchen_dir.join(DIRECTORY).join("kept");
        (1..u32::MAX)
            .map(|number| kept.join(format!("{}-{number}", self.name)))
            .find(|directory| !directory.exists())
            .unwrap_or(kept)
    }

    pub fn private_key(&self) -> PathBuf {
        self.directory.join("key.pem")
    }

    /// The variable `kitchen_id`: lower-case letters, digits and hyphens, beginning with a letter.
    pub fn id(&self) -> String {
        let name = self.name.to_ascii_lowercase();
        let words = name.split(|it: char| !it.is_ascii_alphanumeric());
        let mut stem = Vec::from_iter(words.filter(|it| !it.is_empty())).join("-");
        if !stem.starts_with(|it: char| it.is_ascii_alphabetic()) {
            stem.insert(0, 'k');
        }
        stem.truncate(LONGEST_STEM);
        format!("{}-{}", stem.trim_end_matches('-'), self.hash)
    }

    /// The workspace that kitchen-terraform uses. Any other checkout may have made it.
    pub fn usual_workspace(&self) -> String {
        let name = self
            .name
            .replace(|it: char| !it.is_ascii_alphanumeric() && it != '_', "-");
        format!("kitchen-terraform-{name}")
    }

    /// A workspace whose name proves that this project has made it.
    pub fn own_workspace(&self) -> String {
        format!("{}-{}", self.usual_workspace(), self.hash)
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Section;

    use super::*;

    fn place(project: &str, name: &str) -> Place {
        let mut cx = Context::for_tests(Identity::for_tests(), "/".into(), Section::default());
        cx.identity.project = project.into();
        Place::new(&cx, name, true)
    }

    #[test]
    fn ids_are_short_and_valid_names() {
        let valid = regex::Regex::new("^[a-z](-?[a-z0-9]){8,}$").unwrap();
        for name in [
            "Web_1-debian-12",
            "3 nodes",
            "ü",
            "a-very-long-name-of-an-old-cluster",
        ] {
            let id = place("p", name).id();
            assert!(valid.is_match(&id) && id.len() <= 32, "{id}");
        }
    }

    #[test]
    fn other_projects_and_names_get_other_ids() {
        let long = "a-very-long-name-of-a-cluster";
        assert_ne!(place("p", long).id(), place("q", long).id());
        assert_ne!(place("p", long).id(), place("p", &format!("{long}-2")).id());
        assert_ne!(
            place("p", long).own_workspace(),
            place("q", long).own_workspace()
        );
    }
}
