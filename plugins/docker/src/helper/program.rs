//! Finds the helper program for the processor of an engine.

use std::borrow::Cow;
use std::env::consts::ARCH;
use std::path::PathBuf;

use banquet_sdk::{Error, Result};

const DIRECTORY_VARIABLE: &str = "BANQUET_HELPER_DIR";

/// The program for an engine that reports `architecture`, such as `amd64`.
pub fn load(architecture: &str) -> Result<Cow<'static, [u8]>> {
    let processor = processor_name(architecture);
    if let Some(program) = banquet_helper::program_for(processor) {
        return Ok(Cow::Borrowed(program));
    }
    let file = installed(processor).ok_or_else(|| not_found(processor))?;
    let read = std::fs::read(&file).map_err(|error| Error::from(error).while_doing(file.display()));
    read.map(Cow::Owned)
}

/// The error of a kitchen that has the program for no engine.
pub fn missing() -> Option<Error> {
    let has_one = [ARCH, "x86_64", "aarch64"].into_iter().any(is_available);
    (!has_one).then(|| not_found(ARCH))
}

/// Fails if the containers of such an engine can only be reached through a helper that is missing.
/// Only an engine on the workstation's own kernel can do without one.
pub fn check_for_engine(architecture: &str) -> Result<()> {
    let processor = processor_name(architecture);
    if is_available(processor) || (banquet_system::os::IS_LINUX && processor == ARCH) {
        Ok(())
    } else {
        Err(not_found(processor))
    }
}

fn processor_name(architecture: &str) -> &str {
    match architecture {
        "amd64" => "x86_64",
        "arm64" => "aarch64",
        other => other,
    }
}

fn is_available(processor: &str) -> bool {
    banquet_helper::program_for(processor).is_some() || installed(processor).is_some()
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
    let error = Error::unsupported(format!(
        "this build of the kitchen has no helper program for an engine on {processor}"
    ));
    let place =
        format!("into the directory of `kitchen`, or into one that {DIRECTORY_VARIABLE} names");
    if !["x86_64", "aarch64"].contains(&processor) {
        return error.hint(format!(
            "Build crates/helper of the source as a static program, and put it as banquet-helper-{processor} {place}."
        ));
    }
    error
        .hint(format!(
            "Run `rustup target add {processor}-unknown-linux-musl`. Then repeat your `cargo install` with `--force`."
        ))
        .hint(format!(
            "Without rustup, install a wheel, or copy lib/banquet/banquet-helper-{processor} from an archive of this version {place}."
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
