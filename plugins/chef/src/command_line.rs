//! The command lines of the client.

use shell_words::quote;

use crate::flavour::{Flavour, Kind};
use crate::settings::Settings;

/// The command lines of one converge with everything below `root`, without what makes them
/// root's.
pub fn build(
    flavour: &Flavour,
    settings: &Settings,
    program: &[String],
    root: &str,
) -> Vec<String> {
    let program = shell_words::join(program);
    let file = |name: &str| quote(&format!("{root}/{name}")).into_owned();
    match flavour.kind {
        Kind::Client | Kind::Solo => {
            let is_client = flavour.kind == Kind::Client;
            let (mode, config) = if is_client {
                (" --local-mode", "client.rb")
            } else {
                ("", "solo.rb")
            };
            let mut words = vec![format!(
                "{program}{mode} --config {} --log_level {} --force-formatter --no-color",
                file(config),
                quote(settings.level())
            )];
            if !is_client || settings.json_attributes != Some(false) {
                words.extend(["--json-attributes".into(), file("dna.json")]);
            }
            words.extend(reports(settings));
            if is_client {
                words.extend(zero(settings));
            } else if settings.legacy_mode {
                words.push("--legacy-mode".into());
            }
            vec![words.join(" ")]
        }
        Kind::Apply => settings
            .run_list()
            .into_iter()
            .map(|recipe| {
                let mut words = vec![program.clone(), file(&format!("apply/{recipe}.rb"))];
                words.extend(["--log_level".into(), quote(settings.level()).into_owned()]);
                words.push("--no-color".into());
                words.extend(log_file(settings));
                if let Some(license) = &settings.chef_license {
                    words.extend(["--chef-license".into(), quote(&license.0).into_owned()]);
                }
                words.join(" ")
            })
            .collect(),
        Kind::Dokken => vec![dokken(settings, &program, &file)],
    }
}

fn log_file(settings: &Settings) -> Vec<String> {
    let file = settings.log_file.iter();
    file.flat_map(|file| ["--logfile".into(), quote(file).into_owned()])
        .collect()
}

fn reports(settings: &Settings) -> Vec<String> {
    let mut words = log_file(settings);
    if settings.profile_ruby {
        words.push("--profile-ruby".into());
    }
    words
}

fn zero(settings: &Settings) -> Vec<String> {
    let mut words = Vec::new();
    if let Some(host) = &settings.chef_zero_host {
        words.extend(["--chef-zero-host".into(), quote(&host.0).into_owned()]);
    }
    let port = settings
        .chef_zero_port
        .as_ref()
        .map_or("8889", |port| &port.0);
    words.extend(["--chef-zero-port".into(), quote(port).into_owned()]);
    words.extend(slow_report(settings));
    words
}

fn slow_report(settings: &Settings) -> Vec<String> {
    match settings
        .slow_resource_report
        .as_ref()
        .map(|it| it.0.as_str())
    {
        None | Some("false") => Vec::new(),
        Some("true") => vec!["--slow-report".into()],
        Some(count) => vec!["--slow-report".into(), quote(count).into_owned()],
    }
}

/// The command line of kitchen-dokken's provisioner/dokken.rb; `chef_options` are words for the shell.
fn dokken(settings: &Settings, program: &str, file: &dyn Fn(&str) -> String) -> String {
    let word = |value: &Option<banquet_sdk::lenient::Text>, default: &str| {
        let value = value.as_ref().map(|it| it.0.trim()).unwrap_or_default();
        let value = if value.is_empty() { default } else { value };
        quote(value).into_owned()
    };
    let level = match settings.level() {
        "auto" => word(&settings.chef_log_level, "warn"),
        level => quote(level).into_owned(),
    };
    let mut words = vec![
        program.to_owned(),
        settings
            .chef_options
            .as_deref()
            .unwrap_or("-z")
            .trim()
            .to_owned(),
        format!("-l {level}"),
        format!("-F {}", word(&settings.chef_output_format, "doc")),
        format!("-c {}", file("client.rb")),
        format!("-j {}", file("dna.json")),
        "--force-formatter --no-color".to_owned(),
    ];
    words.extend(reports(settings));
    words.extend(zero(settings));
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::flavour::ALL;

    fn flavour(name: &str) -> Flavour {
        *ALL.iter().find(|flavour| flavour.name == name).unwrap()
    }

    fn commands(name: &str, root: &str, values: Value) -> Vec<String> {
        let settings: Settings = serde_json::from_value(values).unwrap();
        let flavour = flavour(name);
        build(&flavour, &settings, &[flavour.program(&settings).0], root)
    }

    #[test]
    fn the_client_is_called_as_test_kitchen_calls_it() {
        assert_eq!(
            commands("chef_zero", "/tmp/kitchen", json!({})),
            [
                "/opt/chef/bin/chef-client --local-mode --config /tmp/kitchen/client.rb \
                 --log_level auto --force-formatter --no-color \
                 --json-attributes /tmp/kitchen/dna.json --chef-zero-port 8889"
            ]
        );
        assert_eq!(
            commands(
                "chef_infra",
                "/srv/my kitchen",
                json!({
                    "product_name": "cinc", "log_level": "debug",
                    "json_attributes": false, "log_file": "/tmp/l", "chef_zero_host": "::1",
                    "chef_zero_port": "8889-9999", "slow_resource_report": 5, "profile_ruby": true,
                })
            ),
            [
                "/opt/cinc/bin/cinc-client --local-mode --config '/srv/my kitchen/client.rb' \
                 --log_level debug --force-formatter --no-color --logfile /tmp/l --profile-ruby \
                 --chef-zero-host ::1 --chef-zero-port 8889-9999 --slow-report 5"
            ]
        );
    }

    #[test]
    fn solo_and_apply_are_called_as_test_kitchen_calls_them() {
        assert_eq!(
            commands(
                "chef_solo",
                "/tmp/kitchen",
                json!({"legacy_mode": true, "chef_omnibus_root": "/opt/chefdk"})
            ),
            [
                "/opt/chefdk/bin/chef-solo --config /tmp/kitchen/solo.rb --log_level auto \
                 --force-formatter --no-color --json-attributes /tmp/kitchen/dna.json --legacy-mode"
            ]
        );
        assert_eq!(
            commands(
                "cinc_apply",
                "/tmp/kitchen",
                json!({"run_list": ["a", "b"], "chef_license": "accept"})
            ),
            ["a", "b"].map(|recipe| format!(
                "/opt/cinc/bin/cinc-apply /tmp/kitchen/apply/{recipe}.rb --log_level auto \
                 --no-color --chef-license accept"
            ))
        );
    }

    #[test]
    fn dokken_is_called_as_kitchen_dokken_calls_it() {
        assert_eq!(
            commands(
                "dokken",
                "/opt/kitchen",
                json!({"product_name": "cinc", "chef_log_level": " "})
            ),
            [
                "/opt/cinc/bin/cinc-client -z -l warn -F doc -c /opt/kitchen/client.rb \
              -j /opt/kitchen/dna.json --force-formatter --no-color --chef-zero-port 8889"
            ]
        );
        assert_eq!(
            commands(
                "dokken",
                "/k",
                json!({"chef_binary": " /bin/true ", "chef_options": "-z -E test",
                       "log_level": "info", "chef_log_level": "error", "chef_zero_port": 9000})
            ),
            [
                "/bin/true -z -E test -l info -F doc -c /k/client.rb -j /k/dna.json \
              --force-formatter --no-color --chef-zero-port 9000"
            ]
        );
    }
}
