//! The Compose project as one release has it.

use std::path::Path;

use banquet_sdk::releases::Release;
use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::files::{locate, normalize};
use banquet_system::text;
use serde::{Deserialize, Serialize};

use super::cache::{read_outline, read_outline_of_release};
use super::discovery::{LARGEST_FILE, read_env_file};
use super::outline::Outline;
use super::project::Project;
use crate::release::Mapping;

const NAME_VARIABLE: &str = "COMPOSE_PROJECT_NAME";

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ProjectRelease {
    pub release: Release,
    /// Its paths are relative to the root of the release.
    pub project: Project,
}

impl ProjectRelease {
    /// `current` is the project of the working tree, which is in `root`.
    pub fn new(release: Release, current: &Project, root: &Path) -> Result<Self> {
        let mut project = current.clone();
        project.environment.extend(release.variables.clone());
        if release.root != root {
            project.files = find_files(&release, &project, root)?;
            take_env_files(&mut project, &release, current, root);
            // The name of a release's directory is an accident, and must not rename its volumes.
            if !has_written_name(&project, &release.root) {
                let name = name_after_directory(&current.directory(root));
                project.environment.insert(NAME_VARIABLE.into(), name);
            }
        }
        Ok(Self { release, project })
    }

    /// Its members have the names that they have in the working tree.
    pub fn read_outline(&self, current: &Project, root: &Path) -> Result<Outline> {
        let mut outline = read_outline_of_release(&self.project, &self.release.root, root)?;
        if !self.release.words.is_empty() {
            outline.align_with(&read_outline(current, root)?);
        }
        Ok(outline)
    }
}

/// The files may have had other names then, and an override file may be new.
fn find_files(release: &Release, project: &Project, root: &Path) -> Result<Vec<String>> {
    let mapping = Mapping::new(release, root);
    // An export also has the files beside the repository.
    let top = release.export.as_ref().unwrap_or(&mapping.release_top);
    let is_own = |file: &String| {
        let path = normalize(&locate(file, &release.root));
        // Compose also searches the directories above, where an export has the working tree.
        path.is_file() && (path.starts_with(top) || Path::new(file).is_absolute())
    };
    let mut named = project.files.clone();
    let is_beside = |file: &String| {
        let path = normalize(&locate(file, &release.root));
        path.is_file() && !path.starts_with(&mapping.working_top)
    };
    named.retain(|file| is_own(file) || is_beside(file));
    let mut usual = project.find_files(&release.root);
    usual.retain(is_own);
    let has_first = named.first() == project.files.first();
    let files = if has_first && (usual.is_empty() || !project.is_default(root)) {
        named
    } else {
        usual
    };
    if files.is_empty() {
        let message = format!("the release `{}` has no {}", release.name(), project.name());
        return Err(Error::new(ErrorKind::Config, message));
    }
    Ok(files)
}

/// A file with variables is seldom in git, so a release without it gets that of the working tree.
fn take_env_files(project: &mut Project, release: &Release, current: &Project, root: &Path) {
    for file in &mut project.env_file {
        if !locate(file, &release.root).exists() {
            *file = locate(file, root).to_string_lossy().into();
        }
    }
    if project.list_env_files(&release.root).is_empty() {
        let files = current.list_env_files(root);
        project.env_file = files
            .iter()
            .map(|file| file.to_string_lossy().into())
            .collect();
    }
}

fn has_written_name(project: &Project, root: &Path) -> bool {
    let is_in_env_file = project.list_env_files(root).iter().any(|file| {
        let assignments = read_env_file(file, &|name| project.variable(name));
        assignments.iter().any(|(name, _)| name == NAME_VARIABLE)
    });
    let is_in_file = project.files.iter().any(|file| {
        let content = text::read_lossy(&locate(file, root), LARGEST_FILE).unwrap_or_default();
        content.lines().any(|line| line.starts_with("name:"))
    });
    project.variable(NAME_VARIABLE).is_some() || is_in_env_file || is_in_file
}

/// The name that Compose gives to a project without one.
fn name_after_directory(directory: &Path) -> String {
    let directory = normalize(directory);
    let mut name = directory
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .to_lowercase();
    name.retain(|letter| letter.is_ascii_alphanumeric() || "_-".contains(letter));
    name.trim_start_matches(['_', '-']).into()
}
