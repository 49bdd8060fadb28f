//! Keeps `.kitchen` out of the images that Compose builds.
//!
//! The classic builder reads only the `.dockerignore` of the context, and that file is the user's. So a build
//! whose context has `.kitchen` gets a copy of the context without it. The copy has the files with patterns
//! too, and the builder applies them as usual.

use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use banquet_stack::compose::model::{Build, Model};
use banquet_system::files::{if_exists, walk};
use banquet_system::os;

use crate::images::build::ignore::{Ignored, KITCHEN_DIR, own_ignore_file};

/// A larger file gets a hard link. That changes its `ctime`, which git would notice in a source file.
const LARGEST_COPIED: u64 = 1 << 20;

/// The copies of the contexts of one Compose model.
pub struct Contexts {
    kitchen_dir: PathBuf,
    scratch: PathBuf,
    /// By the context, and the file with the patterns of its Dockerfile.
    copies: HashMap<(PathBuf, Option<PathBuf>), PathBuf>,
}

impl Contexts {
    /// The copies are made in the directory `scratch`.
    pub fn new(kitchen_dir: &Path, scratch: &Path) -> Self {
        Self {
            kitchen_dir: os::real_path(kitchen_dir).unwrap_or_else(|_| kitchen_dir.into()),
            scratch: scratch.into(),
            copies: HashMap::new(),
        }
    }

    /// Leads the builds of `members`, and of the services whose images those use, to copies.
    pub fn redirect(&mut self, model: &mut Model, members: &[&str]) -> io::Result<()> {
        let built: Vec<String> = model
            .list_built(members)
            .into_iter()
            .map(String::from)
            .collect();
        for name in built {
            let Some(build) = &mut model.services[&name].build else {
                continue;
            };
            self.redirect_main_context(build)?;
            for context in build.additional_contexts.values_mut() {
                if let Some(copy) = self.copy_if_exposed(Path::new(context), None)? {
                    *context = copy.to_string_lossy().into();
                }
            }
        }
        Ok(())
    }

    pub fn redirect_main_context(&mut self, build: &mut Build) -> io::Result<()> {
        let context = PathBuf::from(&build.context);
        let dockerfile = build.locate_dockerfile();
        let Some(copy) = self.copy_if_exposed(&context, Some(&dockerfile))? else {
            return Ok(());
        };
        build.context = copy.to_string_lossy().into();
        if build.dockerfile_inline.is_some() {
            return Ok(());
        }
        let Ok(real) = os::real_path(&dockerfile) else {
            // Compose says that it is missing, or finds `dockerfile` in its place.
            return Ok(());
        };
        let is_plain = build
            .dockerfile
            .as_ref()
            .is_none_or(|name| !name.contains(".."));
        let path = match dockerfile.strip_prefix(&context) {
            Ok(inside) if is_plain && real.starts_with(os::real_path(&context)?) => {
                // The builder needs these, even if a pattern names them.
                add_file(&dockerfile, &copy.join(inside))?;
                add_file(
                    &own_ignore_file(&dockerfile),
                    &own_ignore_file(&copy.join(inside)),
                )?;
                inside
            }
            _ => &dockerfile,
        };
        build.dockerfile = Some(path.to_string_lossy().into());
        Ok(())
    }

    /// `None` if `context` is not a local directory, or no builder would take `.kitchen` from it.
    fn copy_if_exposed(
        &mut self,
        context: &Path,
        dockerfile: Option<&Path>,
    ) -> io::Result<Option<PathBuf>> {
        if !context.is_absolute() || !context.is_dir() {
            return Ok(None);
        }
        let context = os::real_path(context)?;
        // Only BuildKit knows the patterns of a Dockerfile.
        let rules = [
            Ignored::read(&context, None)?,
            Ignored::read(&context, dockerfile)?,
        ];
        let is_exposed = |kitchen: &Path| {
            let inside = kitchen.strip_prefix(&context);
            kitchen.is_dir()
                && inside.is_ok_and(|path| rules.iter().any(|rule| rule.may_send(path)))
        };
        if !is_exposed(&self.kitchen_dir) && !is_exposed(&context.join(KITCHEN_DIR)) {
            return Ok(None);
        }
        let key = (
            context,
            dockerfile
                .map(own_ignore_file)
                .filter(|file| file.is_file()),
        );
        if !self.copies.contains_key(&key) {
            // BuildKit finds what it has received before by the name of the directory.
            let name = key.0.file_name().unwrap_or("context".as_ref());
            let copy = self.scratch.join(self.copies.len().to_string()).join(name);
            copy_context(&key.0, &copy, &rules)?;
            self.copies.insert(key.clone(), copy);
        }
        Ok(self.copies.get(&key).cloned())
    }
}

