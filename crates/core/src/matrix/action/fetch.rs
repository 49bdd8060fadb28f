//! The action `fetch`.

use super::definition::{Definition, Runner};
use super::form::{Form, TRANSPORT};
use crate::config::key::keys;
use crate::matrix::fields::{Fields, Incomplete, incomplete};
use crate::matrix::kind::Kind;

/// Paths on the member.
pub type Settings = Vec<String>;

impl Definition for Settings {
    const FORM: Form = Form {
        meaning: "Copies files and directories of the member to the files of the run.",
        declared_keys: keys! {
            /// The paths on the member.
            path: NAMES;
            TRANSPORT;
        },
        example: "- {step: fetch db, path: /var/log/db}",
        needs: Some("path: /var/log"),
        plugins: &[Kind::Transport],
        is_read_only: true,
        never_reused: Some("each run has its own files"),
        ..Form::new("fetch MEMBERS")
    };

    fn read(_: &str, fields: &mut Fields<'_, '_>) -> Result<Self, Incomplete> {
        let paths = fields.texts("path").filter(|it| !it.is_empty());
        let help = "write `path: /var/log` below it";
        paths.ok_or_else(|| incomplete("`fetch` without a `path`", help))
    }

    fn title_detail(&self) -> String {
        self.join(" ")
    }

    async fn run<R: Runner>(&self, runner: &R) -> Result<(), R::Error> {
        let connection = runner.connect().await?;
        for path in self {
            runner.collect(&*connection, path).await?;
        }
        Ok(())
    }
}
