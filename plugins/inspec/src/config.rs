//! Settings, those of kitchen-inspec, and what they make InSpec run.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use banquet_sdk::lenient::{List, Text};
use banquet_sdk::{Context, Error, Result, Tests as Found};
use banquet_sdk_tools::tool::lookup::tests_in;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::local_profile;

/// Frameworks whose directories stand beside InSpec's own (kitchen-inspec, `local_suite_files`).
const OTHERS: [&str; 8] = [
    "inspec",
    "serverspec",
    "bats",
    "pester",
    "rspec",
    "cucumber",
    "minitest",
    "bash",
];

/// Values of `format` that are also names of reporters.
const FORMATS: [&str; 12] = [
    "cli",
    "documentation",
    "html",
    "html2",
    "json",
    "json-min",
    "json-rspec",
    "junit",
    "junit2",
    "progress",
    "progress-bar",
    "yaml",
];

/// Settings of the verifier.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Config {
    /// The program; default: `inspec`, otherwise `cinc-auditor`; with `cinc_auditor` the other way
    /// round.
    pub inspec: Option<String>,
    /// Profiles and files beside the suite's own: paths, addresses, or maps with `path`, `url`,
    /// `git` (with `branch`, `tag`, `ref`, `relative_path`), `supermarket` or `compliance`.
    pub inspec_tests: List<Tests>,
    /// Controls that are run; default: all.
    pub controls: List<String>,
    /// Values for the profiles' inputs.
    pub inputs: Map<String, Value>,
    /// The old name of `inputs`.
    pub attributes: Map<String, Value>,
    /// Files of the workstation with inputs.
    pub input_files: List<String>,
    /// The old name of `input_files`.
    pub attrs: List<String>,
    /// Files of the workstation with waivers.
    pub waiver_files: List<String>,
    /// More reports, beside the one that the kitchen reads (`junit:out/%{platform}_%{suite}.xml`).
    pub reporter: List<String>,
    /// The old form of `reporter`, for one report.
    pub format: Option<String>,
    /// File for the report of `format`.
    pub output: Option<String>,
    /// Whether the output has colours; default: no.
    pub color: bool,
    /// Directory with the profiles on which other profiles depend.
    pub profiles_path: Option<String>,
    /// Whether results of commands and files are kept during the run; default: yes.
    pub backend_cache: Option<bool>,
    /// Without effect: nothing is kept from suite to suite.
    pub cache_inputs: Option<bool>,
    /// Whether the user's plugins of InSpec are loaded; default: yes.
    pub load_plugins: Option<bool>,
    /// Settings of such plugins, by their names.
    pub plugin_config: Map<String, Value>,
    /// Address, instead of the transport's.
    pub host: Option<String>,
    /// Port, instead of the transport's.
    pub port: Option<u16>,
    /// Command whose input and output are the connection.
    pub proxy_command: Option<String>,
    /// Whether the agent is forwarded.
    pub forward_agent: Option<bool>,
    /// Arguments of sudo.
    pub sudo_options: Option<String>,
    /// Licence of Chef InSpec 6 and later.
    pub chef_license_key: Option<String>,
    /// Address of the license server.
    pub chef_license_server: Option<Text>,
}

#[derive(Clone, Debug, Deserialize, JsonSchema, PartialEq)]
#[serde(
    untagged,
    expecting = "expected a path, an address, or a map that has one"
)]
pub enum Tests {
    /// A path or an address.
    Plain(String),
    /// Where it is.
    From(Box<From>),
}

/// Where a profile is.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema, PartialEq)]
#[serde(default)]
pub struct From {
    /// Name of the profile. Without another source, this is its name on the Supermarket.
    name: Option<String>,
    /// A directory or archive of the workstation.
    path: Option<String>,
    /// An address that it is fetched from.
    url: Option<String>,
    /// A git repository.
    git: Option<String>,
    /// Its name on a compliance server.
    compliance: Option<String>,
    /// Its name on the Supermarket.
    supermarket: Option<String>,
    /// Address of a private Supermarket.
    supermarket_url: Option<String>,
    /// Branch of the git repository.
    branch: Option<String>,
    /// Tag of the git repository.
    tag: Option<Text>,
    /// Commit of the git repository.
    r#ref: Option<Text>,
    /// Directory of the profile in the git repository.
    relative_path: Option<String>,
}

