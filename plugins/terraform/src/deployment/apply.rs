//! `apply` and `plan`: for a converge, and to add or remove members.

use banquet_sdk::{Changes, Error, ErrorKind, Result};
use banquet_sdk_tools::cloud::key::{KeyPair, KeyType};
use serde_json::{Map, Value, json};

use super::Deployment;
use super::calls::show_nothing;
use super::record::{Inputs, Running, to_changes};
use crate::members;
use crate::settings::Settings;
use crate::tool::journal::show_progress;
use crate::tool::supervisor::Call;
use crate::variables::Variables;

/// The exit code of `plan -detailed-exitcode` for a plan that is not empty.
const HAS_CHANGES: i32 = 2;
const REFRESH: &str = "-refresh=true";

impl Deployment<'_> {
    /// Applies the module to the present members, with these variables.
    pub async fn converge(&mut self, variables: Variables) -> Result<Changes> {
        self.update_modules().await?;
        self.apply(self.present_inputs(variables), REFRESH).await
    }

    /// Reads the resources again, and changes only the state and the outputs.
    pub async fn refresh(&mut self) -> Result<Changes> {
        self.apply(self.record.applied.clone(), "-refresh-only")
            .await
    }

    /// The changes that [`Self::converge`] would make.
    pub async fn plan(&mut self, variables: Variables) -> Result<Changes> {
        let inputs = self.present_inputs(variables);
        let call = self
            .module_call(&["plan", "-detailed-exitcode"], &inputs)
            .await?;
        let ended = self.run_installed(&call, None, show_progress).await?;
        if ended.exit_code != HAS_CHANGES {
            return self
                .require_success(ended, ErrorKind::Action)
                .map(|_| Changes::Unchanged);
        }
        let mut changes = ended.journal.changes;
        if changes.is_empty() {
            changes.push("the resources in the plan above".into());
        }
        Ok(Changes::Changed(changes))
    }

    fn present_inputs(&self, variables: Variables) -> Inputs {
        let suites = if self.place.is_shared {
            self.record.applied.suites.clone()
        } else {
            vec![self.cx.identity.suite.clone()]
        };
        Inputs { variables, suites }
    }

    /// Creates the machines of `suites`. Existing members keep the variables of their last apply.
    pub async fn add_members(&mut self, suites: &[String], current: Variables) -> Result<()> {
        let mut inputs = self.record.applied.clone();
        let is_complete = self.record.outputs.is_some() && members::are_listed(&self.record);
        let missing = suites
            .iter()
            .filter(|it| !self.record.applied.suites.contains(it));
        inputs.suites.extend(missing.cloned());
        if is_complete && inputs == self.record.applied {
            return Ok(());
        }
        if is_complete {
            inputs.variables.renew_credentials(&current);
            if inputs.variables.driver != current.driver {
                let warning = "warning: the driver's variables differ from those of the last apply, which stay in force";
                self.cx.note(warning).await;
            }
            return self.change_members(inputs).await;
        }
        // The user may have corrected a variable since the failure.
        inputs.variables.driver = current.driver;
        if !self.record.is_applied {
            inputs.variables.provisioner = current.provisioner;
        }
        self.apply(inputs, REFRESH).await.map(drop)
    }

    /// Applies the module with another list of suites, and warns if that changes other members.
    pub(super) async fn change_members(&mut self, inputs: Inputs) -> Result<()> {
        let before = self.record.clone();
        // A refresh would find members that a fault has switched off, and the apply would repair them.
        let is_complete = before.outputs.is_some();
        self.apply(
            inputs,
            if is_complete {
                "-refresh=false"
            } else {
                REFRESH
            },
        )
        .await?;
        let changed = members::list_changed(&before, &self.record);
        if !changed.is_empty() {
            let warning = format!(
                "warning: this has also changed the machine of {}. In the module, use `for_each` and not `count`",
                changed.join(", ")
            );
            self.cx.note(warning).await;
        }
        Ok(())
    }

    async fn apply(&mut self, inputs: Inputs, refresh_option: &str) -> Result<Changes> {
        let call = self
            .module_call(&["apply", "-auto-approve", refresh_option], &inputs)
            .await?;
        let ended = self
            .run_installed(&call, Some(Running::Apply(inputs)), show_progress)
            .await?;
        let journal = self.require_success(ended, ErrorKind::Action)?;
        self.record.outputs = Some(match journal.outputs {
            Some(outputs) => outputs,
            None => self.read_outputs().await?,
        });
        self.save()?;
        Ok(if journal.is_json {
            to_changes(journal.changes)
        } else {
            Changes::Unknown
        })
    }

    async fn read_outputs(&mut self) -> Result<Map<String, Value>> {
        let call = self.new_call(&["output", "-json", "-no-color"])?;
        let ended = self.run_installed(&call, None, show_nothing).await?;
        // Version 0.11 fails if there are none.
        if ended.has_failed_with("no outputs") {
            return Ok(Map::new());
        }
        self.require_success(ended, ErrorKind::Machine)?;
        let text = Vec::from_iter(self.transcript.lines()).join("\n");
        let outputs = serde_json::from_str(&text);
        outputs
            .map_err(|error| Error::machine(format!("read the JSON of {}: {error}", call.title())))
    }

    /// A call of `apply`, `plan` or `destroy`, with all variables.
    pub(super) async fn module_call(&self, words: &[&str], inputs: &Inputs) -> Result<Call> {
        let (mut call, options) = (self.new_call(words)?, &self.record.module.options);
        let version = self.record.installation.as_ref().and_then(|it| it.version);
        call.words
            .extend(version.filter(|it| it.has_json()).map(|_| "-json".into()));
        call.words.extend([
            "-input=false".into(),
            "-no-color".into(),
            format!("-lock={}", options.lock),
            format!("-lock-timeout={}s", options.lock_timeout.as_secs()),
            format!("-parallelism={}", options.parallelism),
        ]);
        let arguments = inputs
            .variables
            .to_arguments(self.cx, &self.place.directory)?;
        call.words.extend(arguments.words);
        let variables = self.kitchen_variables(inputs).await?.into_iter();
        let variables = variables.chain(arguments.environment);
        call.environment
            .extend(variables.map(|(name, value)| (name, Some(value))));
        Ok(call)
    }

    /// These come from the environment, so the module declares only those that it needs.
    async fn kitchen_variables(&self, inputs: &Inputs) -> Result<Vec<(String, String)>> {
        let settings = self.cx.config::<Settings>();
        let key_type = settings.map_or(KeyType::default(), |it| it.key_type);
        let key = KeyPair::in_file(self.place.id(), self.place.private_key(), key_type).await?;
        let owner = &self.record.owner;
        // The tool reads the list in its own language, in which these would begin a template.
        let suites = json!(inputs.suites)
            .to_string()
            .replace("${", "$${")
            .replace("%{", "%%{");
        let variables = [
            ("id", self.place.id()),
            ("cluster", owner.group().into()),
            ("platform", owner.platform.clone()),
            ("suites", suites),
            ("public_key", key.public),
            ("private_key_file", key.file.display().to_string()),
        ];
        Ok(variables
            .map(|(name, value)| (format!("TF_VAR_kitchen_{name}"), value))
            .into())
    }
}
