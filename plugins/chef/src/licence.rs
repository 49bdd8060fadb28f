//! The licence of Chef. The kitchen hands on what the user has accepted, and never accepts itself.

use std::path::PathBuf;

use crate::flavour::Flavour;
use crate::settings::Settings;

/// The exit code of Chef 15 and later if the licence is not accepted.
pub const NOT_ACCEPTED: i32 = 172;

pub const HOW_TO_ACCEPT: &str = "The licence of Chef is not accepted. To accept it, set \
    `chef_license: accept-no-persist` on the provisioner, or CHEF_LICENSE in the environment. \
    Cinc (`product_name: cinc`) needs no licence.";

/// The acceptance from `chef_license`, from the environment, or stored on the workstation.
pub fn acceptance(settings: &Settings, flavour: &Flavour) -> Option<String> {
    let configured = settings.chef_license.as_ref().map(|text| text.0.clone());
    if flavour.is_cinc(settings) {
        return configured;
    }
    configured
        .or_else(|| variable("CHEF_LICENSE"))
        .or_else(|| is_acceptance_stored().then(|| "accept".into()))
}

/// The licence key from `chef_license_key` or from the environment. Cinc's installer would send
/// the workstation's key to Chef's download service, so it does not get it.
pub fn key(settings: &Settings, flavour: &Flavour) -> Option<String> {
    match &settings.chef_license_key {
        Some(key) => Some(key.0.clone()).filter(|key| !key.is_empty()),
        None if flavour.is_cinc(settings) => None,
        None => variable("CHEF_LICENSE_KEY"),
    }
}

/// The variables that tell the client about its licence.
pub fn variables(settings: &Settings, flavour: &Flavour) -> impl Iterator<Item = (String, String)> {
    let servers = settings.chef_license_server.0.iter();
    let servers: Vec<&str> = servers.map(|server| server.0.as_str()).collect();
    [
        ("CHEF_LICENSE", acceptance(settings, flavour)),
        ("CHEF_LICENSE_KEY", key(settings, flavour)),
        (
            "CHEF_LICENSE_SERVER",
            (!servers.is_empty()).then(|| servers.join(",")),
        ),
    ]
    .into_iter()
    .filter_map(|(name, value)| Some((name.to_owned(), value?)))
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().filter(|value| !value.is_empty())
}

/// Chef's tools leave one file for each accepted product (the gem license-acceptance).
fn is_acceptance_stored() -> bool {
    let of_user = std::env::home_dir().map(|home| home.join(".chef"));
    let mut directories = of_user.into_iter().chain([PathBuf::from("/etc/chef")]);
    directories.any(|it| it.join("accepted_licenses/chef_infra_client").is_file())
}
