//! Calls the tool in a deployment, and writes the result of each call to the record.

use std::path::{Path, PathBuf};

use banquet_sdk::{Error, ErrorKind, Result};
use banquet_system::os;

use super::Deployment;
use super::place::Place;
use super::record::{Record, Running};
use crate::tool::cache::Cache;
use crate::tool::client;
use crate::tool::diagnostic::{Diagnostic, Failed};
use crate::tool::ending::Ending;
use crate::tool::journal::Journal;
use crate::tool::supervisor::{Call, Show};

pub(crate) const DATA_VARIABLE: &str = "TF_DATA_DIR";
pub(crate) const WORKSPACE_VARIABLE: &str = "TF_WORKSPACE";

/// A call that has ended.
pub(super) struct Ended {
    pub exit_code: i32,
    pub journal: Journal,
    /// None if it has succeeded.
    pub failed: Option<Failed>,
}

impl Ended {
    /// Whether it has failed, and its error output contains `text`.
    pub fn has_failed_with(&self, text: &str) -> bool {
        self.failed
            .as_ref()
            .is_some_and(|it| it.stderr.contains(text))
    }
}

pub(super) fn show_nothing(_: &str) -> Option<String> {
    None
}

impl Record {
    /// The variables with which the tool works on this deployment.
    pub fn environment(&self, place: &Place) -> Vec<(String, String)> {
        let data = (DATA_VARIABLE, place.data_directory().display().to_string());
        let workspace = self
            .workspace
            .clone()
            .map(|name| (WORKSPACE_VARIABLE, name));
        let all = [data].into_iter().chain(workspace);
        all.map(|(name, value)| (name.into(), value)).collect()
    }

    pub fn program(&self, root: &Path) -> Result<PathBuf> {
        let last = self.installation.as_ref().map(|it| it.program.as_str());
        client::find(self.module.options.client.as_deref(), last, root)
    }
}

