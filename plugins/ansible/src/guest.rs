//! Runs a playbook on the instance, against itself (kitchen-ansible's way).

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use banquet_macros::async_trait;
use banquet_sdk::{Changes, Context, Error, ExitStatus, Result};
use banquet_sdk_tools::skeleton::{Steps, install_tool, snippets};
use banquet_sdk_tools::tool::{self, Guest, Stage, Watch, file_name};
use banquet_system::os::slashed;
use serde_json::{Map, json};
use shell_words::quote;

use crate::play::{self, TOOL};
use crate::recap::Recap;
use crate::selection::{OWN, lacks_suite_group, limit_without_peers, warn_of_suite_variables};
use crate::settings::Config;
use crate::{conventions, directory, install, inventory};

const INVENTORY: &str = "kitchen-inventory.yml";
/// The same with a group for the suite, if [`INVENTORY`] has none.
const SUITE_INVENTORY: &str = "kitchen-inventory-with-suite.yml";
const VARIABLES: &str = "kitchen-variables.json";
/// What earlier converges left below `root_path`.
const OLD: [&str; 10] = [
    "modules",
    "roles",
    "group_vars",
    "host_vars",
    "collections",
    "library",
    "callback_plugins",
    "filter_plugins",
    "lookup_plugins",
    "ansible.cfg",
];

/// Files for the instance, and where they will be below `root_path`.
pub struct Files {
    stage: Stage,
    playbook: String,
    inventory: Option<String>,
    variables: Vec<String>,
    vaults: Vec<String>,
    configured: bool,
    /// Whether the playbook has turned out to need [`SUITE_INVENTORY`].
    needs_suite_group: AtomicBool,
}

#[async_trait]
impl Steps<Config> for Files {
    async fn stage(guest: &mut Guest<'_>, config: &Config) -> Result<Self> {
        let variables = tool::text_variables(&config.env_vars);
        guest.environment.extend(variables);
        guest.environment.insert("PYTHONUNBUFFERED", "1");
        stage(guest.cx, config).await
    }

    async fn install(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        install_tool(guest, "Ansible", install::code(config).as_deref()).await?;
        if config.ansible_playbook_command.is_none() {
            find(guest, config).await?;
        }
        Ok(())
    }

    async fn upload(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        guest.send(&self.stage, &OLD).await?;
        match prepare(guest, config, self).as_str() {
            "" => Ok(()),
            code => guest.must("prepare the play", code).await,
        }
    }

    async fn run(&self, guest: &Guest<'_>, config: &Config) -> Result<Changes> {
        play_and_repeat(guest.cx, config, |second| run(guest, config, self, second)).await
    }
}

/// Calls `play(false)`. For `idempotency_test` it then calls `play(true)`, which must change nothing.
pub async fn play_and_repeat<F: Future<Output = Result<Changes>>>(
    cx: &Context,
    config: &Config,
    play: impl Fn(bool) -> F,
) -> Result<Changes> {
    let changes = play(false).await?;
    if config.idempotency_test != Some(true) {
        return Ok(changes);
    }
    cx.note("idempotency_test: running the playbook a second time")
        .await;
    let message = match play(true).await? {
        Changes::Unchanged => return Ok(changes),
        Changes::Changed(tasks) => format!("the second run changed: {}", tasks.join("; ")),
        Changes::Unknown => "the second run did not report what it changed".into(),
    };
    if config.fail_non_idempotent {
        return Err(Error::action(format!("idempotency_test: {message}")));
    }
    cx.note(format!("idempotency_test: {message}")).await;
    Ok(changes)
}

