//! Chooses the variables of a call: today's for a converge, and those of the last apply for all else.

use banquet_sdk::Result;
use banquet_sdk_tools::provider::cloud::key::{KeyPair, KeyType};
use serde_json::{Map, Value, json};

use super::Deployment;
use super::record::Inputs;
use crate::settings::Settings;
use crate::tool::client::Version;
use crate::tool::supervisor::Call;
use crate::variables::Variables;

impl Deployment<'_> {
    /// Adds today's files and environment, and names each value of kitchen.yml that loses.
    pub(super) async fn complete_variables(&self, configured: Variables) -> Variables {
        let variables = self.read_current_variables(Some(configured));
        for line in variables.describe_unused_values() {
            self.cx.note(line).await;
        }
        variables
    }

    /// Without a configuration, as in `gc`, the settings are those of the last apply.
    pub(super) fn read_current_variables(&self, configured: Option<Variables>) -> Variables {
        let variables = configured.unwrap_or_else(|| self.record.applied.variables.clone());
        variables.with_snapshot(&self.cx.root, &self.record.module.path(&self.cx.root))
    }

    /// The variables of the last apply, with today's credentials.
    pub(super) async fn restore_variables(&self, configured: Option<Variables>) -> Variables {
        let module = &self.record.module;
        let mut variables = self.record.applied.variables.clone();
        if variables.snapshot.is_none() {
            let today = variables.take_snapshot(&self.cx.root, &module.path(&self.cx.root));
            for file in today.implicit_files().chain(&today.named_files) {
                let warning = format!(
                    "warning: using today's {}, because an older kitchen made the last apply and kept no copy",
                    file.name
                );
                self.cx.note(warning).await;
            }
            variables.migrate(self.cx, today);
        }
        let current = self.read_current_variables(configured);
        variables.renew(&current, &module.options.renewed_variables);
        let changed = variables.list_differences(&current);
        if !changed.is_empty() {
            let note = format!(
                "the values of the last apply stay in force, apart from credentials, for these changed variables: {}",
                changed.join(", ")
            );
            self.cx.note(note).await;
        }
        variables
    }

    /// A call of `apply`, `plan` or `destroy`, with all variables.
    pub(super) async fn module_call(&self, words: &[&str], inputs: &Inputs) -> Result<Call> {
        let mut call = self.new_call(words)?;
        let options = &self.record.module.options;
        let version = self
            .record
            .installation
            .as_ref()
            .and_then(|installation| installation.version);
        if version.is_some_and(Version::has_json) {
            call.words.push("-json".into());
        }
        call.words.extend([
            "-input=false".into(),
            "-no-color".into(),
            format!("-lock={}", options.lock),
            format!("-lock-timeout={}s", options.lock_timeout.as_secs()),
            format!("-parallelism={}", options.parallelism),
        ]);
        let mut today = inputs
            .variables
            .take_snapshot(&self.cx.root, &call.directory);
        if !version.is_none_or(Version::has_type_constraints) {
            today.declarations = Default::default();
        }
        let offered = self.list_kitchen_variables(inputs).await?;
        let arguments =
            inputs
                .variables
                .to_arguments(self.cx, &today, &offered, &self.place.directory)?;
        call.words.extend(arguments.words);
        call.environment.extend(arguments.environment);
        Ok(call)
    }

    async fn list_kitchen_variables(&self, inputs: &Inputs) -> Result<Map<String, Value>> {
        let settings = self.cx.config::<Settings>();
        let key_type = settings.map_or(KeyType::default(), |settings| settings.key_type);
        let key = KeyPair::in_file(self.place.id(), self.place.private_key(), key_type).await?;
        let owner = &self.record.owner;
        let variables = [
            ("kitchen_id", json!(self.place.id())),
            ("kitchen_cluster", json!(owner.group())),
            ("kitchen_platform", json!(owner.platform)),
            ("kitchen_suites", json!(inputs.suites)),
            ("kitchen_public_key", json!(key.public)),
            (
                "kitchen_private_key_file",
                json!(key.file.to_string_lossy()),
            ),
        ];
        Ok(variables
            .into_iter()
            .map(|(name, value)| (name.into(), value))
            .collect())
    }
}
