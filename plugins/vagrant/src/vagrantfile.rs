//! The Vagrantfile: what a template is given of each machine, and the text that it makes of all.

use std::net::Ipv4Addr;
use std::path::Path;

use banquet_sdk::{Context, Error, Result, lenient};
use banquet_sdk_tools::shell::login::has_multisuites;
use banquet_sdk_tools::shell::peer_files::is_one_name;
use banquet_system::outside::{file, template};
use handlebars::{Handlebars, handlebars_helper};
use serde_json::{Map, Value, json};

use crate::network::Network;
use crate::record::Record;
use crate::ruby;
use crate::settings::Settings;
use crate::{customize, labels};

const BUILTIN: &str = include_str!("Vagrantfile.hbs");
/// Where `env` goes on a machine (kitchen-vagrant).
const PROFILE: &str = "/etc/profile.d/kitchen.sh";
const PRIVATE: &str = ":private_network";
/// Name of the provisioner that writes it.
pub const ENVIRONMENT: &str = "kitchen-environment";

handlebars_helper!(literal: |value: Value| ruby::literal(&value));
handlebars_helper!(pairs: |value: Value| value.as_object().map(ruby::options).unwrap_or_default());

/// What a template is given of the machine of `record`, but for the cluster's network.
pub fn data(cx: &Context, settings: &Settings, record: &Record) -> Result<Value> {
    let files: Vec<String> = (settings.vagrantfiles.0.iter())
        .map(|path| Settings::path(cx, path))
        .collect();
    let arguments = docker_arguments(settings, record);
    Ok(json!({
        "name": record.machine,
        "instance": record.identity.instance,
        "suite": record.identity.suite,
        "platform": record.identity.platform,
        "provider": record.provider,
        "settings": cx.section.values,
        "vagrantfiles": files,
        "vm": vm(cx, settings, record),
        "access": access(settings)?,
        "networks": networks(cx, settings)?,
        "folders": folders(cx, settings)?,
        "customize": customize::lines(settings, &record.name, &arguments)?,
        "environment": environment(settings),
        "cachier": settings.cachier_scope(),
    }))
}

/// Fails for the settings for which [`data`] fails.
pub fn check(cx: &Context, settings: &Settings) -> Result<()> {
    access(settings)?;
    networks(cx, settings)?;
    folders(cx, settings)?;
    customize::lines(settings, "", &[]).map(drop)
}

/// The settings `config.vm`.
fn vm(cx: &Context, settings: &Settings, record: &Record) -> Map<String, Value> {
    let authority = settings.box_download_ca_cert.as_ref();
    let urls = match settings.box_url.0.as_slice() {
        [] => None,
        [url] => Some(json!(url)),
        urls => Some(json!(urls)),
    };
    let mut all = json!({
        "box": settings.the_box(&record.identity.platform),
        "box_url": urls,
        "box_version": settings.box_version.as_ref().map(|it| &it.0),
        "box_architecture": settings.box_arch,
        "box_check_update": settings.box_check_update,
        "box_download_ca_cert": authority.map(|path| Settings::path(cx, path)),
        "box_download_insecure": settings.box_download_insecure,
        "hostname": record.host_name,
        "communicator": settings.communicator,
        "guest": settings.guest,
        "boot_timeout": settings.boot_timeout.map(|it| it.0.as_secs().max(1)),
    });
    let mut all = all.as_object_mut().map(std::mem::take).unwrap_or_default();
    all.retain(|_, value| !value.is_null());
    all
}

/// The settings of Vagrant's own ways to the machine.
fn access(settings: &Settings) -> Result<Vec<Value>> {
    let user = settings.communicator.as_deref().unwrap_or("ssh");
    let mut all = Vec::new();
    let mut set = |of: &str, key: &str, value: &Value| {
        if !ruby::is_word(key) || !ruby::is_word(of) {
            return Err(Error::config(
                format!("/{of}"),
                format!("{key:?} is no setting of Vagrant"),
            ));
        }
        all.push(json!({"of": of, "key": key, "value": value}));
        Ok(())
    };
    for (key, value) in [
        ("username", &settings.username),
        ("password", &settings.password),
    ] {
        if let Some(value) = value {
            set(user, key, &json!(value))?;
        }
    }
    if let Some(key) = &settings.ssh_key {
        set("ssh", "private_key_path", &json!(key))?;
    }
    for (of, map) in [("ssh", &settings.ssh), ("winrm", &settings.winrm)] {
        for (key, value) in map {
            set(of, key.trim_start_matches(':'), value)?;
        }
    }
    Ok(all)
}

