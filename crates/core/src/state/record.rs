//! `.kitchen/clusters/<cluster>.yml`: how far a cluster has come.

use std::path::{Path, PathBuf};

use banquet_system::files::if_exists;
use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize};

use super::fault::{Impact, Site, StoredFault};
use super::file::yaml;
use super::{Error, Format, append, read_if_there, remove_if_there, write_atomically};

/// Each fault rewrites the record twice, so it holds at most this many steps itself.
const MAX_REWRITTEN_STEPS: usize = 100;
/// Begins the line that stands for the first steps of the archive. Their number follows.
const ARCHIVE_MARK: &str = "\n# steps in archived.steps: ";

/// What is remembered of a cluster between commands.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterRecord {
    /// Id of the last run.
    pub run: String,
    /// Whether every living member has heard of all others.
    pub gossiped: bool,
    /// The seed of the last random choice of members, which `--resume` uses again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<u32>,
    /// What is broken, noted before it is broken, until it is mended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub broken: Vec<Broken>,
    /// The steps of the last `test` that have ended, in the order of their ends. They are the end of
    /// the file, a line each.
    #[serde(skip_serializing, deserialize_with = "none_or_all")]
    pub steps: Vec<Ended>,
}

/// A list without items is written as nothing.
fn none_or_all<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Ended>, D::Error> {
    Option::<Vec<Ended>>::deserialize(from).map(Option::unwrap_or_default)
}

/// Something that a run broke and has not mended yet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Broken {
    /// Unique in the record.
    pub id: u64,
    /// The step, as written.
    pub step: String,
    #[serde(alias = "what", deserialize_with = "super::migrate::read_fault")]
    pub fault: StoredFault,
    /// The instances, in the groups that are cut from each other; one group for all else.
    pub groups: Vec<Vec<String>>,
    pub since: Timestamp,
}

impl Broken {
    /// The instances that it concerns.
    pub fn instances(&self) -> impl Iterator<Item = &String> {
        self.groups.iter().flatten()
    }

    /// The names of these instances, for people.
    pub fn members(&self) -> String {
        let names: Vec<&str> = self.instances().map(String::as_str).collect();
        names.join(", ")
    }

    /// Since when, for people.
    pub(crate) fn when(&self) -> impl std::fmt::Display {
        self.since.strftime("%Y-%m-%d %H:%M:%S UTC")
    }

    /// Whether it concerns `instance`.
    pub(crate) fn concerns(&self, instance: &str) -> bool {
        self.instances().any(|it| it == instance)
    }

    /// The index of the first group that has `instance`.
    pub(crate) fn group_of(&self, instance: &str) -> Option<usize> {
        let mut groups = self.groups.iter();
        groups.position(|group| group.iter().any(|name| name == instance))
    }

    /// Whether it stays in force when its members are destroyed.
    pub(crate) fn outlives_members(&self) -> bool {
        self.fault.impact == Impact::At(Site::Workstation)
    }

    /// The same after `instance` is destroyed; none where nothing is left of it.
    pub(crate) fn without(mut self, instance: &str) -> Option<Self> {
        if self.outlives_members() {
            return Some(self);
        }
        for group in &mut self.groups {
            group.retain(|it| it != instance);
        }
        let filled = self.groups.iter().filter(|group| !group.is_empty()).count();
        let needed = self.groups.len().clamp(1, 2);
        (filled >= needed).then_some(self)
    }
}

/// A numbered step that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ended {
    /// Counts from 1.
    pub number: usize,
    /// Its text or name.
    pub title: String,
    /// Whether the run went on.
    pub passed: bool,
    /// Hash of what decided how it ended: its settings, and those of the plugins that it used.
    /// `None` in format 1, whose hash `inputs` cannot be computed any more.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub settings: Option<String>,
    /// Why it failed; none: it passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

impl Ended {
    /// The item of the list, as JSON, which YAML is a superset of.
    fn line(&self, path: &Path) -> Result<String, Error> {
        let json = serde_json::to_string(self).map_err(|error| Error::broken(path, error))?;
        Ok(format!("- {json}\n"))
    }
}

impl ClusterRecord {
    fn path(kitchen: &Path, cluster: &str) -> PathBuf {
        kitchen.join("clusters").join(format!("{cluster}.yml"))
    }

    /// The file with the inputs of the steps that passed, in the directory that goes with the machines.
    pub(crate) fn resume_inputs_path(kitchen: &Path, cluster: &str) -> PathBuf {
        kitchen.join("clusters").join(cluster).join("resume.inputs")
    }

    fn archive_path(kitchen: &Path, cluster: &str) -> PathBuf {
        kitchen
            .join("clusters")
            .join(cluster)
            .join("archived.steps")
    }

