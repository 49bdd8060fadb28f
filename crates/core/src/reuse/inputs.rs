//! Everything on the workstation that decides what a stage does.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use banquet_erb::Environment;
use banquet_sdk::{Context, Reads, Result, Section};
use banquet_sdk_tools::tool::lookup::{look_up, shown};
use banquet_sdk_tools::{settings, tool};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::files::{Digest, Files, LeftOut, matching};
use super::stage::Stage;
use crate::matrix::{Instance, Kind, Step, StepNode, each};
use crate::plan::fingerprint::{describe_keys, describe_node};
use crate::plan::{Item, Task, context, plugin_context};
use crate::snapshots::Store;

/// The inputs of one stage.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Inputs {
    /// The keyed hash of each, by its name for people (`file converge/db.sh`).
    pub hashes: BTreeMap<String, String>,
    /// Whether the stage may store addresses of machines.
    pub reads_addresses: bool,
    /// Why the stage always runs.
    #[serde(skip)]
    pub refusal: Option<String>,
    #[serde(skip)]
    stamps: BTreeMap<String, String>,
    /// Where settings are written (`kitchen.yml:7`).
    #[serde(skip)]
    pub(super) places: BTreeMap<String, String>,
}

impl Inputs {
    /// The names of the inputs that differ.
    pub fn changed<'a>(&'a self, other: &'a Self) -> BTreeSet<&'a String> {
        differences(&self.hashes, &other.hashes)
    }

    /// An input that was written to since `before`. An image may have arrived meanwhile.
    pub(crate) fn touched<'a>(&'a self, before: &'a Self) -> Option<&'a String> {
        let mut all = self
            .changed(before)
            .into_iter()
            .chain(differences(&self.stamps, &before.stamps));
        all.find(|name| before.hashes.contains_key(*name) || !name.starts_with(IMAGE))
    }
}

const IMAGE: &str = "the image of ";
const STEP: &str = "the step";
const START: &str = "`start` of ";

/// Whether the input of this name is the text of steps, and not a file or a setting.
pub(crate) fn is_step_text(name: &str) -> bool {
    name == STEP || name.starts_with(START)
}

pub(super) fn differences<'a>(
    a: &'a BTreeMap<String, String>,
    b: &'a BTreeMap<String, String>,
) -> BTreeSet<&'a String> {
    a.keys()
        .chain(b.keys())
        .filter(|name| a.get(*name) != b.get(*name))
        .collect()
}

/// Reads the inputs of the stages of one task.
pub struct Reader<'a> {
    pub store: Store<'a>,
    pub task: &'a Task,
    pub files: Files,
    environment: &'a Environment,
    /// Files that are no part of a directory: the configuration, the reports, and the project's `.git`.
    own: LeftOut,
    /// The same with caches and the files of tests, for a provisioner that reads the whole project.
    own_and_tests: LeftOut,
    /// Of the stage that is being read.
    found: Inputs,
}

impl<'a> Reader<'a> {
    pub fn new(
        store: Store<'a>,
        task: &'a Task,
        environment: &'a Environment,
        mut paths: BTreeSet<PathBuf>,
        files: Files,
    ) -> Self {
        paths.insert(store.project.root.join(".git"));
        let own = LeftOut {
            paths,
            ..LeftOut::default()
        };
        let mut own_and_tests = own.clone();
        own_and_tests.caches = true;
        let tests = task.tests.values().flat_map(|it| it.files.clone());
        own_and_tests.paths.extend(tests);
        Self {
            store,
            task,
            files,
            environment,
            own,
            own_and_tests,
            found: Inputs::default(),
        }
    }

    /// Whether `path` counts for a provisioner that reads the whole project.
    pub(super) fn is_part_of_project(&self, path: &Path) -> bool {
        let left_out = &self.own_and_tests.paths;
        !left_out.iter().any(|top| path.starts_with(top))
    }

    /// As [`Reader::local`], with the images of the creation. `run` is empty outside of a run.
    pub async fn read(&mut self, stage: &Stage, run: &str) -> Inputs {
        for member in self
            .task
            .subject
            .members()
            .iter()
            .filter(|_| stage.node.is_none())
        {
            let Ok(driver) = self.store.registry.driver(&member.driver.name) else {
                continue;
            };
            match driver
                .image_version(&plugin_context(
                    self.store.project,
                    member,
                    Kind::Driver,
                    run,
                ))
                .await
            {
                Ok(version) if version.is_empty() => {}
                Ok(version) => self.text(format!("{IMAGE}{}", member.suite), &version),
                Err(error) => self.refuse(error),
            }
        }
        self.local(stage)
    }

    /// The inputs of `stage` that no engine needs to be asked for.
    pub fn local(&mut self, stage: &Stage) -> Inputs {
        match &stage.node {
            Some(node) => self.node(node),
            None => self.creation(),
        }
        std::mem::take(&mut self.found)
    }