impl Deployment<'_> {
    /// A call with these words, in the deployment's workspace.
    pub(super) fn new_call(&self, words: &[&str]) -> Result<Call> {
        let (module, root) = (&self.record.module, &self.cx.root);
        let directory = module.path(root);
        if !directory.is_dir() {
            let error = Error::unsupported(format!(
                "the module's directory {} is missing",
                module.name()
            ));
            let hint = match self.record.workspace {
                Some(_) => "Restore it: the tool needs the module to destroy its resources.",
                None => "`root_module_directory` counts from the directory of the configuration.",
            };
            return Err(error.hint(hint));
        }
        let mut environment = vec![
            (WORKSPACE_VARIABLE.into(), None),
            ("TF_IN_AUTOMATION".into(), Some("true".into())),
        ];
        let own = self.record.environment(self.place).into_iter();
        environment.extend(own.map(|(name, value)| (name, Some(value))));
        Ok(Call {
            program: self.record.program(root)?,
            directory,
            words: words.iter().map(ToString::to_string).collect(),
            environment,
            timeout: module.options.command_timeout,
            interrupt_timeout: module.options.interrupt_timeout,
        })
    }

    /// Runs `call`. `running` is stored first, so that the next command can record the result.
    pub(super) async fn run(
        &mut self,
        call: &Call,
        running: Option<Running>,
        show: Show,
    ) -> Result<Ended> {
        self.transcript.clear()?;
        if running.is_some() {
            self.record.running = running;
            self.save()?;
        }
        let exit_code = call.run(self.cx, &self.transcript, show).await?;
        let (mut journal, ending) = self.record_result(false)?;
        let failed = (ending != Ending::Succeeded).then(|| {
            let stderr = self.transcript.stderr();
            let mut errors = std::mem::take(&mut journal.errors);
            errors.extend(Diagnostic::parse_errors(&stderr));
            Failed {
                title: call.title(),
                exit_code,
                was_cut_short: ending == Ending::CutShort,
                errors,
                stderr,
                has_begun: journal.has_begun,
                module: self.record.module.directory.clone(),
            }
        });
        Ok(Ended {
            exit_code,
            journal,
            failed,
        })
    }

    /// Runs a call that needs providers or modules, and installs them if it finds some missing. Even
    /// `output` and `workspace` compare the providers with their checksums.
    pub(super) async fn run_installed(
        &mut self,
        call: &Call,
        running: Option<Running>,
        show: Show,
    ) -> Result<Ended> {
        let cache = Cache::open(self.cx)?;
        let in_use = cache.lock_for_use(self.cx, call.timeout).await?;
        let ended = self.run(call, running.clone(), show).await?;
        drop(in_use);
        if !ended.failed.as_ref().is_some_and(Failed::needs_init) {
            return Ok(ended);
        }
        self.install(false).await?;
        let _in_use = cache.lock_for_use(self.cx, call.timeout).await?;
        self.run(call, running, show).await
    }

    /// The journal of a call that has succeeded, or else an error, by default of this `kind`.
    pub(super) fn require_success(&self, ended: Ended, kind: ErrorKind) -> Result<Journal> {
        let Some(failed) = ended.failed else {
            return Ok(ended.journal);
        };
        let hint = failed.is_locked().then(|| {
            let command = self.command_by_hand("force-unlock ID");
            format!("`lock_timeout` lets it wait. If nothing uses the state, run `{command}`.")
        });
        Err(failed
            .into_error(kind)
            .with_hints(hint.into_iter().collect()))
    }

    /// A line for the user's shell that calls the tool on this deployment.
    pub(super) fn command_by_hand(&self, words: &str) -> String {
        let (record, root) = (&self.record, &self.cx.root);
        let program = record
            .program(root)
            .map_or_else(|_| "tofu".into(), |path| client::name_for_shell(&path));
        let variables = record.environment(self.place).into_iter();
        let variables = variables.map(|(name, value)| format!("{name}={}", os::quote(&value)));
        let directory = format!("-chdir={}", record.module.path(root).display());
        let variables = Vec::from_iter(variables).join(" ");
        format!("{variables} {program} {} {words}", os::quote(&directory))
    }

    /// Reads the transcript of the last call, and updates the record if that call was `running`.
    pub(super) fn record_result(&mut self, was_interrupted: bool) -> Result<(Journal, Ending)> {
        let journal = Journal::read(self.transcript.lines());
        let is_change = self.record.running.is_some();
        let ending = Ending::judge(
            self.transcript.exit_code(),
            &journal,
            &self.transcript.stderr(),
            is_change,
        );
        let Some(running) = self.record.running.take() else {
            return Ok((journal, ending));
        };
        let record = &mut self.record;
        let was_killed = ending == Ending::CutShort;
        let has_succeeded = ending == Ending::Succeeded;
        journal.confirm(&mut record.untracked);
        if !has_succeeded {
            record
                .untracked
                .extend(journal.unsaved(was_interrupted || was_killed));
        }
        if matches!(running, Running::Destroy) && (has_succeeded || journal.has_begun) {
            let is_state_lost = record.has_resources && !journal.found_resources();
            record.may_have_missed_resources |=
                is_state_lost || !journal.list_vanished().is_empty();
        }
        if has_succeeded || journal.has_begun {
            record.has_resources = has_succeeded && journal.leaves_resources();
        }
        match running {
            Running::NewWorkspace(name) => record.workspace = has_succeeded.then_some(name),
            // An apply that has refused its variables must not replace those that `destroy` needs.
            Running::Apply(_) | Running::Destroy if !has_succeeded && !journal.has_begun => {}
            Running::Apply(mut inputs) => {
                for suite in record.applied.suites.iter().filter(|_| !has_succeeded) {
                    if !inputs.suites.contains(suite) {
                        inputs.suites.push(suite.clone());
                    }
                }
                (record.is_applied, record.applied, record.outputs) = (true, *inputs, None);
            }
            Running::Destroy => (record.is_applied, record.outputs) = (!has_succeeded, None),
        }
        self.save()?;
        Ok((journal, ending))
    }
}