    /// Fails if a file of `cluster` has a newer format.
    pub fn check_format(kitchen: &Path, cluster: &str) -> Result<(), Error> {
        Format::CLUSTER.check_file(&Self::path(kitchen, cluster))?;
        Format::RESUME_INPUTS.check_file(&Self::resume_inputs_path(kitchen, cluster))
    }

    /// The clusters that have a record in directory `kitchen` (`.kitchen`), by name.
    pub fn names(kitchen: &Path) -> Vec<String> {
        super::yaml_names(&kitchen.join("clusters")).unwrap_or_default()
    }

    /// The record of `cluster` in directory `kitchen` (`.kitchen`); an empty one where there is none.
    pub fn read(kitchen: &Path, cluster: &str) -> Result<Self, Error> {
        let path = Self::path(kitchen, cluster);
        match read_if_there(&path)?.filter(|text| !text.trim().is_empty()) {
            Some(text) => {
                let checked = Format::CLUSTER.check_text(&text);
                checked.map_err(|newer| newer.in_file(&path))?;
                let text = with_archived_steps(text, &Self::archive_path(kitchen, cluster))?;
                banquet_yaml::generated::from_str(&text)
                    .map_err(|error| Error::broken(&path, error))
            }
            None => Ok(Self::default()),
        }
    }

    /// Puts it in its place.
    pub fn write(&self, kitchen: &Path, cluster: &str) -> Result<(), Error> {
        self.write_after(0, kitchen, cluster)
    }

    /// Like [`Self::write`], at a cost that does not grow with the steps: the older ones move to a file that
    /// only grows. `archived` is their number in the record on disk, and the result is the new number.
    pub(crate) fn write_briefly(
        &self,
        mut archived: usize,
        kitchen: &Path,
        cluster: &str,
    ) -> Result<usize, Error> {
        if self.steps.len() - archived > MAX_REWRITTEN_STEPS {
            let path = Self::archive_path(kitchen, cluster);
            let lines = self.step_lines(archived, &path)?;
            let store = if archived == 0 {
                write_atomically
            } else {
                append
            };
            store(&path, lines.as_bytes())?;
            archived = self.steps.len();
        }
        self.write_after(archived, kitchen, cluster)?;
        Ok(archived)
    }

    fn write_after(&self, archived: usize, kitchen: &Path, cluster: &str) -> Result<(), Error> {
        let path = Self::path(kitchen, cluster);
        let mut text = yaml(self, &path)?;
        let Format { key, version } = Format::CLUSTER;
        text += &format!("{key}: {version}\nsteps:");
        if archived > 0 {
            text += &format!("{ARCHIVE_MARK}{archived}");
        }
        text.extend(["\n", &self.step_lines(archived, &path)?]);
        write_atomically(&path, text.as_bytes())
    }

    fn step_lines(&self, skipped: usize, path: &Path) -> Result<String, Error> {
        self.steps[skipped..]
            .iter()
            .map(|step| step.line(path))
            .collect()
    }

    /// Notes that a step has ended which has not ended before, in a record that is in its place: a
    /// line is added, however many there are.
    pub fn add(&mut self, step: &Ended, kitchen: &Path, cluster: &str) -> Result<(), Error> {
        let path = Self::path(kitchen, cluster);
        append(&path, step.line(&path)?.as_bytes())?;
        self.steps.push(step.clone());
        Ok(())
    }

    /// Removes it, with the directory that the members' plugins shared; gone already is success.
    /// Only what the directory of clusters lists under this very name is removed: the name may come
    /// from a label, and a label may hold a path. Fails if a file has a newer format.
    pub fn remove(kitchen: &Path, cluster: &str) -> Result<(), Error> {
        let (file, clusters) = (format!("{cluster}.yml"), kitchen.join("clusters"));
        for entry in super::listed(&clusters)? {
            let (name, path) = (entry.file_name(), entry.path());
            if name == cluster || name == file.as_str() {
                Self::check_format(kitchen, cluster)?;
            }
            // A link is no directory, and nothing behind it is touched.
            let is_directory = entry.file_type().is_ok_and(|kind| kind.is_dir());
            if name == cluster && is_directory {
                if_exists(std::fs::remove_dir_all(&path))
                    .map_err(|it| Error::unwritable(&path, it))?;
            } else if name == file.as_str() || name == cluster {
                remove_if_there(&path)?;
            }
        }
        Ok(())
    }

    /// The last step that ended.
    pub fn last(&self) -> Option<&Ended> {
        self.steps.last()
    }
}

