//! `exists`: checks that a member has a file.

use banquet_sdk_tools::shell::Commands;

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Exists {
    path: String,
}

impl Declare for Exists {
    const FORM: Form = Form {
        meaning: "Checks that a file exists on the member.",
        declared_keys: keys! {
            /// The file on the member.
            path: Text;
            TRANSPORT;
        },
        example: "- {step: exists db, path: /etc/db.conf}",
        needs: Some("path: /etc/hosts"),
        plugins: &[Kind::Transport],
        is_read_only: true,
        ..Form::check("exists MEMBERS")
    };

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let missing = || incomplete("`exists` without a `path`", "write `path: FILE` below it");
        let path = fields.text("path").ok_or_else(missing)?;
        Ok(Self { path })
    }
}

impl Describe for Exists {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.path)
    }

    fn expression_texts(&self) -> Vec<&str> {
        vec![&self.path]
    }
}

#[async_trait]
impl Execute for Exists {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let (machine, path) = (cx.machine()?, cx.expand(&self.path)?);
        let test = machine.instance().shell().exists(&path);
        let connection = machine.connect().await?;
        let status = connection.exec(&test, &cx.report().output()).await?;
        if status.success() {
            return Ok(());
        }
        let message = format!("{path} does not exist");
        cx.scope.capture(Some(status.0), &message);
        Err(Failure::verdict(Cause::Verify, message))
    }
}