async fn stage(cx: &Context, config: &Config) -> Result<Files> {
    let stage = Stage::new(&cx.kitchen_dir)?;
    let all = |_: &Path| true;
    let playbook = play::playbook(cx, config)?;
    let name = match (&config.playbook, config.keep_playbook_path) {
        (Some(configured), true) => slashed(configured.as_ref()),
        _ => file_name(&playbook),
    };
    stage.copy(&playbook, &name, &all)?;
    roles(cx, config, &stage)?;
    directories(cx, config, &stage).await?;
    let cfg = play::ansible_cfg(cx, config);
    let configured = match cfg.filter(|_| !config.ignore_ansible_cfg) {
        Some(cfg) => stage.copy(&cfg, "ansible.cfg", &all).map(|()| true)?,
        None if config.ansible_cfg_overwrite => stage
            .write("ansible.cfg", "# no settings\n")
            .map(|()| true)?,
        None => false,
    };
    for file in play::requirements(config) {
        stage.copy(&tool::required(cx, file.key, file.path)?, file.path, &all)?;
    }
    for key in &config.additional_ssh_private_keys.0 {
        let from = tool::required(cx, "additional_ssh_private_keys", key)?;
        let name = format!("ssh_private_keys/{}", file_name(&from));
        stage.copy(&from, &name, &all)?;
        stage.hide(&name)?;
    }
    let vaults = vaults(cx, config, &stage)?;
    let variables = variables(cx, config, &stage)?;
    let inventory = inventory(cx, config, &stage)?;
    warn_of_suite_variables(cx, config, &stage).await;
    conventions::stage(cx, config, &stage, inventory.as_deref() == Some(INVENTORY))?;
    Ok(Files {
        stage,
        playbook: name,
        inventory,
        variables,
        vaults,
        configured,
        needs_suite_group: AtomicBool::new(false),
    })
}

/// Roles: those in `roles_path`, or `roles_path` itself where it is one role.
fn roles(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    stage.directory("roles")?;
    let keep = |path: &Path| {
        let name = file_name(path);
        let ignored = config.ignore_paths_from_root.0.contains(&name)
            || config
                .ignore_extensions_from_root
                .0
                .iter()
                .any(|it| name.ends_with(it));
        !ignored && name != ".git"
    };
    let (roles, single) = play::roles(cx, config)?;
    match config.role_name.as_deref().filter(|name| !name.is_empty()) {
        _ if !single => stage.copy(&roles, "roles", &keep)?,
        Some(name) => stage.copy(&roles, format!("roles/{name}"), &keep)?,
        None => stage.copy(&roles, format!("roles/{}", file_name(&roles)), &keep)?,
    }
    for more in config.additional_copy_role_path.iter().flat_map(|it| &it.0) {
        let from = tool::required(cx, "additional_copy_role_path", more)?;
        stage.copy(&from, format!("roles/{}", file_name(&from)), &keep)?;
    }
    for more in config.additional_copy_path.iter().flat_map(|it| &it.0) {
        let from = tool::required(cx, "additional_copy_path", more)?;
        stage.copy(&from, file_name(&from), &|_| true)?;
    }
    let recursive = &config.recursive_additional_copy_path;
    for more in recursive.iter().flat_map(|it| &it.0) {
        let from = tool::required(cx, "recursive_additional_copy_path", more)?;
        stage.copy(&from, more.trim_start_matches("./"), &keep)?;
    }
    Ok(())
}

async fn directories(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    for (key, configured) in [
        ("group_vars_path", &config.group_vars_path),
        ("host_vars_path", &config.host_vars_path),
        ("modules_path", &config.modules_path),
        ("library_plugins_path", &config.library_plugins_path),
        ("callback_plugins_path", &config.callback_plugins_path),
        ("filter_plugins_path", &config.filter_plugins_path),
        ("lookup_plugins_path", &config.lookup_plugins_path),
    ] {
        let name = match key {
            "library_plugins_path" => "library",
            key => key.trim_end_matches("_path"),
        };
        let configured = configured.as_deref();
        if let Some(path) = tool::optional_directory(cx, TOOL, key, configured, name).await {
            stage.copy(&path, name, &|_| true)?;
        }
    }
    Ok(())
}

fn vaults(cx: &Context, config: &Config, stage: &Stage) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for (index, from) in play::vault_files(cx, config)?.iter().enumerate() {
        let name = format!("vault-{index}-{}", file_name(from));
        stage.copy(from, &name, &|_| true)?;
        if std::fs::read(from).is_ok_and(|text| !text.starts_with(b"#!")) {
            stage.hide(&name)?;
        }
        names.push(name);
    }
    Ok(names)
}

