//! Images from a server on loopback.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::process::Command;
use std::sync::{Arc, Mutex};

use serde_json::json;

use super::{assert_nothing_is_left, entries, single, small_guest, with_config};
use crate::support::needs;

/// Serves the small guest for each name with `.qcow2`. Its first answer breaks off in the middle.
struct Server {
    url: String,
    sha256: String,
    /// Each path, and the offset that was asked for.
    requests: Arc<Mutex<Vec<(String, usize)>>>,
}

fn serve(texts: impl Fn(&str, &str) -> Option<String> + Send + 'static) -> Server {
    let path = small_guest().unwrap().join("root.qcow2");
    let sum = Command::new("sha256sum")
        .arg(&path)
        .output()
        .unwrap()
        .stdout;
    let (image, sha256) = (
        std::fs::read(path).unwrap(),
        String::from_utf8_lossy(&sum[..64]).into_owned(),
    );
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let server = Server {
        url: format!("http://{}", listener.local_addr().unwrap()),
        sha256: sha256.clone(),
        requests: Arc::default(),
    };
    let requests = server.requests.clone();
    std::thread::spawn(move || {
        let mut breaks = true;
        for mut stream in listener.incoming().map(Result::unwrap) {
            let lines = BufReader::new(&stream).lines().map(Result::unwrap);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            let path = head[0].split(' ').nth(1).unwrap().to_owned();
            let range = head
                .iter()
                .find_map(|it| it.strip_prefix("Range: bytes=")?.strip_suffix('-'));
            let offset: usize = range.map_or(0, |it| it.parse().unwrap());
            requests.lock().unwrap().push((path.clone(), offset));
            let (status, body) = match texts(&path, &sha256) {
                Some(text) => ("200 OK".into(), text.into_bytes()),
                None if path.starts_with("/moved") => {
                    ("302 Found\r\nLocation: /image.qcow2".into(), Vec::new())
                }
                None if !path.ends_with(".qcow2") => ("404 Not Found".into(), Vec::new()),
                None if offset == 0 => ("200 OK".into(), image.clone()),
                None => {
                    let range = format!("bytes {offset}-{}/{}", image.len() - 1, image.len());
                    (
                        format!("206 Partial Content\r\nContent-Range: {range}"),
                        image[offset..].to_vec(),
                    )
                }
            };
            let is_cut = body.len() == image.len() && std::mem::take(&mut breaks);
            let _ = write!(
                stream,
                "HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n",
                body.len()
            );
            let _ = stream.write_all(&body[..if is_cut { body.len() / 2 } else { body.len() }]);
        }
    });
    server
}

#[needs("qemu")]
#[test]
fn a_broken_download_is_resumed_checked_and_cached() {
    let server = serve(|_, _| None);
    let url = format!("{}/moved?token=hidden-token", server.url);
    let project = single(&json!({"image": url, "sha256": server.sha256}));
    project
        .kitchen("create")
        .succeeds()
        .prints("trying again")
        .prints_no("hidden-token");
    project.kitchen("destroy").succeeds();
    project
        .kitchen("create")
        .succeeds()
        .prints_no("downloading");
    let half = small_guest()
        .unwrap()
        .join("root.qcow2")
        .metadata()
        .unwrap()
        .len() as usize
        / 2;
    let offsets: Vec<_> = server
        .requests
        .lock()
        .unwrap()
        .iter()
        .map(|it| it.1)
        .collect();
    assert_eq!(offsets, [0, 0, half, half]);
}

#[needs("qemu")]
#[test]
fn a_wrong_checksum_or_a_missing_file_leaves_nothing() {
    let server = serve(|_, _| None);
    for (path, message) in [
        ("image.qcow2", format!("has the checksum {}", server.sha256)),
        ("gone", "404".into()),
    ] {
        let project =
            single(&json!({"image": format!("{}/{path}", server.url), "sha256": "a".repeat(64)}));
        project.kitchen("create").exits(20).complains(&message);
        assert_nothing_is_left(&project);
        let cached = entries(&project.path().join("home/.cache/banquet/qemu/images"));
        assert!(
            cached.iter().all(|it| it.metadata().unwrap().len() == 0),
            "{cached:?}"
        );
    }
}

/// The image has no boot loader, so the BIOS says on the console that it cannot boot it.
#[needs("qemu")]
#[test]
fn the_name_of_a_platform_finds_its_image_through_the_list_of_checksums() {
    let server = serve(|path, sum| {
        match path.strip_prefix("/pub/archive/fedora/linux/releases/41/Cloud/x86_64/images/")? {
            "" => Some(r#"<a href="Fedora-Cloud-41-1.4-x86_64-CHECKSUM">…</a>"#.into()),
            "Fedora-Cloud-41-1.4-x86_64-CHECKSUM" => Some(format!(
                "SHA256 (Fedora-Cloud-Base-UEFI-UKI-41-1.4.x86_64.qcow2) = {}\n\
             SHA256 (Fedora-Cloud-Base-Generic-41-1.4.x86_64.qcow2) = {sum}\n",
                "0".repeat(64)
            )),
            _ => None,
        }
    });
    let keys = json!({"mirror": server.url, "image": null, "kernel": null, "initrd": null, "append": null});
    let project = with_config(
        &keys,
        "platforms: [{name: fedora-41-x86_64}]\nsuites: [{name: a}]",
    );
    let ran = project
        .kitchen("create")
        .exits(20)
        .prints("Fedora-Cloud-Base-Generic-41-1.4.x86_64.qcow2");
    ran.complains("the guest does not boot: No bootable device")
        .complains("SeaBIOS");
    let requests = server.requests.lock().unwrap().len();
    project
        .kitchen("create")
        .exits(20)
        .complains("No bootable device");
    assert_eq!(server.requests.lock().unwrap().len(), requests);
}
