//! Verifier `busser`, Test Kitchen's default: a suite's tests lie in directories that are named for
//! their tools, and each tool runs its own. The Ruby gems of that name are not needed: the tools
//! are this program's verifiers, which the registry hands over.

mod bash;
mod provisioning;
mod suites;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banquet_sdk::lenient::Text;
use banquet_sdk::{
    CaseStatus, Connection, Context, Error, Finding, PluginInfo, Result, Shell, State, TestCase,
    Tests, Verifier, async_trait,
};
use banquet_sdk_tools::shell::login;
use banquet_sdk_tools::skeleton::verifier_info;
use banquet_sdk_tools::tool::lookup::is_visible;
use banquet_sdk_tools::tool::on_machine::base;
use banquet_sdk_tools::tool::{busser, file_name, list_directory};
use banquet_sdk_tools::{cases, settings};
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::{Map, Value};

use bash::Bash;

/// Keys of Test Kitchen's that say where the gems are. None has an effect here.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(default)]
pub(crate) struct Config {
    /// Without effect: where the gem's program is.
    pub busser_bin: Option<Value>,
    /// Without effect: where Chef's Ruby is.
    pub chef_omnibus_root: Option<Value>,
    /// Without effect: where its Ruby is.
    pub ruby_bindir: Option<Value>,
    /// Without effect: which gem it is.
    pub version: Option<Value>,
}

/// The keys of the tools that their messages recommend. Busser passes them on.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default)]
struct ToolKeys {
    /// Command that installs BATS or Testinfra, run as root on the instance before the first tests.
    install_command: Option<String>,
    /// The same for Serverspec, RSpec and Goss.
    custom_install_command: Option<String>,
    /// Variables of the tests.
    env_vars: BTreeMap<String, Text>,
    /// Address from which Goss is downloaded.
    goss_link: Option<String>,
    /// The program of InSpec on the workstation.
    inspec: Option<String>,
    /// The program of Testinfra on the instance.
    pytest: Option<String>,
}

/// With one of these keys, `setup` installs a tool.
const INSTALL_KEYS: [&str; 4] = [
    "install_command",
    "custom_install_command",
    "additional_install_command",
    "gemfile",
];

/// The tools that `setup` installs by default.
const SELF_INSTALLING: [&str; 2] = ["goss", "pester"];

/// Runs each directory of tests by the verifier for it.
#[derive(Clone)]
pub struct Busser {
    tools: BTreeMap<&'static str, Tool>,
}

/// A verifier, and settings of its own that make it look at its directory and run there.
#[derive(Clone)]
struct Tool {
    verifier: Arc<dyn Verifier>,
    settings: Map<String, Value>,
}

impl Busser {
    /// One that runs scripts in directories `bash` and knows no other tool.
    pub fn new() -> Self {
        let busser = Self {
            tools: BTreeMap::new(),
        };
        busser.with("bash", Arc::new(Bash), Value::Null)
    }

    /// Runs directories called `directory` by `verifier`, with these settings besides the common
    /// ones.
    #[must_use]
    pub fn with(
        mut self,
        directory: &'static str,
        verifier: Arc<dyn Verifier>,
        settings: Value,
    ) -> Self {
        let settings = match settings {
            Value::Object(settings) => settings,
            _ => Map::new(),
        };
        self.tools.insert(directory, Tool { verifier, settings });
        self
    }

    fn list_tests(&self, cx: &Context) -> Result<Vec<PathBuf>> {
        let mut files = Vec::new();
        for (_, tool) in self.tools(cx)? {
            let found = tool.verifier.tests(&inner(cx, tool))?;
            files.extend_from_slice(found.files());
        }
        Ok(files)
    }

    /// The tools of the directories of tests, in the order of their names.
    fn tools(&self, cx: &Context) -> Result<Vec<(&'static str, &Tool)>> {
        let tests = cx.tests();
        let mut found = Vec::new();
        for name in directories(cx) {
            let Some((name, tool)) = self.tools.get_key_value(name.as_str()) else {
                if provisioning::owns(cx, &name) {
                    continue;
                }
                let known: Vec<&str> = self.tools.keys().copied().collect();
                return Err(Error::new(
                    banquet_sdk::ErrorKind::Config,
                    format!("nothing here runs the tests in {}", tests.join(name).display()),
                )
                .hint(format!("Directories of these names are run: {}.", known.join(", ")))
                .hint("Other tools are run by the verifier shell, with `junit` or `tap` for their cases."));
            };
            found.push((*name, tool));
        }
        Ok(found)
    }
}

impl Default for Busser {
    fn default() -> Self {
        Self::new()
    }
}

/// The directories of the tests with something in them or in their helpers, sorted (verifier/busser.rb,
/// `local_suite_files`). Names that begin with a dot count for nothing.
fn directories(cx: &Context) -> Vec<String> {
    let visible = |directory: &Path| {
        let paths = list_directory(directory).unwrap_or_default().into_iter();
        paths.filter(|path| path.file_name().is_some_and(is_visible))
    };
    let has_helpers = |name: &str| {
        suites::TOOLS.contains(&name)
            && visible(&cx.test_dir.join(busser::HELPERS).join(name))
                .next()
                .is_some()
    };
    let filled = visible(&cx.tests()).filter(|path| {
        visible(path).next().is_some() || (path.is_dir() && has_helpers(&file_name(path)))
    });
    filled.map(|path| file_name(&path)).collect()
}

