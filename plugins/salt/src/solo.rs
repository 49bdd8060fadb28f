//! Applies the states.

use banquet_sdk::{Changes, Context, Discard, Error, ExitStatus, Result, async_trait};
use banquet_sdk_tools::skeleton::{Steps, install_tool};
use banquet_sdk_tools::tool::{self, Guest, Stage, Tail, Watch, exit_error};
use banquet_system::scratch::Scratch;
use banquet_system::{os, process};
use shell_words::quote;

use crate::highstate::Highstate;
use crate::minion::below;
use crate::settings::Config;
use crate::states::advice;
use crate::{dependencies, install, minion, preflight, states};

/// Salt's answer, below `root_path`.
const ANSWER: &str = "highstate.json";
/// Longest answer, in bytes.
const LARGEST: u64 = 64 << 20;
const KEY: &str = "gpgkey.txt";
/// Placeholder in `cache_commands` for the directory that becomes `root_path`.
const SANDBOX: &str = "%{sandbox_path}";
/// File below `root_path` that is there once `pre_salt_command` has succeeded.
const PREPARED: &str = "pre_salt_command.done";

/// The files for the instance.
pub struct Files {
    stage: Stage,
    /// The code that installs Salt, if that is wanted.
    install: Option<String>,
}

#[async_trait]
impl Steps<Config> for Files {
    const INSTALLS_FROM_STAGE: bool = true;

    async fn stage(guest: &mut Guest<'_>, config: &Config) -> Result<Self> {
        let (cx, root) = (guest.cx, guest.root());
        let install = install::code(cx, config, root)?;
        let stage = Stage::new(&cx.kitchen_dir)?;
        // Early commands can fetch states. From the first that uses the stage, they find it filled.
        let commands = &config.cache_commands.0;
        let first_late = commands.iter().position(|it| it.contains(SANDBOX));
        let (early, late) = commands.split_at(first_late.unwrap_or(commands.len()));
        run_cache_commands(cx, early, &stage).await?;
        states::stage(cx, config, &stage).await?;
        minion::stage(cx, config, &stage, root)?;
        install::stage(cx, config, &stage)?;
        spm(config, &stage, root)?;
        key(cx, config, &stage).await?;
        run_cache_commands(cx, late, &stage).await?;
        Ok(Self { stage, install })
    }

    async fn upload(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        if let Some(code) = &config.init_environment {
            guest.must("init_environment", code).await?;
        }
        let old = ["srv", "etc", "data", "pip", ANSWER, PREPARED];
        guest.send(&self.stage, &old).await
    }

    async fn install(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        let root = guest.root();
        if let Some(code) = &config.prepare_salt_environment {
            guest.must("prepare_salt_environment", code).await?;
        }
        let installed = install_tool(guest, "Salt", self.install.as_deref()).await;
        installed.map_err(|error| error.with_hints(preflight::retired_addresses(config)))?;
        let fetch = dependencies::code(config, root);
        if !fetch.is_empty() {
            let code = format!("{}\n{fetch}", tool::PACKAGES);
            guest.must("fetch formulas", &code).await?;
        }
        if config.gpg_key.is_some() {
            guest.must("import the key", &import(config, root)).await?;
        }
        Ok(())
    }

    async fn run(&self, guest: &Guest<'_>, config: &Config) -> Result<Changes> {
        let (cx, root) = (guest.cx, guest.root());
        if !config.run_salt_call {
            return Ok(Changes::Unknown);
        }
        find(cx, guest, config).await?;
        let watch = Watch::new(&*cx.output, Tail::see);
        let status = guest.run(&command(config, root), &watch).await?;
        let tail = watch.seen();
        if !status.success() && config.pre_salt_command.is_some() {
            let prepared = format!("[ -e {} ]", quote(&format!("{root}/{PREPARED}")));
            if !guest.run(&prepared, &Discard).await?.success() {
                return Err(exit_error("pre_salt_command", status.0, &tail.indented()));
            }
        }
        let changes = answer(cx, guest, status, tail).await?;
        Ok(if config.dry_run {
            Changes::Unknown
        } else {
            changes
        })
    }
}

async fn run_cache_commands(cx: &Context, commands: &[String], stage: &Stage) -> Result<()> {
    let directory = stage.path().to_string_lossy();
    for command in commands {
        let line = command.replace(SANDBOX, &quote(&directory));
        tool::run_locally(cx, &format!("cache_commands: {command}"), &line).await?;
    }
    Ok(())
}

/// Repositories of spm are files.
fn spm(config: &Config, stage: &Stage, root: &str) -> Result<()> {
    let urls = config.vendor_repo.0.iter().filter(|it| it.kind == "spm");
    let repositories: String = urls
        .map(|it| {
            let id: String = it.url.chars().filter(char::is_ascii_alphanumeric).collect();
            format!("{id}:\n  url: {}\n", it.url)
        })
        .collect();
    let mut sources = config.dependencies.0.iter().map(|it| it.repo.as_deref());
    if repositories.is_empty() && !sources.any(|it| it == Some("spm")) {
        return Ok(());
    }
    let etc = below(&config.salt_config);
    let formulas = format!("{root}/{}", below(&config.salt_spm_root));
    let settings = format!(
        "spm_build_dir: {root}/build\nformula_path: {formulas}/salt\npillar_path: {formulas}/pillar\n\
         root_dir: {root}\n"
    );
    stage.write(format!("{etc}/spm"), settings)?;
    stage.write(format!("{etc}/spm.repos.d/spm.repo"), repositories)
}

