//! Sizes in the notation of Kubernetes.

use banquet_sdk::values::{SizeBase, parse_size};
use serde_json::{Map, Value};

const SUFFIXES: [&str; 14] = [
    "", "m", "k", "M", "G", "T", "P", "E", "Ki", "Mi", "Gi", "Ti", "Pi", "Ei",
];

/// A quantity of Kubernetes stays as it is, and another spelling of a size becomes bytes. Anything
/// else is left for the API server to refuse.
pub fn of_size(text: &str) -> String {
    let suffix = text.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    match parse_size(text, SizeBase::Decimal) {
        Ok(bytes) if !SUFFIXES.contains(&suffix) => bytes.to_string(),
        _ => text.to_owned(),
    }
}

/// `resources` of a container, with [`of_size`] applied to its memory and storage.
pub fn of_resources(resources: &Map<String, Value>) -> Map<String, Value> {
    let mut resources = resources.clone();
    for (name, amount) in resources
        .values_mut()
        .filter_map(Value::as_object_mut)
        .flatten()
    {
        let is_size = matches!(name.as_str(), "memory" | "ephemeral-storage");
        if let Value::String(text) = amount
            && (is_size || name.starts_with("hugepages-"))
        {
            *text = of_size(text);
        }
    }
    resources
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_spellings_that_kubernetes_lacks_are_changed() {
        for text in ["1Gi", "512M", "512m", "1.5G", "1000", "much"] {
            assert_eq!(of_size(text), text);
        }
        let written =
            json!({"limits": {"cpu": "500m", "memory": "1 KiB"}, "requests": {"memory": "1.5MB"}});
        let sent =
            json!({"limits": {"cpu": "500m", "memory": "1024"}, "requests": {"memory": "1500000"}});
        assert_eq!(
            Value::Object(of_resources(written.as_object().unwrap())),
            sent
        );
    }
}
