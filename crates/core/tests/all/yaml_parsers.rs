//! Only `crates/yaml` uses a YAML parser, so no other code gives its own meaning to a user's file.

use std::path::Path;

const PARSER_NAMES: [&str; 5] = ["yaml", "yml", "saphyr", "granit", "norway"];

/// Tests may use any parser, for example to check what the product wrote.
fn has_parser_dependency(manifest: &str) -> bool {
    let mut is_product = false;
    manifest.lines().any(|line| {
        if line.starts_with('[') {
            is_product = line.contains("dependencies")
                && !line.contains("dev-dependencies")
                && !line.starts_with("[workspace");
        }
        let code = line.split('#').next().unwrap_or_default();
        let code = code.replace("banquet-yaml", "");
        is_product && PARSER_NAMES.iter().any(|name| code.contains(name))
    })
}

#[test]
fn only_the_yaml_crate_depends_on_a_parser() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut folders = vec![root.clone()];
    for parent in ["crates", "plugins"] {
        let entries = std::fs::read_dir(root.join(parent)).unwrap();
        folders.extend(entries.map(|entry| entry.unwrap().path()));
    }
    folders.retain(|folder| {
        let manifest = std::fs::read_to_string(folder.join("Cargo.toml"));
        manifest.is_ok_and(|text| has_parser_dependency(&text))
    });
    assert_eq!(folders, [root.join("crates/yaml")]);
}
