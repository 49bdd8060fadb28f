//! Container engines that are reached over loopback, by `ssh://` or by `tcp://` with TLS.
//!
//! Each server runs in an empty network namespace, and [`Project::with_engine`] runs the kitchen in
//! the same one. So the ports are always free, and nothing leaves the machine.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::Project;
use crate::process::{check_command, send_signal};

const SSH_PORT: u16 = 2222;
const TLS_PORT: u16 = 2376;
const SHARED_SOCKET: &str = "/var/run/docker.sock";
const DEADLINE: Duration = Duration::from_secs(120);

/// The requirement `remote-engine`. Tests also need `root` and `docker`.
pub(crate) fn check_programs() -> Result<(), String> {
    let programs = "ssh ssh-keygen /usr/sbin/sshd socat openssl dockerd ip nsenter";
    let script = format!("for it in {programs}; do command -v $it || exit; done");
    check_command("sh", &["-c", &script])
}

/// A server in front of an engine. Declare it before the project, so that it is dropped later.
pub struct RemoteEngine {
    directory: TempDir,
    /// Keeps the network namespace alive until its input is closed.
    namespace: Child,
    server: Option<Child>,
    /// The command that starts the server, and its port.
    command: (Vec<String>, u16),
    environment: Vec<(String, String)>,
}

impl RemoteEngine {
    /// OpenSSH in front of this machine's engine.
    pub fn ssh() -> Self {
        Self::ssh_with("")
    }

    /// As [`RemoteEngine::ssh`], with more lines for `sshd_config`.
    pub fn ssh_with(settings: &str) -> Self {
        let mut engine = Self::new();
        engine.shell(&format!(
            r#"mkdir -p /run/sshd bin
            ssh-keygen -q -t ed25519 -N '' -f host
            ssh-keygen -q -t ed25519 -N '' -f user
            echo "[127.0.0.1]:{SSH_PORT} $(cat host.pub)" > known_hosts
            printf '%s\n' 'ListenAddress 127.0.0.1:{SSH_PORT}' "HostKey $PWD/host" 'PidFile none' \
                "AuthorizedKeysFile $PWD/user.pub" 'StrictModes no' 'UsePAM no' "SetEnv HOME=$PWD" \
                'PasswordAuthentication no' '{settings}' > sshd_config
            printf '%s\n' "IdentityFile $PWD/user" 'IdentitiesOnly yes' \
                "UserKnownHostsFile $PWD/known_hosts" > ssh_config
            # ssh ignores HOME when it looks for the user's configuration.
            printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$PWD/ssh_config" > bin/ssh
            chmod +x bin/ssh"#
        ));
        let (directory, path) = (engine.path().display(), std::env::var("PATH").unwrap());
        let command = format!("/usr/sbin/sshd -D -e -f {directory}/sshd_config");
        let path = format!("{directory}/bin:{path}");
        engine.set("PATH", &path);
        engine.set("DOCKER_HOST", &format!("ssh://root@127.0.0.1:{SSH_PORT}"));
        engine.serve(&command, SSH_PORT)
    }

    /// socat in front of this machine's engine. It demands a client certificate.
    pub fn tls() -> Self {
        // `-t` keeps a connection open after one side has closed its half.
        let command = format!(
            "socat -t 600 OPENSSL-LISTEN:{TLS_PORT},bind=127.0.0.1,reuseaddr,fork,nodelay,backlog=256,\
             cert=server.pem,key=server-key.pem,cafile=ca.pem,verify=1 UNIX-CONNECT:{SHARED_SOCKET}"
        );
        Self::with_certificates().serve(&command, TLS_PORT)
    }

    /// A second Docker engine with TLS, which a test may restart. Its bridges are in the namespace,
    /// so the kitchen has a route to its containers. `mounts` is a script that runs in the engine's
    /// own mount namespace before it starts.
    pub fn private(images: &[&str], mounts: &str) -> Self {
        let engine = Self::with_certificates();
        let directory = engine.path().display();
        let name = engine.path().file_name().unwrap().display();
        // A bridge of its own: without `--bridge`, Docker would manage `docker0`.
        let script = format!(
            "{mounts}
            ip link add name engine type bridge && ip address add 10.213.0.1/24 dev engine
            exec dockerd --config-file daemon.json --data-root {directory}/data \
                --exec-root {directory}/run --pidfile {directory}/pid --storage-driver vfs \
                --containerd-namespace {name} --containerd-plugins-namespace {name}-plugins \
                --exec-opt native.cgroupdriver=cgroupfs --bridge engine --iptables=false \
                --host tcp://127.0.0.1:{TLS_PORT} --tlsverify --tlscacert ca.pem \
                --tlscert server.pem --tlskey server-key.pem"
        );
        std::fs::write(engine.path().join("daemon.json"), "{}").unwrap();
        std::fs::write(engine.path().join("start"), script).unwrap();
        let engine = engine.serve("unshare -m sh start", TLS_PORT);
        for image in images {
            let save =
                format!("env -i PATH=\"$PATH\" docker -H unix://{SHARED_SOCKET} save {image}");
            engine.shell(&format!("{save} | docker load"));
        }
        engine
    }

    /// The variables that lead the kitchen and the `docker` command to this engine.
    pub fn environment(&self) -> &[(String, String)] {
        &self.environment
    }

    /// The words that run a command in the server's network namespace.
    pub fn prefix(&self) -> Vec<String> {
        let namespace = format!("--net=/proc/{}/ns/net", self.namespace.id());
        vec!["nsenter".into(), namespace]
    }