/// Steps that the archive has lost count as not run.
fn with_archived_steps(text: String, archive: &Path) -> Result<String, Error> {
    let Some((head, rest)) = text.split_once(ARCHIVE_MARK) else {
        return Ok(text);
    };
    let (count, recent) = rest.split_once('\n').unwrap_or_default();
    let archive = read_if_there(archive)?.unwrap_or_default();
    let lines = archive
        .split_inclusive('\n')
        .filter(|line| line.ends_with('\n'));
    let archived: String = lines.take(count.trim().parse().unwrap_or(0)).collect();
    Ok(format!("{head}\n{archived}{recent}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut() -> Broken {
        Broken {
            id: 1,
            step: "partition a | b c".into(),
            fault: StoredFault::new_untagged("reset", serde_json::Value::Null, Impact::Links),
            groups: vec![
                vec!["a-host".into()],
                vec!["b-host".into(), "c-host".into()],
            ],
            since: Timestamp::UNIX_EPOCH,
        }
    }

    #[test]
    fn a_cut_needs_two_sides() {
        let two = cut().without("b-host").unwrap();
        assert_eq!(two.groups, [["a-host"], ["c-host"]]);
        assert_eq!(two.without("a-host"), None);
        let off = Broken {
            fault: StoredFault::off(),
            groups: vec![vec!["a-host".into()]],
            ..cut()
        };
        assert_eq!(off.clone().without("b-host"), Some(off.clone()));
        assert_eq!(off.without("a-host"), None);
    }

    #[test]
    fn a_name_that_is_a_path_removes_nothing() {
        let directory = tempfile::tempdir().unwrap();
        let (kitchen, victim) = (directory.path().join("k"), directory.path().join("victim"));
        std::fs::create_dir_all(kitchen.join("clusters")).unwrap();
        std::fs::create_dir(&victim).unwrap();
        std::fs::write(directory.path().join("victim.yml"), "").unwrap();
        let absolute = victim.display().to_string();
        for name in ["../../victim", absolute.as_str(), "..", ".", ""] {
            ClusterRecord::remove(&kitchen, name).unwrap();
        }
        assert!(victim.is_dir() && directory.path().join("victim.yml").is_file());
        assert!(kitchen.join("clusters").is_dir());
    }

    #[test]
    fn newer_record_is_neither_read_nor_removed() {
        let kitchen = tempfile::tempdir().unwrap();
        let (kitchen, path) = (kitchen.path(), ClusterRecord::path(kitchen.path(), "web"));
        ClusterRecord::default().write(kitchen, "web").unwrap();
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(&path, text.replace("format: 2", "format: 3")).unwrap();
        assert!(
            ClusterRecord::read(kitchen, "web")
                .unwrap_err()
                .is_newer_format()
        );
        assert!(
            ClusterRecord::remove(kitchen, "web")
                .unwrap_err()
                .is_newer_format()
        );
        assert!(path.exists());
    }

    #[test]
    fn what_is_written_is_read() {
        let kitchen = tempfile::tempdir().unwrap();
        let nothing = ClusterRecord::read(kitchen.path(), "web").unwrap();
        assert_eq!(nothing, ClusterRecord::default());
        let record = ClusterRecord {
            run: "r".into(),
            gossiped: true,
            seed: Some(6),
            steps: vec![Ended {
                settings: None,
                number: 2,
                title: "verify web1: all".into(),
                passed: false,
                error: Some("exit code 1\nno".into()),
            }],
            broken: vec![
                cut(),
                Broken {
                    fault: StoredFault {
                        kind: "fill".into(),
                        keys: serde_json::json!({"path": "1.5", "free": u64::MAX, "on": "no", "none": null}),
                        tag: "007".into(),
                        impact: Impact::At(Site::System),
                    },
                    groups: vec![vec!["a-host".into()]],
                    ..cut()
                },
            ],
        };
        let mut record = record;
        record.write(kitchen.path(), "web").unwrap();
        assert_eq!(ClusterRecord::read(kitchen.path(), "web").unwrap(), record);
        let next = Ended {
            settings: None,
            number: 3,
            title: "say \"ja\": {ü} # \u{1}\t\u{2028}".into(),
            passed: true,
            error: None,
        };
        record.add(&next, kitchen.path(), "web").unwrap();
        assert_eq!(record.steps.len(), 2);
        assert_eq!(ClusterRecord::read(kitchen.path(), "web").unwrap(), record);
        record.steps.clear();
        record.write(kitchen.path(), "web").unwrap();
        assert_eq!(ClusterRecord::read(kitchen.path(), "web").unwrap(), record);
        ClusterRecord::remove(kitchen.path(), "web").unwrap();
        assert_eq!(
            ClusterRecord::read(kitchen.path(), "web").unwrap(),
            ClusterRecord::default()
        );
    }
}
