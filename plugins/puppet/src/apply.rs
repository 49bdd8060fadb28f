//! Applies the manifests.

use banquet_sdk::{Changes, Error, ExitStatus, Result, async_trait};
use banquet_sdk_tools::skeleton::{Steps, install_tool, snippets};
use banquet_sdk_tools::tool::{Guest, Watch, file_name};
use shell_words::quote;

use crate::log::Log;
use crate::settings::Config;
use crate::stage::{self, Files};
use crate::{install, prepare};

/// What earlier converges left below `root_path`.
const OLD: [&str; 13] = [
    "modules",
    "manifests",
    "files",
    "hiera",
    "hiera_keys",
    "hiera.global.yaml",
    "facter",
    "facts",
    "spec",
    "enc",
    "environment",
    "puppet.conf",
    "fileserver.conf",
];

#[async_trait]
impl Steps<Config> for Files {
    async fn stage(guest: &mut Guest<'_>, config: &Config) -> Result<Self> {
        if !config.install_custom_facts {
            let facts = stage::scalar_facts(config);
            let facts = facts.map(|(name, value)| (format!("FACTER_{name}"), value));
            guest.environment.extend(facts);
        }
        stage::files(guest.cx, config).await
    }

    async fn install(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        let installed = install_tool(guest, "Puppet", install::code(config).as_deref()).await;
        installed.map_err(|error| error.with_hints(install::hints(config)))?;
        if config.puppet_apply_command.is_none() {
            find(guest, config).await?;
        }
        Ok(())
    }

    async fn upload(&self, guest: &Guest<'_>, config: &Config) -> Result<()> {
        let what = "remove what earlier converges left";
        guest.must(what, &prepare::clean(config, self)).await?;
        guest.send(&self.0, &OLD).await?;
        let code = prepare::code(config, self, guest.root());
        guest.must("prepare Puppet", &code).await
    }

    async fn run(&self, guest: &Guest<'_>, config: &Config) -> Result<Changes> {
        let (cx, code) = (guest.cx, command(config, self, guest.root()));
        let watch = Watch::new(&*cx.output, Log::see);
        let status = guest.run(&code, &watch).await?;
        let changes = outcome(config, watch.seen(), status)?;
        if let Changes::Changed(events) = &changes {
            cx.note(format!("changes: {}", events.len())).await;
        }
        if config.remove_puppet_repo {
            let code = format!(
                "as_root rm -rf {} {} {} {}/*",
                quote(guest.root()),
                quote(config.hiera_data_remote()),
                quote(&config.hiera_eyaml_key_remote_path),
                config.puppet_dir()
            );
            guest.must("remove what Puppet needed", &code).await?;
        }
        Ok(changes)
    }
}

/// Fails where there is no Puppet, saying where it was sought.
async fn find(guest: &Guest<'_>, config: &Config) -> Result<()> {
    let program = config.program();
    let Some(path) = guest.lacks(&program).await? else {
        return Ok(());
    };
    let error = if config.require_puppet_collections {
        Error::unsupported(format!(
            "find Puppet: there is no {program} on the instance"
        ))
        .hint(
            "For a Puppet that is not one of Puppet's collections set \
         `require_puppet_collections: false`.",
        )
    } else {
        Error::unsupported(format!(
            "find Puppet: there is no {program} on the instance's PATH ({path})"
        ))
    };
    Err(error.hint(
        "Set `require_puppet_repo: true` to have it installed from packages, or use an image that \
         has it.",
    ))
}

/// The code that applies.
fn command(config: &Config, files: &Files, root: &str) -> String {
    let apply = match &config.puppet_apply_command {
        Some(command) => command.clone(),
        None => apply(config, files, root),
    };
    let before = config.custom_pre_apply_command.as_deref();
    let after = config.custom_post_apply_command.as_deref().unwrap_or(":");
    format!("(\n{}\n)", snippets::with_hooks(before, &apply, after))
}

