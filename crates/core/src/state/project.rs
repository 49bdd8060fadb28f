//! Which project this is, and names that nobody else has.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_erb::Environment;
use banquet_system::os;

use super::{ClusterRecord, Error, Format};

/// A project: one directory with a configuration.
#[derive(Clone, Debug)]
pub struct Project {
    /// Absolute path of the directory (`kitchen_root`).
    pub root: PathBuf,
    /// Absolute path of the directory with the tests (`test_base_path`).
    pub test_dir: PathBuf,
    /// Absolute path of the configuration that `KITCHEN_YAML` chooses in place of `kitchen.yml`.
    pub file: Option<PathBuf>,
    /// Stable name: [`project_id`] of the directory.
    pub id: String,
}

impl Project {
    /// The project in the absolute path `root`, with its tests in `test_dir`, relative to it (by
    /// default `test/integration`).
    pub fn new(root: &Path, test_dir: Option<&Path>, environment: &Environment) -> Self {
        Self {
            root: root.into(),
            test_dir: root.join(test_dir.unwrap_or(Path::new("test/integration"))),
            id: project_id(root, environment),
            file: None,
        }
    }

    /// Whether a state that was noted with the configuration `file` belongs to another one than this,
    /// which is still there.
    pub(crate) fn is_anothers(&self, file: Option<&Path>) -> bool {
        let usual = || ["kitchen.yml", ".kitchen.yml"].map(|name| self.root.join(name));
        let is_there = match file {
            Some(file) => file.is_file(),
            None => usual().iter().any(|it| it.is_file()),
        };
        file != self.file.as_deref() && is_there
    }

    /// Absolute path of `.kitchen`.
    pub fn kitchen(&self) -> PathBuf {
        self.root.join(".kitchen")
    }

    /// Keeps its name for when the workstation's changes. That it cannot stops nobody.
    pub(crate) fn keep(&self) {
        // An earlier release or Test Kitchen may have made the directory.
        banquet_system::private::hide_from_git(&self.kitchen());
        let Ok(root) = self.root.canonicalize() else {
            return;
        };
        let id = Kept::read(&root).filter(|it| it.directory == root);
        let text = format!(
            "{}\n{}\n{}\n",
            id.as_ref().map_or(&self.id, |it| &it.id),
            root.display(),
            mark(&root)
        );
        let path = self.kitchen().join(KEPT);
        let is_current = std::fs::read_to_string(&path).ok().as_ref() == Some(&text);
        if !is_current && self.check_format().is_ok() {
            let _ = super::write_atomically(&path, text.as_bytes());
        }
    }

    /// Fails if the file with the project's name has a newer format.
    pub fn check_format(&self) -> Result<(), Error> {
        Format::PROJECT.check_file(&self.kitchen().join(KEPT))
    }

    /// The instances whose states have a newer format, each with its refusal.
    pub(crate) fn newer_states(&self) -> BTreeMap<String, Error> {
        let files = self.state_files().unwrap_or_default().into_iter();
        let errors = files.filter_map(|(name, file)| Some((name, file.read().err()?)));
        errors.filter(|(_, it)| it.is_newer_format()).collect()
    }

    /// The clusters whose records have a newer format, each with its refusal.
    pub(crate) fn newer_clusters(&self) -> BTreeMap<String, Error> {
        let kitchen = self.kitchen();
        let refusal = |name: String| {
            let error = ClusterRecord::check_format(&kitchen, &name).err()?;
            Some((name, error))
        };
        let names = ClusterRecord::names(&kitchen).into_iter();
        names.filter_map(refusal).collect()
    }

    /// The directory of which `.kitchen` is a copy, if that is still there: the machines in the states
    /// are its own.
    pub(crate) fn copied_from(&self) -> Option<PathBuf> {
        let root = self.root.canonicalize().ok()?;
        let kept = Kept::read(&root)?;
        let original = Kept::read(&kept.directory)?;
        // One that was renamed is no copy of what has taken its place.
        let copied = kept.directory != root && kept.mark != mark(&root);
        (copied && original.id == kept.id && kept.id != self.id).then_some(kept.directory)
    }

