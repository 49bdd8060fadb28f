//! The checkout of a commit, as the real git sees it.

use std::os::unix::fs::symlink;

use banquet_test_kit::needs;

use super::*;

/// Runs `script` in `directory`, and returns its output.
fn shell(directory: &Path, script: &str) -> String {
    let mut command = Command::new("sh");
    command.args(["-ec", script]).current_dir(directory);
    for role in ["AUTHOR", "COMMITTER"] {
        command.env(format!("GIT_{role}_NAME"), "test");
        command.env(format!("GIT_{role}_EMAIL"), "test@example.com");
    }
    let output = command.output().unwrap();
    assert!(output.status.success(), "{script}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// Lets the next use of the export of `release` be that of another command.
fn end_command(release: &Release) {
    let export = release.export.as_ref().unwrap();
    let usage = usage::lock_used().remove(export).unwrap();
    usage.end(export);
}

fn two_releases() -> Project {
    let project = Project::with_commit(&[("app", "1"), (".gitignore", ".env\n")]);
    project.write(&[("app", "2"), ("feature", "")]);
    project.commit("v2");
    project
}

fn clone_with(origin: &Project, options: &str) -> Project {
    origin.git("config uploadpack.allowFilter true");
    let url = format!("file://{}", origin.root.display());
    origin.git(&format!("clone {options} {url} ../clone"));
    origin.beside("clone")
}

const GIT_STATE: &str =
    "find .git -type f | sort | xargs cksum; git --no-optional-locks status --short";

#[needs("git")]
#[test]
fn git_answers_for_the_release_also_in_a_copy() {
    let project = two_releases();
    project.write(&[(".env", ""), ("compose.override.yml", "")]);
    project.git("remote add origin https://ann:password@example.invalid/shop");
    let release = project.find("v1").unwrap();
    let top = shell(&release.root, "git rev-parse --show-toplevel");
    assert_eq!(Path::new(top.trim()), release.root);
    shell(&release.root, "! grep -r password@ .git");
    let copy = project.beside("copy");
    shell(&release.root, &format!("cp -R . {}", copy.root.display()));
    fs::remove_dir_all(&project.root).unwrap();
    let script =
        "git describe --tags --dirty; git rev-list --count HEAD; git status --short; git fsck";
    assert_eq!(shell(&copy.root, script), "v1\n1\n");
}

#[needs("git")]
#[test]
fn script_for_deployment_stays_at_the_release_and_changes_no_other_repository() {
    let origin = two_releases();
    let project = clone_with(&origin, "--quiet");
    project.write(&[(".env", "A=1"), ("app", "edited")]);
    shell(
        &project.root,
        "mkdir -p .git/hooks; cd .git/hooks
         for hook in post-index-change post-checkout reference-transaction; do
             printf '#!/bin/sh\necho >> \"$0.ran\"' > $hook; chmod +x $hook
         done",
    );
    let describe = || [&origin, &project].map(|each| shell(&each.root, GIT_STATE));
    let before = describe();
    let release = project.find("v1").unwrap();
    let script = format!(
        "git pull -q; git pull -q origin main; git fetch -q --all --tags --prune
         git checkout -q master; git reset -q --hard origin/master; git describe --tags
         echo 3 > app; git stash -q; git clean -qfdx; git commit -q --allow-empty -m more
         git tag v3; git push -q --tags origin HEAD:other; git tag -d v2 >&2; git gc -q --prune=now
         if git push -q {} HEAD:other; then exit 1; fi
         rm -rf .git; if git status; then exit 1; fi",
        origin.root.display()
    );
    assert_eq!(shell(&release.root, &script), "v1\n");
    assert_eq!(describe(), before);
}

#[needs("git")]
#[test]
fn damaged_checkout_is_made_again_and_a_sound_one_is_kept() {
    let project = two_releases();
    let release = project.find("v1").unwrap();
    let identify = || banquet_system::os::file_id(&release.root.join(".git/config")).unwrap();
    let _open = fs::File::open(release.root.join(".git/config")).unwrap();
    let first = identify();
    end_command(&release);
    project.find("v1").unwrap();
    assert_eq!(identify(), first);

    shell(&release.root, "git checkout -q v2");
    assert_eq!(read(&project.find("v1").unwrap(), "app").unwrap(), "1");
    for damage in [
        "git checkout -q v2",
        "echo 3 > app; touch feature",
        "git tag -d v1",
        "rm -rf .git",
        "top=$PWD; cd ..; mv $top moved; ln -s moved $top",
    ] {
        shell(&release.root, damage);
        end_command(&release);
        assert_eq!(project.find("v1").unwrap(), release);
        let script = "git describe --tags; git status --short; ls; cat app";
        assert_eq!(shell(&release.root, script), "v1\napp\n1", "{damage}");
    }
}

#[needs("git")]
#[test]
fn flat_export_is_used_in_place_while_a_machine_exists() {
    let project = two_releases();
    let commit = project.git("rev-parse v1");
    let flat = format!(".kitchen/releases/{}", commit.trim());
    project.write(&[
        (&format!("{flat}/app"), "1"),
        (&format!("{flat}/token"), ""),
        (".kitchen/web.yml", ""),
    ]);
    let release = project.find("v1").unwrap();
    assert_eq!(release.root, project.root.join(&flat));
    assert_eq!(
        shell(&release.root, "git describe --tags; ls token"),
        "v1\ntoken\n"
    );
    let mapping = Mapping::new(&release, &project.root);
    assert_eq!(mapping.working_top, project.root);

    end_command(&release);
    fs::remove_file(project.root.join(".kitchen/web.yml")).unwrap();
    let release = project.find("v1").unwrap();
    assert_eq!(list_exports(&project.root), [release.export.unwrap()]);
    assert!(!project.root.join(flat).exists());
}

#[needs("git")]
#[test]
fn attributes_of_the_release_and_local_filters_apply() {
    let project = Project::new();
    project.git("init");
    // As git-crypt does, it finds its key in the repository.
    let filter = r#"tr $(cat "$(git rev-parse --git-dir)/key")"#;
    shell(
        &project.root,
        &format!("for way in clean smudge; do git config filter.crypt.$way '{filter}'; done"),
    );
    project.git("config filter.crypt.required true");
    project.write(&[
        (".git/key", "ab ba"),
        (".git/info/attributes", "local text eol=crlf\n"),
        (
            ".gitattributes",
            "secret filter=crypt\nbatch text eol=crlf\n",
        ),
        ("secret", "aab"),
        ("batch", "1\n"),
        ("local", "1\n"),
    ]);
    project.commit("v1");
    project.git("rm .gitattributes");
    project.commit("v2");
    let release = project.find("v1").unwrap();
    let script =
        "touch *; git status --short; rm secret; git checkout -q .; cat secret batch local";
    assert_eq!(shell(&release.root, script), "aab1\r\n1\r\n");
    assert!(read(&release, ".git/key").is_none());
}

#[needs("git")]
#[test]
fn every_kind_of_clone_has_a_history() {
    for options in [
        "--depth=1",
        "--filter=blob:none",
        "--filter=tree:0 --depth=1",
    ] {
        let project = clone_with(&two_releases(), options);
        project.git("fetch --depth=1 origin tag v1");
        let release = project.find("v1").unwrap();
        let script = "git describe --tags --dirty; git log --format=%s; git pull -q; git gc -q";
        assert_eq!(shell(&release.root, script), "v1\nchange\n", "{options}");
    }
    let origin = two_releases();
    origin.git("clone --shared . ../shared");
    origin.git("worktree add ../linked");
    let long_ids = origin.beside("long");
    origin.git("init --object-format=sha256 ../long");
    long_ids.write(&[("app", "1")]);
    long_ids.commit("v1");
    for project in [origin.beside("shared"), origin.beside("linked"), long_ids] {
        let release = project.find("v1").unwrap();
        let script = "git describe --tags --dirty; git show HEAD:app";
        assert_eq!(shell(&release.root, script), "v1\n1");
    }
}

#[needs("git")]
#[test]
fn sparse_checkout_lacks_only_files_that_need_a_download() {
    for (options, has_other) in [("--sparse", true), ("--sparse --filter=blob:none", false)] {
        let origin = Project::with_commit(&[("deploy/file", "1"), ("other/file", "other")]);
        origin.write(&[("deploy/file", "2")]);
        origin.commit("v2");
        let project = clone_with(&origin, options);
        project.git("sparse-checkout set deploy");
        let release = project.find("v1").unwrap();
        assert_eq!(read(&release, "deploy/file").unwrap(), "1");
        assert_eq!(read(&release, "other/file").is_some(), has_other);
        assert_eq!(
            shell(&release.root, "git reset -q --hard; git status --short"),
            ""
        );
    }
}

#[needs("git")]
#[test]
fn nested_submodule_is_found_after_a_move_and_after_its_removal() {
    let inner = Project::with_commit(&[("code", "inner")]);
    let library = Project::with_commit(&[(".gitignore", ".env\n")]);
    library.git(&format!("submodule add {} inner", inner.root.display()));
    library.commit("v2");
    let project = Project::with_commit(&[("app", "1")]);
    project.git(&format!("submodule add {} lib", library.root.display()));
    project.git("submodule update --init --recursive");
    project.git("config submodule.recurse true");
    project.commit("v2");
    drop((inner, library));
    project.write(&[("lib/.env", "A=1")]);
    assert_eq!(
        read(&project.find("v2").unwrap(), "lib/.env").unwrap(),
        "A=1"
    );
    for change in [
        "mv lib moved",
        "-c submodule.recurse=false rm --force moved",
    ] {
        remove_export(&list_exports(&project.root)[0]);
        project.git(change);
        project.git("commit --message=change");
        let release = project.find("v2").unwrap();
        let script =
            "git submodule -q update --init --recursive; git status --short; cat lib/inner/code";
        assert_eq!(shell(&release.root, script), "inner", "{change}");
    }
}

#[needs("git")]
#[test]
fn submodule_that_the_clone_has_not_initialised_stays_empty() {
    let library = Project::with_commit(&[("code", "1")]);
    let origin = Project::with_commit(&[("app", "1")]);
    origin.git(&format!("submodule add {} lib", library.root.display()));
    origin.commit("v2");
    origin.git("mv lib moved");
    origin.commit("v3");
    let release = clone_with(&origin, "--quiet")
        .find("v2")
        .map(|release| (read(&release, "app"), read(&release, "lib/code")));
    assert_eq!(release.unwrap(), (Some("1".into()), None));
}

#[needs("git")]
#[test]
fn directories_around_the_repository_are_linked_while_a_command_runs() {
    let project = Project::with_commit(&[("deploy/file", "old")]);
    project.write(&[("deploy/file", "new"), ("../api/file", "api")]);
    let root = project.root.join("deploy");
    let release = find_release(&["v1".into()], &root).unwrap();
    assert_eq!(read(&release, "../../api/file").unwrap(), "api");
    assert_eq!(read(&release, "../../shop/deploy/file").unwrap(), "old");
    let mapping = Mapping::new(&release, &root);
    assert_eq!(mapping.working_top, project.root);
    assert_eq!(
        mapping.to_working_tree(&mapping.release_top.with_file_name("api")),
        project.root.with_file_name("api")
    );
    end_command(&release);
    assert_eq!(shell(&root, "find .kitchen -type l"), "");

    find_release(&["v1".into()], &root).unwrap();
    remove_export(&release.export.unwrap());
    assert_eq!(shell(&project.root, "cat ../api/file"), "api");
}

#[needs("git")]
#[test]
fn settings_get_their_directories_but_data_and_packages_do_not() {
    let project = Project::with_commit(&[
        (
            ".gitignore",
            "*.env\n*.db\nsecrets/\nprivate/\nnode_modules/\nlogs/\n",
        ),
        ("compose.yaml", "env_file: private/app.vars"),
    ]);
    let settings = ["env/app.env", "secrets/db/password", "private/app.vars"];
    let others = ["data/shop.db", "node_modules/a/test.env", "logs/today"];
    for name in settings.iter().chain(&others) {
        project.write(&[(name, "")]);
    }
    let release = project.find("v1").unwrap();
    for name in settings {
        assert!(read(&release, name).is_some(), "{name}");
    }
    assert_eq!(
        shell(&release.root, "ls"),
        "compose.yaml\nenv\nprivate\nsecrets\n"
    );
    end_command(&release);
    assert_eq!(shell(&release.root, "ls"), "compose.yaml\n");
}

#[needs("git")]
#[test]
fn settings_are_neither_written_nor_removed_through_a_link() {
    let project = Project::with_commit(&[(".gitignore", "*.env\n")]);
    let outside = project.root.with_file_name("outside");
    project.write(&[("../outside/app.env", "outside")]);
    symlink(&outside, project.root.join("env")).unwrap();
    project.commit("v2");
    fs::remove_file(project.root.join("env")).unwrap();
    project.commit("v3");
    project.write(&[("env/app.env", "own")]);
    end_command(&project.find("v2").unwrap());

    let release = project.find("v1").unwrap();
    fs::remove_dir_all(release.root.join("env")).unwrap();
    symlink(&outside, release.root.join("env")).unwrap();
    end_command(&release);
    assert_eq!(shell(&outside, "cat app.env"), "outside");
}
