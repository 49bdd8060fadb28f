//! A real Kubernetes, which `fixtures/kubernetes/cluster` runs. `kubectl` asks it what it has.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command, Stdio};

const SCRIPT: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../fixtures/kubernetes/cluster"
);

/// The cluster ends when this is dropped, or when the process ends.
pub struct Kubernetes {
    /// `None` if another process runs the cluster.
    process: Option<Child>,
    /// Path of the administrator's kubeconfig.
    pub kubeconfig: String,
    /// A PATH with `kubectl` and the executables of the plugin.
    path: String,
}

impl Kubernetes {
    /// The running cluster whose kubeconfig is in `BANQUET_KUBERNETES`, or else a new one. A test
    /// that breaks the cluster must call [`Kubernetes::start`] instead.
    pub fn shared(kitchen: &Path) -> Result<Self, String> {
        let Ok(kubeconfig) = std::env::var("BANQUET_KUBERNETES") else {
            return Self::start(kitchen, &[]);
        };
        Ok(Self {
            process: None,
            kubeconfig,
            path: search_path(kitchen)?,
        })
    }

    /// Returns when the nodes are ready. The executables of the plugin are beside `kitchen`, and
    /// `variables` are for the script.
    pub fn start(kitchen: &Path, variables: &[(&str, &str)]) -> Result<Self, String> {
        let path = search_path(kitchen)?;
        let mut command = Command::new(SCRIPT);
        command.arg("serve").envs(variables.iter().copied());
        let started = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
        let mut it = Self {
            process: Some(started.map_err(|error| format!("{SCRIPT}: {error}"))?),
            kubeconfig: String::new(),
            path,
        };
        it.kubeconfig = it.answer().ok_or("Kubernetes has not started")?;
        Ok(it)
    }

    /// The variables with which the administrator uses it.
    pub fn variables(&self) -> [(&str, &str); 2] {
        [("KUBECONFIG", &self.kubeconfig), ("PATH", &self.path)]
    }

    /// Gives the script an order, such as `kill node2`, and returns when it is done.
    pub fn order(&mut self, order: &str) -> Result<(), String> {
        let sent = self
            .process
            .as_mut()
            .and_then(|it| writeln!(it.stdin.as_mut()?, "{order}").ok());
        sent.and_then(|()| self.answer())
            .map(drop)
            .ok_or(format!("{order}: no answer"))
    }

    /// What a line of the shell prints, in which `kubectl` is the administrator's.
    pub fn shell(&self, line: &str) -> Result<String, String> {
        output(
            Command::new("sh")
                .args(["-ec", line])
                .envs(self.variables()),
        )
    }

    /// The objects that have `token` in their names or labels.
    pub fn named(&self, token: &str) -> Result<Vec<String>, String> {
        let each = r#"{range .items[*]}{.kind} {.metadata.name} {.metadata.labels}{"\n"}{end}"#;
        let all = self.shell(&format!(
            "kubectl get pods,pvc,namespaces -A -o 'jsonpath={each}'"
        ))?;
        Ok(all
            .lines()
            .filter(|it| it.contains(token))
            .map(String::from)
            .collect())
    }

    fn answer(&mut self) -> Option<String> {
        BufReader::new(self.process.as_mut()?.stdout.as_mut()?)
            .lines()
            .next()?
            .ok()
    }
}

impl Drop for Kubernetes {
    fn drop(&mut self) {
        if let Some(process) = &mut self.process {
            // This closes its input first.
            let _ = process.wait();
        }
    }
}

fn search_path(kitchen: &Path) -> Result<String, String> {
    let (programs, beside) = (programs()?, kitchen.with_file_name(""));
    let usual = std::env::var("PATH").unwrap_or_default();
    Ok(format!("{}:{programs}:{usual}", beside.display()))
}

fn programs() -> Result<String, String> {
    output(Command::new(SCRIPT).arg("programs"))
}

fn output(command: &mut Command) -> Result<String, String> {
    let ended = command.output().map_err(|error| error.to_string())?;
    if !ended.status.success() {
        return Err(String::from_utf8_lossy(&ended.stderr).into());
    }
    Ok(String::from_utf8_lossy(&ended.stdout).trim().into())
}
