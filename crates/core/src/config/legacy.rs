//! Old forms of keys moved to where they belong today, step by step as Test Kitchen does
//! (data_munger.rb, LegacyConfigNormalizer).

use super::file_keys;
use super::generated::insert;
use super::key::key_names;
use super::merge::merged;
use super::node::{Entry, Map, Node, Value, named_map};
use super::problem::Problem;
use super::source::Sources;
use super::tree::maps_in;

/// Keys of a suite that are settings of its provisioner.
const CHEF_PATHS: [&str; file_keys::CHEF_PATHS.len()] = key_names(file_keys::CHEF_PATHS);

/// Keys of a suite or platform that are settings of its provisioner.
const CHEF_DATA: [&str; file_keys::CHEF_DATA.len()] = key_names(file_keys::CHEF_DATA);

type Done = Result<(), Problem>;

/// Moves all old forms in the whole configuration.
pub fn normalize(data: &mut Map, sources: &Sources) -> Done {
    everywhere(data, &mut |root| driver_config(root, sources))?;
    for suite in maps_in(data, "suites") {
        for key in CHEF_PATHS {
            move_to_provisioner(suite, key, sources)?;
        }
    }
    everywhere(data, &mut |root| chef_omnibus(root, sources))?;
    everywhere(data, &mut |root| busser(root, sources))?;
    everywhere(data, &mut |root| proxies(root, sources))?;
    for level in ["suites", "platforms"] {
        for root in maps_in(data, level) {
            for key in CHEF_DATA {
                move_to_provisioner(root, key, sources)?;
            }
        }
    }
    everywhere(data, &mut |root| pre_create_command(root))
}

/// Makes text of the names of suites and platforms that are whole numbers: `- name: 1`. Other numbers
/// lose digits (`22.10` is 22.1), and stay.
pub fn name_in_text(data: &mut Map) {
    for level in ["platforms", "suites"] {
        for name in maps_in(data, level).filter_map(|map| map.get_mut("name")) {
            if let Value::Scalar(value) = &mut name.node.value
                && (value.is_i64() || value.is_u64())
            {
                *value = value.to_string().into();
            }
        }
    }
}

fn everywhere(data: &mut Map, change: &mut dyn FnMut(&mut Map) -> Done) -> Done {
    change(data)?;
    maps_in(data, "platforms").try_for_each(&mut *change)?;
    maps_in(data, "suites").try_for_each(change)
}

/// The section `key` of `root` as a map: a plain name is `{name: …}`, nothing is empty.
fn section(root: &Map, key: &str) -> Map {
    match root.get(key) {
        Some(entry) => named(entry, "name"),
        None => Map::new(),
    }
}

/// The section `entry` as a map, where a plain word is `{key: word}`.
fn named(entry: &Entry, key: &str) -> Map {
    named_map(&entry.node, key).unwrap_or_default().into_owned()
}

fn put(root: &mut Map, key: &str, from: &Entry, map: Map) {
    let (place, span) = match root.get(key) {
        Some(there) => (there.key, there.node.span),
        None => (from.key, from.node.span),
    };
    let node = Node::map(map, span);
    root.insert(key.to_owned(), Entry { key: place, node });
}

/// Merges `base` into the section `key`, whose own values win.
fn put_below(root: &mut Map, key: &str, from: &Entry, base: &Map, sources: &Sources) -> Done {
    let map = merged(base, &section(root, key), sources)?;
    put(root, key, from, map);
    Ok(())
}

fn single(key: &str, entry: Entry) -> Map {
    Map::from_iter([(key.to_owned(), entry)])
}

fn driver_config(root: &mut Map, sources: &Sources) -> Done {
    if let Some(entry) = root.shift_remove("driver_config") {
        put_below(root, "driver", &entry, &named(&entry, "name"), sources)?;
    }
    if let Some(entry) = root.shift_remove("driver_plugin") {
        let base = single("name", entry.clone());
        put_below(root, "driver", &entry, &base, sources)?;
    }
    Ok(())
}

fn move_to_provisioner(root: &mut Map, key: &str, sources: &Sources) -> Done {
    match root.get(key) {
        Some(entry) if !entry.node.is_null() => {}
        _ => return Ok(()),
    }
    let Some(entry) = root.shift_remove(key) else {
        return Ok(());
    };
    let provisioner = section(root, "provisioner");
    let map = merged(&provisioner, &single(key, entry.clone()), sources)?;
    put(root, "provisioner", &entry, map);
    Ok(())
}

fn driver_map(root: &mut Map) -> Option<&mut Map> {
    match &mut root.get_mut("driver")?.node.value {
        Value::Map(map) => Some(map),
        _ => None,
    }
}

fn chef_omnibus(root: &mut Map, sources: &Sources) -> Done {
    const KEY: &str = "require_chef_omnibus";
    let Some(entry) = driver_map(root).and_then(|driver| driver.shift_remove(KEY)) else {
        return Ok(());
    };
    let base = single(KEY, entry.clone());
    put_below(root, "provisioner", &entry, &base, sources)
}

fn busser(root: &mut Map, sources: &Sources) -> Done {
    let Some(entry) = root.shift_remove("busser") else {
        return Ok(());
    };
    let mut base = named(&entry, "version");
    if base.get("name").is_none_or(|name| name.node.is_null()) {
        insert(&mut base, "name", &"busser".into(), entry.key);
    }
    put_below(root, "verifier", &entry, &base, sources)
}

fn proxies(root: &mut Map, sources: &Sources) -> Done {
    for key in ["http_proxy", "https_proxy"] {
        let Some(entry) = driver_map(root).and_then(|driver| driver.get(key).cloned()) else {
            continue;
        };
        for kind in ["provisioner", "verifier"] {
            put_below(root, kind, &entry, &single(key, entry.clone()), sources)?;
        }
    }
    Ok(())
}

fn pre_create_command(root: &mut Map) -> Done {
    const KEY: &str = "pre_create_command";
    let Some(entry) = driver_map(root).and_then(|driver| driver.shift_remove(KEY)) else {
        return Ok(());
    };
    let hook = entry.node.clone().under("local");
    let mut lifecycle = section(root, "lifecycle");
    let hooks = lifecycle.entry("pre_create".into()).or_insert(Entry {
        key: entry.key,
        node: Node {
            value: Value::List(Vec::new()),
            span: entry.node.span,
        },
    });
    let mut list = hooks.node.one_or_many().to_vec();
    list.push(hook);
    hooks.node.value = Value::List(list);
    put(root, "lifecycle", &entry, lifecycle);
    Ok(())
}
