//! What one member boots. It is stored, so that `start` boots what was installed last.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::LazyLock;

use banquet_sdk::lenient::{self, List};
use banquet_sdk::{Context, Error, Expand, Result, State};
use banquet_sdk_tools::provider::cloud::key::{KeyPair, KeyType};
use banquet_system::{files, private, text};
use regex::{Captures, Regex};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::host::Host;
use crate::settings::Boot;

const FORMAT: u32 = 1;
const LONGEST_CONFIG: u64 = 4 << 20;

/// The name of the kernel below the member's URL.
pub const KERNEL: &str = "boot/kernel";

/// A setting of iPXE that is never set, and so expands to nothing.
const EMPTY_SETTING: &str = "${kitchen-empty}";

static PLACEHOLDER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\{\{ *boot\.(\w+) *\}\}").expect("a valid pattern"));
const PLACEHOLDERS: [&str; 7] = [
    "url",
    "config",
    "done",
    "public_key",
    "name",
    "mac",
    "address",
];

#[derive(Clone, Serialize, Deserialize)]
pub struct Recipe {
    format: u32,
    /// By their names below the member's URL.
    pub files: BTreeMap<String, PathBuf>,
    /// The names of the initrds among `files`, in order.
    pub initrds: Vec<String>,
    append: String,
    config: Option<String>,
    pub is_installer: bool,
    /// The placeholders that are the same in every boot.
    values: BTreeMap<String, String>,
}

pub fn directory(cx: &Context) -> PathBuf {
    cx.work_dir().join("metal")
}

impl Recipe {
    /// Reads the files, replaces the expressions, and stores the result.
    pub async fn prepare(
        cx: &Context,
        boot: &Boot,
        host: &Host,
        state: &mut State,
        expand: Expand<'_>,
    ) -> Result<Self> {
        let initrds: Vec<String> = (0..boot.initrd.0.len())
            .map(|it| format!("boot/initrd{it}"))
            .collect();
        let named = initrds
            .iter()
            .cloned()
            .zip(&boot.initrd.0)
            .chain([(KERNEL.into(), &boot.kernel)]);
        let named = named.chain(boot.images.iter().map(|(name, path)| (name.clone(), path)));
        let read = |path: &String| {
            let content = text::read(&files::locate(path, &cx.root), LONGEST_CONFIG);
            let content = content
                .map_err(|it| Error::config("/boot/config", format!("read {path}: {it}")))?;
            expand(&content.replace("\r\n", "\n")).map_err(|it| it.while_doing(path))
        };
        let mut recipe = Self {
            format: FORMAT,
            files: named
                .map(|(name, path)| (name, files::locate(path, &cx.root)))
                .collect(),
            initrds,
            append: expand(&boot.append)?
                .split_whitespace()
                .collect::<Vec<_>>()
                .join(" "),
            config: boot.config.as_ref().map(read).transpose()?,
            is_installer: boot.installer,
            values: [
                ("name", &cx.identity.instance),
                ("mac", &host.mac),
                ("address", &host.address.to_string()),
            ]
            .map(|(name, value)| (name.into(), value.clone()))
            .into(),
        };
        recipe.check_files()?;
        private::directory(&directory(cx))?;
        // An image that reads nothing from the kitchen has keys of its own.
        if check_placeholders(&[&recipe.append, recipe.config.as_deref().unwrap_or_default()])? {
            recipe
                .values
                .insert("public_key".into(), make_key(cx, state).await?);
        }
        private::replace(
            &directory(cx).join("boot.json"),
            &serde_json::to_vec(&recipe).map_err(std::io::Error::from)?,
        )?;
        Ok(recipe)
    }

    pub fn load(cx: &Context) -> Result<Self> {
        let path = directory(cx).join("boot.json");
        let read = std::fs::read(&path).and_then(|it| Ok(serde_json::from_slice::<Self>(&it)?));
        let read = read.and_then(|it| {
            (it.format <= FORMAT)
                .then_some(it)
                .ok_or(std::io::Error::other("it has a newer format"))
        });
        read.map_err(|error| {
            Error::machine(format!("read {}: {error}", path.display()))
                .hint("Create the member again.")
        })
    }

    pub fn check_files(&self) -> Result<()> {
        for path in self.files.values() {
            let unreadable =
                |error| Error::config("/boot", format!("read {}: {error}", path.display()));
            std::fs::File::open(path).map_err(unreadable)?;
        }
        Ok(())
    }

    /// The generated file `name`, for a member whose files are below `url`.
    pub fn generate(&self, name: &str, url: &str) -> Option<String> {
        let value = |name: &str| {
            self.values
                .get(name)
                .map(String::as_str)
                .unwrap_or_default()
        };
        match name {
            "boot/script" => Some(self.script(url)),
            "config" => self.config.as_ref().map(|it| self.fill(it, url)),
            // The files of cloud-init's source NoCloud. One value on each line is easy for `sed` too.
            "user-data" => {
                Some(self.fill(self.config.as_deref().unwrap_or("#cloud-config\n"), url))
            }
            "vendor-data" => Some(String::new()),
            "meta-data" => {
                let [name, key] = [value("name"), value("public_key")].map(|it| json!(it));
                Some(format!(
                    "instance-id: {name}\nlocal-hostname: {name}\npublic-keys:\n- {key}\n"
                ))
            }
            _ => None,
        }
    }