    /// Takes the states of [`Project::copied_from`] out of sight: they go to `.kitchen/copied`. Those
    /// of a newer format stay, because no command uses them.
    pub(crate) fn disown(&self) -> std::io::Result<()> {
        let aside = self.kitchen().join("copied");
        std::fs::create_dir_all(&aside)?;
        let newer = self.newer_states();
        for (name, state) in self.state_files().unwrap_or_default() {
            if !newer.contains_key(&name) {
                std::fs::rename(state.path(), aside.join(format!("{name}.yml")))?;
            }
        }
        for cluster in ClusterRecord::names(&self.kitchen()) {
            let _ = ClusterRecord::remove(&self.kitchen(), &cluster);
        }
        // Plugins name machines and processes in their own directories too.
        for entry in std::fs::read_dir(self.kitchen())?.flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let is_of_plugins =
                ["work", "tmp", "reuse"].contains(&&*name) || name.starts_with("kitchen-");
            if is_of_plugins && entry.file_type()?.is_dir() {
                std::fs::rename(entry.path(), aside.join(format!("{name}-{}", unique_id())))?;
            }
        }
        std::fs::remove_file(self.kitchen().join(KEPT))
    }

    /// The state file of an instance.
    pub fn state_file(&self, instance: &str) -> super::StateFile {
        super::StateFile::new(&self.kitchen(), instance)
    }

    /// Every state file, by the name of its instance; the configuration need not know of it.
    pub fn state_files(&self) -> Result<BTreeMap<String, super::StateFile>, Error> {
        let names = super::yaml_names(&self.kitchen())?.into_iter();
        let files = names.map(|name| (name.clone(), self.state_file(&name)));
        Ok(files.collect())
    }

    /// The log file of an instance.
    pub(crate) fn log_file(&self, instance: &str) -> PathBuf {
        self.kitchen().join("logs").join(format!("{instance}.log"))
    }
}

/// Stable name of the project in directory `root`: the same whatever way leads there, and another
/// one on every workstation, since build servers work in directories of the same name and share
/// engines and accounts. It stays when the workstation is renamed. `KITCHEN_PROJECT` gives
/// workstations that follow each other one name.
pub fn project_id(root: &Path, environment: &Environment) -> String {
    let name = environment.variable("KITCHEN_PROJECT");
    if let Some(name) = name.filter(|name| !name.is_empty()) {
        return named(&[name.as_bytes()]);
    }
    let root = root.canonicalize().unwrap_or_else(|_| root.into());
    let kept = Kept::read(&root).filter(|it| it.directory == root);
    kept.map(|it| it.id).unwrap_or_else(|| {
        let [host, id] = workstation();
        let root = root.as_os_str().as_encoded_bytes();
        named(&[root, host.as_bytes(), id.as_bytes()])
    })
}

fn named(parts: &[&[u8]]) -> String {
    let hash = blake3::hash(&parts.join(&0));
    hash.to_hex()[..16].to_owned()
}

/// What distinguishes this workstation from others: in a container its host name alone may, on a
/// machine made from an image its id alone.
fn workstation() -> [String; 2] {
    [os::host_name(), os::machine_id()]
}

/// File in `.kitchen` that keeps the project's name, and the directory that it is for.
const KEPT: &str = "project";

/// What the file says.
struct Kept {
    id: String,
    directory: PathBuf,
    mark: String,
}

impl Kept {
    fn read(root: &Path) -> Option<Self> {
        let text = std::fs::read_to_string(root.join(".kitchen").join(KEPT)).ok()?;
        Format::PROJECT.check_text(&text).ok()?;
        let (id, rest) = text.strip_suffix('\n')?.split_once('\n')?;
        // A name of a directory may have line breaks. Release 20f5c1f wrote no mark.
        let (directory, mark) = rest.rsplit_once('\n').unwrap_or((rest, ""));
        Some(Self {
            id: id.into(),
            directory: directory.into(),
            mark: mark.into(),
        })
    }
}

/// What `.kitchen` in `root` keeps when it is moved on its file system, and no copy has.
fn mark(root: &Path) -> String {
    let found = root.join(".kitchen").canonicalize();
    let Ok(found) = found.and_then(|it| os::file_id(&it)) else {
        return String::new();
    };
    let [host, id] = workstation();
    let inode = format!("{}:{}", found.device, found.number);
    named(&[inode.as_bytes(), host.as_bytes(), id.as_bytes()])
}