/// The generated file, then those of the configuration: of the workstation where it has them.
fn variables(cx: &Context, config: &Config, stage: &Stage) -> Result<Vec<String>> {
    let (variables, files) = play::variables(cx, config);
    stage.write_secret(VARIABLES, play::variables_file(&variables))?;
    let mut names = vec![VARIABLES.to_owned()];
    for (index, file) in files.into_iter().enumerate() {
        let local = cx.root.join(&file);
        if local.is_file() {
            let name = format!("variables-{index}-{}", file_name(&local));
            stage.copy(&local, &name, &|_| true)?;
            names.push(name);
        } else {
            names.push(file);
        }
    }
    Ok(names)
}

/// The name of the inventory below `root_path`; none where the Ansible configuration has its own.
fn inventory(cx: &Context, config: &Config, stage: &Stage) -> Result<Option<String>> {
    match play::own_inventory(config) {
        Some("none") => Ok(None),
        Some(configured) => {
            let from = tool::required(cx, "ansible_inventory", configured)?;
            let name = file_name(&from);
            stage.copy(&from, &name, &|_| true)?;
            Ok(Some(name))
        }
        None => {
            let groups = play::groups(config);
            let mut hosts = inventory::hosts(cx, OWN, &groups, &|_, _| Map::new());
            // `ansible_connection` is only the default for other hosts, as in kitchen-ansible.
            let own = &mut hosts[0].variables;
            own.insert("ansible_connection".into(), json!("local"));
            let render = |hosts: &[_]| inventory::render(hosts, &BTreeMap::new());
            if lacks_suite_group(cx, config) {
                stage.write(SUITE_INVENTORY, render(&hosts))?;
                hosts[0].groups = groups;
            }
            stage.write(INVENTORY, render(&hosts))?;
            Ok(Some(INVENTORY.into()))
        }
    }
}

/// Fails where there is no `ansible-playbook`, saying where it was sought.
async fn find(guest: &Guest<'_>, config: &Config) -> Result<()> {
    let Some(path) = guest.lacks(&program(config)).await? else {
        return Ok(());
    };
    let place = match &config.ansible_binary_path {
        Some(directory) => format!("in {directory} (`ansible_binary_path`)"),
        None => format!("on the instance's PATH ({path})"),
    };
    Err(Error::unsupported(format!("find ansible-playbook: there is none {place}")).hint(
        "Set `require_ansible_repo: true` (packages) or `require_pip3: true` to have it installed, \
         use an image that has it, or set `run_from: workstation`.",
    ))
}

fn program(config: &Config) -> String {
    match &config.ansible_binary_path {
        Some(directory) => format!("{directory}/ansible-playbook"),
        None => "ansible-playbook".into(),
    }
}

/// Code before the play: known hosts, keys, roles and collections.
fn prepare(guest: &Guest<'_>, config: &Config, files: &Files) -> String {
    let root = quote(guest.root()).into_owned();
    let mut lines = conventions::commands(guest.cx, config, guest.root());
    for host in &config.ssh_known_hosts.0 {
        let (host, port) = host.split_once(':').unwrap_or((host, "22"));
        lines.push(format!(
            "mkdir -p -m 700 ~/.ssh && ssh-keyscan -p {} {} >> ~/.ssh/known_hosts 2>/dev/null",
            quote(port),
            quote(host)
        ));
    }
    if !config.additional_ssh_private_keys.0.is_empty() {
        lines.push(format!(
            "mkdir -p -m 700 ~/.ssh && cp -p {root}/ssh_private_keys/* ~/.ssh/ && chmod 600 ~/.ssh/*"
        ));
    }
    if let Some(inventory) = files.inventory.as_deref().filter(|it| *it != INVENTORY) {
        // What begins with #! makes the inventory when it runs.
        lines.push(format!(
            "find {root}/{} -type f | while IFS= read -r file; do \
             [ \"$(head -c 2 \"$file\")\" != '#!' ] || chmod +x \"$file\"; done",
            quote(inventory)
        ));
    }
    let galaxy = program(config).replace("ansible-playbook", "ansible-galaxy");
    let galaxy = quote(&galaxy);
    let options = play::galaxy_options(config);
    for file in play::requirements(config) {
        let path = slashed(file.path.as_ref());
        let (command, kind, path) = (file.command, file.kind, quote(&path));
        lines.push(format!(
            "{galaxy} {command} {options} -p {root}/{kind} -r {root}/{path}"
        ));
    }
    if lines.is_empty() {
        String::new()
    } else {
        format!("cd {root} || exit\n{}", lines.join(" &&\n"))
    }
}