    /// The directory with keys, certificates, `ssh_config` and the server's `log`.
    pub fn path(&self) -> &Path {
        self.directory.path()
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.path().join("log")).unwrap_or_default()
    }

    /// Runs a script in the namespace with [`RemoteEngine::environment`], and returns its output.
    #[track_caller]
    pub fn shell(&self, script: &str) -> String {
        let mut command = self.command(&["sh", "-ec", script]);
        let output = command.envs(self.environment.clone()).output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
        String::from_utf8_lossy(&output.stdout).trim().to_owned()
    }

    /// The processes of sshd or socat that serve the open connections.
    pub fn connections(&self) -> Vec<u32> {
        self.server
            .iter()
            .flat_map(|it| descendants(it.id()))
            .collect()
    }

    /// Stops the server in an orderly way, and starts it again.
    pub fn restart(&mut self) {
        self.stop();
        self.start();
    }

    pub fn stop(&mut self) {
        if let Some(mut server) = self.server.take() {
            send_signal("TERM", &[server.id()]);
            let deadline = Instant::now() + DEADLINE;
            while matches!(server.try_wait(), Ok(None)) && Instant::now() < deadline {
                std::thread::sleep(Duration::from_millis(20));
            }
            let _ = server.kill();
            let _ = server.wait();
        }
    }

    pub fn start(&mut self) {
        let log = self.path().join("log");
        let log = File::options().create(true).append(true).open(log).unwrap();
        let (words, port) = &self.command;
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let mut command = self.command(&words);
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let server = command.stderr(log).spawn().unwrap();
        // In this table, state 0A means that the socket listens.
        let (table, listener) = (
            self.process_file("net/tcp"),
            format!(":{port:04X} 00000000:0000 0A"),
        );
        self.server = Some(server);
        self.wait_until(|| std::fs::read_to_string(&table).unwrap().contains(&listener));
    }

    fn new() -> Self {
        let mut namespace = Command::new("unshare");
        namespace.args(["-n", "sh", "-c", "ip link set lo up && exec cat"]);
        let engine = Self {
            directory: TempDir::with_prefix("engine-").unwrap(),
            namespace: namespace.stdin(Stdio::piped()).spawn().unwrap(),
            server: None,
            command: (Vec::new(), 0),
            environment: Vec::new(),
        };
        let name = engine.process_file("comm");
        engine.wait_until(|| std::fs::read_to_string(&name).unwrap() == "cat\n");
        engine
    }

    fn with_certificates() -> Self {
        let mut engine = Self::new();
        engine.shell(
            "new='openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2'
            leaf='-CA ca.pem -CAkey ca-key.pem -addext basicConstraints=CA:FALSE'
            $new -subj /CN=authority -keyout ca-key.pem -out ca.pem
            $new $leaf -subj /CN=engine -addext subjectAltName=IP:127.0.0.1 \
                -keyout server-key.pem -out server.pem
            $new $leaf -subj /CN=client -keyout key.pem -out cert.pem",
        );
        let directory = engine.path().display().to_string();
        engine.set("DOCKER_HOST", &format!("tcp://127.0.0.1:{TLS_PORT}"));
        engine.set("DOCKER_TLS_VERIFY", "1");
        engine.set("DOCKER_CERT_PATH", &directory);
        engine
    }

    fn set(&mut self, name: &str, value: &str) {
        self.environment.push((name.into(), value.into()));
    }

    fn serve(mut self, command: &str, port: u16) -> Self {
        self.command = (shell_words::split(command).unwrap(), port);
        self.start();
        self
    }

    fn command(&self, words: &[&str]) -> Command {
        let prefix = self.prefix();
        let mut command = Command::new(&prefix[0]);
        command
            .args(&prefix[1..])
            .args(words)
            .current_dir(self.path());
        command
    }

    fn process_file(&self, name: &str) -> PathBuf {
        format!("/proc/{}/{name}", self.namespace.id()).into()
    }

    #[track_caller]
    fn wait_until(&self, condition: impl Fn() -> bool) {
        let deadline = Instant::now() + DEADLINE;
        while !condition() {
            assert!(Instant::now() < deadline, "no server:\n{}", self.log());
            std::thread::sleep(Duration::from_millis(10));
        }
    }
}

impl Drop for RemoteEngine {
    fn drop(&mut self) {
        // Docker ends its own children.
        if !self.path().join("daemon.json").exists() {
            send_signal("KILL", &self.connections());
        }
        self.stop();
        let _ = self.namespace.kill();
        let _ = self.namespace.wait();
    }
}

impl Project {
    /// Every command uses `engine`, and runs in its network namespace.
    #[must_use]
    pub fn with_engine(self, engine: &RemoteEngine) -> Self {
        let variables = engine.environment().iter();
        let project = variables.fold(self, |project, (name, value)| project.env(name, value));
        project.behind(engine.prefix())
    }
}

fn descendants(process: u32) -> Vec<u32> {
    let parent_of = |id: &u32| {
        let status = std::fs::read_to_string(format!("/proc/{id}/status")).ok()?;
        let parent = status.lines().find_map(|line| line.strip_prefix("PPid:"))?;
        parent.trim().parse::<u32>().ok()
    };
    let entries = std::fs::read_dir("/proc").unwrap().flatten();
    let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let children = ids.filter(|id| parent_of(id) == Some(process));
    children
        .flat_map(|child| std::iter::once(child).chain(descendants(child)))
        .collect()
}