/// The section's networks.
fn networks(cx: &Context, settings: &Settings) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    let mut has_ssh = false;
    for (index, network) in settings.network.iter().enumerate() {
        let (kind, options) = parts(network).ok_or_else(|| {
            Error::config(
                format!("/network/{index}"),
                "no network: a kind and its options are wanted",
            )
            .hint("Write `- [private_network, {ip: 10.0.0.2}]`.")
        })?;
        has_ssh |= options.get("id").is_some_and(|id| id == "ssh");
        let mut options = options.clone();
        let address = options.get("host_ip").or(options.get(":host_ip"));
        // Vagrant's own default is every address of the workstation.
        if kind == "forwarded_port" && has_multisuites(cx) && address.is_none_or(Value::is_null) {
            options.insert("host_ip".into(), json!(Ipv4Addr::LOCALHOST));
        }
        all.push(json!({"kind": format!(":{kind}"), "options": options}));
    }
    if settings.provider() == "hyperv" && all.is_empty() {
        // Without a name, Vagrant asks on the terminal which of several switches to use.
        let switch = std::env::var("KITCHEN_HYPERV_SWITCH").unwrap_or_default();
        let switch = Some(switch.trim_matches(['"', '\''])).filter(|it| !it.is_empty());
        let options = json!({"bridge": switch.unwrap_or("Default Switch")});
        all.push(json!({"kind": ":public_network", "options": options}));
    }
    if settings.is_docker() && !has_ssh {
        // The engine chooses a port: Vagrant's choice may be another's by the time it is used.
        let options = json!({"guest": 22, "host": 2222, "id": "ssh", "disabled": true});
        all.push(json!({"kind": ":forwarded_port", "options": options}));
    }
    Ok(all)
}

fn parts(network: &Value) -> Option<(&str, &Map<String, Value>)> {
    let [kind, options] = network.as_array()?.as_slice() else {
        return None;
    };
    let kind = kind.as_str()?.trim_start_matches(':');
    ruby::is_word(kind).then_some((kind, options.as_object()?))
}

/// The ports of the workstation that the settings forward to the machine.
pub fn forwarded_host_ports(settings: &Settings) -> Vec<u16> {
    let networks = settings.network.iter().filter_map(parts);
    let forwarded = networks.filter(|(kind, _)| *kind == "forwarded_port");
    let hosts = forwarded.filter_map(|(_, options)| options.get("host"));
    hosts.filter_map(|port| lenient::port(port).ok()).collect()
}

/// The addresses that the settings give the machine in private networks.
pub fn fixed_addresses(settings: &Settings) -> Vec<Ipv4Addr> {
    let networks = settings.network.iter().filter_map(parts);
    let private = networks.filter(|(kind, _)| *kind == "private_network");
    private
        .filter_map(|(_, options)| options.get("ip")?.as_str()?.parse().ok())
        .collect()
}

/// The address that the section itself gives the machine in a private network.
pub fn private_address(data: &Value) -> Option<&str> {
    let networks = data["networks"].as_array()?;
    let mut private = networks.iter().filter(|it| it["kind"] == PRIVATE);
    private.find_map(|it| it["options"]["ip"].as_str())
}

fn folders(cx: &Context, settings: &Settings) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    for (index, folder) in settings.synced_folders.iter().enumerate() {
        let folder = folder.as_array().map(Vec::as_slice).unwrap_or_default();
        let (Some(source), Some(target)) = (
            folder.first().and_then(Value::as_str),
            folder.get(1).and_then(Value::as_str),
        ) else {
            let key = format!("/synced_folders/{index}");
            return Err(Error::config(
                key,
                "no shared directory: a source and a target are wanted",
            )
            .hint("Write `- [SOURCE, TARGET]`, or `- [SOURCE, TARGET, {create: true}]`."));
        };
        let named = |text: &str| text.replace("%{instance_name}", &cx.identity.instance);
        let arguments = match folder.get(2) {
            Some(Value::Object(options)) => ruby::options(options),
            // Ruby's arguments as they are (kitchen-vagrant).
            Some(Value::String(arguments)) => arguments.clone(),
            _ => "disabled: false".into(),
        };
        let source = Settings::path(cx, Path::new(&named(source)));
        all.push(json!({"source": source, "target": named(target), "arguments": arguments}));
    }
    if let Some((here, there)) = settings.cache(cx) {
        all.push(json!({"source": here, "target": there, "arguments": "create: true"}));
    }
    Ok(all)
}

/// Words for `docker run`: labels, and a port for SSH on the workstation alone.
fn docker_arguments(settings: &Settings, record: &Record) -> Vec<String> {
    let labels = labels::of(&record.identity, false).into_iter();
    let labels = labels.flat_map(|(key, value)| ["--label".to_owned(), format!("{key}={value}")]);
    let mut words: Vec<String> = labels.collect();
    let forwarded = settings.network.iter().filter_map(parts);
    let mut forwarded = forwarded.filter(|(kind, _)| *kind == "forwarded_port");
    if !forwarded.any(|(_, options)| options.get("id").is_some_and(|id| id == "ssh")) {
        let port = settings
            .ssh
            .get("guest_port")
            .and_then(|port| lenient::port(port).ok())
            .unwrap_or(22_u16);
        words.extend(["-p".to_owned(), format!("127.0.0.1::{port}")]);
    }
    words
}

/// A script that writes the variables of `env`.
fn environment(settings: &Settings) -> Option<String> {
    if settings.env.0.is_empty() {
        return None;
    }
    let lines: String = settings
        .env
        .0
        .iter()
        .map(|it| format!("export {it}\n"))
        .collect();
    Some(format!(
        "cat > {PROFILE} <<'KITCHEN_END'\n{lines}KITCHEN_END\nchmod 755 {PROFILE}\n"
    ))
}

