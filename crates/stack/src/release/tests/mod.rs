#[cfg(unix)]
mod checkouts;
mod sharing;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::rc::Rc;

use banquet_sdk::releases::Release;
use tempfile::TempDir;

use super::*;

struct Project {
    directory: Rc<TempDir>,
    root: PathBuf,
}

impl Project {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let root = banquet_system::os::real_path(directory.path())
            .unwrap()
            .join("shop");
        fs::create_dir(&root).unwrap();
        Self {
            directory: directory.into(),
            root,
        }
    }

    /// A repository whose tag `v1` has these files.
    fn with_commit(files: &[(&str, &str)]) -> Self {
        let project = Self::new();
        project.git("init");
        project.write(files);
        project.commit("v1");
        project
    }

    fn write(&self, files: &[(&str, &str)]) {
        for (name, text) in files {
            let path = self.root.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
    }

    fn commit(&self, tag: &str) {
        self.git("add --all");
        self.git("commit --allow-empty --message=change");
        self.git(&format!("tag {tag}"));
    }

    fn git(&self, line: &str) -> String {
        let output = Command::new("git")
            .args(["-c", "user.name=test", "-c", "user.email=test@example.com"])
            .args([
                "-c",
                "protocol.file.allow=always",
                "-c",
                "commit.gpgsign=false",
            ])
            .args(line.split(' '))
            .current_dir(&self.root)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Another directory beside this one's, for a clone or a linked working tree.
    fn beside(&self, name: &str) -> Self {
        Self {
            directory: self.directory.clone(),
            root: self.root.with_file_name(name),
        }
    }

    fn find(&self, words: &str) -> banquet_sdk::Result<Release> {
        let words: Vec<String> = words.split(' ').map(String::from).collect();
        find_release(&words, &self.root)
    }
}

fn read(release: &Release, name: &str) -> Option<String> {
    fs::read_to_string(release.root.join(name)).ok()
}

#[test]
fn directory_and_variables_need_no_git() {
    let project = Project::new();
    project.write(&[("../old/file", "1")]);
    let release = project.find("../old TAG=1.4=a").unwrap();
    assert_eq!(read(&release, "file").unwrap(), "1");
    assert_eq!(release.variables["TAG"], "1.4=a");
    assert_eq!(
        project.find(".").unwrap(),
        Release::working_tree(&project.root)
    );
    for (words, reason) in [
        ("../gone", "is not a directory"),
        ("../old ../old", "one ref or directory"),
    ] {
        let error = project.find(words).unwrap_err();
        assert!(error.message.contains(reason), "{error}");
    }
}

#[test]
fn paths_above_the_project_are_mapped() {
    let project = Project::new();
    project.write(&[("deploy/file", ""), ("../old/deploy/file", "")]);
    let root = project.root.join("deploy");
    let release = find_release(&["../../old/deploy".into()], &root).unwrap();
    let mapping = Mapping::new(&release, &root);
    let old_app = project.root.with_file_name("old").join("app");
    assert_eq!(mapping.to_working_tree(&old_app), project.root.join("app"));
    assert_eq!(mapping.to_release(&project.root.join("app")), old_app);
    assert_eq!(
        mapping.to_working_tree(Path::new("/etc/ssl")),
        Path::new("/etc/ssl")
    );
}

#[banquet_test_kit::needs("git")]
#[test]
fn export_has_the_commit_and_local_settings_but_no_new_code() {
    let project = Project::with_commit(&[
        ("app", "1"),
        (".gitignore", ".env\n.kitchen\n"),
        (".gitattributes", "app export-ignore\n"),
    ]);
    project.write(&[
        ("app", "2"),
        (".env", "A=1"),
        ("env.py", ""),
        ("compose.override.yml", ""),
    ]);
    let status = project.git("status --porcelain");
    let release = project.find("v1").unwrap();
    assert_eq!(read(&release, "app").unwrap(), "1");
    assert_eq!(read(&release, ".env").unwrap(), "A=1");
    assert!(read(&release, "compose.override.yml").is_some());
    assert!(read(&release, "env.py").is_none());
    assert_eq!(project.git("status --porcelain"), status);

    let reader = CodeReader::new(&project.root, [&release]);
    let current = Release::working_tree(&project.root);
    assert_eq!(
        reader.list_differences(&release, &current),
        ["app", "env.py"]
    );
    remove_export(&release.export.unwrap());
    assert!(list_exports(&project.root).is_empty());
}

#[banquet_test_kit::needs("git")]
#[test]
fn unknown_ref_in_a_shallow_clone_says_so() {
    let origin = Project::with_commit(&[("app", "1")]);
    origin.commit("v2");
    assert!(!origin.find("v0").unwrap_err().message.contains("shallow"));
    let clone = Project::new();
    clone.git(&format!(
        "clone --depth=1 file://{} .",
        origin.root.display()
    ));
    assert!(
        clone
            .find("v1")
            .unwrap_err()
            .message
            .contains("this clone is shallow")
    );
}

#[banquet_test_kit::needs("git")]
#[test]
fn name_of_a_directory_and_a_ref_is_refused() {
    let project = Project::with_commit(&[("v1/app", "1")]);
    assert!(project.find("v1").unwrap_err().message.contains("both"));
    assert!(project.find("v1^0").unwrap().export.is_some());
}

#[banquet_test_kit::needs("git")]
#[test]
fn submodule_is_exported_at_its_commit_or_named_as_missing() {
    let library = Project::with_commit(&[("code", "1")]);
    let project = Project::with_commit(&[(".gitignore", ".kitchen\n")]);
    project.git(&format!("submodule add {} lib", library.root.display()));
    project.commit("v2");
    project.write(&[("lib/code", "2")]);
    let release = project.find("v2").unwrap();
    assert_eq!(read(&release, "lib/code").unwrap(), "1");

    project.git(&format!(
        "update-index --cacheinfo 160000,{},lib",
        "1".repeat(40)
    ));
    project.git("commit --message=unknown");
    let error = project.find("HEAD").unwrap_err();
    assert!(
        error.message.contains("its submodule lib needs the commit"),
        "{error}"
    );
    assert_eq!(list_exports(&project.root).len(), 1);
}
