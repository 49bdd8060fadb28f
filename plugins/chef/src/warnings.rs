//! Settings and files that lack the effect that their author expects.

use std::path::PathBuf;

use banquet_sdk::{Context, Error, Shell};
use banquet_sdk_tools::tool::local_path;
use banquet_system::text;

use crate::config_rb::has_interpolation;
use crate::cookbooks::{Source, declared_name};
use crate::flavour::Flavour;
use crate::install;
use crate::settings::Settings;

const PROXIES: [&str; 3] = ["http_proxy", "https_proxy", "ftp_proxy"];

pub fn collect(cx: &Context, settings: &Settings, flavour: &Flavour) -> Vec<Error> {
    let warnings = [
        ignored_attributes(settings, flavour),
        chef_19_as_omnibus(settings, flavour),
        computed_cookbook_name(cx, settings, flavour),
        install_options_on_windows(cx, settings, flavour),
        workstation_proxy(cx, settings),
        interpolation(cx, "client_rb"),
        interpolation(cx, "solo_rb"),
    ];
    warnings.into_iter().flatten().collect()
}

fn interpolation(cx: &Context, key: &str) -> Option<Error> {
    has_interpolation(cx.section.values.get(key)?).then(|| {
        let message = format!("`#{{…}}` in `{key}` stays text; Test Kitchen runs it as Ruby");
        Error::config(format!("/{key}"), message)
            .hint("Use ERB in the kitchen file, for example `<%= ENV['HOME'] %>`.")
    })
}

fn ignored_attributes(settings: &Settings, flavour: &Flavour) -> Option<Error> {
    (flavour.is_policyfile_zero() && !settings.attributes.is_empty()).then(|| {
        Error::config(
            "/attributes",
            "`attributes` do not reach the node, as in Test Kitchen",
        )
        .hint("Put them into the Policyfile, or use the provisioner chef_infra.")
    })
}

fn chef_19_as_omnibus(settings: &Settings, flavour: &Flavour) -> Option<Error> {
    let version = &settings.product_version.as_ref()?.0;
    let major: u32 = version.split('.').next()?.parse().ok()?;
    let is_affected = major >= 19
        && flavour.product(settings) == "chef"
        && install::uses_makers_script(settings, flavour);
    is_affected.then(|| {
        let message =
            format!("Chef {version} is a Habitat package, which the product `chef` may not offer");
        Error::config("/product_version", message)
            .hint("Set `product_name: chef-ice`, and a licence key in CHEF_LICENSE_KEY.")
    })
}

/// `-P PRODUCT` is the only option that the kitchen reads itself.
fn install_options_on_windows(
    cx: &Context,
    settings: &Settings,
    flavour: &Flavour,
) -> Option<Error> {
    let options = settings.chef_omnibus_install_options.as_deref()?;
    let words: Vec<&str> = options.split_whitespace().collect();
    if settings.shell != Shell::PowerShell
        || matches!(words[..], [] | ["-P", _])
        || !install::is_wanted(settings, flavour)
    {
        return None;
    }
    let key = [
        "cinc_omnibus_install_options",
        "chef_omnibus_install_options",
    ]
    .into_iter()
    .find(|key| cx.section.values.contains_key(*key))?;
    let message = format!("on Windows, `{key}` has no effect, except for `-P PRODUCT`");
    let hint = "Use `product_name`, `product_version`, `channel` or `download_url`.";
    Some(Error::config(format!("/{key}"), message).hint(hint))
}

fn computed_cookbook_name(cx: &Context, settings: &Settings, flavour: &Flavour) -> Option<Error> {
    let source = Source::of(cx, settings, flavour).ok()?;
    let metadata = std::fs::read(cx.root.join("metadata.rb"))
        .map(text::from_bytes)
        .ok()?;
    let is_copied = matches!(source, Source::Project | Source::Directory);
    (is_copied && declared_name(&metadata).is_none()).then(|| {
        Error::config(
            "/name",
            "metadata.rb has no name in quotes, so a converge will fail",
        )
        .hint("The kitchen does not run Ruby. Write the line as `name 'NAME'`.")
    })
}

/// Test Kitchen exports the proxies of the workstation's Chef configuration, which is Ruby.
fn workstation_proxy(cx: &Context, settings: &Settings) -> Option<Error> {
    let path = workstation_config(cx, settings)?;
    let text = std::fs::read(&path).map(text::from_bytes).ok()?;
    let is_known = |key: &str| {
        let mut names = [key.to_owned(), key.to_uppercase()].into_iter();
        cx.section.values.contains_key(key) || names.any(|it| std::env::var_os(it).is_some())
    };
    let mut keys = text
        .lines()
        .filter_map(|line| line.trim_start().split([' ', '(']).next());
    let key = keys.find(|key| PROXIES.contains(key) && !is_known(key))?;
    let message = format!("`{key}` in {} has no effect", path.display());
    let hint = format!("Set `{key}` on the provisioner or in the environment.");
    Some(Error::config("/config_path", message).hint(hint))
}

fn workstation_config(cx: &Context, settings: &Settings) -> Option<PathBuf> {
    if let Some(path) = &settings.config_path {
        return Some(local_path(&cx.root, path));
    }
    let directories = cx
        .root
        .ancestors()
        .map(PathBuf::from)
        .chain(std::env::home_dir());
    directories
        .flat_map(|it| [it.join(".chef/config.rb"), it.join(".chef/knife.rb")])
        .find(|path| path.is_file())
}