/// The data of `record` with the cluster's network, unless the section puts the machine into a
/// private network by itself. Containers get the names of the others as well: Docker writes their
/// hosts file anew at every start.
fn placed(record: &Record, network: &Network) -> Value {
    let mut data = record.data.clone();
    let instance = &record.identity.instance;
    let (None, Some(address)) = (private_address(&data), network.address(instance)) else {
        return data;
    };
    let docker = record.provider == "docker";
    let mut options = json!({"ip": address.to_string()});
    if docker {
        options["name"] = network.name.clone().into();
    }
    let private = json!({"kind": PRIVATE, "options": options});
    data["networks"]
        .as_array_mut()
        .into_iter()
        .for_each(|all| all.push(private.clone()));
    if docker {
        let others = network.hosts.iter().filter(|(other, _)| *other != instance);
        let words = others.flat_map(|(_, host)| {
            let address = network.subnet.address(host.number);
            let entry = move |name| ["--add-host".to_owned(), format!("{name}:{address}")];
            host.names
                .iter()
                .filter(|it| is_one_name(it))
                .flat_map(entry)
        });
        let line = format!("p.create_args += {}", ruby::literal(&words.collect()));
        data["customize"]
            .as_array_mut()
            .into_iter()
            .for_each(|all| all.push(json!(line)));
    }
    data
}

/// Makes a member's host name resolve to the address that its peers use. Otherwise Vagrant maps it to
/// 127.0.N.1, and a service that binds to the name cannot be reached. Docker writes the hosts file
/// of a container itself.
fn bind_host_name(record: &Record, data: &mut Value) {
    // Vagrant deletes each line of the hosts file that contains the name.
    let is_safe = |name: &String| !"localhost.localdomain".contains(name.as_str());
    let is_virtual_member = record.identity.cluster.is_some() && record.provider != "docker";
    if !is_virtual_member || !record.host_name.as_ref().is_some_and(is_safe) {
        return;
    }
    let Some(networks) = data["networks"].as_array_mut() else {
        return;
    };
    // Vagrant allows the option on one network only.
    let has_option = |it: &Value| {
        ["hostname", ":hostname"]
            .iter()
            .any(|key| it["options"].get(key).is_some())
    };
    if networks.iter().any(has_option) {
        return;
    }
    let mut private = networks.iter_mut().filter(|it| it["kind"] == PRIVATE);
    if let Some(network) = private.find(|it| it["options"]["ip"].is_string()) {
        network["options"]["hostname"] = true.into();
    }
}

/// Largest template, in bytes.
const LARGEST: u64 = 16 << 20;

/// The text of a template or Vagrantfile of the project, or the reason why it cannot be read.
pub fn read_template(path: &Path) -> Result<String, String> {
    let bytes = file::read(path, LARGEST).map_err(|error| error.to_string())?;
    String::from_utf8(bytes).map_err(|error| error.to_string())
}

/// The Vagrantfile of the machines, from the template at `own` or the built-in one.
pub fn render(records: &[Record], network: Option<&Network>, own: Option<&Path>) -> Result<String> {
    let name = own.map_or("the built-in template".into(), |path| {
        path.display().to_string()
    });
    let failed = |error: String| Error::config("/vagrantfile_erb", format!("{name}: {error}"));
    let template = match own {
        None => BUILTIN.to_owned(),
        Some(path) => read_template(path).map_err(failed)?,
    };
    template::check(&template).map_err(failed)?;
    let machine = |record: &Record| {
        let mut data = network.map_or_else(|| record.data.clone(), |it| placed(record, it));
        bind_host_name(record, &mut data);
        data
    };
    let machines: Vec<Value> = records.iter().map(machine).collect();
    let files = machines
        .iter()
        .filter_map(|it| it["vagrantfiles"].as_array());
    let mut once: Vec<&Value> = Vec::new();
    for file in files.flatten() {
        if !once.contains(&file) {
            once.push(file);
        }
    }
    let data = json!({"machines": machines, "vagrantfiles": once});
    let mut engine = Handlebars::new();
    engine.set_strict_mode(true);
    engine.register_escape_fn(handlebars::no_escape);
    engine.register_helper("ruby", Box::new(literal));
    engine.register_helper("options", Box::new(pairs));
    template::render(
        &engine,
        &template,
        &data.into(),
        &mut template::Budget::default(),
    )
    .map_err(|error| failed(error.to_string()))
}

/// A Vagrantfile that is enough to remove a machine of which nothing but this is known.
pub fn minimal(machine: &str, provider: &str) -> String {
    let (machine, symbol) = (ruby::text(machine), ruby::text(provider));
    let image = match provider {
        "docker" => "p.image = \"none\"",
        _ => "",
    };
    format!(
        "Vagrant.configure(\"2\") do |config|\n  config.vm.define {machine} do |c|\n    c.vm.box = \"none\"\n    \
         c.vm.provider {symbol} do |p|\n      {image}\n    end\n  end\nend\n"
    )
}
