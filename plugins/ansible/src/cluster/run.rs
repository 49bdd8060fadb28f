//! Starts `ansible-playbook` for the members of a batch.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::{Batch, Context, Result, Stdin};
use banquet_sdk_tools::tool::lookup::shown;
use banquet_sdk_tools::tool::{self, Stage, Tail, Watch};
use banquet_system::process;
use banquet_system::scratch::Scratch;
use banquet_system::tasks::join_all;
use serde_json::{Map, Value, json};

use super::bridge::Bridge;
use super::report::Report;
use super::search_paths::{CALLBACKS, CONNECTIONS, ROLES, UserConfig};
use super::settings::{INSTALL_HINT, Purpose, Settings};
use super::{facts, inventory};

/// The longest name of a socket: that of a connection that ssh keeps open for Ansible.
const SOCKET_NAME_BYTES: usize = 32;
/// Ansible starts five workers by default, and the members of a step should run at the same time.
const MOST_FORKS: usize = 32;
/// Lines of standard error that are kept for a failure that is not a task's.
const ERROR_LINES: usize = 16;
/// Keys that may differ between the members of one run.
const MEMBER_KEYS: [&str; 7] = [
    "extra_vars",
    "playbook",
    "reads",
    "require_plays",
    "require_tests",
    "timeout",
    "wait_for_retry",
];

/// Members that share a playbook and its arguments.
struct Run<'a> {
    playbook: PathBuf,
    members: Vec<&'a Context>,
}

/// Runs each playbook of the batch once, all at the same time. Returns the report for each member.
pub async fn run_playbooks(batch: &Batch<'_>, purpose: Purpose) -> Vec<Result<Arc<Report>>> {
    let mut runs: Vec<Run<'_>> = Vec::new();
    let mut places = Vec::new();
    for cx in batch.members {
        let playbook = cx
            .config::<Settings>()
            .and_then(|it| it.playbook(cx, purpose));
        places.push(playbook.map(|playbook| add_member(&mut runs, playbook, cx)));
    }
    if runs.len() > 1 {
        let count = runs.len();
        let note = format!("the members have different settings, so Ansible runs {count} times");
        batch.output.note(note).await;
    }
    let reports = join_all(
        runs.iter()
            .map(|run| run.execute(batch))
            .collect::<Vec<_>>(),
    )
    .await;
    places
        .into_iter()
        .map(|place| reports[place?].clone())
        .collect()
}

/// Returns the index of the run that takes the member.
fn add_member<'a>(runs: &mut Vec<Run<'a>>, playbook: PathBuf, cx: &'a Context) -> usize {
    let shared_settings = |cx: &Context| {
        let mut values = cx.section.written().values;
        values.retain(|key, _| !MEMBER_KEYS.contains(&key.as_str()));
        values
    };
    let own = shared_settings(cx);
    let fits = |run: &Run<'_>| run.playbook == playbook && shared_settings(run.members[0]) == own;
    let index = runs.iter().position(fits).unwrap_or(runs.len());
    if index == runs.len() {
        let members = Vec::new();
        runs.push(Run { playbook, members });
    }
    runs[index].members.push(cx);
    index
}

