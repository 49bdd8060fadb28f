//! How the product comes onto the instance.

use banquet_sdk::Shell;
use banquet_sdk_tools::shell::powershell;
use banquet_sdk_tools::shell::script::CLEAN_DOWNLOAD;
use banquet_system::encoding::url_component;
use serde_json::json;
use shell_words::quote;

use crate::flavour::{Flavour, Kind, habitat_root};
use crate::licence;
use crate::settings::{Settings, Strategy};

/// The work, which reads what [`script`] puts before it.
const WORK: &str = include_str!("install.sh");

/// The default of `chef_omnibus_url` in Test Kitchen.
const OMNITRUCK_SCRIPT: &str = "https://omnitruck.chef.io/install.sh";

/// The product to install, and when.
#[derive(Debug, PartialEq, Eq)]
struct Wanted<'a> {
    /// `once`, `always`, or the version that must be there.
    strategy: &'a str,
    version: Option<&'a str>,
}

/// What the configuration wants; nothing where nothing is to be installed. With a `product_name`
/// the newer keys count, without one `require_chef_omnibus` does where it is set
/// (provisioner/chef_base.rb, `install_command`).
fn wanted<'a>(settings: &'a Settings, flavour: &Flavour) -> Option<Wanted<'a>> {
    if flavour.kind == Kind::Dokken {
        return None;
    }
    let version = settings.product_version.as_ref().map(|it| it.0.as_str());
    let version = version.filter(|version| *version != "latest");
    let strategy = match settings.install_strategy {
        Strategy::Once => "once",
        Strategy::Always => "always",
        Strategy::Skip => return None,
    };
    let older = settings.require_chef_omnibus.as_ref();
    let older = older.filter(|_| settings.product_name.is_none());
    match older.map(|older| older.0.as_str()) {
        None | Some("true") => Some(Wanted { strategy, version }),
        Some("false") => None,
        Some("latest") => Some(Wanted {
            strategy: "always",
            version: None,
        }),
        Some(version) => Some(Wanted {
            strategy: version,
            version: Some(version),
        }),
    }
}

/// The script that installs, to be run by root, with its downloads below `root`; none where nothing
/// is to be installed.
pub fn script(settings: &Settings, flavour: &Flavour, root: &str) -> Option<String> {
    let wanted = wanted(settings, flavour).filter(|_| settings.shell == Shell::Posix)?;
    let head = [
        ("product", flavour.product(settings).to_owned()),
        ("root", flavour.installed_in(settings)),
        ("other_root", other_root(settings, flavour).into()),
        (
            "license_key",
            licence::key(settings, flavour).unwrap_or_default(),
        ),
        ("strategy", wanted.strategy.to_owned()),
        ("version", wanted.version.unwrap_or_default().to_owned()),
        ("script_url", script_url(settings, flavour, "sh")),
        ("options", options(settings, &wanted)),
        (
            "package_url",
            settings.download_url.clone().unwrap_or_default(),
        ),
        ("checksum", settings.checksum.clone().unwrap_or_default()),
        ("scratch", format!("{root}/kitchen-install")),
    ];
    let head: String = head
        .iter()
        .map(|(name, value)| format!("{name}={}\n", quote(value)))
        .collect();
    Some(head + CLEAN_DOWNLOAD + WORK)
}

/// The command that installs on Windows; none where nothing is to be installed.
pub fn on_windows(settings: &Settings, flavour: &Flavour, root: &str) -> Option<String> {
    let wanted = wanted(settings, flavour)?;
    let parameters = json!({
        "product": flavour.product(settings),
        "root": flavour.installed_in(settings),
        "other_root": other_root(settings, flavour),
        "architecture": settings.architecture,
        "strategy": wanted.strategy,
        "version": wanted.version.unwrap_or("latest"),
        "channel": settings.channel.as_ref().map_or("stable", |it| &it.0),
        "script_url": script_url(settings, flavour, "ps1"),
        "package_url": settings.download_url.as_ref().or(settings.install_msi_url.as_ref()),
        "checksum": settings.checksum,
        "scratch": root,
    });
    Some(powershell::script(include_str!("install.ps1"), &parameters))
}

/// Whether the kitchen installs the product if it is missing.
pub fn is_wanted(settings: &Settings, flavour: &Flavour) -> bool {
    wanted(settings, flavour).is_some()
}

/// Whether the product is installed by the script of Chef or Cinc.
pub fn uses_makers_script(settings: &Settings, flavour: &Flavour) -> bool {
    is_wanted(settings, flavour)
        && custom_script(settings).is_none()
        && settings.download_url.is_none()
}

/// Advice for a failed download of Chef without a licence key.
pub fn licence_hint(settings: &Settings, flavour: &Flavour) -> Option<String> {
    let is_unlicensed = uses_makers_script(settings, flavour)
        && !flavour.is_cinc(settings)
        && licence::key(settings, flavour).is_none();
    let advice = "Chef announced the end of downloads without a licence key for September 2026. Set \
                  CHEF_LICENSE_KEY, or use Cinc with `product_name: cinc`.";
    is_unlicensed.then(|| advice.to_owned())
}

fn custom_script(settings: &Settings) -> Option<&String> {
    if settings.shell == Shell::PowerShell {
        return settings.install_ps1_url.as_ref();
    }
    let url = settings.install_sh_url.as_ref();
    let url = url.or(settings.chef_omnibus_url.as_ref());
    url.filter(|url| *url != OMNITRUCK_SCRIPT)
}