    fn creation(&mut self) {
        let program = std::env::current_exe()
            .and_then(|it| it.metadata()?.modified())
            .ok();
        self.text(
            "the program kitchen".into(),
            &format!("{} {program:?}", env!("CARGO_PKG_VERSION")),
        );
        let members = self.task.subject.members();
        let first = self.task.items.iter().find_map(|item| match item {
            Item::Gossip(first) => Some(first),
            _ => None,
        });
        let all = Vec::from_iter(
            members
                .iter()
                .chain(first.into_iter().flatten())
                .map(|it| (&it.name, &it.roles, it.system())),
        );
        self.text("the list of members".into(), &format!("{all:?}"));
        for member in members {
            self.plugin(member, Kind::Driver, None);
            self.plugin(member, Kind::Transport, None);
            self.hooks(member, "create");
            // Chef's run lists reach the peers, and its version reaches the driver dokken.
            let cx = plugin_context(self.store.project, member, Kind::Provisioner, "");
            let declared = self
                .store
                .registry
                .provisioner(&member.provisioner.name)
                .ok()
                .and_then(|it| it.inputs(&cx).ok()?);
            if declared.is_some_and(|it| it.contains(&cx.root)) {
                self.text(
                    format!("the provisioner of {}", member.suite),
                    &json!(cx.section.values).to_string(),
                );
            }
        }
    }

    fn node(&mut self, node: &StepNode) {
        self.text(STEP.into(), &describe_node(node).to_string());
        for options in node.all_options() {
            if options.always {
                self.refuse("it has `reuse: false`");
            }
            options
                .reads
                .iter()
                .flatten()
                .for_each(|path| self.declared(path.as_ref()));
        }
        each(node, &mut |step| {
            self.found
                .places
                .entry(STEP.into())
                .or_insert_with(|| place(step.origin.as_ref()));
            self.step(step);
        });
    }

    fn step(&mut self, step: &Step) {
        let root = &self.store.project.root;
        if let Some(reason) = step.form().never_reused {
            self.refuse(reason);
        }
        let is_local_check = step.checks() && step.suite.is_none() && !step.form().watches;
        if is_local_check && step.options.reads.is_none() {
            let word = step.form().word;
            self.refuse(format!(
                "a `{word}` step without `reads` can depend on anything"
            ));
        }
        if let Some(command) = step.behavior().command() {
            let directory = command
                .cwd
                .map_or_else(|| root.clone(), |cwd| root.join(cwd));
            self.mentioned(&json!([command.line, command.environment]), &directory);
        }
        for suite in step.suites() {
            let member = self
                .task
                .cluster
                .as_ref()
                .map_or(self.task.subject.members().first(), |it| it.member(suite));
            let Some(member) = member.map(|it| it.for_step(step)) else {
                continue;
            };
            for kind in step.form().plugins {
                self.plugin(&member, *kind, Some(step));
            }
            self.hooks(&member, step.form().word);
            if step.form().runs_tests {
                self.hooks(&member, "setup");
            }
            if step.is_fault() {
                let start = member.service.start.iter();
                let commands: Value = start.map(|step| describe_keys(step)).collect();
                self.text(format!("{START}{suite}"), &commands.to_string());
            }
        }
    }

    fn plugin(&mut self, member: &Instance, kind: Kind, step: Option<&Step>) {
        let (used, registry) = (member.plugin(kind), self.store.registry);
        let mut cx = context(self.store.project, member, used.section.shared(), "");
        let owner = format!("the {} of {}", kind.key(), member.suite);
        self.text(owner.clone(), &used.name);
        self.own.link_targets = kind == Kind::Driver;
        self.section(&owner, &used.section);
        self.own.link_targets = false;
        let declared = match kind {
            Kind::Driver | Kind::Transport => return,
            Kind::Provisioner => registry.provisioner(&used.name).map(|it| it.inputs(&cx)),
            Kind::Verifier => registry.verifier(&used.name).map(|it| {
                cx.tests_names = self.task.sought(member, step).names;
                look_up(&*it, &mut cx).and_then(|_| it.inputs(&cx))
            }),
        };
        if let Err(error) = self.user_code(&cx, kind, &used.name, declared.unwrap_or(Ok(None))) {
            self.refuse(error);
        }
    }

    fn user_code(
        &mut self,
        cx: &Context,
        kind: Kind,
        name: &str,
        declared: Result<Option<Vec<PathBuf>>>,
    ) -> Result<()> {
        for path in cx.section.written().parse::<Reads>()?.reads.0 {
            self.declared(&path);
        }
        for (name, value) in tool::variables(cx, [])
            .iter()
            .filter(|it| !it.0.starts_with("KITCHEN_"))
        {
            self.text(format!("variable {name}"), value);
        }
        let paths = declared?.unwrap_or_else(|| {
            self.refuse(format!(
                "{} {name} does not say which files it reads",
                kind.key()
            ));
            vec![cx.root.clone()]
        });
        let named = self
            .store
            .registry
            .info(kind, name)
            .map(|info| settings::paths_of(&info, cx));
        for path in paths.into_iter().chain(named.unwrap_or_default()) {
            let is_project = kind == Kind::Provisioner && path == cx.root;
            // Such tools gather facts of machines.
            self.found.reads_addresses |= is_project;
            self.path(&path, is_project);
        }
        Ok(())
    }

