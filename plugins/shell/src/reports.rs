//! JUnit reports of the verifier's command.

use std::path::PathBuf;

use banquet_sdk::{Connection, Context, Result, TestCase};
use banquet_sdk_tools::cases;
use banquet_sdk_tools::shell::Commands;
use banquet_system::scratch::Scratch;

/// The reports that `junit` names.
pub(crate) struct Reports<'a> {
    pub cx: &'a Context,
    pub connection: &'a dyn Connection,
    pub paths: &'a [String],
    /// Where the command runs on the workstation; none where it runs on the machine.
    pub directory: Option<PathBuf>,
}

impl Reports<'_> {
    /// Removes what earlier runs left, which says nothing about this one.
    pub async fn clear(&self) -> Result<()> {
        let paths = self.paths;
        if let Some(directory) = &self.directory {
            for path in paths {
                cases::forget(&directory.join(path))?;
            }
        } else if !paths.is_empty() {
            let code = self.cx.shell().remove(paths);
            let removed = self.connection.exec(&code, &*self.cx.output).await?;
            removed.into_result("remove the old reports")?;
        }
        Ok(())
    }

    /// The cases of all reports.
    pub async fn read(&self) -> Result<Vec<TestCase>> {
        let mut all = Vec::new();
        for (index, path) in self.paths.iter().enumerate() {
            let text = self.fetch(path).await.map_err(|error| {
                error.hint("`junit` names a file that the command writes, where it runs.")
            });
            let results = text.and_then(|text| cases::junit(&text));
            all.extend(results.map_err(|mut error| {
                error.key = Some(format!("/junit/{index}"));
                error
            })?);
        }
        Ok(cases::distinct(all))
    }

    async fn fetch(&self, path: &str) -> Result<String> {
        if let Some(directory) = &self.directory {
            return cases::read(&directory.join(path));
        }
        let arrival = Scratch::of(self.cx)?;
        let fetched = self.connection.download(&[path], arrival.path()).await;
        fetched.map_err(|error| error.while_doing(format!("fetch the report {path}")))?;
        let name = self.cx.shell().file_name(path);
        cases::read(&arrival.path().join(name))
    }
}
