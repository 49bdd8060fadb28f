//! `fetch`.

use crate::step::*;

#[derive(Serialize)]
pub(crate) struct Fetch {
    pub paths: Vec<String>,
}

impl Declare for Fetch {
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

    fn read(fields: &mut Fields<'_, '_>, _: &mut Draft<'_>) -> Result<Self, Incomplete> {
        let paths = fields.texts("path").filter(|it| !it.is_empty());
        let help = "write `path: /var/log` below it";
        paths
            .map(|paths| Self { paths })
            .ok_or_else(|| incomplete("`fetch` without a `path`", help))
    }
}

impl Describe for Fetch {
    fn title_detail(&self, _: &Step, title: TitleUse) -> String {
        title.shorten(&self.paths.join(" "))
    }
}

#[async_trait]
impl Execute for Fetch {
    async fn run(&self, cx: StepContext<'_>) -> Result<(), Failure> {
        let machine = cx.machine()?;
        let connection = machine.connect().await?;
        for path in &self.paths {
            machine.collect(&*connection, path).await?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use crate::steps::tests::assert_planned;

    #[test]
    fn title_has_the_paths() {
        assert_planned("{step: fetch a, path: [/x, /y]}", "fetch a /x /y");
    }
}
