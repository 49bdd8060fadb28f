//! A real sshd on a free port of loopback.

use std::fs;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use banquet_sdk::{Context, Identity};
use banquet_sdk_testing::{settings, unique};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::process::output_of;
use crate::{identity, merged};

/// Where Debian, Fedora and macOS have it.
const SSHD: &str = "/usr/sbin/sshd";

/// An sshd that lets the user of the tests in with the key `id`.
pub struct Sshd {
    pub directory: TempDir,
    pub port: u16,
    process: Child,
}

impl Drop for Sshd {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

impl Sshd {
    pub fn start() -> Self {
        Self::with("")
    }

    /// With further lines of sshd_config.
    pub fn with(more: &str) -> Self {
        check_programs().unwrap();
        let directory = TempDir::new().unwrap();
        let at = |name: &str| directory.path().join(name);
        keygen(&at("host"), "ed25519", "");
        keygen(&at("id"), "ed25519", "");
        fs::copy(at("id.pub"), at("authorized")).unwrap();
        loop {
            // Between here and sshd another process may take the port; then there is another.
            let free = TcpListener::bind("127.0.0.1:0").unwrap();
            let port = free.local_addr().unwrap().port();
            drop(free);
            // A bash that sshd starts reads the user's .bashrc, unless it is a shell in a shell.
            let config = format!(
                "{more}\nListenAddress 127.0.0.1:{port}\nHostKey {host}\nAuthorizedKeysFile {keys}\n\
                 StrictModes no\nUsePAM no\nPidFile none\nUseDNS no\nPermitRootLogin yes\n\
                 MaxStartups 200\nSetEnv SHLVL=2\n",
                host = at("host").display(),
                keys = at("authorized").display(),
            );
            fs::write(at("config"), config).unwrap();
            let mut process = Command::new(SSHD)
                .args(["-D", "-e", "-f"])
                .arg(at("config"))
                .stderr(Stdio::piped())
                .spawn()
                .unwrap();
            if is_listening(&mut process) {
                return Self {
                    directory,
                    port,
                    process,
                };
            }
            process.wait().unwrap();
        }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.directory.path().join(name)
    }

    /// Lets in whoever has the key file `name`, too.
    pub fn authorize(&self, name: &str) {
        let mut keys = fs::read_to_string(self.path("authorized")).unwrap();
        keys.push_str(&fs::read_to_string(self.path(name).with_extension("pub")).unwrap());
        fs::write(self.path("authorized"), keys).unwrap();
    }

    /// Lets in whoever gets into `other`.
    pub fn trust(&self, other: &Self) {
        fs::copy(other.path("id.pub"), self.path("authorized")).unwrap();
    }

    /// Settings that get in at once.
    pub fn settings(&self) -> Value {
        json!({
            "hostname": "127.0.0.1", "port": self.port, "username": user(),
            "ssh_key": self.path("id"), "ssh_config_file": "none",
            "connection_timeout": 20, "connection_retry_sleep": 0.05,
            "max_wait_until_ready": 0, "max_wait_until_authenticated": 0,
        })
    }

    /// The same with others over them.
    pub fn settings_with(&self, over: Value) -> Value {
        merged(self.settings(), over)
    }
}

/// Runs ssh-keygen in `directory` with blank-separated arguments. `''` is an empty argument.
pub fn ssh_keygen(directory: &Path, arguments: &str) {
    let words = arguments.split(' ').map(|word| word.trim_matches('\''));
    output_of(
        Command::new("ssh-keygen")
            .args(words)
            .current_dir(directory),
    );
}

/// Reads until sshd says that it listens; the rest of what it says is read away.
fn is_listening(process: &mut Child) -> bool {
    let mut lines = BufReader::new(process.stderr.take().unwrap()).lines();
    let listens = lines
        .by_ref()
        .map_while(Result::ok)
        .any(|line| line.starts_with("Server listening"));
    std::thread::spawn(move || lines.for_each(drop));
    listens
}

pub fn check_programs() -> Result<(), String> {
    if !Path::new(SSHD).exists() {
        return Err(format!("{SSHD} is not there (package openssh-server)"));
    }
    if user() == "root" {
        // sshd insists on it; the package's service makes it at boot.
        fs::create_dir_all("/run/sshd").map_err(|error| format!("make /run/sshd: {error}"))?;
    }
    Ok(())
}

/// Name of the user who runs the tests.
pub fn user() -> String {
    output_of(Command::new("id").arg("-un"))
}

/// Makes a key pair.
pub fn keygen(path: &Path, kind: &str, passphrase: &str) {
    let options = ["-q", "-t", kind, "-N", passphrase, "-f"];
    output_of(Command::new("ssh-keygen").args(options).arg(path));
}

/// A context for the transport, with unique names of the project and the run.
pub fn context(values: Value, root: &Path) -> Context {
    let identity = Identity {
        project: unique(),
        run: unique(),
        ..identity(None, "default", "test")
    };
    Context::for_tests(identity, root.into(), settings(values))
}