/// The address of the installer. With a licence key, Chef comes from the licensed download services
/// (mixlib-install).
fn script_url(settings: &Settings, flavour: &Flavour, extension: &str) -> String {
    if let Some(url) = custom_script(settings) {
        return url.clone();
    }
    if flavour.is_cinc(settings) {
        return format!("https://omnitruck.cinc.sh/install.{extension}");
    }
    let Some(key) = licence::key(settings, flavour) else {
        return format!("https://omnitruck.chef.io/install.{extension}");
    };
    let service = if key.starts_with("trial-") {
        "trial"
    } else {
        "commercial"
    };
    let key = url_component(&key);
    format!("https://chefdownload-{service}.chef.io/install.{extension}?license_id={key}")
}

/// A second place in which the product counts as installed, or an empty text.
fn other_root(settings: &Settings, flavour: &Flavour) -> &'static str {
    if flavour.product(settings) == "chef" && settings.chef_omnibus_root.is_none() {
        habitat_root(settings.shell)
    } else {
        ""
    }
}

/// Words for the installing script. A script of the user's own need not know more than `-v`, as
/// Test Kitchen's older form gives it.
fn options(settings: &Settings, wanted: &Wanted<'_>) -> String {
    let mut words = Vec::new();
    if let Some(version) = wanted.version {
        words.push(format!("-v {version}"));
    }
    if let Some(product) = &settings.product_name {
        words.push(format!("-P {product}"));
        let channel = settings.channel.as_ref().map_or("stable", |it| &it.0);
        words.push(format!("-c {channel}"));
    }
    words.extend(settings.chef_omnibus_install_options.clone());
    words.join(" ")
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::flavour::ALL;

    fn settings(values: Value) -> Settings {
        serde_json::from_value(values).unwrap()
    }

    fn flavour(name: &str) -> Flavour {
        *ALL.iter().find(|it| it.name == name).unwrap()
    }

    #[test]
    fn newer_and_older_keys_say_when_and_what() {
        for (values, strategy, version) in [
            (json!({}), "once", ""),
            (
                json!({"install_strategy": "always", "product_version": 18}),
                "always",
                "18",
            ),
            (
                json!({"require_chef_omnibus": true, "product_version": "latest"}),
                "once",
                "",
            ),
            (json!({"require_chef_omnibus": "latest"}), "always", ""),
            (json!({"require_chef_omnibus": 11.4}), "11.4", "11.4"),
            (
                json!({"product_name": "chef", "require_chef_omnibus": "11", "product_version": "12"}),
                "once",
                "12",
            ),
        ] {
            let settings = settings(values.clone());
            let wanted = wanted(&settings, &flavour("chef_zero")).unwrap();
            assert_eq!(wanted.strategy, strategy, "{values}");
            assert_eq!(wanted.version.unwrap_or_default(), version, "{values}");
        }
        for values in [
            json!({"install_strategy": "skip"}),
            json!({"require_chef_omnibus": false}),
        ] {
            assert_eq!(script(&settings(values), &flavour("chef_solo"), "/k"), None);
        }
        assert_eq!(script(&settings(json!({})), &flavour("dokken"), "/k"), None);
    }

    #[test]
    fn the_script_is_given_no_more_than_the_user_said() {
        let line = |name: &str, values: Value, key: &str| {
            let script = script(&settings(values), &flavour(name), "/k").unwrap();
            let line = script
                .lines()
                .find(|line| line.starts_with(&format!("{key}=")));
            line.unwrap().to_owned()
        };
        assert_eq!(line("chef_zero", json!({}), "options"), "options=''");
        assert_eq!(
            line(
                "chef_infra",
                json!({"product_name": "cinc", "product_version": "18.4", "channel": "current"}),
                "options"
            ),
            "options='-v 18.4 -P cinc -c current'"
        );
        assert_eq!(
            line("cinc_infra", json!({}), "script_url"),
            "script_url=https://omnitruck.cinc.sh/install.sh"
        );
        assert_eq!(
            line(
                "chef_solo",
                json!({"chef_omnibus_url": "http://x/i.sh?a=b c"}),
                "script_url"
            ),
            "script_url='http://x/i.sh?a=b c'"
        );
    }

    #[test]
    fn a_licence_key_selects_the_licensed_download_service() {
        for (name, key, extension, url) in [
            ("chef_infra", "", "sh", "omnitruck.chef.io/install.sh"),
            (
                "chef_solo",
                "a-1&b",
                "sh",
                "chefdownload-commercial.chef.io/install.sh?license_id=a-1%26b",
            ),
            (
                "chef_infra",
                "trial-1",
                "ps1",
                "chefdownload-trial.chef.io/install.ps1?license_id=trial-1",
            ),
            ("cinc_infra", "a-1", "sh", "omnitruck.cinc.sh/install.sh"),
        ] {
            let settings = settings(json!({"chef_license_key": key}));
            assert_eq!(
                script_url(&settings, &flavour(name), extension),
                format!("https://{url}")
            );
        }
    }

    #[test]
    fn the_installers_option_names_the_product() {
        let settings = settings(json!({"chef_omnibus_install_options": "-c current -P chefdk"}));
        assert_eq!(flavour("chef_zero").installed_in(&settings), "/opt/chefdk");
    }
}
