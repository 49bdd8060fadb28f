//! The file of a deployment. It has all that `destroy` needs, even without a configuration.

use banquet_sdk::{Changes, Context, Error, ErrorKind, Identity, Result};
use banquet_system::{private, versioned};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::place::Place;
use crate::settings::Module;
use crate::tool::client::Version;
use crate::tool::journal::Untracked;
use crate::variables::Variables;

/// Format 1 has no snapshot of the variables.
const FORMAT: u64 = 2;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Record {
    pub owner: Identity,
    pub module: Module,
    /// Set by the first `init` that has succeeded.
    pub installation: Option<Installation>,
    /// The workspace, once it exists.
    pub workspace: Option<String>,
    /// Whether any apply may have changed something.
    pub is_applied: bool,
    /// Whether the last call that has changed anything is known to have left resources.
    pub has_resources: bool,
    /// The arguments of the last apply that may have changed something.
    pub applied: Inputs,
    /// The outputs, if that apply has succeeded.
    pub outputs: Option<Map<String, Value>>,
    /// The call whose result is not yet in this record.
    pub running: Option<Running>,
    pub untracked: Vec<Untracked>,
    /// Whether a `destroy` has not found resources that the state or its backup had.
    #[serde(default)]
    pub may_have_missed_resources: bool,
    pub last_result: Option<SharedResult>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Installation {
    pub program: String,
    /// None if the program does not tell.
    pub version: Option<Version>,
    /// The run that has last downloaded the child modules.
    pub run: String,
}

/// Everything that an apply passes to the module.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Inputs {
    pub variables: Variables,
    pub suites: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Running {
    NewWorkspace(String),
    Apply(Box<Inputs>),
    Destroy,
}

/// The result of one member's work, for members that have waited with the same request.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct SharedResult {
    pub number: u64,
    pub request: String,
    result: Result<Option<Vec<String>>, (ErrorKind, String, Vec<String>)>,
}

impl SharedResult {
    pub fn new(number: u64, request: String, result: &Result<Changes>) -> Self {
        let result = match result.clone() {
            Ok(Changes::Unknown) => Ok(None),
            Ok(Changes::Unchanged) => Ok(Some(Vec::new())),
            Ok(Changes::Changed(changes)) => Ok(Some(changes)),
            Err(error) => Err((error.kind, error.message, error.hints)),
        };
        Self {
            number,
            request,
            result,
        }
    }

    pub fn into_result(self) -> Result<Changes> {
        match self.result {
            Ok(changes) => Ok(changes.map_or(Changes::Unknown, to_changes)),
            Err((kind, message, hints)) => Err(Error::new(kind, message).with_hints(hints)),
        }
    }
}

pub(super) fn to_changes(changes: Vec<String>) -> Changes {
    if changes.is_empty() {
        Changes::Unchanged
    } else {
        Changes::Changed(changes)
    }
}

impl Record {
    pub fn new(cx: &Context, place: &Place, module: Module) -> Self {
        Self {
            owner: place.owner(cx),
            module,
            installation: None,
            workspace: None,
            is_applied: false,
            has_resources: false,
            applied: Inputs::default(),
            outputs: None,
            running: None,
            untracked: Vec::new(),
            may_have_missed_resources: false,
            last_result: None,
        }
    }

    pub fn read(place: &Place) -> Result<Option<Self>> {
        let path = place.record_file();
        let failed = |error: String| Error::machine(format!("read {}: {error}", path.display()));
        let bytes = banquet_system::files::if_exists(std::fs::read(&path));
        let Some(bytes) = bytes.map_err(|it| failed(it.to_string()))? else {
            return Ok(None);
        };
        let damaged = |error: serde_json::Error| {
            failed(error.to_string()).hint(
                "Remove the file. The kitchen then finds the workspace through the instance's state.",
            )
        };
        let json: Value = serde_json::from_slice(&bytes).map_err(damaged)?;
        versioned::check_format(&path, &json, FORMAT)?;
        serde_json::from_value(json).map(Some).map_err(damaged)
    }

    pub fn write(&self, place: &Place) -> Result<()> {
        let path = place.record_file();
        let written = versioned::to_json(FORMAT, self)
            .map_err(std::io::Error::from)
            .and_then(|bytes| private::replace(&path, &bytes));
        written.map_err(|error| Error::from(error).while_doing(format!("write {}", path.display())))
    }
}

#[cfg(test)]
mod tests {
    use banquet_sdk::Section;
    use banquet_test_kit::releases::assert_read_whole;
    use serde_json::json;

    use super::*;

    #[test]
    fn records_of_releases_are_read_whole() {
        let cx = Context::for_tests(Identity::for_tests(), "/".into(), Section::default());
        assert_read_whole("terraform", "record.json", |file| {
            let mut place = Place::of_instance(&cx);
            place.directory = file.parent().unwrap().into();
            json!(Record::read(&place).unwrap())
        });
    }
}
