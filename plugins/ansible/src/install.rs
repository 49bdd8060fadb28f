//! Puts Ansible on an instance that has none.

use banquet_sdk_tools::skeleton::snippets::{run_installer, update_packages};
use shell_words::quote;

use crate::settings::Config;

/// Where pip and sources put Ansible.
const HOME: &str = "/opt/kitchen-ansible";

/// Roles and `ansible-galaxy` expect git, which kitchen-ansible installs. Red Hat and Oracle have no
/// package `epel-release`, and Fedora and Amazon Linux need none.
const HELPERS: &str = r#"install_git() { have git || packages_install git || true; }
install_epel() {
    case $distribution in fedora | amzn) return ;; esac
    packages_install epel-release && return
    case $(rpm -E %rhel) in
    7) packages_install https://archives.fedoraproject.org/pub/archive/epel/7/x86_64/Packages/e/epel-release-7-14.noarch.rpm ;;
    *) packages_install "https://dl.fedoraproject.org/pub/epel/epel-release-latest-$(rpm -E %rhel).noarch.rpm" ;;
    esac
}"#;

/// Shell code that installs Ansible as the `require_*` keys say, in kitchen-ansible's order; none
/// where they say that nothing is to be installed. It needs `tool::PACKAGES` and
/// `script::CLEAN_DOWNLOAD`.
pub fn code(config: &Config) -> Option<String> {
    let version = config.ansible_version.as_ref().map(|it| it.0.as_str());
    let version = version.filter(|version| *version != "latest" && !version.is_empty());
    let install = if config.require_ansible_omnibus {
        omnibus(config, version)
    } else if config.require_ansible_source {
        let revision = config.ansible_source_rev.as_ref();
        let revision = revision.map(|it| format!("@{it}")).unwrap_or_default();
        let url = &config.ansible_source_url;
        pip(config, &format!("git+{url}{revision}"), "git")
    } else if config.require_pip || config.require_pip3 {
        let version = version.map(|it| format!("=={it}")).unwrap_or_default();
        pip(config, &format!("ansible{version}"), "")
    } else if config.require_ansible_repo {
        packages(config, version)
    } else {
        return None;
    };
    let lines = |code: &Option<String>| code.clone().unwrap_or_default();
    let path = match &config.ansible_binary_path {
        Some(directory) => format!("PATH={}:$PATH; export PATH\n", quote(directory)),
        None => String::new(),
    };
    Some(format!(
        "{}\n{path}if ! have ansible-playbook; then\n{install}\nfi || exit\n{}\n",
        lines(&config.custom_pre_install_command),
        lines(&config.custom_post_install_command)
    ))
}

fn omnibus(config: &Config, version: Option<&str>) -> String {
    let script = "/tmp/ansible_install.sh";
    let install = run_installer(&config.ansible_omnibus_url, script, version);
    let directory = quote(&config.ansible_omnibus_remote_path);
    format!("[ -d {directory} ] || {{ {install}; }}")
}

/// Into an environment of its own, linked into /usr/local/bin: a system's own Python no longer lets
/// pip in.
fn pip(config: &Config, what: &str, more: &str) -> String {
    format!(
        "{update}
if have apt-get; then packages_install python3-venv {more}
elif have apk; then packages_install python3 py3-pip {more}
else packages_install python3 python3-pip {more}; fi &&
as_root python3 -m venv {HOME} && as_root {HOME}/bin/pip install -q {what} &&
for program in {HOME}/bin/ansible*; do as_root ln -sf \"$program\" /usr/local/bin/; done",
        update = update_packages(config.update_package_repos),
        what = quote(what)
    )
}

fn packages(config: &Config, version: Option<&str>) -> String {
    let name = config.ansible_package_name.as_deref().unwrap_or("ansible");
    let versioned = |sign: &str| match version {
        Some(version) => quote(&format!("{name}{sign}{version}")).into_owned(),
        None => quote(name).into_owned(),
    };
    let on = |has: bool, code: String| if has { code } else { "true".into() };
    let apt_repo = config
        .ansible_apt_repo
        .as_deref()
        .unwrap_or("ppa:ansible/ansible");
    let yum_repo = config.ansible_yum_repo.as_deref().unwrap_or_default();
    let suse_repo = config.ansible_sles_repo.as_deref().unwrap_or_default();
    format!(
        "{update}
distribution=$(. /etc/os-release 2>/dev/null && echo \"$ID\")
{HELPERS}
if have apt-get; then
    if [ \"$distribution\" = ubuntu ]; then
        packages_install software-properties-common && as_root add-apt-repository -y {apt_repo} &&
            packages_update
    fi &&
    packages_install {apt} && install_git
elif have amazon-linux-extras && [ {name} = ansible ]; then
    as_root amazon-linux-extras install -y ansible2 && install_git
elif have dnf || have yum; then
    {epel}; {yum}; packages_install {rpm} && install_git
elif have zypper; then
    {suse}; packages_install {rpm}
else
    packages_install {apt}
fi",
        update = update_packages(config.update_package_repos),
        name = quote(name),
        apt = versioned("="),
        rpm = versioned("-"),
        apt_repo = quote(apt_repo),
        epel = on(
            config.enable_yum_epel || (yum_repo.is_empty() && name == "ansible"),
            "install_epel".into()
        ),
        yum = on(
            !yum_repo.is_empty(),
            format!("as_root rpm -ivh {}", quote(yum_repo))
        ),
        suse = on(
            !suse_repo.is_empty(),
            format!("as_root zypper ar {}", quote(suse_repo))
        ),
    )
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn install(values: Value) -> Option<String> {
        code(&serde_json::from_value(values).unwrap())
    }

    /// Every variant is shell code, and asks for what it should.
    #[test]
    fn the_keys_choose_how() {
        for (values, want) in [
            (json!({}), "packages_install ansible && install_git\n"),
            (
                json!({"ansible_version": "2.9.6"}),
                "packages_install 'ansible=2.9.6'",
            ),
            (
                json!({"ansible_package_name": "ansible-core"}),
                "packages_install ansible-core",
            ),
            (
                json!({"require_pip3": true, "ansible_version": "2.9"}),
                "pip install -q 'ansible==2.9'",
            ),
            (
                json!({"require_ansible_source": true, "ansible_source_rev": "devel"}),
                "ansible.git@devel",
            ),
            (
                json!({"require_ansible_omnibus": true, "ansible_version": "2.4"}),
                "install.sh -v 2.4",
            ),
            (
                json!({"ansible_binary_path": "/opt/a b"}),
                "PATH='/opt/a b':$PATH",
            ),
            (
                json!({"custom_pre_install_command": "echo before"}),
                "echo before\n",
            ),
        ] {
            let code = install(values.clone()).unwrap();
            assert!(code.contains(want), "{values}: {want}: {code}");
            let checked = std::process::Command::new("sh")
                .args(["-nc", &code])
                .output()
                .unwrap();
            assert!(checked.status.success(), "{code}: {checked:?}");
        }
        assert_eq!(install(json!({"require_ansible_repo": false})), None);
    }
}
