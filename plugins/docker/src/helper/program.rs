//! Finds the helper program for the processor of an engine.

use std::borrow::Cow;
use std::path::PathBuf;

use banquet_sdk::{Error, Result};

const DIRECTORY_VARIABLE: &str = "BANQUET_HELPER_DIR";

/// The program for an engine that reports `architecture`, such as `amd64`.
pub fn load(architecture: &str) -> Result<Cow<'static, [u8]>> {
    let processor = match architecture {
        "amd64" => "x86_64",
        "arm64" => "aarch64",
        other => other,
    };
    if processor == std::env::consts::ARCH && !banquet_helper::PROGRAM.is_empty() {
        return Ok(Cow::Borrowed(banquet_helper::PROGRAM));
    }
    let file = installed(processor).ok_or_else(|| not_found(processor))?;
    let read = std::fs::read(&file).map_err(|error| Error::from(error).while_doing(file.display()));
    read.map(Cow::Owned)
}

/// The error of a kitchen that has the program for no engine.
pub fn missing() -> Option<Error> {
    let is_installed = |processor| installed(processor).is_some();
    let has_one =
        !banquet_helper::PROGRAM.is_empty() || is_installed("x86_64") || is_installed("aarch64");
    (!has_one).then(|| not_found(std::env::consts::ARCH))
}

fn installed(processor: &str) -> Option<PathBuf> {
    let kitchen = std::env::current_exe().and_then(std::fs::canonicalize).ok();
    let beside = kitchen.as_deref().and_then(|path| path.parent());
    let directories = [
        std::env::var_os(DIRECTORY_VARIABLE).map(PathBuf::from),
        beside.map(|directory| directory.join("../lib/banquet")),
        beside.map(PathBuf::from),
    ];
    let mut files = directories
        .into_iter()
        .flatten()
        .map(|directory| directory.join(format!("banquet-helper-{processor}")));
    files.find(|file| file.is_file())
}

fn not_found(processor: &str) -> Error {
    Error::unsupported(format!(
        "this build of the kitchen has no helper program for an engine on {processor}"
    ))
    .hint(format!(
        "Copy lib/banquet/banquet-helper-{processor} from any package of this version into the \
         directory of `kitchen`, or into a directory that {DIRECTORY_VARIABLE} names."
    ))
    .hint(format!(
        "In the source, `packaging/helper DIRECTORY {processor}` builds it."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_processor_gets_instructions() {
        let error = load("s390x").unwrap_err();
        assert!(error.message.contains("s390x"), "{error:?}");
        assert!(error.hints[0].contains("banquet-helper-s390x"), "{error:?}");
    }
}
