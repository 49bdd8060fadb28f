//! The licence of Chef InSpec. Test Kitchen loads InSpec as a library, which never asks for it. The
//! program does, so it gets the acceptance that the user gave to the provisioner.

use banquet_sdk::lenient::Text;
use banquet_sdk::{Context, Result};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

use crate::config::Config;

/// The acceptance of the licence.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Acceptance {
    /// Whether you accept the licence of Chef InSpec: `accept`, `accept-silent`,
    /// `accept-no-persist`; default: `CHEF_LICENSE`, otherwise that of the provisioner.
    chef_license: Option<Text>,
}

/// Variables for InSpec. The verifier's keys win over the workstation's environment, and that wins
/// over the provisioner's keys.
pub(crate) fn variables(cx: &Context, config: &Config) -> Result<Vec<(String, String)>> {
    let acceptance = cx.config::<Acceptance>()?.chef_license;
    let server = config.chef_license_server.clone();
    let configured = [
        ("chef_license", acceptance.map(|text| text.0)),
        ("chef_license_key", config.chef_license_key.clone()),
        ("chef_license_server", server.map(|text| text.0)),
    ];
    let variables = configured.into_iter().filter_map(|(key, value)| {
        let name = key.to_uppercase();
        let value = value
            .or_else(|| std::env::var(&name).ok().filter(|value| !value.is_empty()))
            .or_else(|| provisioner_setting(cx, key))?;
        Some((name, value))
    });
    Ok(variables.collect())
}

fn provisioner_setting(cx: &Context, key: &str) -> Option<String> {
    let values = &cx.provisioner.values;
    let nested = |file: &str| values.get(file)?.get(key);
    let candidates = [values.get(key), nested("client_rb"), nested("solo_rb")];
    candidates.into_iter().find_map(|value| match value? {
        // A Ruby symbol in `client_rb` begins with a colon.
        Value::String(text) => Some(text.trim_start_matches(':').to_owned()),
        Value::Array(items) if !items.is_empty() => {
            let items: Vec<&str> = items.iter().filter_map(Value::as_str).collect();
            Some(items.join(","))
        }
        _ => None,
    })
}

/// Advice for the exit codes with which InSpec refuses to run.
pub(crate) fn hint(exit_code: i32) -> Option<&'static str> {
    match exit_code {
        172 => Some(
            "The licence of Chef InSpec is not accepted. To accept it, set `chef_license: \
             accept-no-persist` on the verifier or the provisioner, or CHEF_LICENSE in the \
             environment. Cinc Auditor needs no licence.",
        ),
        173 => Some(
            "The licence key does not cover Chef InSpec; one for Chef Workstation alone is not \
             enough. Set another `chef_license_key`, or use Cinc Auditor.",
        ),
        174 => Some(
            "Chef InSpec 6 and later need a licence key. Set `chef_license_key` or \
             CHEF_LICENSE_KEY, or use Cinc Auditor.",
        ),
        _ => None,
    }
}
