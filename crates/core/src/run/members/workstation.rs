//! Files of plugins where the machine is the workstation itself: Test Kitchen's `/tmp/kitchen` is a
//! name that another user of the workstation may have taken, and filled with what then runs. Two
//! instances in one directory would run each other's tests, so each has its own.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_erb::Environment;
use banquet_sdk::{Context, PluginInfo, Section};
use banquet_system::outside::file::own_directory;
use serde_json::Value;

use crate::event::{Cause, Failure};
use crate::matrix::Kind;

/// Gives a provisioner or verifier a place in a directory of this user and instance, where the
/// configuration gives none.
pub(crate) fn place(
    cx: &mut Context,
    kind: Kind,
    plugin: &PluginInfo,
    environment: &Environment,
) -> Result<(), Failure> {
    let below = match kind {
        Kind::Provisioner => "kitchen",
        Kind::Verifier => "verifier",
        _ => return Ok(()),
    };
    let keys = plugin.keys();
    // `default_path` is where serverspec runs.
    let missing = [("root_path", below), ("default_path", "kitchen")]
        .into_iter()
        .filter(|(key, _)| keys.iter().any(|it| it == key))
        .filter(|(key, _)| !cx.section.values.contains_key(*key));
    let missing: Vec<_> = missing.collect();
    if missing.is_empty() {
        return Ok(());
    }
    let (of_user, own) = directories(cx, environment);
    claim(&of_user)?;
    claim(&own)?;
    let mut section = Section::clone(&cx.section);
    for (key, below) in missing {
        let place = own.join(below).to_string_lossy().into_owned();
        section.values.insert(key.into(), Value::String(place));
    }
    cx.section = Arc::new(section);
    Ok(())
}

/// Removes the directory of the instance. A `root_path` of the configuration stays.
pub(crate) fn remove(cx: &Context, environment: &Environment) -> Result<(), String> {
    if !environment.temporary.join(name()).exists() {
        return Ok(());
    }
    let (of_user, own) = directories(cx, environment);
    if !own.exists() {
        return Ok(());
    }
    // A link of another user must not lead the removal elsewhere.
    own_directory(&of_user)
        .and_then(|()| std::fs::remove_dir_all(&own))
        .map_err(|error| format!("the directory {} stays: {error}", own.display()))
}

fn claim(directory: &Path) -> Result<(), Failure> {
    own_directory(directory).map_err(|error| {
        let message = format!("use the directory {}: {error}", directory.display());
        Failure::new(Cause::Infrastructure, message).hint(
            "Remove it, or set `root_path` or the variable TMPDIR to a directory of your own.",
        )
    })
}

/// The directory of the user, and that of the instance in it. The id of the project is not enough:
/// `KITCHEN_PROJECT` gives several checkouts the same.
fn directories(cx: &Context, environment: &Environment) -> (PathBuf, PathBuf) {
    let root = cx.root.canonicalize().unwrap_or_else(|_| cx.root.clone());
    let parts = [
        cx.identity.project.as_bytes(),
        root.as_os_str().as_encoded_bytes(),
        cx.identity.instance.as_bytes(),
    ];
    let of_user = environment.temporary.join(name());
    let own = of_user.join(&blake3::hash(&parts.join(&0)).to_hex()[..16]);
    (of_user, own)
}

/// One for each user: `kitchen-1000`.
fn name() -> String {
    format!("kitchen-{}", banquet_system::os::user_id())
}
