//! Private mounts on stand-ins for Docker Desktop and WSL. Neither of these runs here.

use std::io::{Read, Write};
use std::net::Shutdown;
use std::os::unix::net::{UnixListener, UnixStream};
use std::process::Command;

use super::{Cleanup, assert_nothing_is_left, with_keys};
use crate::support::{Project, needs, without_route};

/// Like Docker Desktop, it shows each file as the property of the user who asks.
const INVENT_OWNERS: &str = "bindfs --mirror=root:nobody:daemon host shared";
const IGNORE_CASE: &str =
    "truncate -s 200M disk && mkntfs -qFf disk && lowntfs-3g -o ignore_case disk shared";

/// Runs `script`, which mounts the directory `shared`.
fn mount_shared(project: &Project, script: &str) -> Cleanup<impl FnMut() + use<>> {
    let directory = project.path().join("shared");
    std::fs::create_dir(&directory).unwrap();
    assert!(
        project
            .other_command("sh")
            .args(["-c", script])
            .status()
            .unwrap()
            .success()
    );
    Cleanup(move || drop(Command::new("umount").arg("-l").arg(&directory).status()))
}

fn with_cache(project: Project, directory: &str) -> Project {
    let path = project.path().join(directory);
    project.env("XDG_CACHE_HOME", path.to_str().unwrap())
}

fn count_copies(project: &Project, cache: &str) -> usize {
    let entries = std::fs::read_dir(project.path().join(cache).join("banquet/mounts"));
    entries.map_or(0, Iterator::count)
}

/// Like the proxy in a WSL distribution, it looks for the engine's own paths where they do not exist.
fn behind_wsl_proxy(project: Project) -> Project {
    let socket = project.path().join("proxy.sock");
    let listener = UnixListener::bind(&socket).unwrap();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let engine = UnixStream::connect("/var/run/docker.sock").unwrap();
            forward(&client, &engine, true);
            forward(&engine, &client, false);
        }
    });
    project.env("DOCKER_HOST", &format!("unix://{}", socket.display()))
}

fn forward(from: &UnixStream, to: &UnixStream, changes_paths: bool) {
    let mut from = from.try_clone().unwrap();
    let mut to = to.try_clone().unwrap();
    std::thread::spawn(move || {
        let mut buffer = vec![0; 1 << 20];
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            for start in 0..length {
                if changes_paths && buffer[start..length].starts_with(b"/_data") {
                    buffer[start + 1] = b'X';
                }
            }
            if to.write_all(&buffer[..length]).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Write);
    });
}

#[needs("compose")]
#[test]
fn directories_files_and_parts_arrive_in_wsl() {
    let services = "services:
  web: {<<: *idle, volumes: ['./site:/site', './settings:/settings', './data:/data']}
  reader: {<<: *idle, volumes: ['./data/inner:/inner:ro']}";
    let steps = "{step: exec web, command: 'test $(cat /site/index /settings /data/inner/rows | grep -c mine) = 3'}
        {step: exec web, command: 'echo test | tee /site/index /settings /data/inner/rows; chown -R 70 /data'}
        recreate web
        {step: exec web, command: grep test /settings}
        {step: exec reader, command: grep test /inner/rows}";
    let files = ["site/index", "settings", "data/inner/rows"];
    let project = || behind_wsl_proxy(with_cache(with_keys("", services, steps), "cache"));
    for (project, removal) in [
        (project(), "gc --yes"),
        (without_route(project(), ""), "destroy"),
    ] {
        for file in files {
            project.write(file, "mine\n");
        }
        project.kitchen("test --destroy=never").succeeds();
        assert_eq!(files.map(|file| project.read(file)), ["mine\n"; 3]);
        std::fs::remove_dir_all(project.path().join(".kitchen")).unwrap();
        project.kitchen(removal).succeeds();
        assert_nothing_is_left(&project);
        assert_eq!(count_copies(&project, "cache"), 0);
    }
}

#[needs("bindfs", "compose", "service-postgres")]
#[test]
fn users_can_write_to_a_volume_in_place_of_file_sharing() {
    let services = "services:
  number: {<<: *idle, user: '65534', volumes: ['./shared/number:/data', './shared/new/deep:/new']}
  name: {<<: *idle, image: 'banquet/service-postgres:1', user: daemon, volumes: ['./shared/name:/data']}
  root: {<<: *idle, volumes: ['./shared/root:/data']}";
    let steps = "{step: 'exec number, name', command: 'test -O /data/rows && stat -c %a /data/rows | grep 644'}
        {step: exec number, command: 'echo test | tee /data/rows /new/rows'}
        {step: exec root, username: '70', command: 'echo test | tee /data/rows /data/more'}";
    let project = || with_cache(with_keys("", services, steps), "cache");
    for project in [project(), without_route(project(), "")] {
        for name in ["number", "name", "root"] {
            project.write(&format!("host/{name}/rows"), "mine");
        }
        let _mount = mount_shared(&project, INVENT_OWNERS);
        project.kitchen("test").succeeds();
        assert_eq!(project.read("host/number/rows"), "mine");
        assert!(!project.has("host/new"));
        assert_nothing_is_left(&project);
    }
}

#[needs("bindfs", "compose")]
#[test]
fn copy_within_the_file_sharing_belongs_to_each_user() {
    let services = "services:
  one: {<<: *idle, user: '65534', volumes: ['./shared/data:/data']}
  other: {<<: *idle, user: '1', volumes: ['./shared/data:/data']}";
    // The kernel keeps one owner for a file of bindfs, so the two users must not ask at the same time.
    let command = "test -O /data/rows && stat -c %a /data/rows | grep 644 && echo >>/data/rows";
    let steps = ["one", "other"].map(|name| format!("{{step: exec {name}, command: '{command}'}}"));
    let project = with_cache(with_keys("", services, &steps.join("\n")), "shared/cache")
        .file("host/data/rows", "mine");
    let _mount = mount_shared(&project, INVENT_OWNERS);
    project.kitchen("test").succeeds();
    assert_eq!(project.read("host/data/rows"), "mine");
    assert_eq!(count_copies(&project, "host/cache"), 0);
}

#[needs("compose", "ntfs-3g")]
#[test]
fn copy_ignores_case_like_its_source_or_says_that_it_cannot() {
    let services = "services: {db: {<<: *idle, volumes: ['./shared/data:/data']}}";
    for (cache, exit_code, text) in [
        ("shared/cache", 0, "mine"),
        ("cache", 10, "tells upper from lower case"),
    ] {
        let project = with_keys("", services, "{step: exec db, command: cat /data/ROWS}");
        let project = with_cache(project, cache);
        let _mount = mount_shared(&project, IGNORE_CASE);
        project.write("shared/data/rows", "mine\n");
        project
            .kitchen("test --destroy=always")
            .exits(exit_code)
            .prints(text);
    }
}
