//! Chooses between Docker's classic builder and BuildKit, by what a Dockerfile uses.
//!
//! The classic builder is kept for files that both build alike: its layers have our labels, so
//! `gc` and `remove_images` can remove them, and it can use any network. With the containerd image
//! store it is slow and ignores platforms, so BuildKit is preferred there.

use std::collections::BTreeMap;

use banquet_sdk::{Error, Result};

use super::instructions::{self, Instruction};
use super::stages::Stages;
use crate::images::platform::{EngineTraits, Platform};
use crate::images::pull::Reference;

const NETWORK_HINT: &str = "Set `build_network` to `default`, `host` or `none`.";
const PLATFORM_ARGUMENTS: [&str; 5] = ["PLATFORM", "OS", "OSVERSION", "ARCH", "VARIANT"];

#[derive(Debug, Default)]
pub struct Features {
    /// The first feature that the classic builder refuses or gets wrong.
    required: Option<String>,
    /// The first feature that BuildKit lacks before Docker 23.
    recent: Option<String>,
    /// The image that reads the Dockerfile, from `# syntax=`.
    pub frontend: Option<String>,
    /// The classic builder would run stages that BuildKit skips.
    has_unused_stage: bool,
}

impl Features {
    pub fn of(text: &str, target: Option<&str>, arguments: &BTreeMap<String, String>) -> Self {
        let all = instructions::parse(text);
        let frontend = arguments.get("BUILDKIT_SYNTAX").map(String::as_str);
        let frontend = frontend.or_else(|| instructions::directive(text, "syntax"));
        let custom = frontend.filter(|it| !it.contains("docker/dockerfile"));
        let required = all.iter().find_map(|it| required_feature(it, arguments));
        Self {
            required: required.or(custom.map(|it| format!("`# syntax={it}`"))),
            recent: all.iter().find_map(recent_feature),
            frontend: frontend.map(String::from),
            has_unused_stage: Stages::new(&all, target).has_unused(),
        }
    }

    fn suggest_buildkit(&self) -> bool {
        self.required.is_some() || self.frontend.is_some() || self.has_unused_stage
    }

    /// Whether to ask this engine for BuildKit. Fails if no builder of it can build the file.
    pub fn choose_buildkit(&self, engine: &EngineTraits, network: Option<&str>) -> Result<bool> {
        if engine.is_podman || !(self.suggest_buildkit() || engine.has_containerd_store) {
            return Ok(false);
        }
        let obstacle = match network.filter(|it| !["default", "host", "none"].contains(it)) {
            Some(network) => Some((
                "/build_network",
                format!("cannot use the network {network}"),
                NETWORK_HINT,
            )),
            None if engine.platform.os == "windows" => Some((
                "/dockerfile",
                "an engine for Windows containers lacks".into(),
                "Build the image yourself, and name it in `image`.",
            )),
            None => None,
        };
        if let Some((key, reason, hint)) = obstacle {
            let Some(feature) = &self.required else {
                return Ok(false);
            };
            let message = format!("build the image: {feature} needs BuildKit, which {reason}");
            return Err(Error::config(key, message).hint(hint));
        }
        match &self.recent {
            Some(feature) if self.frontend.is_none() && !engine.has_current_frontend => {
                let version = &engine.version;
                let message = format!("build the image: Docker {version} does not know {feature}");
                Err(Error::config("/dockerfile", message).hint(
                    "Begin the Dockerfile with `# syntax=docker/dockerfile:1`, or use Docker 23 or later.",
                ))
            }
            _ => Ok(true),
        }
    }
}

/// With the containerd image store, the classic builder would silently use the engine's own platform.
pub fn require_native_bases(engine: &EngineTraits, bases: &[Reference]) -> Result<()> {
    let mut platforms = bases.iter().filter_map(|it| it.platform.as_deref());
    let Some(foreign) = platforms.find(|it| !Platform::parse(it).matches(&engine.platform)) else {
        return Ok(());
    };
    let message = format!(
        "build the image: on this engine the platform {foreign} needs BuildKit, which cannot use `build_network`"
    );
    Err(Error::config("/build_network", message).hint(NETWORK_HINT))
}

fn required_feature(
    instruction: &Instruction,
    arguments: &BTreeMap<String, String>,
) -> Option<String> {
    let (keyword, words) = (instruction.keyword.as_str(), &instruction.words);
    if instruction.has_heredoc {
        return Some("a heredoc".into());
    }
    let unknown_flag = flag_names(instruction).find(|flag| match keyword {
        "RUN" => true,
        "COPY" | "ADD" => !["--from", "--chown"].contains(flag),
        _ => false,
    });
    if let Some(flag) = unknown_flag {
        return Some(format!("`{keyword} {flag}`"));
    }
    if keyword == "ADD" && words.iter().any(|it| is_git_url(it)) {
        return Some("`ADD` from a Git repository".into());
    }
    // In these, the shell expands variables.
    if ["RUN", "CMD", "ENTRYPOINT", "HEALTHCHECK", "ONBUILD"].contains(&keyword) {
        return None;
    }
    let mut names = Vec::new();
    if keyword == "ARG" {
        names.extend(words.iter().filter_map(|it| it.split('=').next()));
    }
    for word in instruction.flags.iter().chain(words) {
        for reference in word.split('$').skip(1) {
            let inner = reference.trim_start_matches('{');
            let rest = inner.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '_');
            if inner != reference && rest.starts_with(['#', '%', '/', '-', '+']) {
                return Some(format!("the substitution in `{word}`"));
            }
            if ["FROM", "ARG"].contains(&keyword) {
                names.push(&inner[..inner.len() - rest.len()]);
            }
        }
    }
    let mut automatic = names.into_iter().filter(|it| is_automatic_argument(it));
    let unset = automatic.find(|name| !arguments.contains_key(*name));
    unset.map(|name| format!("`{name}`"))
}

