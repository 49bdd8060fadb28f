//! The user's `config.json`, read as leniently as the `docker` command reads it: keys in any case,
//! `null` for any value, and text after the object.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::Path;

use serde_json::Value;

/// The keys below `proxies`, and the variables that they set.
const PROXY_VARIABLES: [(&str, &str); 5] = [
    ("httpProxy", "http_proxy"),
    ("httpsProxy", "https_proxy"),
    ("noProxy", "no_proxy"),
    ("ftpProxy", "ftp_proxy"),
    ("allProxy", "all_proxy"),
];

/// It has no `Debug`, because it holds passwords.
#[derive(Default)]
pub struct ClientConfig {
    pub root: Value,
    /// Why the file was ignored. The `docker` command also only warns.
    pub problem: Option<String>,
}

impl ClientConfig {
    pub fn load(directory: Option<&Path>) -> Self {
        let Some(path) = directory.map(|it| it.join("config.json")) else {
            return Self::default();
        };
        let parsed = match std::fs::read(&path) {
            Ok(bytes) => first_value(&String::from_utf8_lossy(&bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Value::Null),
            Err(error) => Err(error.to_string()),
        };
        let problem = parsed.as_ref().err();
        Self {
            problem: problem.map(|reason| format!("{} is ignored: {reason}", path.display())),
            root: parsed.unwrap_or_default(),
        }
    }

    /// The proxy variables for the engine at `host`, in lower and upper case. A variable is left
    /// out if `is_set` is true for either spelling.
    pub fn proxies(&self, host: &str, is_set: impl Fn(&str) -> bool) -> BTreeMap<String, String> {
        let all = field(&self.root, "proxies");
        let entry = all.get(host).unwrap_or(&all["default"]);
        let mut variables = BTreeMap::new();
        for (key, name) in PROXY_VARIABLES {
            let names = [name.to_owned(), name.to_uppercase()];
            if let Some(value) = text(entry, key)
                && !names.iter().any(|name| is_set(name))
            {
                variables.extend(names.map(|name| (name, value.to_owned())));
            }
        }
        variables
    }
}

fn first_value(text: &str) -> Result<Value, String> {
    let first = serde_json::Deserializer::from_str(text).into_iter().next();
    first
        .unwrap_or(Ok(Value::Null))
        .map_err(|error| error.to_string())
}

/// The value of a key in any case; `null` if there is none.
pub fn field<'a>(object: &'a Value, key: &str) -> &'a Value {
    let mut entries = object.as_object().into_iter().flatten();
    let found = entries.rfind(|(name, value)| name.eq_ignore_ascii_case(key) && !value.is_null());
    found.map_or(&Value::Null, |(_, value)| value)
}

/// The text of a key; none if it is empty.
pub fn text<'a>(object: &'a Value, key: &str) -> Option<&'a str> {
    field(object, key).as_str().filter(|it| !it.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn load(text: &str) -> ClientConfig {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("config.json"), text).unwrap();
        ClientConfig::load(Some(directory.path()))
    }

    #[test]
    fn unusual_files_are_accepted() {
        for file in ["", " \n", "null", r#"{"auths": null}"#, "{} trailing"] {
            assert_eq!(load(file).problem, None, "{file}");
        }
        let config = load(r#"{"CREDSSTORE": "a", "credsStore": null}}"#);
        assert_eq!(text(&config.root, "credsStore"), Some("a"));
    }

    #[test]
    fn broken_file_is_ignored_without_showing_its_content() {
        let problem = load(r#"{"auths": hunter2"#).problem.unwrap();
        assert!(problem.contains("config.json is ignored"), "{problem}");
        assert!(!problem.contains("hunter2"), "{problem}");
    }

    #[test]
    fn proxies_of_the_engine_replace_the_default_ones() {
        let config = load(
            r#"{"proxies": {
                "default": {"httpProxy": "a", "noProxy": "b", "ftpProxy": ""},
                "tcp://e:1": {"allProxy": "c"}
            }}"#,
        );
        let variables = |host, set: &str| {
            let found = config.proxies(host, |name| name == set).into_iter();
            Vec::from_iter(found.map(|(name, value)| format!("{name}={value}"))).join(" ")
        };
        assert_eq!(variables("tcp://e:1", ""), "ALL_PROXY=c all_proxy=c");
        assert_eq!(variables("x", "HTTP_PROXY"), "NO_PROXY=b no_proxy=b");
    }
}