    fn hooks(&mut self, member: &Instance, action: &str) {
        let mut hooks = member.lifecycle.written();
        hooks.values.retain(|key, _| key.ends_with(action));
        let mut all = hooks.values.values().flat_map(|it| {
            it.as_array()
                .map_or(std::slice::from_ref(it), Vec::as_slice)
        });
        if all.any(|hook| hook.get("remote").is_none()) {
            self.refuse(format!("a local hook of {} can do anything", member.suite));
        }
        self.section(&format!("the lifecycle of {}", member.suite), &hooks);
    }

    fn section(&mut self, owner: &str, section: &Section) {
        for (key, value) in &section.values {
            let name = format!("`{key}` of {owner}");
            self.found
                .places
                .insert(name.clone(), place(section.origin(&format!("/{key}"))));
            self.text(name, &value.to_string());
            if key != "downloads" && key != "junit" {
                self.mentioned(value, &self.store.project.root);
            }
        }
    }

    /// The files and variables of the workstation that words in `value` name.
    fn mentioned(&mut self, value: &Value, directory: &Path) {
        let text = match value {
            Value::String(text) => text,
            Value::Array(list) => return list.iter().for_each(|it| self.mentioned(it, directory)),
            Value::Object(map) => return map.values().for_each(|it| self.mentioned(it, directory)),
            _ => return,
        };
        for name in text
            .split(|c: char| !c.is_alphanumeric() && c != '_')
            .filter(|it| *it != "_")
        {
            if let Some(value) = self.environment.variable(name) {
                self.text(format!("variable {name}"), value);
            }
        }
        let words = text.split(|c: char| c.is_whitespace() || "\"'`;&|<>()=:,".contains(c));
        for word in words.chain(text.split(['"', '\''])) {
            let word = word
                .trim_start_matches("$PWD/")
                .trim_start_matches("${PWD}/");
            for file in matching(directory, word) {
                self.path(&file, false);
            }
            // Another pattern stands for its directory.
            let word = word
                .split_once(['*', '?'])
                .map_or(word, |(head, _)| head.trim_end_matches(|c| c != '/'));
            let path = directory.join(word);
            // `test -f x` does not read the directory `test`.
            let is_path = word == text || word.contains('/');
            let is_named = word.contains(char::is_alphanumeric) || text == "." || text == "./";
            let is_ours = path.starts_with(&self.store.project.root)
                && !path.starts_with(self.store.project.kitchen());
            if is_ours && word.contains('/') {
                self.files.expect(&path);
            }
            if is_named && is_ours && (path.is_file() || (is_path && path.is_dir())) {
                self.path(&path, false);
            }
        }
    }

    /// A misspelt path would never change.
    fn declared(&mut self, path: &Path) {
        if !self.store.project.root.join(path).exists() {
            self.refuse(format!(
                "`reads` names {}, which does not exist",
                path.display()
            ));
        }
        self.path(path, false);
    }

    fn path(&mut self, path: &Path, without_tests: bool) {
        let root = &self.store.project.root;
        let path: PathBuf = root.join(path).components().collect();
        let (name, left_out) = if without_tests {
            ("the project".into(), &self.own_and_tests)
        } else {
            (format!("file {}", shown(&path, root)), &self.own)
        };
        if self.found.hashes.contains_key(&name) || self.files.ignores(&path) {
            return;
        }
        match self.files.of_path(&path, left_out) {
            Ok(digest) => self.add(name, digest),
            Err(error) => self.refuse(format!("{name} cannot be read: {error}")),
        }
    }

    fn text(&mut self, name: String, text: &str) {
        self.add(name, self.files.of_text(text));
    }

    /// Steps of a block may give one name several values.
    fn add(&mut self, name: String, digest: Digest) {
        self.found.reads_addresses |= digest.reads_addresses;
        self.found.stamps.insert(name.clone(), digest.stamp);
        let hashes = self.found.hashes.entry(name).or_default();
        if !hashes.contains(&digest.content) {
            *hashes += &digest.content;
        }
    }

    fn refuse(&mut self, why: impl std::fmt::Display) {
        self.found.refusal.get_or_insert_with(|| why.to_string());
    }
}

fn place(origin: Option<&banquet_sdk::Origin>) -> String {
    origin
        .map(|it| {
            format!(
                " ({}:{})",
                it.file.file_name().unwrap_or_default().display(),
                it.line
            )
        })
        .unwrap_or_default()
}
