//! The groups and the limit that decide which plays run on the instance.

use banquet_sdk::Context;
use banquet_sdk_tools::shell::login;
use banquet_sdk_tools::tool::Stage;

use crate::play;
use crate::settings::Config;

/// The name of the instance in its own inventory, as in kitchen-ansible.
pub const OWN: &str = "localhost";

/// Whether the generated inventory has only the groups of `hosts`, as that of kitchen-ansible, which
/// requires this key.
pub fn lacks_suite_group(cx: &Context, config: &Config) -> bool {
    let groups = play::groups(config);
    play::own_inventory(config).is_none()
        && !login::has_multisuites(cx)
        && !groups.is_empty()
        && !groups.contains(&cx.identity.suite)
}

/// Warns if `group_vars` has the suite, although it is no group.
pub async fn warn_of_suite_variables(cx: &Context, config: &Config, stage: &Stage) {
    let (directory, suite) = (stage.path().join("group_vars"), &cx.identity.suite);
    let exists = |ending: &&str| directory.join(format!("{suite}{ending}")).exists();
    if lacks_suite_group(cx, config) && ["", ".yml", ".yaml", ".json"].iter().any(exists) {
        cx.note(format!(
            "warning: group_vars/{suite} is not used, as in Test Kitchen: outside of multisuites, \
             a suite is no group. Add `{suite}` to `hosts` to use it."
        ))
        .await;
    }
}

/// Leaves out the peers, which are there to be known and not to be converged from here. Hosts that a
/// play adds stay in.
pub fn limit_without_peers(cx: &Context) -> Option<String> {
    let peers = cx.peers.0.iter().filter(|it| it.suite != cx.identity.suite);
    let names = Vec::from_iter(peers.map(|it| it.instance.as_str()));
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "-_.".contains(it);
    if !names.concat().chars().all(is_plain) {
        return Some(OWN.into());
    }
    (!names.is_empty()).then(|| format!("all,!{}", names.join(",!")))
}