/// The secret key that `gpg_key` names, out of the workstation's GnuPG.
async fn key(cx: &Context, config: &Config, stage: &Stage) -> Result<()> {
    let Some(key) = &config.gpg_key else {
        return Ok(());
    };
    tool::needs("gpg", &advice("gpg"))?;
    stage.write_secret(KEY, "")?;
    let home = banquet_system::files::locate(&config.gpg_home, &cx.root);
    let file = stage.path().join(KEY);
    let line = format!(
        "gpg --batch --homedir {} --armor --export-secret-keys {} > {}",
        os::quote(&home.to_string_lossy()),
        os::quote(key),
        os::quote(&file.to_string_lossy())
    );
    process::capture(process::local_command(cx, &line))
        .await
        .map_err(|error| error.while_doing(format_args!("export the key {key}")))?;
    if std::fs::metadata(&file)?.len() == 0 {
        let message = format!("GnuPG in {} has no secret key {key}", config.gpg_home);
        return Err(Error::config("/gpg_key", message));
    }
    Ok(())
}

fn import(config: &Config, root: &str) -> String {
    let keys = format!("{root}/{}/gpgkeys", below(&config.salt_config));
    let (keys, file) = (quote(&keys).into_owned(), format!("{root}/{KEY}"));
    format!(
        "as_root mkdir -p -m 700 {keys} &&\n\
         as_root gpg --batch --no-default-keyring --homedir {keys} --import {file} && rm -f {file}",
        file = quote(&file)
    )
}

/// Fails where there is no Salt, or not the version that is wanted.
async fn find(cx: &Context, guest: &Guest<'_>, config: &Config) -> Result<()> {
    let program = install::salt_call(config);
    let code = format!(
        "as_root {program} --version 2>/dev/null || {program} --version 2>/dev/null || echo \"none in $PATH\""
    );
    let found = guest.ask(&code).await?;
    let found = found.trim();
    if let Some(path) = found.strip_prefix("none in ") {
        let message = format!("find Salt: there is no {program} on the instance's PATH ({path})");
        return Err(Error::unsupported(message).hint(
            "Set `salt_install` to have it installed (bootstrap, pip, apt, yum, distrib), use an \
             image that has it, or say where it is with `salt_call_command`.",
        ));
    }
    let version = found.split_whitespace().nth(1).unwrap_or_default();
    let wanted = &config.salt_version.0;
    if config.salt_install.0 == "false" || install::is_version(version, wanted) {
        return Ok(());
    }
    // What a bootstrap script installs need not be called as it was asked for: a branch, a tag.
    if config.salt_install.0 == "bootstrap" {
        cx.note(format!("salt_version is {wanted}, Salt is {version}"))
            .await;
        return Ok(());
    }
    let message = format!("Salt {wanted} is wanted (`salt_version`), the instance has {version}");
    Err(Error::machine(message))
}

fn command(config: &Config, root: &str) -> String {
    let mut words = vec![
        format!("--config-dir={root}/{}", below(&config.salt_config)),
        "state.highstate".into(),
        "--retcode-passthrough".into(),
        "--out=json".into(),
        format!("--out-file={root}/{ANSWER}"),
    ];
    for (option, value) in [
        ("log-level", &config.log_level),
        ("id", &config.salt_minion_id),
    ] {
        words.extend(value.as_ref().map(|it| format!("--{option}={it}")));
    }
    if config.dry_run {
        words.push("test=True".into());
    }
    let before = match &config.pre_salt_command {
        // In one shell with Salt, which may want its variables.
        Some(command) => {
            let prepared = quote(&format!("{root}/{PREPARED}")).into_owned();
            format!("{{ {command}\n}} && : > {prepared} && ")
        }
        None => String::new(),
    };
    let salt = install::salt_call(config);
    format!("{before}as_root {salt} {}", shell_words::join(&words))
}

/// Reads Salt's answer, shows it, and takes it away: it may contain secrets.
async fn answer(
    cx: &Context,
    guest: &Guest<'_>,
    status: ExitStatus,
    tail: Tail,
) -> Result<Changes> {
    let file = format!("{}/{ANSWER}", guest.root());
    let path = quote(&file);
    let there = format!("[ -f {path} ] && as_root chown \"$(id -u)\" {path}");
    let (what, tail) = ("salt-call state.highstate", tail.indented());
    let failed = |why: &str| exit_error(what, status.0, &format!("{why}{tail}"));
    if !guest.run(&there, &Discard).await?.success() {
        return Err(failed(", without an answer"));
    }
    let here = Scratch::of(cx)?;
    guest.connection.download(&[&file], here.path()).await?;
    guest.run(&format!("rm -f {path}"), &Discard).await?;
    let text = banquet_system::outside::file::read(&here.path().join(ANSWER), LARGEST)?;
    let highstate = Highstate::parse(&text)
        .map_err(|error| failed(&format!(", with an answer that cannot be read: {error}")))?;
    highstate.show(cx).await;
    if let Some(error) = highstate.failure(status.0) {
        return Err(error);
    }
    if !status.success() {
        return Err(failed(""));
    }
    Ok(highstate.changes())
}
