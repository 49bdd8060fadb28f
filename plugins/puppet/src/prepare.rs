//! Shell code that puts files of `root_path` where Puppet reads them.

use serde_json::Value;
use shell_words::quote;

use crate::settings::Config;
use crate::stage::Files;

/// Takes away what earlier converges left outside `root_path`.
pub fn clean(config: &Config, files: &Files) -> String {
    let directory = config.puppet_dir();
    let mut old = vec![
        config.hiera_data_remote().to_owned(),
        "/etc/hiera.yaml".into(),
        format!("{directory}/hiera.yaml"),
        format!("{directory}/fileserver.conf"),
    ];
    if files.has("spec") {
        old.push(config.spec_files_remote_path.clone());
    }
    if let Some(environment) = &config.puppet_environment {
        old.push(format!("{directory}/{environment}"));
        old.push(format!("{}/{environment}", config.environments()));
    }
    format!("as_root rm -rf {}", shell_words::join(&old))
}

/// Copies and links what is there. `root` is `root_path`.
pub fn code(config: &Config, files: &Files, root: &str) -> String {
    let directory = config.puppet_dir();
    let mut lines = vec![format!("as_root mkdir -p {directory}")];
    lines.push(facts(config, root));
    lines.extend(git(config));
    let below = |name: &str| quote(&format!("{root}/{name}")).into_owned();
    for name in ["puppet.conf", "fileserver.conf"] {
        if files.has(name) {
            lines.push(format!("as_root cp {} {directory}/", below(name)));
        }
    }
    for (name, to) in [
        ("hiera", config.hiera_data_remote()),
        ("hiera_keys", &config.hiera_eyaml_key_remote_path),
        ("spec", &config.spec_files_remote_path),
    ] {
        if files.has(name) {
            lines.push(format!("as_root mkdir -p {}", quote(to)));
            lines.push(copy_content(&format!("{root}/{name}"), to));
        }
    }
    lines.extend(gpg(config, root));
    if let Some(environment) = &config.puppet_environment {
        let link = quote(&format!("{directory}/{environment}")).into_owned();
        lines.push(format!("as_root ln -sfn {} {link}", quote(root)));
        lines.extend(environment_links(config, environment, files, root));
    }
    if config.puppet_enc.is_some() {
        lines.push(format!("chmod 755 {}/*", below("enc")));
    }
    lines.join(" &&\n")
}

/// Copies the external facts to the directory in which Facter looks for them.
fn facts(config: &Config, root: &str) -> String {
    let (prefix, place) = match (config.puppet_no_sudo, config.require_puppet_collections) {
        (true, _) => ("", "~/.facter/facts.d"),
        (false, true) => ("as_root ", "/etc/puppetlabs/facter/facts.d"),
        (false, false) => ("as_root ", "/etc/facter/facts.d"),
    };
    let from = quote(&format!("{root}/facts/kitchen.json")).into_owned();
    format!("{prefix}mkdir -p {place} && {prefix}cp {from} {place}/kitchen.json")
}

fn git(config: &Config) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(url) = &config.puppet_git_init {
        lines.push("as_root rm -rf /etc/puppet".into());
        lines.push(format!("as_root git clone -q {} /etc/puppet", quote(url)));
    }
    if let Some(number) = &config.puppet_git_pr {
        let git = "as_root git -C /etc/puppet";
        let branch = format!("pr_{}", number.0);
        let fetch = format!("pull/{}/head:{branch}", number.0);
        lines.push(format!("{git} fetch -qf origin {}", quote(&fetch)));
        lines.push(format!("{git} checkout -q {}", quote(&branch)));
    }
    lines
}

fn gpg(config: &Config, root: &str) -> Vec<String> {
    if !config.hiera_eyaml_gpg {
        return Vec::new();
    }
    let to = quote(&config.hiera_eyaml_gpg_remote_path);
    let mut lines = vec![format!("as_root mkdir -p {to}")];
    let files = [
        &config.hiera_eyaml_gpg_recipients,
        &config.hiera_eyaml_gpg_secring,
        &config.hiera_eyaml_gpg_pubring,
    ];
    let files = files.into_iter().flatten().filter_map(Value::as_str);
    lines.extend(files.map(|file| {
        let from = format!("{root}/{file}");
        format!("as_root cp -r {} {to}/", quote(&from))
    }));
    lines
}

/// The environment's own directory, which Puppet 4 and later want.
fn environment_links(config: &Config, environment: &str, files: &Files, root: &str) -> Vec<String> {
    let place = format!("{}/{environment}", config.environments());
    let mut lines = vec![format!("as_root mkdir -p {}", quote(&place))];
    for (name, to) in [
        ("modules", &config.puppet_environment_remote_modules_path),
        (
            "manifests",
            &config.puppet_environment_remote_manifests_path,
        ),
        ("hiera", &config.puppet_environment_remote_hieradata_path),
    ] {
        let (from, to) = (format!("{root}/{name}"), format!("{place}/{to}"));
        let to = quote(&to);
        // Hiera data may have been copied there.
        lines.push(format!(
            "{{ [ -e {to} ] || as_root ln -s {} {to}; }}",
            quote(&from)
        ));
    }
    if files.has("environment") {
        lines.push(copy_content(&format!("{root}/environment"), &place));
    }
    lines
}

fn copy_content(from: &str, to: &str) -> String {
    format!("as_root cp -r {}/. {}/", quote(from), quote(to))
}
