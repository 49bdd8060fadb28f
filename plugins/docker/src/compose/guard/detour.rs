//! The variables that lead a command to the guard, and that keep its tools working there.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

use banquet_sdk::Result;
use banquet_sdk::project_copy::EngineDetour;
use banquet_system::files::if_exists;
use banquet_system::{os, private};
use serde_json::Value;

use super::cluster::GuardedCluster;
use crate::engine::client::Engine;
use crate::engine::endpoint::Surroundings;

/// They would lead a client past the guard, or make it expect TLS there.
const REMOVED_VARIABLES: [&str; 4] = [
    "DOCKER_CONTEXT",
    "DOCKER_CERT_PATH",
    "DOCKER_TLS",
    "DOCKER_TLS_VERIFY",
];
/// Testcontainers would take the host of published ports from `DOCKER_HOST`.
const TESTCONTAINERS_HOST: &str = "TESTCONTAINERS_HOST_OVERRIDE";
const BUILDX_CONFIG: &str = "BUILDX_CONFIG";

/// `engine` is None if it is not up. `directory` lives as long as the guard.
pub fn prepare(
    cluster: &GuardedCluster,
    engine: Option<&Engine>,
    directory: &Path,
) -> Result<EngineDetour> {
    let scheme = if os::IS_WINDOWS { "npipe" } else { "unix" };
    let address = format!("{scheme}://{}", os::slashed(&cluster.socket));
    let mut detour = EngineDetour {
        variables: BTreeMap::from([("DOCKER_HOST".into(), address.clone())]),
        removed_variables: REMOVED_VARIABLES.map(String::from).into(),
        guard_socket: cluster.socket.clone(),
        ..EngineDetour::default()
    };
    if let Some(engine) = engine {
        let endpoint = &engine.endpoint;
        detour.engine_addresses = vec![endpoint.host.clone(), cluster.find_address(engine)];
        detour.engine_socket = endpoint.host.strip_prefix("unix://").map(PathBuf::from);
        if let Some(host) = endpoint.remote_host()
            && env::var_os(TESTCONTAINERS_HOST).is_none()
        {
            detour
                .variables
                .insert(TESTCONTAINERS_HOST.into(), host.into());
        }
    }
    let of_user = env::var_os(BUILDX_CONFIG).map(PathBuf::from);
    let of_user = of_user.or_else(|| Some(Surroundings::real().docker_config()?.join("buildx")));
    let copy = directory.join("buildx");
    private::directory(&copy.join("instances"))?;
    if let Some(of_user) = of_user {
        // Buildx cannot use settings that this user cannot read either.
        let _ = copy_builders(&of_user, &copy, &detour.engine_addresses, &address);
    }
    let copy = copy.to_string_lossy().into_owned();
    detour.variables.insert(BUILDX_CONFIG.into(), copy);
    Ok(detour)
}

/// Buildx remembers the selected builder together with the engine's address or context. With another `DOCKER_HOST`
/// it would use the default builder, and reset the user's choice. So commands get a copy of its settings.
fn copy_builders(from: &Path, to: &Path, engine: &[String], guard: &str) -> io::Result<()> {
    // The id lets the builder reuse the files of earlier builds.
    if_exists(fs::copy(from.join(".buildNodeID"), to.join(".buildNodeID")))?;
    for builder in fs::read_dir(from.join("instances"))? {
        let builder = builder?;
        fs::copy(
            builder.path(),
            to.join("instances").join(builder.file_name()),
        )?;
    }
    let mut selection: Value = serde_json::from_slice(&fs::read(from.join("current"))?)?;
    let is_for_engine = |key: &str| !key.contains("://") || engine.iter().any(|own| own == key);
    if selection["Key"].as_str().is_some_and(is_for_engine) {
        selection["Key"] = guard.into();
    }
    fs::write(to.join("current"), selection.to_string())
}