impl Config {
    /// Words for `inspec exec`, and requirements for a profile that brings the others.
    /// With `only_named`, they are only those of `inspec_tests`, without the suite's own tests.
    pub fn profiles(&self, cx: &Context, only_named: bool) -> Result<Profiles> {
        let mut profiles = Profiles::default();
        if !only_named
            && let Found::Directory {
                directory, files, ..
            } = own(cx)?
            && !files.is_empty()
        {
            profiles.add_local(&cx.root, &directory);
        }
        for (index, tests) in self.inspec_tests.0.iter().enumerate() {
            match tests {
                Tests::Plain(text) => profiles.add_plain(&cx.root, text, index)?,
                Tests::From(from) => profiles.add(&cx.root, from, index)?,
            }
        }
        Ok(profiles)
    }

    /// Reporters as written, with the platform's and the suite's name in them.
    pub fn reporters(&self, cx: &Context) -> Vec<String> {
        let identity = &cx.identity;
        let filled = |text: &str| {
            text.replace("%{platform}", &identity.platform)
                .replace("%{suite}", &identity.suite)
        };
        let old = self.usable_format().map(|format| match &self.output {
            Some(output) => format!("{format}:{output}"),
            None => format.to_owned(),
        });
        let named = self.reporter.0.iter().chain(old.as_ref());
        named.map(|text| filled(text)).collect()
    }

    /// `format`, unless InSpec would refuse it as a reporter: only one may print. Test Kitchen
    /// ignores the key since InSpec 3.
    fn usable_format(&self) -> Option<&str> {
        let is_output_taken = self.reporter.0.iter().any(|it| !it.contains(':'));
        let format = self.format.as_deref().filter(|it| FORMATS.contains(it));
        format.filter(|_| self.output.is_some() || !is_output_taken)
    }

    /// Settings whose effect differs from that in kitchen-inspec.
    pub(crate) fn warnings(&self) -> Vec<Error> {
        let mut warnings = Vec::new();
        if !self.attributes.is_empty() && !self.inputs.is_empty() {
            let message = "`attributes` and `inputs` are merged; in Test Kitchen the first \
                           replaces the second";
            warnings.push(Error::config("/attributes", message).hint("Use only `inputs`."));
        }
        if !self.attrs.0.is_empty() && !self.input_files.0.is_empty() {
            let message = "`attrs` and `input_files` are both read; in Test Kitchen the first \
                           replaces the second";
            warnings.push(Error::config("/attrs", message).hint("Use only `input_files`."));
        }
        warnings
    }

    /// Values of inputs, old and new.
    pub fn inputs(&self) -> Map<String, Value> {
        let mut inputs = self.attributes.clone();
        inputs.extend(self.inputs.clone());
        inputs
    }
}

/// The key of Test Kitchen's base verifier that selects the tests.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct SuiteName {
    /// Name of the directory with the suite's tests; default: the name of the suite.
    suite_name: Option<Text>,
}

/// Where the suite's own tests are: in `inspec` where another framework's stand beside them.
/// `test/recipes` is looked into before `test/integration`.
pub fn own(cx: &Context) -> Result<Found> {
    let recipes = cx.root.join("test/recipes");
    // busser has chosen the directory already.
    let name = cx.config::<SuiteName>()?.suite_name;
    let name = name.filter(|_| cx.plugins.verifier != "busser");
    let name = name.as_ref().map_or(&cx.tests_name, |name| &name.0);
    let base = if recipes.is_dir() {
        recipes.join(name)
    } else {
        cx.test_dir.join(name)
    };
    let directory = if OTHERS.iter().any(|other| base.join(other).exists()) {
        base.join("inspec")
    } else {
        base
    };
    tests_in(directory, "*.rb", |path| {
        path.ends_with(".rb") || path.ends_with("inspec.yml")
    })
}

/// What is run.
#[derive(Debug, Default, PartialEq)]
pub struct Profiles {
    /// Paths and addresses, each once.
    pub words: Vec<String>,
    /// Those that no word can say, as `depends` of a profile has them.
    pub depends: Vec<Map<String, Value>>,
    /// Canonical paths of the local profiles in `words`.
    local: Vec<PathBuf>,
}

