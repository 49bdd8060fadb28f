//! Templates in ERB, as kitchen-vagrant has them. They are Ruby programs, so the generated
//! Vagrantfile lets Vagrant's own Ruby render and load the template.

use std::path::{Path, PathBuf};

use banquet_sdk::{Context, Error, Result};
use serde_json::{Value, json};

use crate::settings::Settings;
use crate::{ruby, vagrantfile};

/// The result of the template, beside the Vagrantfile. A template may contain random names, so it is
/// rendered only if this file is missing.
pub const RENDERED: &str = "Vagrantfile.rendered";

/// The path of `vagrantfile_erb`, if that file is written in ERB.
pub fn find(cx: &Context, settings: &Settings) -> Option<PathBuf> {
    let path = PathBuf::from(Settings::path(cx, settings.vagrantfile_erb.as_ref()?));
    let text = vagrantfile::read_template(&path).ok()?;
    text.contains("<%").then_some(path)
}

/// Fails for a member of a cluster: an ERB template describes only one machine.
pub fn check(cx: &Context, template: &Path) -> Result<()> {
    if cx.identity.cluster.is_none() {
        return Ok(());
    }
    let message = format!(
        "{} is written in ERB, which cannot describe the members of a cluster",
        template.display()
    );
    Err(Error::config("/vagrantfile_erb", message)
        .hint("Write it in Handlebars, or put your additions into `vagrantfiles`."))
}

/// A Vagrantfile that renders `template` with `config` and `instance`, and loads the result. `data`
/// comes from [`vagrantfile::data`].
pub fn loader(cx: &Context, settings: &Settings, data: &Value, template: &Path) -> Result<String> {
    check(cx, template)?;
    let identity = &cx.identity;
    let input = json!({
        "template": template,
        "rendered": RENDERED,
        "config": config(cx, settings, data),
        "instance": identity.instance,
        "suite": identity.suite,
        "platform": identity.platform,
        "os_type": cx.platform.os,
        "transport": cx.plugins.transport,
    });
    let code = include_str!("erb_loader.rb");
    Ok(code.replace("KITCHEN_INPUT", &ruby::literal(&input)))
}

/// The section with the defaults and conversions that kitchen-vagrant applies before it renders.
fn config(cx: &Context, settings: &Settings, data: &Value) -> Value {
    let mut config = Value::Object(cx.section.written().values);
    let folders = data["folders"].as_array().into_iter().flatten();
    let folders = folders.map(|it| json!([it["source"], it["target"], it["arguments"]]));
    for (key, value) in [
        ("kitchen_root", json!(cx.root)),
        ("provider", data["provider"].clone()),
        ("box", data["vm"]["box"].clone()),
        (
            "box_download_ca_cert",
            data["vm"]["box_download_ca_cert"].clone(),
        ),
        ("vm_hostname", data["vm"]["hostname"].clone()),
        ("vagrantfiles", data["vagrantfiles"].clone()),
        ("synced_folders", folders.collect()),
        ("customize", json!(settings.customize)),
        ("network", json!(settings.network)),
        ("ssh", json!(settings.ssh)),
        ("env", json!(settings.env.0)),
        ("provision", json!(settings.provision)),
    ] {
        config[key] = value;
    }
    config
}
