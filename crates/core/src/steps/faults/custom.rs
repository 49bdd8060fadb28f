//! A fault of the user, from `faults` at the top of the file.

use std::sync::Arc;

use serde_json::{Value, json};

use crate::event::FailureKind;
use crate::matrix::OwnFault;
use crate::step::*;

#[derive(Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct Custom {
    pub commands: Arc<OwnFault>,
}

impl Declare for Custom {
    const FORM: Form = Form {
        usage: "",
        declared_keys: keys! { FOR; },
        ..Form::fault("fault")
    };

    fn read(_: &mut Fields<'_, '_>, draft: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let commands = draft.own_faults.and_then(|it| it.get(draft.word)).cloned();
        let missing = || {
            incomplete(
                format!("unknown fault `{}`", draft.word),
                "add it to `faults`",
            )
        };
        Ok(Self {
            commands: commands.ok_or_else(missing)?,
        })
    }
}

impl DescribeFault for Custom {
    fn impact(&self) -> Impact {
        Impact::At(self.site())
    }

    fn require(&self, _: &Abilities<'_>) -> Result<(), Error> {
        Ok(())
    }
}

#[async_trait]
impl Fault for Custom {
    fn word(&self) -> &str {
        &self.commands.name
    }

    // The other commands may have secrets, and no later command needs them.
    fn stored_keys(&self) -> Value {
        let own = &self.commands;
        json!({"name": own.name, "undo": own.undo, "local": own.local, "timeout": own.timeout})
    }

    fn undo_command(&self) -> Option<&str> {
        Some(&self.commands.undo)
    }

    fn bind(&self, machine: &Machine<'_>) -> Result<Option<Box<dyn Fault>>, Failure> {
        let (own, mut expressions) = (&*self.commands, machine.expressions());
        if own.local {
            expressions = expressions.with_port_placeholders();
        }
        let expand = |text: &String| expressions.command(text, None);
        let commands = Arc::new(OwnFault {
            name: own.name.clone(),
            needs: own.needs.as_ref().map(expand).transpose()?,
            set: expand(&own.set)?,
            check: own.check.as_ref().map(expand).transpose()?,
            undo: expand(&own.undo)?,
            ..*own
        });
        Ok(Some(Box::new(Self { commands })))
    }

    async fn prepare(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        let result = self
            .run_optional(target, "needs", self.commands.needs.as_deref())
            .await;
        result.map_err(|failure| Failure {
            cause: Cause::Config,
            kind: FailureKind::Ordinary,
            ..failure
        })
    }

    async fn set(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.run(target, &self.commands.set).await?;
        self.run_optional(target, "check", self.commands.check.as_deref())
            .await
    }

    async fn undo(&self, target: &FaultTarget<'_>) -> Result<(), Failure> {
        self.run(target, &self.commands.undo).await
    }
}

impl Custom {
    fn site(&self) -> Site {
        if self.commands.local {
            Site::Workstation
        } else {
            Site::Member
        }
    }

    async fn run(&self, target: &FaultTarget<'_>, line: &str) -> Result<(), Failure> {
        target
            .run_command(self.site(), line, self.commands.timeout)
            .await
    }

    async fn run_optional(
        &self,
        target: &FaultTarget<'_>,
        key: &str,
        line: Option<&str>,
    ) -> Result<(), Failure> {
        let Some(line) = line else { return Ok(()) };
        self.run(target, line).await.map_err(|failure| Failure {
            message: format!("`{key}` on {}", failure.message),
            ..failure
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::{assert_planned, assert_refused};

    #[test]
    fn is_planned_under_its_own_name() {
        assert_planned("{step: jam a, for: 1s}", "a-host: jam, for 1s");
    }

    #[test]
    fn its_form_is_not_a_step() {
        assert_refused("fault a", "unknown action `fault`");
    }
}
