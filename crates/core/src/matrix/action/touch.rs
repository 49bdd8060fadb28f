use super::definition::{Definition, Runner};
use super::form::{Form, TRANSPORT};
use crate::config::key::keys;
use crate::matrix::fields::{Fields, Incomplete, incomplete};
use crate::matrix::kind::Kind;

#[derive(Clone, Debug, PartialEq)]
pub struct Settings {
    path: String,
}

impl Definition for Settings {
    const FORM: Form = Form {
        meaning: "Creates an empty file on the member.",
        declared_keys: keys! {
            /// The file on the member.
            path: Text;
            TRANSPORT;
        },
        example: "- {step: touch db, path: /tmp/maintenance}",
        needs: Some("path: /tmp/file"),
        plugins: &[Kind::Transport],
        ..Form::new("touch MEMBERS")
    };

    fn read(_: &str, fields: &mut Fields<'_, '_>) -> Result<Self, Incomplete> {
        let missing = || incomplete("`touch` without a `path`", "write `path: FILE` below it");
        let path = fields.text("path").ok_or_else(missing)?;
        Ok(Self { path })
    }

    fn title_detail(&self) -> String {
        self.path.clone()
    }

    fn expression_texts(&self) -> Vec<&str> {
        vec![&self.path]
    }

    async fn run<R: Runner>(&self, runner: &R) -> Result<(), R::Error> {
        let variables = [("FILE".into(), self.path.clone())].into();
        runner.exec(r#"touch -- "$FILE""#, &variables).await
    }
}
