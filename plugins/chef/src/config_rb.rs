//! `client.rb` and `solo.rb`: settings as Ruby.

use banquet_sdk_tools::tool::ruby::{Syntax, is_word, quote};
use serde_json::{Map, Value};

use crate::settings::Settings;

/// The text of the file for node `node` with everything below `root` (provisioner/chef_base.rb,
/// `default_config_rb`); `own` are the user's additions.
pub fn text(settings: &Settings, own: &Map<String, Value>, root: &str, node: &str) -> String {
    let mut all = defaults(settings, root, node);
    let own = own
        .iter()
        .map(|(key, value)| (key.as_str(), RUBY.literal(value)));
    let run_list = settings.named_run_list.iter();
    for (key, code) in own.chain(run_list.map(|name| ("named_run_list", quote(&name.0)))) {
        match all.iter_mut().find(|(known, _)| *known == key) {
            Some(entry) => entry.1 = code,
            None => all.push((key, code)),
        }
    }
    all.iter()
        .map(|(key, code)| format!("{key} {code}\n"))
        .collect()
}

/// `$env:TEMP` of PowerShell becomes `#{ENV['TEMP']}` of Ruby. `path` is a string literal.
fn with_variables(path: &str) -> String {
    let mut parts = path.split("$env:");
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (name, rest) = part.split_at(
            part.find(|c: char| !c.is_alphanumeric() && c != '_')
                .unwrap_or(part.len()),
        );
        text += &format!("#{{ENV['{name}']}}{rest}");
    }
    text
}

/// The node's name: the user's, or the instance's.
pub fn node_name<'a>(own: &'a Map<String, Value>, instance: &'a str) -> &'a str {
    own.get("node_name")
        .and_then(Value::as_str)
        .unwrap_or(instance)
}

/// Keys with their values as Ruby.
fn defaults<'a>(settings: &Settings, root: &str, node: &str) -> Vec<(&'a str, String)> {
    let below = |name: &str| with_variables(&quote(&format!("{root}/{name}")));
    let cookbooks = format!("[{}, {}]", below("cookbooks"), below("site-cookbooks"));
    let mut all = vec![
        ("node_name", quote(node)),
        ("checksum_path", below("checksums")),
        ("file_cache_path", below("cache")),
        ("file_backup_path", below("backup")),
        ("cookbook_path", cookbooks),
        ("data_bag_path", below("data_bags")),
        ("environment_path", below("environments")),
        ("node_path", below("nodes")),
        ("role_path", below("roles")),
        ("client_path", below("clients")),
        ("user_path", below("users")),
        ("validation_key", below("validation.pem")),
        ("client_key", below("client.pem")),
        ("chef_server_url", quote("http://127.0.0.1:8889")),
        (
            "encrypted_data_bag_secret",
            below("encrypted_data_bag_secret"),
        ),
        (
            "treat_deprecation_warnings_as_errors",
            settings.deprecations_as_errors.to_string(),
        ),
    ];
    if let Some(license) = &settings.chef_license {
        all.push(("chef_license", quote(&license.0)));
    }
    all
}

/// A text such as `:info` or `:"a-b"` is a symbol, and no other text is code.
const RUBY: Syntax = Syntax {
    string: |text| symbol_name(text).map_or_else(|| quote(text), symbol),
    key: |key| format!("{} =>", symbol(key)),
    // After a method's name, a brace would begin a block.
    braces: ["({", "})"],
};

fn symbol_name(text: &str) -> Option<&str> {
    let name = text.strip_prefix(':')?;
    let is_plain = is_word(name.strip_suffix(['?', '!']).unwrap_or(name));
    let mut quotes = ['"', '\''].into_iter();
    let quoted = quotes.find_map(|mark| name.strip_prefix(mark)?.strip_suffix(mark));
    quoted.or(is_plain.then_some(name))
}

fn symbol(name: &str) -> String {
    if is_word(name) {
        format!(":{name}")
    } else {
        format!(":{}", quote(name))
    }
}

/// Whether `value` has a text that Test Kitchen would evaluate as Ruby.
pub fn has_interpolation(value: &Value) -> bool {
    match value {
        Value::String(text) => text.contains("#{"),
        Value::Array(items) => items.iter().any(has_interpolation),
        Value::Object(map) => map.values().any(has_interpolation),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_the_user_sets_is_put_over_the_defaults() {
        let settings: Settings = serde_json::from_value(json!({
            "deprecations_as_errors": true, "chef_license": "accept", "named_run_list": "test"
        }))
        .unwrap();
        let own =
            json!({"environment": "prod", "node_name": "web", "ssl_verify_mode": ":verify_none"});
        let own = own.as_object().unwrap();
        let text = text(&settings, own, "/tmp/kitchen", "web");
        let line = |key: &str| {
            let lines: Vec<&str> = text.lines().filter(|line| line.starts_with(key)).collect();
            lines.join("|")
        };
        assert_eq!(line("node_name"), "node_name \"web\"");
        assert_eq!(
            line("cookbook_path"),
            r#"cookbook_path ["/tmp/kitchen/cookbooks", "/tmp/kitchen/site-cookbooks"]"#
        );
        assert_eq!(line("environment "), "environment \"prod\"");
        assert_eq!(line("ssl_"), "ssl_verify_mode :verify_none");
        assert_eq!(line("treat_"), "treat_deprecation_warnings_as_errors true");
        assert_eq!(line("chef_license"), "chef_license \"accept\"");
        assert_eq!(line("named_run_list"), "named_run_list \"test\"");
        assert_eq!(node_name(own, "i"), "web");
        assert_eq!(node_name(&Map::new(), "i"), "i");
    }

    #[banquet_test_kit::needs("ruby")]
    #[test]
    fn ruby_reads_texts_as_texts_and_symbols_as_symbols() {
        let ruby_command = || std::process::Command::new("ruby");
        let texts = [
            "#{6*7}", "#$0", "#@a", "::1", ":", ":8080", ":a b", ":a;exit", "a\r\nb\\",
        ];
        let own = json!({"texts": texts, "symbols": [":info", ":\"a-b\"", ":ok?"]});
        let settings: Settings = serde_json::from_value(json!({})).unwrap();
        let file = text(
            &settings,
            own.as_object().unwrap(),
            "$env:ROOT/#{1}",
            ":#{2}",
        );
        let script = format!(
            "require 'json'\n$all = {{}}\n\
             Class.new {{ def method_missing(key, value) $all[key] = value end }}.new.instance_eval {{\n{file}}}\n\
             $all[:symbols].map!(&:inspect)\nputs JSON.generate($all)"
        );
        let output = ruby_command()
            .args(["-e", &script])
            .env("ROOT", "/r")
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        let read: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(read["texts"], json!(texts));
        assert_eq!(read["symbols"], json!([":info", ":\"a-b\"", ":ok?"]));
        assert_eq!(read["node_name"], ":#{2}");
        assert_eq!(read["node_path"], "/r/#{1}/nodes");
    }

    #[test]
    fn values_are_ruby() {
        for (value, text) in [
            (json!(null), "nil"),
            (json!(5), "5"),
            (
                json!("a \"b\" \\ #{ENV['C']}"),
                r#""a \"b\" \\ \#{ENV['C']}""#,
            ),
            (json!([":a", "b"]), r#"[:a, "b"]"#),
            (json!({"a": {"b-c": 1}}), r#"({:a => ({:"b-c" => 1})})"#),
        ] {
            assert_eq!(RUBY.literal(&value), text);
        }
    }
}