fn apply(config: &Config, files: &Files, root: &str) -> String {
    let mut variables = Vec::new();
    let own = files.has("facter").then(|| format!("{root}/facter"));
    let paths: Vec<String> = own.into_iter().chain(config.facterlib.clone()).collect();
    if !paths.is_empty() {
        variables.push(format!("FACTERLIB={}", paths.join(":")));
    }
    if !config.require_puppet_collections && config.puppet_environment.is_none() {
        variables.push(format!("MANIFESTDIR={root}/manifests"));
    }
    let mut words = vec![
        config.program(),
        "apply".into(),
        format!(
            "{root}/manifests/{}",
            banquet_system::os::slashed(config.manifest.as_ref())
        ),
        format!("--modulepath={root}/modules"),
        format!("--fileserverconfig={root}/fileserver.conf"),
        "--detailed-exitcodes".into(),
    ];
    if let Some(environment) = &config.puppet_environment {
        words.push(format!("--environment={environment}"));
        words.push(format!("--environmentpath={}", config.environments()));
    }
    if let Some(enc) = &config.puppet_enc {
        let name = file_name(enc.as_ref());
        words.push("--node_terminus=exec".into());
        words.push(format!("--external_nodes={root}/enc/{name}"));
    }
    if files.has("hiera.global.yaml") {
        words.push(format!("--hiera_config={root}/hiera.global.yaml"));
    }
    let flags = [
        (config.puppet_noop, "--noop"),
        (config.puppet_verbose, "-v"),
        (config.puppet_debug, "-d"),
        (config.puppet_future_parser, "--parser=future"),
        (config.puppet_show_diff, "--show_diff"),
    ];
    words.extend(flags.iter().filter(|it| it.0).map(|it| it.1.to_owned()));
    for destination in &config.puppet_logdest.0 {
        words.extend(["--logdest".into(), destination.clone()]);
    }
    let root_words = if config.puppet_no_sudo {
        ""
    } else {
        "as_root "
    };
    format!(
        "{root_words}env {} {} {}",
        shell_words::join(&variables),
        shell_words::join(&words),
        config.custom_options.as_deref().unwrap_or_default()
    )
}

/// What a run changed, or why it failed. Without `puppet_detailed_exitcodes` changes are success, as
/// in kitchen-puppet; that resources failed is success there as well, here only where the key is
/// `false`.
fn outcome(config: &Config, log: Log, status: ExitStatus) -> Result<Changes> {
    let detailed = config.puppet_apply_command.is_none() && !config.puppet_noop;
    // A wrapper may hide the exit code. After a command of the user, the last lines may be another run's.
    let code = if status.success() && detailed && config.custom_post_apply_command.is_none() {
        log.implied_code
    } else {
        status.0
    };
    let passed = match (code, config.puppet_detailed_exitcodes) {
        (0, _) => true,
        (code, _) if config.puppet_whitelist_exit_code.0.contains(&code) => true,
        _ if config.puppet_apply_command.is_some() => false,
        (2, detailed) => detailed != Some(true),
        (4 | 6, detailed) => detailed == Some(false),
        _ => false,
    };
    match (passed, detailed) {
        (false, _) => Err(log.error(code)),
        (true, false) => Ok(Changes::Unknown),
        (true, true) => Ok(log.changes(code)),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn outcome_of(values: Value, code: i32) -> Result<Changes, i32> {
        let config: Config = serde_json::from_value(values).unwrap();
        outcome(&config, Log::default(), ExitStatus(code))
            .map_err(|error| error.exit_code.unwrap_or_default())
    }

    #[test]
    fn the_log_decides_if_a_wrapper_exits_with_0() {
        let outcome_after = |line: &str| {
            let mut log = Log::default();
            log.see(line);
            outcome(
                &serde_json::from_value(json!({})).unwrap(),
                log,
                ExitStatus(0),
            )
        };
        let changed = outcome_after("Notice: /Stage[main]/Main/File[/a]/ensure: created");
        assert!(matches!(changed, Ok(Changes::Changed(_))));
        let unchanged = outcome_after("Notice: /Stage[main]/Main/Tidy[/a]: Tidying 0 files");
        assert_eq!(unchanged.unwrap(), Changes::Unchanged);
        outcome_after(
            "Error: /Stage[main]/Main/Exec[a]/returns: change from 'notrun' to ['0'] failed",
        )
        .unwrap_err();
        outcome_after("Error: Evaluation Error: Unknown function: 'a' on node db").unwrap_err();
    }

    #[test]
    fn exit_codes_are_checked_as_the_keys_say() {
        assert_eq!(outcome_of(json!({}), 0), Ok(Changes::Unchanged));
        assert!(matches!(outcome_of(json!({}), 2), Ok(Changes::Changed(_))));
        for code in [1, 4, 6, 127] {
            assert_eq!(outcome_of(json!({}), code), Err(code));
        }
        let detailed = json!({"puppet_detailed_exitcodes": true});
        assert_eq!(outcome_of(detailed.clone(), 0), Ok(Changes::Unchanged));
        assert_eq!(outcome_of(detailed, 2), Err(2));
        let listed = json!({
            "puppet_detailed_exitcodes": true, "puppet_whitelist_exit_code": [0, 2]
        });
        assert!(matches!(
            outcome_of(listed.clone(), 2),
            Ok(Changes::Changed(_))
        ));
        assert_eq!(outcome_of(listed, 6), Err(6));
        let loose = json!({"puppet_detailed_exitcodes": false});
        assert_eq!(outcome_of(loose.clone(), 4), Ok(Changes::Unchanged));
        assert_eq!(outcome_of(loose, 1), Err(1));
        let own = json!({"puppet_apply_command": "sudo -E puppet apply x"});
        assert_eq!(outcome_of(own.clone(), 0), Ok(Changes::Unknown));
        assert_eq!(outcome_of(own, 2), Err(2));
    }
}