/// The code that plays.
fn command(guest: &Guest<'_>, config: &Config, files: &Files, second: bool) -> Result<String> {
    let root = guest.root();
    let below = |name: &str| {
        if name.starts_with('/') {
            name.to_owned()
        } else {
            format!("{root}/{name}")
        }
    };
    let mut roles = vec![below("roles")];
    let more = config.additional_copy_role_path.iter().flat_map(|it| &it.0);
    roles.extend(more.map(|path| below(&format!("roles/{}", file_name(Path::new(path))))));
    let mut variables = BTreeMap::from([("ANSIBLE_ROLES_PATH", roles.join(":"))]);
    if files.configured {
        variables.insert("ANSIBLE_CONFIG", below("ansible.cfg"));
    }
    if !config.ansible_host_key_checking {
        variables.insert("ANSIBLE_HOST_KEY_CHECKING", "false".into());
    }
    // Those of the user are in the environment, but sudo may not pass it on.
    let variables = variables.into_iter().map(|(name, value)| {
        let own = config.env_vars.get(name).map(|own| own.0.clone());
        format!("{name}={}", own.unwrap_or(value))
    });
    let variables = variables.chain(second.then(|| play::READABLE_OUTPUT.join("=")));
    let mut arguments = Vec::new();
    if files.needs_suite_group.load(Ordering::Relaxed) {
        arguments.extend(["-i".into(), below(SUITE_INVENTORY)]);
    } else if let Some(inventory) = &files.inventory {
        arguments.extend(["-i".into(), below(inventory)]);
    }
    let generated = files.inventory.as_deref() == Some(INVENTORY);
    let default_limit = || limit_without_peers(guest.cx).filter(|_| generated);
    if let Some(limit) = play::limit(config).or_else(default_limit) {
        arguments.extend(["--limit".into(), limit]);
    }
    match config.ansible_connection.as_deref().unwrap_or("local") {
        "none" => {}
        connection => arguments.extend(["-c".into(), connection.into()]),
    }
    arguments.extend(["-M".into(), below("modules")]);
    for vault in &files.vaults {
        arguments.push(format!("--vault-password-file={}", below(vault)));
    }
    if let Some(key) = &config.private_key {
        let is_of_home = key.starts_with('~');
        let key = if is_of_home { key.clone() } else { below(key) };
        arguments.extend(["--private-key".into(), key]);
    }
    for file in &files.variables {
        arguments.extend(["-e".into(), format!("@{}", below(file))]);
    }
    arguments.extend(play::options(config, second)?);
    Ok(format!(
        "env {} {} {} {} {}",
        shell_words::join(variables),
        quote(&program(config)),
        shell_words::join(&arguments),
        play::raw(config),
        quote(&below(&files.playbook))
    ))
}

