//! `systemd: true`. systemd must write to its cgroup, and engines differ in how they allow that.

use bollard::errors::Error;
use bollard::models::{
    ContainerCreateBody, ContainerInspectResponse, HostConfig, HostConfigCgroupnsModeEnum,
    SystemInfo, SystemInfoCgroupVersionEnum, SystemVersion,
};

use crate::config::settings::{Settings, grants_capability};
use crate::engine::client::Engine;

/// The API of Docker 28, which added the security option `writable-cgroups`.
const WRITABLE_CGROUPS_API: (u32, u32) = (1, 48);
const TMPFS: [(&str, &str); 3] = [
    ("/run", "exec,mode=755"),
    ("/run/lock", "mode=1777"),
    ("/tmp", "exec,mode=1777"),
];
/// Podman chooses its mode for systemd by the name of the command, so it cannot be a script there.
const PODMAN_INIT: &str = "/sbin/init";
const FIND_INIT: &str = r#"for init in /lib/systemd/systemd /usr/lib/systemd/systemd; do
    [ -x $init ] && exec $init
done
echo 'systemd is not installed in the image' >&2
exit 127"#;
/// With `bind`, it changes only this mount, which is allowed in a user namespace too.
const REMOUNT: &str = r#"mount -o remount,bind,rw /sys/fs/cgroup && exec "$@""#;

/// How the container gets a cgroup that it can write to, from the least privilege to the most.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CgroupAccess {
    /// The container is privileged, or the engine remaps users and then allows it by itself.
    Given,
    Podman,
    WritableCgroupsOption,
    /// cgroup v1: with `SYS_ADMIN`, systemd mounts its own hierarchy.
    Mount,
    /// cgroup v2: with `SYS_ADMIN`, the container makes its own subtree writable.
    Remount,
}

/// Changes the request for a container so that it boots systemd. The user's own keys win.
pub async fn configure(
    engine: &Engine,
    settings: &Settings,
    body: &mut ContainerCreateBody,
) -> Result<(), Error> {
    let (info, version) = tokio::try_join!(engine.asked.info(), engine.asked.version())?;
    let access = choose_access(&info, &version, settings);
    if settings.run_command.is_none() && !settings.has_entrypoint() {
        let init = match access {
            CgroupAccess::Podman => vec![PODMAN_INIT.into()],
            _ => ["sh", "-c", FIND_INIT].map(String::from).into(),
        };
        (body.entrypoint, body.cmd) = (Some(init), Some(Vec::new()));
    }
    if access == CgroupAccess::Remount {
        remount_first(engine, body).await?;
    }
    add_defaults(body);
    let host = body.host_config.get_or_insert_default();
    grant(host, access, has_security_option(&info, "apparmor"));
    Ok(())
}

/// A warning for a container whose systemd cannot mount. Older engines need that right for systemd
/// itself, so a unit that starts there can fail here.
pub fn missing_mounts(container: &ContainerInspectResponse) -> Option<&'static str> {
    let host = container.host_config.as_ref()?;
    let added = host.cap_add.as_deref().unwrap_or_default();
    let can_mount = host.privileged == Some(true) || grants_capability(added, "SYS_ADMIN");
    (!can_mount).then_some(
        "systemd cannot mount on this engine, so units with DynamicUser, PrivateTmp or ProtectSystem can fail \
         with status 226. For them, add `cap_add: SYS_ADMIN` and `security_opt: apparmor=unconfined` to the driver.",
    )
}

fn choose_access(info: &SystemInfo, version: &SystemVersion, settings: &Settings) -> CgroupAccess {
    let mut components = version.components.iter().flatten();
    let api = version.api_version.as_deref().and_then(|text| {
        let (major, minor) = text.split_once('.')?;
        Some((major.parse().ok()?, minor.parse().ok()?))
    });
    let is_v2 = info.cgroup_version == Some(SystemInfoCgroupVersionEnum::_2);
    let remaps_users = has_security_option(info, "userns");
    // Docker refuses `writable-cgroups` in these modes.
    let has_user_namespace = remaps_users || has_security_option(info, "rootless");
    if components.any(|it| it.name.starts_with("Podman")) {
        CgroupAccess::Podman
    } else if settings.privileged || (remaps_users && is_v2) {
        CgroupAccess::Given
    } else if api >= Some(WRITABLE_CGROUPS_API) && is_v2 && !has_user_namespace {
        CgroupAccess::WritableCgroupsOption
    } else if is_v2 {
        CgroupAccess::Remount
    } else {
        CgroupAccess::Mount
    }
}

fn has_security_option(info: &SystemInfo, name: &str) -> bool {
    let options = info.security_options.iter().flatten();
    let mut fields = options.flat_map(|option| option.split(','));
    fields.any(|field| field.strip_prefix("name=") == Some(name))
}

/// Puts [`REMOUNT`] before the command that the engine would run.
async fn remount_first(engine: &Engine, body: &mut ContainerCreateBody) -> Result<(), Error> {
    // A request with an entry point inherits neither the entry point nor the command of the image.
    if body.entrypoint.is_none() {
        let image = body.image.as_deref().unwrap_or_default();
        let image = engine.asked.inspect_image(image).await?;
        let image = image.config.unwrap_or_default();
        body.entrypoint = image.entrypoint;
        body.cmd = body.cmd.take().or(image.cmd);
    }
    let entrypoint = body.entrypoint.get_or_insert_default();
    entrypoint.splice(..0, ["sh", "-c", REMOUNT, "sh"].map(String::from));
    Ok(())
}

