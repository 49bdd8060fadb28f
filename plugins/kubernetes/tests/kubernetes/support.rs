//! A project with a namespace of its own, and the command `kitchen` in it.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use banquet_chaos::Kubernetes;
use banquet_sdk_testing::unique;
use banquet_test_kit::Directory;
pub use banquet_test_kit::repository;

pub const BUSYBOX: &str = "banquet/busybox:1";

/// The command, which cargo builds beside the executables of the plugin.
pub fn kitchen() -> PathBuf {
    let path = Path::new(env!("CARGO_BIN_EXE_kitchen-driver-kubernetes")).with_file_name("kitchen");
    assert!(path.exists(), "run `cargo build` first");
    path
}

/// The Kubernetes that all tests share which do not break it.
pub fn shared() -> &'static Kubernetes {
    static SHARED: OnceLock<Result<Kubernetes, String>> = OnceLock::new();
    let started = SHARED.get_or_init(|| Kubernetes::shared(&kitchen()));
    started.as_ref().unwrap()
}

/// The first block of a page that begins with this line.
pub fn block(page: &str, beginning: &str) -> String {
    let page = std::fs::read_to_string(repository().join(page)).unwrap();
    let blocks = page
        .split("```")
        .filter_map(|it| Some(it.split_once('\n')?.1));
    blocks
        .into_iter()
        .find(|it| it.starts_with(beginning))
        .expect(beginning)
        .into()
}

/// Waits until `condition` holds, for at most three minutes.
#[track_caller]
pub fn until(mut condition: impl FnMut() -> bool) {
    let end = Instant::now() + Duration::from_secs(180);
    while !condition() {
        assert!(Instant::now() < end, "the condition never held");
        std::thread::sleep(Duration::from_millis(250));
    }
}

/// Does `work` for all `cases` at the same time: each one mostly waits.
pub fn each<T: Send>(cases: impl IntoIterator<Item = T>, work: impl Fn(T) + Sync) {
    std::thread::scope(|scope| {
        for case in cases {
            scope.spawn(|| work(case));
        }
    });
}

pub struct Project {
    pub namespace: String,
    root: Directory,
    variables: Vec<(String, String)>,
}

impl Project {
    /// `config` is the administrator's kubeconfig with the new namespace, and the kitchen uses it.
    pub fn new(kubernetes: &Kubernetes) -> Self {
        let variables = kubernetes
            .variables()
            .map(|(name, value)| (name.into(), value.into()));
        let mut it = Self {
            namespace: format!("t{}", unique()),
            root: Directory::default(),
            variables: variables.into(),
        };
        let config = std::fs::read_to_string(&kubernetes.kubeconfig).unwrap();
        let context = format!(r#""context": {{"namespace": "{}", "#, it.namespace);
        it.write("config", &config.replace(r#""context": {"#, &context));
        it.variables
            .push(("KUBECONFIG".into(), it.path("config").display().to_string()));
        it.sh(&format!("kubectl create namespace {}", it.namespace));
        it
    }

    /// One instance of busybox, `db-pod`. `driver` are more keys of the driver, in flow style.
    #[must_use]
    pub fn with(self, driver: &str) -> Self {
        self.write("kitchen.local.yml", &format!("driver: {{{driver}}}"));
        self.configure("verifier: {name: shell, command: 'true'}\nsuites: [{name: db}]");
        self
    }

    /// The cluster `app-pod` of `db` and `web`, with these steps.
    #[must_use]
    pub fn steps(self, steps: &str) -> Self {
        self.configure(&format!("verifier: shell\nsuites: [{{name: db}}, {{name: web}}]\nmultisuites:\n- name: app\n  steps: [{steps}, {{step: exec web, command: 'true'}}]"));
        self
    }

    fn configure(&self, rest: &str) {
        let provisioner = "provisioner: {name: shell, command: 'true'}";
        self.write("kitchen.yml", &format!("driver: {{name: kubernetes, image: '{BUSYBOX}'}}\n{provisioner}\nplatforms: [{{name: pod}}]\n{rest}\n"));
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        self.root.write(name, text);
    }

    /// Creates the objects of a manifest.
    pub fn apply(&self, manifest: &str) {
        self.write("manifest.yml", &format!("---\n{manifest}"));
        self.sh("kubectl --request-timeout=5m create -f manifest.yml");
    }

    /// Writes the kubeconfig `name`, whose user is this JSON.
    pub fn user(&self, name: &str, user: &serde_json::Value) {
        let mut config: serde_json::Value =
            serde_json::from_slice(&std::fs::read(self.path("config")).unwrap()).unwrap();
        config["users"][0]["user"] = user.clone();
        self.write(name, &config.to_string());
    }

    /// Starts a line of the shell, with `kitchen` and `kubectl` on its PATH.
    pub fn start(&self, line: &str) -> Running {
        let mut shell = Command::new("timeout");
        shell.args(["400", "sh", "-ec", &format!("exec 2>&1; {line}")]);
        shell
            .current_dir(self.root.path())
            .env("HOME", self.root.path())
            .envs(self.variables.clone());
        Running(
            shell
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .spawn()
                .unwrap(),
        )
    }

    /// Runs a line that must succeed, and returns what it prints.
    #[track_caller]
    pub fn sh(&self, line: &str) -> String {
        self.start(line).ends(0, &[])
    }

    /// The names of its pods and claims, one a line.
    pub fn objects(&self) -> String {
        self.sh("kubectl get pods,pvc -o name")
    }

    /// Waits until a command runs that has created the file `/tmp/began` on the member `db`.
    pub fn await_command(&self) {
        let asked = "kubectl exec $(kubectl get pods -o name | grep /db-) -- ls /tmp/began || true";
        until(|| self.sh(asked) == "/tmp/began");
    }
}

pub struct Running(Child);

impl Running {
    /// Checks the exit code and the output, and returns the output.
    #[track_caller]
    pub fn ends(self, code: i32, texts: &[&str]) -> String {
        let ended = self.0.wait_with_output().unwrap();
        let said = String::from_utf8_lossy(&ended.stdout);
        assert_eq!(ended.status.code(), Some(code), "{said}");
        for text in texts {
            assert!(said.contains(text), "no {text:?} in:\n{said}");
        }
        said.trim().into()
    }
}
