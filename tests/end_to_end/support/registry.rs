//! A private registry on loopback, with the image `app:1` for two architectures.

use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine as _;
use serde_json::{Value, json};
use tempfile::TempDir;

use super::ask_docker;

/// Wherever it stands in a text, its Base64 differs between the standard and the URL-safe alphabet.
const LOGIN: &str = "tester:~~~>>>???";
const HTPASSWD: &str = "tester:$2y$04$nUAPhjLHkHC1sizGbzzaMu0XDsVCEX90EX8A1dwY.Use98HdTXtSi\n";
const MEDIA_TYPE: &str = "application/vnd.docker";

/// Both images run here: only their metadata and the variable `IMAGE_ARCH` differ.
pub const NATIVE: &str = if cfg!(target_arch = "aarch64") {
    "arm64"
} else {
    "amd64"
};
pub const FOREIGN: &str = "s390x";

pub struct Registry {
    directory: TempDir,
    process: Child,
    host: String,
    image_ids: Vec<String>,
}

impl Registry {
    pub fn start() -> Self {
        let directory = TempDir::new().expect("a temporary directory");
        let root = directory.path();
        let config = "version: 0.1\nhttp: {addr: '127.0.0.1:0'}\n\
                      storage: {filesystem: {rootdirectory: .}}\n\
                      auth: {htpasswd: {realm: test, path: htpasswd}}\n";
        write(&root.join("config.yml"), config.as_bytes());
        write(&root.join("htpasswd"), HTPASSWD.as_bytes());
        let process = Command::new("docker-registry")
            .args(["serve", "config.yml"])
            .current_dir(root)
            .stdout(Stdio::null())
            .stderr(std::fs::File::create(root.join("log")).expect("a log"))
            .spawn()
            .expect("docker-registry runs");
        let mut registry = Self {
            directory,
            process,
            host: String::new(),
            image_ids: Vec::new(),
        };
        registry.host = registry.wait_for_address();
        registry.add_image();
        registry
    }

    pub fn image(&self) -> String {
        format!("{}/app:1", self.host)
    }

    /// The content of a `config.json` after `docker login`.
    pub fn client_config(&self) -> String {
        let auth = base64::engine::general_purpose::STANDARD.encode(LOGIN);
        json!({"auths": {&self.host: {"auth": auth}}, "credsStore": ""}).to_string()
    }

    fn wait_for_address(&self) -> String {
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            let log = std::fs::read_to_string(self.directory.path().join("log")).expect("a log");
            let after = log.split_once("listening on ");
            if let Some((address, _)) = after.and_then(|(_, rest)| rest.split_once('"')) {
                return address.into();
            }
            assert!(Instant::now() < deadline, "{log}");
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    fn add_image(&mut self) {
        let files = Command::new("docker")
            .args(["run", "--rm", "--network=none", "banquet/busybox:1"])
            .args(["tar", "c", "bin", "etc/passwd", "tmp"])
            .output()
            .expect("docker runs");
        let layer = self.add_blob("image.rootfs.diff.tar", &files.stdout);
        let manifests = [NATIVE, FOREIGN].map(|architecture| {
            // The host keeps tests from sharing an image.
            let variables = [
                format!("IMAGE_ARCH={architecture}"),
                format!("FROM={}", self.host),
            ];
            let config = json!({
                "os": "linux", "architecture": architecture, "config": {"Env": variables},
                "created": "2020-01-01T00:00:00Z", "history": [{"created": "2020-01-01T00:00:00Z"}],
                "rootfs": {"type": "layers", "diff_ids": [layer["digest"]]},
            });
            let config = self.add_blob("container.image.v1+json", config.to_string().as_bytes());
            self.image_ids
                .extend(config["digest"].as_str().map(String::from));
            let manifest = json!({"config": config, "layers": [layer]});
            let mut descriptor = self.add_manifest("manifest", manifest);
            descriptor["platform"] = json!({"os": "linux", "architecture": architecture});
            descriptor
        });
        let list = self.add_manifest("manifest.list", json!({"manifests": manifests}));
        let digest = list["digest"].as_str().expect("a digest");
        // The id of the image in the containerd store.
        self.image_ids.push(digest.into());
        self.store(
            "repositories/app/_manifests/tags/1/current/link",
            digest.as_bytes(),
        );
    }

    fn add_manifest(&self, kind: &str, mut manifest: Value) -> Value {
        let kind = format!("distribution.{kind}.v2+json");
        manifest["schemaVersion"] = json!(2);
        manifest["mediaType"] = json!(format!("{MEDIA_TYPE}.{kind}"));
        self.add_blob(&kind, manifest.to_string().as_bytes())
    }

    /// Writes into the registry's storage, and returns the descriptor.
    fn add_blob(&self, kind: &str, content: &[u8]) -> Value {
        let file = self.directory.path().join("blob");
        write(&file, content);
        let output = Command::new("sha256sum")
            .arg(file)
            .output()
            .expect("sha256sum runs");
        let hash = String::from_utf8_lossy(&output.stdout[..64]);
        let digest = format!("sha256:{hash}");
        self.store(&format!("blobs/sha256/{}/{hash}/data", &hash[..2]), content);
        for links in ["_layers", "_manifests/revisions"] {
            self.store(
                &format!("repositories/app/{links}/sha256/{hash}/link"),
                digest.as_bytes(),
            );
        }
        json!({"mediaType": format!("{MEDIA_TYPE}.{kind}"), "size": content.len(), "digest": digest})
    }

    fn store(&self, path: &str, content: &[u8]) {
        write(
            &self.directory.path().join("docker/registry/v2").join(path),
            content,
        );
    }

    /// Removes what the engine has pulled from here.
    pub fn remove_pulled(&self) {
        let present = ask_docker(&["images", "--all", "--quiet", "--no-trunc"]);
        for id in self.image_ids.iter().filter(|id| present.contains(*id)) {
            let _ = Command::new("docker").args(["rmi", "-f", id]).output();
        }
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
        self.remove_pulled();
    }
}

fn write(path: &Path, content: &[u8]) {
    std::fs::create_dir_all(path.parent().expect("a parent")).expect("a directory");
    std::fs::write(path, content).expect("a file");
}