fn add_defaults(body: &mut ContainerCreateBody) {
    body.stop_signal.get_or_insert_with(|| "SIGRTMIN+3".into());
    let environment = body.env.get_or_insert_default();
    if !environment.iter().any(|it| it.starts_with("container=")) {
        environment.push("container=docker".into());
    }
    let host = body.host_config.get_or_insert_default();
    host.cgroupns_mode
        .get_or_insert(HostConfigCgroupnsModeEnum::PRIVATE);
    let binds = host.binds.iter().flatten();
    let binds = binds.filter_map(|bind| bind.split(':').nth(1));
    let mounts = host.mounts.iter().flatten();
    let mounts = mounts.filter_map(|mount| mount.target.as_deref());
    let volumes = body.volumes.iter().flatten().map(String::as_str);
    let taken: Vec<&str> = binds.chain(mounts).chain(volumes).collect();
    let tmpfs = host.tmpfs.get_or_insert_default();
    for (path, options) in TMPFS {
        if !taken.iter().any(|it| it.trim_end_matches('/') == path) {
            tmpfs.entry(path.into()).or_insert_with(|| options.into());
        }
    }
}

fn grant(host: &mut HostConfig, access: CgroupAccess, has_apparmor: bool) {
    let option = match access {
        CgroupAccess::Given | CgroupAccess::Podman => None,
        CgroupAccess::WritableCgroupsOption => Some(("writable-cgroups", "true")),
        CgroupAccess::Mount | CgroupAccess::Remount => {
            let capabilities = host.cap_add.get_or_insert_default();
            capabilities.push("SYS_ADMIN".into());
            // Docker's profile forbids all mounts.
            has_apparmor.then_some(("apparmor", "unconfined"))
        }
    };
    if let Some((name, value)) = option {
        let options = host.security_opt.get_or_insert_default();
        if !options.iter().any(|option| option.starts_with(name)) {
            options.push(format!("{name}={value}"));
        }
    }
    allow_hardened_units(host);
}

/// A systemd that may mount obeys `ProtectProc`. Without `SYS_PTRACE` it then cannot see the unit's process
/// to set up `PrivateUsers`, and a unit such as Debian's Redis fails with status 217.
fn allow_hardened_units(host: &mut HostConfig) {
    const NEEDED: &str = "SYS_PTRACE";

    let is_refused = grants_capability(host.cap_drop.as_deref().unwrap_or_default(), NEEDED);
    if let Some(added) = &mut host.cap_add
        && grants_capability(added, "SYS_ADMIN")
        && !grants_capability(added, NEEDED)
        && !is_refused
    {
        added.push(NEEDED.into());
    }
}

/// Whether the container was created with `systemd: true`.
pub fn is_configured(container: &ContainerInspectResponse) -> bool {
    container
        .args
        .iter()
        .flatten()
        .any(|argument| argument.contains(FIND_INIT))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;

    /// The answers are stand-ins for engines that the tests cannot start.
    #[test]
    fn each_engine_gets_its_least_privilege() {
        use CgroupAccess::{Given, Mount, Podman, Remount, WritableCgroupsOption};
        for (name, api, cgroups, option, expected) in [
            ("Engine", "1.41", "1", "name=apparmor", Mount),
            ("Engine", "1.47", "2", "name=apparmor", Remount),
            (
                "Engine",
                "1.48",
                "2",
                "name=cgroupns",
                WritableCgroupsOption,
            ),
            ("Engine", "1.52", "2", "name=rootless", Remount),
            ("Engine", "1.52", "2", "name=userns", Given),
            ("Podman Engine", "1.41", "2", "name=rootless", Podman),
        ] {
            let info = json!({"CgroupVersion": cgroups, "SecurityOptions": [option]});
            let version = json!({"ApiVersion": api, "Components": [{"Name": name, "Version": ""}]});
            let (info, version) = (from_value(info).unwrap(), from_value(version).unwrap());
            let access = choose_access(&info, &version, &Settings::default());
            assert_eq!(access, expected, "{name} {api} {option}");
        }
    }

    #[test]
    fn only_mounting_needs_a_capability() {
        let granted = |access| {
            let mut host = HostConfig::default();
            grant(&mut host, access, true);
            json!(host)
        };
        let option = json!({"SecurityOpt": ["writable-cgroups=true"]});
        assert_eq!(granted(CgroupAccess::WritableCgroupsOption), option);
        let capability =
            json!({"CapAdd": ["SYS_ADMIN", "SYS_PTRACE"], "SecurityOpt": ["apparmor=unconfined"]});
        assert_eq!(granted(CgroupAccess::Remount), capability);
        assert_eq!(granted(CgroupAccess::Podman), json!({}));
    }

    #[test]
    fn the_users_keys_win() {
        let own = json!({
            "StopSignal": "SIGTERM", "Env": ["container=lxc"],
            "HostConfig": {"Tmpfs": {"/run": "size=1m"}, "Binds": ["/a:/tmp"], "CgroupnsMode": "host"},
        });
        let mut body = from_value(own.clone()).unwrap();
        add_defaults(&mut body);
        let mut expected: Value = own;
        expected["HostConfig"]["Tmpfs"]["/run/lock"] = "mode=1777".into();
        assert_eq!(json!(body), expected);
    }
}
