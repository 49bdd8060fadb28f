//! Relates the errors of Compose and of the engine to the user's files and services.

use banquet_sdk::{Error, ErrorKind};
use banquet_stack::compose::{Model, Project};

pub const PROJECT_LABEL: &str = "com.docker.compose.project";

/// Words in a message, the cause that they show, and the advice.
const KNOWN_ERRORS: [(&str, ErrorKind, &str); 6] = [
    (
        "No such image",
        ErrorKind::Config,
        "Correct its name, or build or pull it.",
    ),
    (
        "overlaps with other one",
        ErrorKind::Machine,
        "Another network has the fixed subnet of this project, and a subnet cannot be shared. \
         If your own project has it, run `docker compose down`: `stop` keeps the network. \
         Otherwise wait until the other cluster is destroyed, or remove `ipam` from the network.",
    ),
    (
        "non-overlapping",
        ErrorKind::Machine,
        "The engine has no free subnet. Run `kitchen gc`, or enlarge `default-address-pools`.",
    ),
    (
        "fully subnetted",
        ErrorKind::Machine,
        "The engine has no free subnet. Run `kitchen gc`, or enlarge `default-address-pools`.",
    ),
    (
        "bind source path does not exist",
        ErrorKind::Config,
        "Create the path, or correct it.",
    ),
    (
        "external",
        ErrorKind::Config,
        "The kitchen never creates or removes an external network or volume.",
    ),
];

/// A failed start, and the service that caused it if that is known.
pub struct StartError {
    pub error: Box<Error>,
    pub service: Option<String>,
}

impl StartError {
    pub fn in_service(service: &str, error: Error) -> Self {
        Self {
            error: Box::new(error),
            service: Some(service.into()),
        }
    }
}

impl From<Error> for StartError {
    fn from(error: Error) -> Self {
        Self {
            error: Box::new(error),
            service: None,
        }
    }
}

impl From<StartError> for Error {
    fn from(failure: StartError) -> Self {
        *failure.error
    }
}

/// Adds the files, the service that the message is about, and advice.
pub fn failed_start(
    mut error: Error,
    model: &Model,
    members: &[&str],
    project: &Project,
) -> StartError {
    let is_meant = |member: &&&str| {
        let Some(service) = model.services.get(**member) else {
            return false;
        };
        let binds = service
            .volumes
            .iter()
            .filter(|mount| mount.host_path().is_some());
        let mut texts = binds
            .map(|mount| &mount.source)
            .chain(&service.image)
            .chain(&service.container_name);
        texts.any(|text| has_word(&error.message, text))
    };
    let meant: Vec<&str> = members.iter().filter(is_meant).copied().collect();
    let subject = match meant[..] {
        [] => "the services".to_owned(),
        _ => format!("the service {}", meant.join(", ")),
    };
    if let Some((_, kind, advice)) = KNOWN_ERRORS.iter().find(|it| error.message.contains(it.0)) {
        error.kind = *kind;
        error = error.hint(*advice);
    }
    let service = meant
        .first()
        .copied()
        .or_else(|| find_named_service(&error.message));
    StartError {
        service: service.map(Into::into),
        error: Box::new(error.while_doing(format!("start {subject} of {}", project.name()))),
    }
}

/// The word after "service" in the output of Compose.
fn find_named_service(output: &str) -> Option<&str> {
    let words = output.split([' ', ':', ',']);
    words.skip_while(|word| *word != "service").nth(1)
}

fn has_word(text: &str, word: &str) -> bool {
    let is_in_word = |it: char| it.is_alphanumeric() || "-_/".contains(it);
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(is_in_word) && !text[at + word.len()..].starts_with(is_in_word)
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn error_of_the_engine_gets_the_name_of_its_service() {
        let bind =
            |path: &str| json!({"image": "app", "volumes": [{"type": "bind", "source": path}]});
        let model = json!({"services": {"a": bind("/srv"), "b": bind("/srv/missing")}});
        let model = Model::from_json(model).unwrap();
        let project = Project {
            files: vec!["c.yml".into()],
            ..Project::default()
        };
        let error = Error::machine("bind source path does not exist: /srv/missing");
        let StartError { error, service } = failed_start(error, &model, &["a", "b"], &project);
        assert_eq!(service.as_deref(), Some("b"));
        assert!(
            error.message.starts_with("start the service b of c.yml: "),
            "{error}"
        );
        assert_eq!(error.kind, ErrorKind::Config);
    }
}