async fn run(guest: &Guest<'_>, config: &Config, files: &Files, second: bool) -> Result<Changes> {
    let (cx, suite) = (guest.cx, &guest.cx.identity.suite);
    let (mut status, mut recap) = run_once(guest, config, files, second).await?;
    if !second && lacks_suite_group(cx, config) && recap.missed(suite) {
        let advice = format!("Add `{suite}` to `hosts`");
        if recap.nobody() && config.ansible_playbook_command.is_none() {
            cx.note(format!(
                "warning: every play was skipped, so the playbook runs again with a group for the \
                 suite. {advice}: Test Kitchen has no such group."
            ))
            .await;
            files.needs_suite_group.store(true, Ordering::Relaxed);
            // The first run has removed the files with secrets.
            files.upload(guest, config).await?;
            (status, recap) = run_once(guest, config, files, second).await?;
        } else {
            cx.note(format!(
                "warning: a play for `{suite}` was skipped, as in Test Kitchen: outside of \
                 multisuites, a suite is no group. {advice} to run it."
            ))
            .await;
        }
    }
    result_of(cx, config, recap, status, &files.playbook).await
}

async fn run_once(
    guest: &Guest<'_>,
    config: &Config,
    files: &Files,
    second: bool,
) -> Result<(ExitStatus, Recap)> {
    let root = quote(guest.root()).into_owned();
    let play = match &config.ansible_playbook_command {
        Some(command) => {
            let mut exports = String::new();
            // The command starts in the user's home. If it changes the directory, an `ansible.cfg`
            // there must win, which it would not against the variable.
            let mut commands = config.custom_pre_play_command.iter().chain([command]);
            if files.configured && !commands.any(|it| it.contains("cd ")) {
                exports += &format!(
                    "[ -n \"${{ANSIBLE_CONFIG-}}\" ] || export ANSIBLE_CONFIG={root}/ansible.cfg\n"
                );
            }
            if second {
                exports += &format!("export {}\n", play::READABLE_OUTPUT.join("="));
            }
            exports + command
        }
        None if config.ansible_sudo == Some(false) => command(guest, config, files, second)?,
        None => format!("as_root {}", command(guest, config, files, second)?),
    };
    let secrets: Vec<String> = files
        .vaults
        .iter()
        .chain([&VARIABLES.to_owned()])
        .map(|name| quote(&format!("{}/{name}", guest.root())).into_owned())
        .collect();
    // A run that follows needs them again.
    let keep = config.idempotency_test == Some(true) && !second;
    let remove = if keep {
        format!("[ $code = 0 ] || rm -f {}", secrets.join(" "))
    } else {
        format!("rm -f {}", secrets.join(" "))
    };
    let before = config.custom_pre_play_command.as_deref();
    let after = config.custom_post_play_command.as_deref().unwrap_or(":");
    let play = snippets::with_hooks(before, &play, &format!("{after}\n{remove}"));
    let code = if directory::is_home(guest.cx, config, files.stage.path()) {
        format!("(\n{play}\n)")
    } else {
        format!("(\ncd {root} || exit\n{play}\n)")
    };
    let watch = Watch::new(&*guest.cx.output, Recap::see);
    let status = guest.run(&code, &watch).await?;
    Ok((status, watch.seen()))
}

/// What a run changed, or why it failed.
pub async fn result_of(
    cx: &Context,
    config: &Config,
    recap: Recap,
    status: ExitStatus,
    playbook: &str,
) -> Result<Changes> {
    // The exit code may be that of a wrapper. That of the user's own command is meant as it is.
    if !status.success() || (recap.shows_failure() && config.ansible_playbook_command.is_none()) {
        return Err(recap.error(&format!("ansible-playbook {playbook}"), status.0));
    }
    if recap.nobody() {
        let hosts = play::groups(config);
        let message = format!("ansible-playbook {playbook}: no play was for this instance");
        let advice = "Set `hosts` to the groups that the playbook names";
        if config.require_plays.unwrap_or(!hosts.is_empty()) {
            let message = format!("{message}, which is in {}", hosts.join(", "));
            let advice =
                format!("{advice}, or `require_plays: false` if it is to do nothing here.");
            return Err(Error::action(message).hint(advice));
        }
        cx.note(format!("{message}. {advice}.")).await;
    }
    let changes = recap.changes();
    if let Changes::Changed(tasks) = &changes {
        cx.note(format!("changed: {}", tasks.join("; "))).await;
    }
    Ok(changes)
}