/// The context of `tool`: the settings are the common ones that it knows, and its own.
fn inner(cx: &Context, tool: &Tool) -> Context {
    let known = tool.verifier.info().keys();
    let mut section = (*cx.section).clone();
    section.values.retain(|key, _| known.contains(key));
    section.values.extend(tool.settings.clone());
    let mut inner = cx.clone();
    inner.section = Arc::new(section);
    if sends_files(cx)
        && let Ok(base) = base(cx)
    {
        inner
            .environment
            .insert(busser::ROOT_VARIABLE, base.root_path.as_str());
    }
    inner
}

fn sends_files(cx: &Context) -> bool {
    cx.shell() == Shell::Posix
        && directories(cx)
            .iter()
            .any(|name| suites::TOOLS.contains(&name.as_str()))
}

fn installs(cx: &Context) -> bool {
    let is_set = |key: &&str| cx.section.values.get(*key).is_some_and(|it| !it.is_null());
    INSTALL_KEYS.iter().any(is_set)
}

#[async_trait]
impl Verifier for Busser {
    fn info(&self) -> PluginInfo {
        let summary = "the tests of a suite, by the names of their directories";
        verifier_info::<Config>("busser", summary).with::<ToolKeys>()
    }

    fn tests(&self, cx: &Context) -> Result<Tests> {
        let known: Vec<&str> = self.tools.keys().copied().collect();
        let mut files = self.list_tests(cx)?;
        // The kitchen skips a verify without files, and nothing would name those that Busser leaves out.
        if files.is_empty() && !login::has_multisuites(cx) {
            files = suites::list_idle_tests(cx, &[])?;
        }
        Ok(Tests::Directory {
            directory: cx.tests(),
            pattern: format!("directories of tests ({})", known.join(", ")),
            files,
        })
    }

    fn check(&self, cx: &Context) -> Result<()> {
        base(cx)?;
        let mut tools = self.tools(cx)?.into_iter();
        tools.try_for_each(|(_, tool)| {
            let inner = inner(cx, tool);
            settings::check(&tool.verifier.info(), &inner)?;
            tool.verifier.check(&inner)
        })
    }

    fn warnings(&self, cx: &Context) -> Vec<Error> {
        let tools = self.tools(cx).unwrap_or_default().into_iter();
        tools
            .flat_map(|(_, tool)| tool.verifier.warnings(&inner(cx, tool)))
            .collect()
    }

    fn check_workstation(&self, cx: &Context) -> Result<()> {
        // `check` reports a directory that nothing runs.
        let mut tools = self.tools(cx).unwrap_or_default().into_iter();
        tools.try_for_each(|(_, tool)| tool.verifier.check_workstation(&inner(cx, tool)))
    }

    /// Tests of several suites can share helpers.
    fn inputs(&self, cx: &Context) -> Result<Option<Vec<PathBuf>>> {
        Ok(Some(vec![cx.test_dir.clone()]))
    }

    async fn setup(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<()> {
        for (_, tool) in self.tools(cx)? {
            tool.verifier
                .setup(&inner(cx, tool), connection, state)
                .await?;
        }
        Ok(())
    }

    async fn verify(
        &self,
        cx: &Context,
        connection: &dyn Connection,
        state: &mut State,
    ) -> Result<Vec<TestCase>> {
        base(cx)?;
        let tools = self.tools(cx)?;
        if tools.is_empty() {
            cx.note(format!(
                "no directories of tests in {}",
                cx.tests().display()
            ))
            .await;
        }
        let idle = suites::list_idle_tests(cx, &self.list_tests(cx)?)?;
        busser::name_left_out(
            cx,
            "warning: not run, because Busser does not look for them there",
            &idle,
        )
        .await;
        if sends_files(cx) {
            suites::send(cx, connection).await?;
        }
        let mut all = Vec::new();
        for (name, tool) in tools {
            cx.note(format!("running the tests in {name}")).await;
            let inner = inner(cx, tool);
            if let Some(failed) = suites::prepare(&inner, connection, name).await? {
                all.push(failed);
                continue;
            }
            let results = tool.verifier.verify(&inner, connection, state).await?;
            if results.is_empty() {
                // The tests of the other directories must not hide that this one has none.
                let mut none = TestCase::new(format!("{name}: no test"), CaseStatus::Skipped);
                let place = cx.tests().join(name);
                none.message = Some(format!("{name} found no test in {}", place.display()));
                all.push(none);
            }
            all.extend(results);
        }
        Ok(cases::distinct(all))
    }

    async fn doctor(&self, cx: &Context) -> Result<Vec<Finding>> {
        let mut findings = Vec::new();
        for (_, tool) in self.tools(cx)? {
            findings.extend(tool.verifier.doctor(&inner(cx, tool)).await?);
        }
        Ok(findings)
    }

    async fn missing_tools(
        &self,
        cx: &Context,
        connection: &dyn Connection,
    ) -> Result<Vec<Finding>> {
        let mut findings = Vec::new();
        for (name, tool) in self.tools(cx)? {
            let inner = inner(cx, tool);
            if !SELF_INSTALLING.contains(&name) && !installs(&inner) {
                findings.extend(tool.verifier.examine(&inner, connection).await?);
            }
        }
        Ok(findings)
    }

    async fn examine(&self, cx: &Context, connection: &dyn Connection) -> Result<Vec<Finding>> {
        let mut findings = Vec::new();
        for (_, tool) in self.tools(cx)? {
            findings.extend(tool.verifier.examine(&inner(cx, tool), connection).await?);
        }
        Ok(findings)
    }
}
