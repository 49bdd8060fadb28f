//! Files that kitchen-ansible puts on the instance without being asked. Tests and custom commands
//! refer to them by path.

use std::path::Path;

use banquet_sdk::{Context, Result, Target};
use banquet_sdk_tools::tool::{self, Base, Stage};
use shell_words::quote;

use crate::play::{self, TOOL};
use crate::settings::Config;

/// Adds the directories that always exist, `spec`, `additional_copy` and, beside a generated
/// inventory, `hosts`.
pub fn stage(cx: &Context, config: &Config, stage: &Stage, generated: bool) -> Result<()> {
    for name in ["group_vars", "host_vars", "modules", "spec"] {
        if !stage.path().join(name).exists() {
            stage.directory(name)?;
        }
    }
    let spec = cx.root.join("spec");
    if spec.is_dir() {
        stage.copy(&spec, "spec", &|_| true)?;
    }
    let name = "additional_copy";
    if config.additional_copy_path.is_none()
        && let Some(directory) = tool::lookup(cx, Some(TOOL), name, Path::is_dir)
    {
        stage.copy(&directory, name, &|_| true)?;
    }
    if generated && !stage.path().join("hosts").exists() {
        let mut hosts = "localhost ansible_connection=local\n".to_owned();
        let groups = play::groups(config);
        hosts.extend(groups.iter().map(|group| format!("[{group}]\nlocalhost\n")));
        stage.write("hosts", hosts)?;
    }
    Ok(())
}

/// Commands that run in `root` before the play.
pub fn commands(cx: &Context, config: &Config, root: &str) -> Vec<String> {
    let mut commands = Vec::new();
    // The links replace nothing, and the play does not need them, so a failure is ignored.
    let may_use_root = cx.config::<Base>().is_ok_and(|base| base.sudo);
    if may_use_root && cx.target() != Target::Local {
        commands.push(format!(
            "{{ as_root sh -c 'mkdir -p /etc/ansible && for name in ansible.cfg group_vars host_vars; do
    [ ! -e \"$0/$name\" ] || [ -e \"/etc/ansible/$name\" ] || ln -s \"$0/$name\" /etc/ansible/
done' {} 2>/dev/null || true; }}",
            quote(root)
        ));
    }
    let key = config.private_key.as_ref();
    if let Some(key) = key.filter(|key| !key.starts_with(['/', '~'])) {
        // ssh refuses a key that others can read, and git does not store that mode.
        let key = quote(&format!("./{key}")).into_owned();
        commands.push(format!("{{ [ ! -f {key} ] || chmod 600 {key}; }}"));
    }
    commands
}
