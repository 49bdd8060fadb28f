//! Finds the client on the instance.

use banquet_sdk::{Result, Shell};
use banquet_sdk_tools::shell::powershell;
use banquet_sdk_tools::tool::Guest;
use serde_json::json;
use shell_words::quote;

use crate::flavour::{Flavour, habitat_root};
use crate::settings::Settings;

/// The words that start the client. If nothing is found, it is the expected path, so that the
/// converge can name it in its error.
pub async fn locate(
    guest: &Guest<'_>,
    settings: &Settings,
    flavour: &Flavour,
) -> Result<Vec<String>> {
    let (expected, _) = flavour.program(settings);
    let candidates = candidates(settings, flavour);
    if candidates.len() == 1 && !expected.contains(['*', ' ']) {
        return Ok(vec![expected]);
    }
    let code = match settings.shell {
        Shell::Posix => {
            let script = quote(include_str!("locate.sh"));
            format!(
                "as_root sh -c {script} sh {}",
                shell_words::join(&candidates)
            )
        }
        Shell::PowerShell => powershell::script(
            include_str!("locate.ps1"),
            &json!({"candidates": candidates}),
        ),
    };
    let answer = guest.ask(&code).await?;
    if let Some(path) = answer.lines().find_map(|line| line.strip_prefix("found ")) {
        return Ok(vec![path.trim_end().to_owned()]);
    }
    // Test Kitchen gives the setting to a shell, so it can be a command: `hab pkg exec …`.
    let is_command =
        settings.shell == Shell::Posix && flavour.configured_program(settings).is_some();
    let words = shell_words::split(&expected).ok();
    Ok(words
        .filter(|words| is_command && !words.is_empty())
        .unwrap_or_else(|| vec![expected]))
}

/// Paths, patterns with `*` and names on the `PATH`, the preferred one first.
fn candidates(settings: &Settings, flavour: &Flavour) -> Vec<String> {
    let (expected, _) = flavour.program(settings);
    if flavour.configured_program(settings).is_some() || settings.chef_omnibus_root.is_some() {
        return vec![expected];
    }
    let mut candidates = vec![expected];
    if !flavour.is_cinc(settings) {
        let habitat = flavour.program_in(settings, habitat_root(settings.shell));
        candidates.push(habitat.clone());
        if let Some(version) = &settings.product_version {
            // A Habitat package of the wanted version is better than any other installation.
            let patterns = [version.0.clone(), format!("{}.*", version.0)];
            candidates.splice(0..0, patterns.map(|it| habitat.replacen('*', &it, 1)));
        }
    }
    candidates.push(flavour.program_name(settings));
    candidates.dedup();
    candidates
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flavour::ALL;

    #[test]
    fn only_a_client_without_a_configured_place_is_searched() {
        let habitat =
            |version| format!("/hab/pkgs/chef/chef-infra-client/{version}/*/bin/chef-client");
        for (values, expected) in [
            (
                json!({}),
                format!("/opt/chef/bin/chef-client {} chef-client", habitat("*")),
            ),
            (
                json!({"product_name": "chef-ice", "product_version": 19}),
                format!(
                    "{} {} {} chef-client",
                    habitat("19"),
                    habitat("19.*"),
                    habitat("*")
                ),
            ),
            (
                json!({"product_name": "cinc"}),
                "/opt/cinc/bin/cinc-client cinc-client".into(),
            ),
            (
                json!({"chef_omnibus_root": "/srv"}),
                "/srv/bin/chef-client".into(),
            ),
            (json!({"chef_client_path": "/c"}), "/c".into()),
        ] {
            let settings: Settings = serde_json::from_value(values).unwrap();
            assert_eq!(candidates(&settings, &ALL[0]).join(" "), expected);
        }
    }
}