fn copy_context(context: &Path, copy: &Path, rules: &[Ignored]) -> io::Result<()> {
    let relative = |path: &Path| path.strip_prefix(context).unwrap_or(path).to_owned();
    let entries = walk(context, |entry| {
        let path = relative(entry.path());
        entry.file_name() != KITCHEN_DIR && rules.iter().any(|rule| rule.may_send(&path))
    });
    fs::create_dir_all(copy)?;
    let mut directories = Vec::new();
    for entry in entries {
        let copied = entry.and_then(|entry| {
            let target = copy.join(relative(entry.path()));
            let kind = entry.file_type();
            if kind.is_dir() {
                fs::create_dir(&target)?;
                directories.push((target, entry.metadata()?.permissions()));
            } else if kind.is_symlink() {
                os::copy_link(entry.path(), &target)?;
            } else if kind.is_file()
                && rules
                    .iter()
                    .any(|rule| !rule.ignores(&relative(entry.path())))
            {
                copy_file(entry.path(), &target)?;
            }
            Ok(())
        });
        match copied {
            // Such as the data of a running database. BuildKit reads only what the Dockerfile names.
            Err(error)
                if matches!(
                    error.kind(),
                    ErrorKind::PermissionDenied | ErrorKind::NotFound
                ) => {}
            other => other?,
        }
    }
    add_file(&context.join(".dockerignore"), &copy.join(".dockerignore"))?;
    for (directory, permissions) in directories.into_iter().rev() {
        // Nothing could be removed from a read-only directory.
        if !permissions.readonly() {
            fs::set_permissions(directory, permissions)?;
        }
    }
    Ok(())
}

/// Copies the file if it exists, and the copy lacks it.
fn add_file(source: &Path, target: &Path) -> io::Result<()> {
    if target.exists() || !source.is_file() {
        return Ok(());
    }
    // It may be a link that leads out of the copy.
    if_exists(fs::remove_file(target))?;
    fs::create_dir_all(target.parent().unwrap_or(target))?;
    fs::copy(source, target).map(drop)
}

fn copy_file(source: &Path, target: &Path) -> io::Result<()> {
    let metadata = source.metadata()?;
    if metadata.len() > LARGEST_COPIED && fs::hard_link(source, target).is_ok() {
        return Ok(());
    }
    let mut original = File::open(source)?;
    let mut file = File::create(target)?;
    io::copy(&mut original, &mut file)?;
    // BuildKit takes a file with a new time for a changed one, and so does `make` in the build.
    file.set_modified(metadata.modified()?)?;
    file.set_permissions(metadata.permissions())
}

#[cfg(test)]
mod tests {
    use banquet_system::private;
    use serde_json::json;

    use super::*;

    /// The files in the copy of a context, or `None` if the build keeps the original.
    fn list_copy(files: &[(&str, &str)]) -> Option<Vec<String>> {
        let root = tempfile::tempdir().unwrap();
        let usual = [
            ("Dockerfile", ""),
            ("src/app", ""),
            (".kitchen/compose.json", ""),
        ];
        for (name, content) in usual.iter().chain(files) {
            private::replace(&root.path().join(name), content.as_bytes()).unwrap();
        }
        let kitchen = root.path().join(".kitchen");
        let build = json!({"context": root.path(), "additional_contexts": {"all": root.path()}});
        let user = json!({"context": "https://example.invalid", "additional_contexts": {"base": "service:base"}});
        let model = json!({"services": {"base": {"build": build}, "app": {"build": user}}});
        let mut model = Model::from_json(model).unwrap();
        let mut contexts = Contexts::new(&kitchen, &kitchen.join("tmp"));
        contexts.redirect(&mut model, &["app"]).unwrap();
        let copy = Path::new(&model.services["base"].build.as_ref().unwrap().context);
        let files = walk(copy, |_| true)
            .flatten()
            .filter(|entry| entry.file_type().is_file());
        let mut names: Vec<String> = files
            .map(|entry| os::slashed(entry.path().strip_prefix(copy).unwrap()))
            .collect();
        names.sort();
        (copy != root.path()).then_some(names)
    }

    #[test]
    fn copy_has_what_a_builder_needs_and_no_kitchen_directory() {
        let files = [
            (".dockerignore", ".*\nDockerfile\nbuild\n"),
            ("Dockerfile.dockerignore", "build\nsrc\n"),
            ("build/big", ""),
            ("part/.kitchen/state.yml", ""),
        ];
        let expected = [
            ".dockerignore",
            "Dockerfile",
            "Dockerfile.dockerignore",
            "src/app",
        ];
        assert_eq!(list_copy(&files).unwrap(), expected);
    }

    #[test]
    fn context_that_ignores_the_directory_is_not_copied() {
        for patterns in [".kitchen", "*\n!src\n"] {
            assert_eq!(list_copy(&[(".dockerignore", patterns)]), None);
        }
        assert!(list_copy(&[(".dockerignore", "*\n!**/*.json\n")]).is_some());
    }
}
