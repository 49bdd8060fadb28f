//! The files that the commands of two releases share.

use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, SystemTime};

use banquet_test_kit::needs;

use super::*;

/// The times of files come from a coarser clock.
fn let_time_pass() {
    std::thread::sleep(Duration::from_millis(30));
}

struct Run<'a> {
    project: &'a Project,
    old: Project,
    release: Release,
}

impl<'a> Run<'a> {
    fn begin(project: &'a Project, words: &str) -> Self {
        let_time_pass();
        let release = project.find(words).unwrap();
        let_time_pass();
        let mut old = project.beside("old");
        old.root.clone_from(&release.root);
        Self {
            project,
            old,
            release,
        }
    }

    fn share(&self) -> Vec<PathBuf> {
        static STEP: AtomicU32 = AtomicU32::new(0);
        let occasion = Occasion {
            name: STEP.fetch_add(1, Ordering::Relaxed).to_string(),
            run_start: SystemTime::now(),
        };
        let spared = share_files(&self.release, &self.project.root, &occasion).unwrap();
        let_time_pass();
        spared
    }

    fn read_new(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.project.root.join(name)).ok()
    }
}

impl Drop for Run<'_> {
    fn drop(&mut self) {
        crate::release::sharing::finish_project(&self.project.root);
    }
}

fn with_old_directory(files: &[(&str, &str)]) -> Project {
    let project = Project::new();
    project.write(&[("../old/app", "1"), ("app", "2")]);
    project.write(files);
    project
}

#[test]
fn saved_files_go_both_ways_and_their_copies_are_removed() {
    let project = with_old_directory(&[]);
    let run = Run::begin(&project, "../old");
    run.old
        .write(&[("tmp/auth/token", "1"), ("lock", ""), ("kept/id", "1")]);
    project.write(&[("cookies", "1")]);
    assert!(run.share().is_empty());
    assert_eq!(run.read_new("tmp/auth/token").unwrap(), "1");
    assert_eq!(read(&run.release, "cookies").unwrap(), "1");

    project.write(&[("tmp/auth/token", "2")]);
    run.old.write(&[("cookies", "2")]);
    fs::remove_file(run.old.root.join("lock")).unwrap();
    run.share();
    assert_eq!(read(&run.release, "tmp/auth/token").unwrap(), "2");
    assert_eq!(run.read_new("cookies").unwrap(), "2");
    assert_eq!(run.read_new("lock"), None);
    drop(run);
    assert!(project.root.join("tmp/auth/token").exists() && project.root.join("cookies").exists());
    assert!(!project.root.join("kept").exists());
    assert_eq!(
        fs::read_to_string(project.root.join("../old/cookies")).unwrap(),
        "2"
    );

    // A reproducer runs only the old script.
    let run = Run::begin(&project, "../old");
    run.old.write(&[("cookies", "3")]);
    assert!(run.share().is_empty());
    assert_eq!(run.read_new("cookies").unwrap(), "3");
}

#[test]
fn files_of_the_user_are_neither_replaced_nor_removed() {
    let project = with_old_directory(&[(".env", "mine"), ("../old/notes", "mine")]);
    let run = Run::begin(&project, "../old");
    run.old.write(&[(".env", "generated")]);
    project.write(&[("notes", "generated")]);
    assert_eq!(run.share(), [Path::new(".env")]);
    assert!(run.share().is_empty());
    assert_eq!(read(&run.release, "notes").unwrap(), "mine");
    fs::remove_file(run.old.root.join(".env")).unwrap();
    run.share();
    assert_eq!(run.read_new(".env").unwrap(), "mine");

    fs::remove_file(project.root.join(".env")).unwrap();
    project.write(&[(".env", "saved again")]);
    let_time_pass();
    run.old.write(&[(".env", "generated")]);
    assert_eq!(run.share(), [Path::new(".env")]);
    assert_eq!(run.read_new(".env").unwrap(), "saved again");
}

#[test]
fn copy_stays_with_a_machine_and_is_the_users_after_an_edit() {
    let project = with_old_directory(&[(".kitchen/web.yml", "")]);
    let run = Run::begin(&project, "../old");
    run.old.write(&[("token", "1"), ("edited", "1")]);
    run.share();
    drop(run);
    assert!(project.root.join("token").exists());
    project.write(&[("edited", "mine")]);
    fs::remove_file(project.root.join(".kitchen/web.yml")).unwrap();
    drop(Run::begin(&project, "../old"));
    assert!(!project.root.join("token").exists() && project.root.join("edited").exists());
}

#[needs("git")]
#[test]
fn code_stays_in_its_release() {
    let project = Project::with_commit(&[("removed", "1"), ("version", "1")]);
    project.git("rm removed");
    project.write(&[("added", "2")]);
    project.commit("v2");
    let run = Run::begin(&project, "v1");
    let generated = [
        "module.py",
        "script",
        "node_modules/a/data",
        "dist/page.html",
    ];
    for name in generated {
        run.old.write(&[(name, "#!/bin/sh")]);
    }
    run.old
        .write(&[("version", "3"), ("removed", "3"), ("token", "")]);
    project.write(&[("added", "3")]);
    assert!(run.share().is_empty());
    assert_eq!(project.git("status --short"), " M added\n?? token\n");
    assert_eq!(read(&run.release, "added"), None);
    run.old.git("checkout .");
    run.old.git("clean -fd");
    project.write(&[("kitchen.log", "")]);
    run.share();
    assert!(read(&run.release, "kitchen.log").is_some());
    assert_eq!(run.old.git("status --short"), "");
}

#[needs("git")]
#[test]
fn removed_submodule_and_new_clone_stay_in_their_release() {
    let library = Project::with_commit(&[("page.html", "1")]);
    let project = Project::with_commit(&[("app", "1")]);
    project.git(&format!("submodule add {} lib", library.root.display()));
    project.commit("v2");
    project.git("submodule deinit lib");
    project.git("rm lib");
    project.commit("v3");
    let run = Run::begin(&project, "v2");
    assert!(read(&run.release, "lib/page.html").is_some());
    run.old
        .git(&format!("clone {} tool", library.root.display()));
    run.share();
    assert_eq!(project.git("status --short"), "");
}
