//! What the program writes into the documentation: docs/reference/steps.md, docs/reference/common-keys.md, and the
//! lists of keys in the plugins' pages.

use std::fmt::Write;
use std::io;
use std::path::Path;

use banquet_core::matrix::Kind;
use banquet_core::registry::Registry;

use super::common_keys::{self, Group};
use super::example::technology;
use super::excerpts::{self, Excerpts, TECHNOLOGIES, readme_path};
use super::key::Key;
use super::key_list::{self, Plugin};
use super::section;
use super::steps::{self, Part};

const MADE: &str =
    "<!-- Made by `kitchen help --markdown .` from the documentation comments of the settings. -->";

/// What follows a list of keys.
const END: &str = "<!-- End of the keys. -->";

const ANSIBLE_CLUSTER_PAGE: &str = "plugins/ansible/cluster.md";

/// The page that has the keys of a built-in plugin.
pub(super) fn page_with_keys(kind: Kind, name: &str) -> Option<String> {
    match name {
        "ansible" => Some(ANSIBLE_CLUSTER_PAGE.to_owned()),
        _ => technology(kind, name).map(readme_path),
    }
}

/// Writes the pages of the project in `directory`.
pub fn write(registry: &Registry, directory: &Path) -> io::Result<()> {
    for (name, text) in pages(registry, directory)? {
        std::fs::write(directory.join(name), text)?;
    }
    Ok(())
}

/// Every generated file of the repository at `root`, with its path there.
pub(super) fn pages(registry: &Registry, root: &Path) -> io::Result<Vec<(String, String)>> {
    let mut pages = vec![("docs/reference/steps.md".to_owned(), steps())];
    let groups = common_keys::groups(registry);
    pages.push((common_keys::PATH.to_owned(), common_page(&groups)));
    let readmes = TECHNOLOGIES.into_iter().map(readme_path);
    for path in readmes.chain([ANSIBLE_CLUSTER_PAGE.to_owned()]) {
        let page = std::fs::read_to_string(root.join(&path))?;
        let text = with_keys(registry, &groups, &path, &page);
        pages.push((path, text));
    }
    let json = serde_json::to_string_pretty(&Excerpts::read_pages(root)?)?;
    pages.push((excerpts::PATH.to_owned(), json + "\n"));
    Ok(pages)
}

/// What precedes the list with the keys of this kind of plugin.
pub(super) fn mark(kind: Kind) -> String {
    let kind = kind.key();
    format!("<!-- Keys of the {kind}, made by `kitchen help --markdown .`: -->")
}

/// The page at `path`, with new lists between its marks.
fn with_keys(registry: &Registry, groups: &[Group], path: &str, page: &str) -> String {
    let mut text = page.to_owned();
    let mut described = Vec::new();
    for kind in Kind::ALL {
        let mark = mark(kind);
        if let Some((before, rest)) = text.split_once(&mark)
            && let Some((_, after)) = rest.split_once(END)
        {
            let plugins = plugins_on_page(registry, kind, path);
            let mut keys = key_list::render(&plugins, groups, &mut described);
            if path.starts_with("docs/") {
                keys = keys.replace("](../../docs/reference/", "](");
            }
            text = format!("{before}{mark}\n{keys}\n{END}{after}");
        }
    }
    text
}

fn plugins_on_page(registry: &Registry, kind: Kind, path: &str) -> Vec<Plugin> {
    let mut plugins: Vec<Plugin> = Vec::new();
    for name in registry.names(kind) {
        if page_with_keys(kind, &name).as_deref() == Some(path)
            && let Some(section) = section(registry, kind, &name)
            // `cinc_solo` and `chef_solo` differ by name only.
            && !plugins.iter().any(|(_, known)| *known == section.keys)
        {
            plugins.push((name, section.keys));
        }
    }
    plugins
}

fn common_page(groups: &[Group]) -> String {
    let mut text = format!("{MADE}\n{}", common_keys::INTRODUCTION);
    for group in groups {
        let _ = writeln!(text, "\n## {}\n", group.title);
        text.extend(group.keys.iter().map(key_list::item));
    }
    text
}

fn steps() -> String {
    let mut text = format!(
        "{MADE}\n# Steps\n\nThis page lists every action, block and option of a multisuite's `steps`. `kitchen help steps` \
         prints the same. [Clusters](multisuites.md) explains how they work together.\n"
    );
    for part in steps::parts() {
        match part {
            Part::Chapter(title) => {
                let _ = writeln!(text, "\n## {title}");
            }
            Part::Words(words) => {
                let _ = writeln!(text, "\n{words}");
            }
            Part::Form(form) => {
                let _ = writeln!(
                    text,
                    "\n### {}\n\n`{}`: {}",
                    form.word, form.usage, form.meaning
                );
                let _ = writeln!(text, "\n```yaml\n{}\n```", form.example);
            }
            Part::Keys(keys) => table(&mut text, &keys),
        }
    }
    text
}

fn table(text: &mut String, keys: &[Key]) {
    text.push_str("\n| key | value | default | meaning |\n| --- | --- | --- | --- |\n");
    for key in keys {
        let default = key.default.clone().unwrap_or_default();
        let cells = [
            &format!("`{}`", key.name),
            &key.form,
            &default,
            &key.meaning,
        ];
        let cells = cells.map(|cell| cell.replace('|', "\\|"));
        let _ = writeln!(text, "| {} |", cells.join(" | "));
    }
}