    fn script(&self, url: &str) -> String {
        // Under UEFI, kernels before 5.7 find an initrd only by its name.
        let names = self
            .initrds
            .iter()
            .map(|it| format!("initrd={} ", it.trim_start_matches("boot/")));
        let initrds = self.initrds.iter().map(|it| format!("initrd {url}/{it}\n"));
        let (names, initrds): (String, String) = (names.collect(), initrds.collect());
        format!(
            "#!ipxe\nkernel {url}/{KERNEL} {names}{}\n{initrds}boot\n",
            escape_for_ipxe(&self.fill(&self.append, url))
        )
    }

    fn fill(&self, text: &str, url: &str) -> String {
        let value = |found: &Captures<'_>| match &found[1] {
            "url" => url.to_owned(),
            name @ ("config" | "done") => format!("{url}/{name}"),
            name => self.values.get(name).cloned().unwrap_or_default(),
        };
        PLACEHOLDER.replace_all(text, value).into_owned()
    }
}

/// iPXE has no quoting. But it looks for operators, comments and continued lines before it expands
/// settings, so an empty setting beside one turns it into text.
fn escape_for_ipxe(arguments: &str) -> String {
    let escape = |word: &str| {
        let is_syntax = matches!(word, "||" | "&&" | ";") || word.starts_with('#');
        let before = if is_syntax { EMPTY_SETTING } else { "" };
        let after = if word.ends_with('\\') {
            EMPTY_SETTING
        } else {
            ""
        };
        format!("{before}{word}{after}")
    };
    let words = arguments.split(|it: char| it.is_whitespace() || it.is_control());
    Vec::from_iter(words.filter(|it| !it.is_empty()).map(escape)).join(" ")
}

/// Returns whether `texts` have a placeholder. Fails on an unknown one.
pub fn check_placeholders(texts: &[&str]) -> Result<bool> {
    let found: Vec<Captures<'_>> = texts
        .iter()
        .flat_map(|it| PLACEHOLDER.captures_iter(it))
        .collect();
    match found.iter().find(|it| !PLACEHOLDERS.contains(&&it[1])) {
        Some(unknown) => Err(
            Error::config("/boot", format!("{} is unknown", &unknown[0]))
                .hint(format!("`boot` has {}.", PLACEHOLDERS.join(", "))),
        ),
        None => Ok(!found.is_empty()),
    }
}

/// Returns the member's public key. The transport tries it before its own keys.
async fn make_key(cx: &Context, state: &mut State) -> Result<String> {
    let pair = KeyPair::in_file(String::new(), directory(cx).join("key"), KeyType::Ed25519).await?;
    let configured = cx.transport_setting("ssh_key").cloned();
    let List(mut keys) = configured
        .and_then(|it| lenient::from_value::<List<String>>(it).ok())
        .unwrap_or_default();
    keys.insert(0, pair.file.display().to_string());
    state.set(
        "ssh_key",
        if keys.len() == 1 {
            json!(keys[0])
        } else {
            json!(keys)
        },
    );
    Ok(pair.public.trim().into())
}

#[cfg(test)]
mod tests {
    use banquet_sdk::{Identity, Section};
    use banquet_test_kit::releases::assert_read_whole;

    use super::*;

    #[test]
    fn append_stays_text_in_the_script() {
        // `%` stands for the empty setting.
        for (append, expected) in [
            (
                "ds=nocloud;s=x a#b a||b ip=${net0/ip}",
                "ds=nocloud;s=x a#b a||b ip=${net0/ip}",
            ),
            ("a || b && c ; d #e", "a %|| b %&& c %; d %#e"),
            ("a\r\nshell\0;\x0bb", "a shell %; b"),
            ("a\\\n", "a\\%"),
            ("{{boot.name}}", "web %; shell"),
        ] {
            let recipe = Recipe {
                format: FORMAT,
                files: BTreeMap::new(),
                initrds: Vec::new(),
                append: append.into(),
                config: None,
                is_installer: false,
                values: [("name".into(), "web ;\nshell".into())].into(),
            };
            let expected = expected.replace('%', EMPTY_SETTING);
            assert_eq!(
                recipe.script("URL"),
                format!("#!ipxe\nkernel URL/boot/kernel {expected}\nboot\n")
            );
        }
    }

    #[test]
    fn recipes_of_releases_are_read_whole() {
        let root = tempfile::tempdir().unwrap();
        let cx = Context::for_tests(
            Identity::for_tests(),
            root.path().into(),
            Section::default(),
        );
        std::fs::create_dir_all(directory(&cx)).unwrap();
        assert_read_whole("metal", "boot.json", |file| {
            std::fs::copy(file, directory(&cx).join("boot.json")).unwrap();
            json!(Recipe::load(&cx).unwrap())
        });
    }
}