impl Profiles {
    fn add_local(&mut self, root: &Path, path: &Path) {
        let canonical = banquet_system::os::real_path(path).unwrap_or_else(|_| path.to_owned());
        if !self.local.contains(&canonical) {
            self.local.push(canonical);
            self.words.push(local_profile::argument(root, path));
        }
    }

    /// Adds a path, which must exist, or an address.
    fn add_plain(&mut self, root: &Path, text: &str, index: usize) -> Result<()> {
        // `git@HOST:PATH` has no `://`.
        let is_address = text.contains("://") || text.contains('@');
        match local_profile::resolve(root, text, &format!("/inspec_tests/{index}")) {
            Ok(path) => self.add_local(root, &path),
            Err(error) if !error.missing => return Err(error),
            Err(_) if is_address => self.word(text.to_owned()),
            Err(error) => {
                return Err(error.hint(
                    "Relative paths count from the directory of the configuration; what is \
                     elsewhere has an address, or a map such as `{supermarket: NAME}`.",
                ));
            }
        }
        Ok(())
    }

    /// Adds each source once. Test Kitchen ignores the names, so they may repeat.
    fn add_dependency(&mut self, mut entry: Map<String, Value>, index: usize) {
        let source = |entry: &Map<String, Value>| {
            let mut source = entry.clone();
            source.remove("name");
            source
        };
        if self.depends.iter().any(|it| source(it) == source(&entry)) {
            return;
        }
        if self
            .depends
            .iter()
            .any(|it| it.get("name") == entry.get("name"))
        {
            entry.insert("name".into(), format!("tests-{index}").into());
        }
        self.depends.push(entry);
    }

    fn word(&mut self, word: String) {
        if !self.words.contains(&word) {
            self.words.push(word);
        }
    }

    fn add(&mut self, root: &Path, from: &From, index: usize) -> Result<()> {
        let at = || format!("/inspec_tests/{index}");
        // InSpec takes an argument for a git repository only in these two forms.
        let looks_like_git = |url: &String| url.starts_with("git@") || url.ends_with(".git");
        let special = from.git.as_ref().is_some_and(|url| !looks_like_git(url))
            || from.branch.is_some()
            || from.tag.is_some()
            || from.r#ref.is_some()
            || from.relative_path.is_some()
            || from.supermarket_url.is_some();
        if let Some(path) = &from.path {
            let path = local_profile::resolve(root, path, &format!("{}/path", at()))?;
            self.add_local(root, &path);
        } else if special {
            self.add_dependency(from.depends(index), index);
        } else if let Some(address) = from.url.as_ref().or(from.git.as_ref()) {
            self.word(address.clone());
        } else if let Some(name) = &from.compliance {
            self.word(format!("compliance://{name}"));
        } else if let Some(name) = from.supermarket.as_ref().or(from.name.as_ref()) {
            self.word(format!("supermarket://{name}"));
        } else {
            return Err(Error::config(
                at(),
                "it has no path, url, git, supermarket, compliance or name",
            ));
        }
        Ok(())
    }

    /// Whether nothing is to be run.
    pub fn is_empty(&self) -> bool {
        self.words.is_empty() && self.depends.is_empty()
    }
}

impl From {
    fn depends(&self, index: usize) -> Map<String, Value> {
        let text = |text: &Option<Text>| text.as_ref().map(|text| text.0.clone());
        let name = self
            .name
            .clone()
            .unwrap_or_else(|| format!("tests-{index}"));
        let entries: BTreeMap<&str, Option<String>> = BTreeMap::from([
            ("name", Some(name)),
            ("url", self.url.clone()),
            ("git", self.git.clone()),
            ("branch", self.branch.clone()),
            ("tag", text(&self.tag)),
            ("ref", text(&self.r#ref)),
            ("relative_path", self.relative_path.clone()),
            ("supermarket", self.supermarket.clone()),
            ("supermarket_url", self.supermarket_url.clone()),
            ("compliance", self.compliance.clone()),
        ]);
        let given = entries.into_iter();
        given
            .filter_map(|(key, value)| Some((key.to_owned(), Value::String(value?))))
            .collect()
    }
}