fn recent_feature(instruction: &Instruction) -> Option<String> {
    if instruction.has_heredoc {
        return Some("heredocs".into());
    }
    let keyword = &instruction.keyword;
    let recent = ["--link", "--checksum", "--keep-git-dir", "--network"];
    let flag = flag_names(instruction).find(|flag| recent.contains(flag));
    flag.map(|flag| format!("`{keyword} {flag}`"))
}

fn flag_names(instruction: &Instruction) -> impl Iterator<Item = &str> {
    let flags = instruction.flags.iter();
    flags.filter_map(|flag| flag.split('=').next())
}

fn is_automatic_argument(name: &str) -> bool {
    let part = name.strip_prefix("TARGET").or(name.strip_prefix("BUILD"));
    name == "TARGETSTAGE" || part.is_some_and(|part| PLATFORM_ARGUMENTS.contains(&part))
}

/// The classic builder would download the repository's web page.
fn is_git_url(word: &str) -> bool {
    let word = word.trim_matches(['"', '[', ']', ',']);
    let url = word.split(['#', '?']).next().unwrap_or(word);
    let has_scheme = |schemes: &[&str]| schemes.iter().any(|it| url.starts_with(it));
    has_scheme(&["git@", "git://", "ssh://"])
        || (has_scheme(&["http://", "https://"]) && url.ends_with(".git"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn features(text: &str) -> Features {
        Features::of(text, None, &BTreeMap::new())
    }

    #[test]
    fn features_of_buildkit_are_recognized() {
        for lines in [
            "run \\\n  --mount=type=cache,target=/c make",
            "COPY --chown=a --chmod=755 a /a",
            "COPY --link a /a",
            "RUN cat <<EOF >f\n# only a comment\nEOF",
            "RUN cat << 'E O F'\nid\nE O F",
            "COPY <<-a.txt /a\n\tid\n\ta.txt",
            "ARG A TARGETARCH",
            "ARG A=${BUILDOS}",
            "FROM --platform=$BUILDPLATFORM b",
            "ADD https://git.test/r.git#v1 /r",
            "ENV A=${B%.*}",
        ] {
            let found = features(&format!("FROM a\n{lines}\n"));
            assert!(found.required.is_some(), "{lines}");
        }
        assert!(features("# syntax = docker/dockerfile:1\nFROM a\n").suggest_buildkit());
        assert!(features("FROM a AS unused\nFROM b\n").suggest_buildkit());
    }

    #[test]
    fn plain_files_keep_the_classic_builder() {
        for lines in [
            "RUN docker run --mount x ${A%b}",
            "RUN echo $((1 << 2)) 'a <<EOF' <<<EOF",
            "ARG TARGET_DIR=${A:-/a}",
            "FROM b\nCOPY --from=0 --chown=a /a /a",
            "# syntax=too/late",
        ] {
            let found = features(&format!("FROM a\n{lines}\n"));
            assert!(!found.suggest_buildkit(), "{lines}: {found:?}");
        }
    }

    #[test]
    fn heredocs_need_a_frontend_that_knows_them() {
        let heredoc = "FROM a\nRUN <<EOF\nid\nEOF\n";
        let mut engine = EngineTraits::default();
        let refused = features(heredoc).choose_buildkit(&engine, None);
        assert!(refused.unwrap_err().hints[0].contains("# syntax="));
        let with_frontend = features(&format!("# syntax=docker/dockerfile:1\n{heredoc}"));
        assert!(with_frontend.choose_buildkit(&engine, None).unwrap());
        engine.has_current_frontend = true;
        assert!(features(heredoc).choose_buildkit(&engine, None).unwrap());
        engine.is_podman = true;
        assert!(!features(heredoc).choose_buildkit(&engine, None).unwrap());
    }

    #[test]
    fn own_network_is_refused_only_if_buildkit_is_required() {
        let choose = |text| features(text).choose_buildkit(&EngineTraits::default(), Some("own"));
        assert!(!choose("# syntax=docker/dockerfile:1\nFROM a\n").unwrap());
        let error = choose("FROM a\nARG TARGETOS\n").unwrap_err();
        assert_eq!(error.key.as_deref(), Some("/build_network"));
    }
}