impl Run<'_> {
    async fn execute(&self, batch: &Batch<'_>) -> Result<Arc<Report>> {
        let cx = self.members[0];
        let settings: Settings = cx.config()?;
        let program = tool::needs(&settings.program(cx), INSTALL_HINT)?;
        let stage = Stage::new(&cx.kitchen_dir)?;
        let sockets = Scratch::for_sockets(&cx.kitchen_dir, SOCKET_NAME_BYTES)?;
        let socket = sockets.path().join("kitchen");
        self.write_files(&stage, &settings, batch)?;

        let mut words = vec![program.display().to_string()];
        words.extend(self.arguments(stage.path(), &settings)?);
        let mut command = process::local_command(cx, &format!("exec {}", shell_words::join(words)));
        command.envs(&tool::variables(cx, []));
        command.envs(self.environment(stage.path(), &settings)?);
        command.env("KITCHEN_ANSIBLE_SOCKET", &socket);
        command.env("ANSIBLE_SSH_CONTROL_PATH_DIR", sockets.path());
        let keep = |tail: &mut Tail, line: &str| tail.keep_last(ERROR_LINES, line);
        let output = Watch::new(batch.output, keep).only_stderr();
        let running = process::run(command, &Stdin::Empty, &output);
        let status = Bridge::new(batch.machines, batch.output)
            .serve_during(&socket, running)
            .await;
        std::fs::remove_file(&socket).ok();
        crate::workstation::close_ssh_connections(cx, sockets.path()).await;
        facts::save(cx, stage.path())?;

        Ok(Arc::new(Report {
            playbook: shown(&self.playbook, &cx.root),
            members: self.suites(),
            exit_code: status?.0,
            results: tool::read_json(&stage.path().join("report.json")).ok(),
            last_errors: output.seen().indented(),
        }))
    }

    fn suites(&self) -> Vec<String> {
        self.members
            .iter()
            .map(|cx| cx.identity.suite.clone())
            .collect()
    }

    fn write_files(&self, stage: &Stage, settings: &Settings, batch: &Batch<'_>) -> Result<()> {
        let cx = self.members[0];
        let mut own_vars = BTreeMap::new();
        for member in &self.members {
            let extra_vars = member.config::<Settings>()?.extra_vars;
            own_vars.insert(member.identity.suite.clone(), extra_vars);
        }
        let mut shared: Map<String, Value> = settings.extra_vars.clone();
        shared.retain(|name, value| own_vars.values().all(|own| own.get(name) == Some(&*value)));
        let peers = crate::inventory::peers_variable(cx);
        shared.entry("kitchen_peers").or_insert(peers);
        let inventory = inventory::build(cx, settings, &own_vars, batch.machines);
        stage.write_secret("inventory.yml", crate::jinja::render_inventory(&inventory))?;
        stage.write_secret("variables.json", json!(shared).to_string())?;
        // Plays for `localhost` are part of many playbooks.
        stage.write("limit", self.suites().join("\n") + "\nlocalhost\n")?;
        stage.write("connections/kitchen.py", include_str!("connection.py"))?;
        stage.write("callbacks/kitchen_report.py", include_str!("callback.py"))?;
        stage.write("callbacks/kitchen_hosts.py", include_str!("hosts.py"))?;
        facts::restore(cx, stage)?;
        stage.directory("local")
    }

    fn arguments(&self, stage: &Path, settings: &Settings) -> Result<Vec<String>> {
        let cx = self.members[0];
        let option = |name: &str, path: PathBuf| format!("--{name}{}", path.display());
        let mut words = vec![option("inventory=", stage.join("inventory.yml"))];
        for path in &settings.inventory.0 {
            words.push(option("inventory=", tool::required(cx, "inventory", path)?));
        }
        words.push(option("limit=@", stage.join("limit")));
        if self.members.len() > 5 {
            words.push(format!("--forks={}", self.members.len().min(MOST_FORKS)));
        }
        for path in &settings.extra_vars_file.0 {
            let path = tool::required(cx, "extra_vars_file", path)?;
            words.push(option("extra-vars=@", path));
        }
        words.push(option("extra-vars=@", stage.join("variables.json")));
        words.extend(settings.arguments(cx)?);
        words.push(self.playbook.display().to_string());
        Ok(words)
    }

    fn environment(&self, stage: &Path, settings: &Settings) -> Result<BTreeMap<String, String>> {
        let cx = self.members[0];
        let in_stage = |name: &str| stage.join(name).display().to_string();
        let mut variables = BTreeMap::from([
            ("PYTHONUNBUFFERED".to_owned(), "1".to_owned()),
            ("KITCHEN_ANSIBLE_REPORT".into(), in_stage("report.json")),
            ("KITCHEN_ANSIBLE_FACTS".into(), in_stage(facts::DIRECTORY)),
            // Modules are assembled there with their arguments, which can be secrets.
            ("ANSIBLE_LOCAL_TEMP".into(), in_stage("local")),
        ]);
        if let Some(path) = &settings.ansible_config {
            let path = tool::required(cx, "ansible_config", path)?;
            variables.insert("ANSIBLE_CONFIG".into(), path.display().to_string());
        }
        variables.extend(tool::text_variables(&settings.env_vars));

        let mut roles: Vec<PathBuf> = settings
            .roles_path
            .0
            .iter()
            .map(|it| cx.root.join(it))
            .collect();
        roles.push(cx.root.join("roles"));
        if cx.root.join("tasks").is_dir() {
            // The project is itself a role, which plays name by its directory.
            roles.extend(cx.root.parent().map(PathBuf::from));
        }
        let user = UserConfig::find(&cx.root, &variables);
        let paths = [
            (ROLES, roles),
            (CALLBACKS, vec![stage.join("callbacks")]),
            (CONNECTIONS, vec![stage.join("connections")]),
        ];
        let paths =
            paths.map(|(path, first)| (path.variable.to_owned(), user.prepend(&first, &path)));
        variables.extend(paths);
        Ok(variables)
    }
}
