//! Old forms of keys moved to where they belong today, step by step as Test Kitchen does
//! (data_munger.rb, LegacyConfigNormalizer).

use super::file_keys;
use super::key::key_names;
use super::merge::merged;
use super::node::{Entry, Map, Node, Value, named_map};
use super::problem::Problem;
use super::source::Sources;

/// Keys of a suite that are settings of its provisioner.
const CHEF_PATHS: [&str; file_keys::CHEF_PATHS.len()] = key_names(file_keys::CHEF_PATHS);

/// Keys of a suite or platform that are settings of its provisioner.
const CHEF_DATA: [&str; file_keys::CHEF_DATA.len()] = key_names(file_keys::CHEF_DATA);

type Done = Result<(), Problem>;

/// Moves all old forms in the whole configuration.
pub fn normalize(data: &mut Map, sources: &Sources) -> Done {
    everywhere(data, &mut |root| driver_config(root, sources))?;
    each(data, "suites", &mut |suite| {
        let mut keys = CHEF_PATHS.iter();
        keys.try_for_each(|key| move_to_provisioner(suite, key, sources))
    })?;
    everywhere(data, &mut |root| chef_omnibus(root, sources))?;
    everywhere(data, &mut |root| busser(root, sources))?;
    everywhere(data, &mut |root| proxies(root, sources))?;
    for level in ["suites", "platforms"] {
        each(data, level, &mut |root| {
            let mut keys = CHEF_DATA.iter();
            keys.try_for_each(|key| move_to_provisioner(root, key, sources))
        })?;
    }
    everywhere(data, &mut |root| pre_create_command(root))
}

/// Makes text of the names of suites and platforms that are whole numbers: `- name: 1`. Other numbers
/// lose digits (`22.10` is 22.1), and stay.
pub fn name_in_text(data: &mut Map) {
    let text = |map: &mut Map| {
        if let Some(name) = map.get_mut("name")
            && let Value::Scalar(value) = &mut name.node.value
            && (value.is_i64() || value.is_u64())
        {
            *value = value.to_string().into();
        }
        Ok(())
    };
    for level in ["platforms", "suites"] {
        // Nothing fails.
        let _: Done = each(data, level, &mut { text });
    }
}

fn everywhere(data: &mut Map, change: &mut dyn FnMut(&mut Map) -> Done) -> Done {
    change(data)?;
    each(data, "platforms", change)?;
    each(data, "suites", change)
}

fn each(data: &mut Map, level: &str, change: &mut dyn FnMut(&mut Map) -> Done) -> Done {
    let Some(Value::List(list)) = data.get_mut(level).map(|entry| &mut entry.node.value) else {
        return Ok(());
    };
    for item in list {
        if let Value::Map(map) = &mut item.value {
            change(map)?;
        }
    }
    Ok(())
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
        let value = Value::Scalar("busser".into());
        let span = entry.key;
        let node = Node { value, span };
        base.insert("name".into(), Entry { key: span, node });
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
    let mut list = match std::mem::take(&mut hooks.node.value) {
        Value::List(list) => list,
        Value::Scalar(serde_json::Value::Null) => Vec::new(),
        value => vec![Node {
            value,
            span: hooks.node.span,
        }],
    };
    list.push(hook);
    hooks.node.value = Value::List(list);
    put(root, "lifecycle", &entry, lifecycle);
    Ok(())
}