/// A name that is unique in the world, in the form of a UUID (version 4), as Test Kitchen's ids.
pub fn unique_id() -> String {
    uuid::Builder::from_random_bytes(rand::random())
        .into_uuid()
        .to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(root: &Path) -> String {
        project_id(root, &Environment::default())
    }

    #[test]
    fn states_are_found_without_a_configuration() {
        let directory = tempfile::tempdir().unwrap();
        let project = Project::new(directory.path(), None, &Environment::default());
        assert!(project.state_files().unwrap().is_empty());
        let state = project.state_file("web-old");
        state.write(&serde_json::Map::new()).unwrap();
        for other in [".web.yml.new", "console_history", "web-old.yml.broken"] {
            std::fs::write(project.kitchen().join(other), "").unwrap();
        }
        let found = project.state_files().unwrap();
        assert_eq!(found.keys().collect::<Vec<_>>(), ["web-old"]);
        assert_eq!(found["web-old"].path(), state.path());
    }

    #[test]
    fn ids_are_uuids_and_differ() {
        let id = unique_id();
        assert_eq!(id.len(), 36);
        assert_eq!(&id[14..15], "4");
        assert!("89ab".contains(&id[19..20]), "{id}");
        assert_ne!(id, unique_id());
    }

    #[cfg(unix)]
    #[test]
    fn a_project_has_one_name_whatever_way_leads_there() {
        let directory = tempfile::tempdir().unwrap();
        let real = directory.path().join("real");
        let link = directory.path().join("link");
        std::fs::create_dir(&real).unwrap();
        std::os::unix::fs::symlink(&real, &link).unwrap();
        assert_eq!(id(&real), id(&link));
        assert_ne!(id(&real), id(directory.path()));
    }

    #[test]
    fn name_kept_by_the_first_release_stays() {
        let directory = tempfile::tempdir().unwrap();
        let root = directory.path().canonicalize().unwrap();
        std::fs::create_dir(root.join(".kitchen")).unwrap();
        let text = format!("old-name\n{}\n", root.display());
        std::fs::write(root.join(".kitchen").join(KEPT), text).unwrap();
        assert_eq!(id(&root), "old-name");
    }

    #[test]
    fn a_kept_name_stays_and_goes_with_no_copy() {
        let directory = tempfile::tempdir().unwrap();
        let [first, copy] = ["first", "copy"].map(|name| directory.path().join(name));
        for root in [&first, &copy] {
            std::fs::create_dir_all(root.join(".kitchen")).unwrap();
        }
        let usual = id(&first);
        Project::new(&first, None, &Environment::default()).keep();
        let file = first.join(".kitchen").join(KEPT);
        let text = std::fs::read_to_string(&file).unwrap();
        assert!(text.starts_with(&usual), "{text}");

        std::fs::write(&file, text.replace(&usual, "made-elsewhere")).unwrap();
        assert_eq!(id(&first), "made-elsewhere");
        std::fs::copy(&file, copy.join(".kitchen").join(KEPT)).unwrap();
        assert_ne!(id(&copy), "made-elsewhere");

        // What a copy knows of machines is the original's.
        let project = |root: &Path| Project::new(root, None, &Environment::default());
        project(&copy)
            .state_file("web")
            .write(&serde_json::Map::new())
            .unwrap();
        assert_eq!(project(&first).copied_from(), None);
        assert_eq!(project(&copy).copied_from(), first.canonicalize().ok());
        project(&copy).disown().unwrap();
        assert!(project(&copy).state_files().unwrap().is_empty());
        assert_eq!(project(&copy).copied_from(), None);
    }

    #[test]
    fn a_project_that_is_renamed_is_no_copy() {
        let directory = tempfile::tempdir().unwrap();
        let [old, new] = ["old", "new"].map(|name| directory.path().join(name));
        std::fs::create_dir_all(old.join(".kitchen")).unwrap();
        let project = |root: &Path| Project::new(root, None, &Environment::default());
        project(&old).keep();
        std::fs::rename(&old, &new).unwrap();
        assert_eq!(project(&new).copied_from(), None);
        std::fs::create_dir_all(old.join(".kitchen")).unwrap();
        project(&old).keep();
        assert_eq!(
            project(&new).copied_from(),
            None,
            "another project took its place"
        );
        assert_ne!(id(&old), id(&new));
    }
}
