//! kitchen-cinc: its names for Chef's keys, and whether a project is written for it.

use banquet_sdk::lenient::Text;
use banquet_sdk::{Context, Section};
use banquet_system::text;
use schemars::JsonSchema;
use serde::Deserialize;

/// Each key of kitchen-cinc, and the key of Chef that it overrides.
const RENAMED: [(&str, &str); 9] = [
    ("require_cinc_omnibus", "require_chef_omnibus"),
    ("cinc_omnibus_url", "chef_omnibus_url"),
    (
        "cinc_omnibus_install_options",
        "chef_omnibus_install_options",
    ),
    ("cinc_omnibus_root", "chef_omnibus_root"),
    ("cinc_client_path", "chef_client_path"),
    ("cinc_solo_path", "chef_solo_path"),
    ("cinc_apply_path", "chef_apply_path"),
    ("cinc_zero_host", "chef_zero_host"),
    ("cinc_zero_port", "chef_zero_port"),
];

/// The keys of kitchen-cinc.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Keys {
    /// Overrides `require_chef_omnibus`.
    require_cinc_omnibus: Option<Text>,
    /// Overrides `chef_omnibus_url`.
    cinc_omnibus_url: Option<String>,
    /// Overrides `chef_omnibus_install_options`.
    cinc_omnibus_install_options: Option<String>,
    /// Overrides `chef_omnibus_root`.
    cinc_omnibus_root: Option<String>,
    /// Overrides `chef_client_path`.
    cinc_client_path: Option<String>,
    /// Overrides `chef_solo_path`.
    cinc_solo_path: Option<String>,
    /// Overrides `chef_apply_path`.
    cinc_apply_path: Option<String>,
    /// Overrides `chef_zero_host`.
    cinc_zero_host: Option<Text>,
    /// Overrides `chef_zero_port`.
    cinc_zero_port: Option<Text>,
}

/// Moves the values of kitchen-cinc's keys to Chef's keys.
pub fn rename_keys(section: &mut Section) {
    for (cinc, chef) in RENAMED {
        if let Some(value) = section.values.shift_remove(cinc) {
            section.values.insert(chef.into(), value);
        }
    }
}

/// Whether the project uses kitchen-cinc, with which the `chef_` provisioners run Cinc.
pub fn is_used(cx: &Context) -> bool {
    let is_set = |key: &str| cx.section.values.get(key).is_some_and(|it| !it.is_null());
    let gemfile = std::fs::read(cx.root.join("Gemfile"))
        .map(text::from_bytes)
        .unwrap_or_default();
    let names_the_gem = |line: &str| {
        line.trim_start().starts_with("gem")
            && line.split(['"', '\'']).nth(1) == Some("kitchen-cinc")
    };
    RENAMED.iter().any(|(key, _)| is_set(key)) || gemfile.lines().any(names_the_gem)
}
