//! The stages that the target of a build needs, and the images that they come from.

use std::collections::{BTreeMap, BTreeSet};

use super::instructions::{Instruction, mount_option};
use crate::images::platform::Platform;
use crate::images::pull::Reference;

type Variables = BTreeMap<String, String>;

pub struct Stages<'a> {
    /// The instructions before the first `FROM`.
    head: &'a [Instruction],
    /// Each begins with its `FROM`.
    stages: Vec<&'a [Instruction]>,
    /// None if no stage has the target's name.
    target: Option<usize>,
}

impl<'a> Stages<'a> {
    pub fn new(all: &'a [Instruction], target: Option<&str>) -> Self {
        let head = all.iter().take_while(|it| it.keyword != "FROM").count();
        let (head, rest) = all.split_at(head);
        let stages: Vec<_> = rest.chunk_by(|_, next| next.keyword != "FROM").collect();
        let target = match target.filter(|it| !it.is_empty()) {
            Some(name) => find_stage(&stages, name),
            None => stages.len().checked_sub(1),
        };
        Self {
            head,
            stages,
            target,
        }
    }

    /// The offset in the file at which the target stage ends.
    pub fn end_of_target(&self) -> Option<usize> {
        Some(self.stages[self.target?].last()?.span.end)
    }

    /// Whether the target may not need one of the stages before it.
    pub fn has_unused(&self) -> bool {
        let (needed, _) = self.walk(&Variables::new(), None);
        (0..self.target.unwrap_or(0)).any(|index| !needed.contains(&index))
    }

    /// The images that the target needs. A name with a substitution that is not known here is left
    /// to the builder.
    pub fn images(
        &self,
        arguments: &Variables,
        native: &Platform,
        platform: Option<&str>,
    ) -> Vec<Reference> {
        let mut variables = platform_arguments(native, platform);
        let declarations = self.head.iter().filter(|it| it.keyword == "ARG");
        for word in declarations.flat_map(|it| &it.words) {
            let (name, default) = match word.split_once('=') {
                Some((name, default)) => (name, expand(default, &variables)),
                None => (word.as_str(), None),
            };
            if let Some(value) = arguments.get(name).cloned().or(default) {
                variables.insert(name.into(), value);
            }
        }
        self.walk(&variables, platform).1
    }

    /// The indices of the needed stages and their images, the target's first.
    fn walk(
        &self,
        variables: &Variables,
        platform: Option<&str>,
    ) -> (BTreeSet<usize>, Vec<Reference>) {
        let (mut needed, mut images) = (BTreeSet::new(), Vec::new());
        let mut queue = Vec::from_iter(self.target);
        while let Some(index) = queue.pop() {
            let Some(stage) = self.stages.get(index).filter(|_| needed.insert(index)) else {
                continue;
            };
            for (position, instruction) in stage.iter().enumerate() {
                let is_base = position == 0;
                let own = instruction.flag_values("platform").next();
                let own = own.and_then(|it| expand(it, variables));
                for name in sources(instruction).filter_map(|it| expand(it, variables)) {
                    let found = if is_base {
                        find_stage(&self.stages[..index], &name)
                    } else {
                        find_stage(&self.stages, &name).or(name.parse().ok())
                    };
                    match found {
                        Some(stage) => queue.push(stage),
                        None if name.is_empty() || name == "scratch" => {}
                        None => images.push(Reference {
                            name,
                            platform: own.clone().or(platform.map(String::from)),
                        }),
                    }
                }
            }
        }
        (needed, images)
    }
}

/// `TARGETARCH` and the other arguments that describe the engine and the platform of the build.
pub fn platform_arguments(native: &Platform, platform: Option<&str>) -> Variables {
    let mut variables = Variables::new();
    let target = platform.map_or(native.clone(), Platform::parse);
    for (prefix, platform) in [("BUILD", native.clone()), ("TARGET", target)] {
        let parts = [
            ("PLATFORM", platform.to_string()),
            ("OS", platform.os),
            ("ARCH", platform.architecture),
            ("VARIANT", platform.variant),
        ];
        variables.extend(parts.map(|(part, value)| (format!("{prefix}{part}"), value)));
    }
    variables
}

fn find_stage(stages: &[&[Instruction]], name: &str) -> Option<usize> {
    stages.iter().rposition(|stage| {
        let own = stage.first().and_then(|from| from.words.get(2));
        own.is_some_and(|own| own.eq_ignore_ascii_case(name))
    })
}

/// The stages and images that an instruction names.
fn sources(instruction: &Instruction) -> impl Iterator<Item = &str> {
    let base = instruction.words.first().map(String::as_str);
    let base = base.filter(|_| instruction.keyword == "FROM");
    let mounts = instruction.flag_values("mount");
    base.into_iter()
        .chain(instruction.flag_values("from"))
        .chain(mounts.filter_map(|mount| mount_option(mount, "from")))
}

/// Expands `$A`, `${A}`, `${A:-b}` and `${A:+b}`; none for any other substitution.
fn expand(word: &str, variables: &Variables) -> Option<String> {
    let word = word.replace(['"', '\''], "");
    let Some((before, reference)) = word.split_once('$') else {
        return Some(word);
    };
    let is_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let (inner, after) = match reference.strip_prefix('{') {
        Some(braced) => {
            let mut depth = 1;
            braced.split_once(|c| {
                depth += i32::from(c == '{') - i32::from(c == '}');
                depth == 0
            })?
        }
        None => reference.split_at(reference.find(|c| !is_name(c)).unwrap_or(reference.len())),
    };
    let (name, modifier) = inner.split_at(inner.find(|c| !is_name(c)).unwrap_or(inner.len()));
    let value = variables.get(name).cloned().unwrap_or_default();
    let value = match (modifier.split_at_checked(2), value.is_empty()) {
        _ if modifier.is_empty() => value,
        (Some((":-", other)), true) | (Some((":+", other)), false) => expand(other, variables)?,
        (Some((":-" | ":+" | ":?", _)), _) => value,
        _ => return None,
    };
    Some(format!("{before}{value}{}", expand(after, variables)?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::images::build::instructions::parse;

    #[test]
    fn only_images_of_needed_stages_are_listed() {
        let all = parse(
            "ARG V=1 R\nARG BASE=\"${R:+$R/}base:$V\"\n\
             FROM --platform=$BUILDPLATFORM go:${G:-${V}} AS Tools\n\
             FROM unused AS only-amd64\n\
             FROM $BASE AS only-arm64\n\
             FROM only-$TARGETARCH AS app\n\
             COPY --from=tools /a /a\nCOPY --from=files:2 /b /b\n\
             RUN --mount=type=bind,from=mounted,target=/m true\n\
             FROM later\n",
        );
        let arguments = Variables::from([("V".into(), "2".into()), ("R".into(), "r.test".into())]);
        let native = Platform::parse("linux/amd64");
        let images = Stages::new(&all, Some("app")).images(&arguments, &native, Some("arm64"));
        let images = images.into_iter();
        let images = images.map(|it| format!("{} {}", it.name, it.platform.unwrap()));
        let expected = [
            "files:2 arm64",
            "go:2 linux/amd64",
            "mounted arm64",
            "r.test/base:2 arm64",
        ];
        assert_eq!(Vec::from_iter(BTreeSet::from_iter(images)), expected);
    }
}
