//! The text of a Dockerfile: what the section adds to it, and the labels of every stage.

use banquet_erb::Environment;
use banquet_sdk::{Context, Error, Result};
use banquet_sdk_tools::tool::ruby::Syntax;
use serde_json::{Map, Value, json};

use super::instructions::{self, mount_option};
use super::stages::Stages;
use crate::config::flavor::Flavor;
use crate::config::spec::Spec;
use crate::images::prepare::key::KeyFiles;
use crate::images::prepare::script_instructions;

const MAX_DOCKERFILE_BYTES: u64 = 16 << 20;

/// The Dockerfile's text with the lines that the section adds. `base` is the image where the
/// section names no Dockerfile.
pub fn text(cx: &Context, settings: &Spec, base: &str) -> Result<String> {
    let mut text = match &settings.dockerfile {
        Some(path) => {
            let text = banquet_system::text::read(&cx.root.join(path), MAX_DOCKERFILE_BYTES)
                .map_err(|error| {
                    Error::config("/dockerfile", format!("read {path}: {error}"))
                        .hint("The path is relative to the directory of the configuration.")
                })?;
            rendered(cx, settings, path, &text, base)?
        }
        None => format!("FROM {base}\n"),
    };
    if !text.ends_with('\n') {
        text.push('\n');
    }
    if let Some(preparation) = settings.image_preparation() {
        text.push_str(&preparation.instructions());
    } else if settings.repairs_sources_in_build() {
        text.push_str(&script_instructions("sources"));
    }
    for line in &settings.intermediate_instructions.0 {
        text.push_str(&format!("{line}\n"));
    }
    for command in &settings.provision_command.0 {
        text.push_str(&format!("RUN {command}\n"));
    }
    Ok(text)
}

/// The Dockerfile as ERB makes it, in which every setting of the driver is a variable (`@username`), as
/// in kitchen-docker (its erb_context.rb).
fn rendered(cx: &Context, settings: &Spec, path: &str, text: &str, base: &str) -> Result<String> {
    if !text.contains("<%") {
        return Ok(text.to_owned());
    }
    let variables = template_variables(cx, settings, text, base)?;
    // kitchen-docker_cli also offers the settings as `config[:key]`.
    let config = if settings.flavor == Flavor::Cli && text.contains("config[") {
        let key = |name: &str| format!("{}.to_sym =>", quote_in_tag(name));
        format!(
            "config = {{{}}}; ",
            Syntax { key, ..RUBY }.pairs(&variables)
        )
    } else {
        String::new()
    };
    let variables: String = variables
        .iter()
        .filter(|(name, _)| name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_'))
        .map(|(name, value)| format!("@{name} = {}; ", RUBY.literal(value)))
        .collect();
    // On the first line: the others keep their numbers.
    let template = format!("<% {variables}{config}%>{text}");
    let environment = || Environment {
        directory: cx.root.clone(),
        ..Environment::current()
    };
    let rendered = banquet_erb::render(&template, &cx.root.join(path), environment);
    let rendered = rendered.map_err(|error| {
        let line = template[..error.place.start.min(template.len())].matches('\n');
        let message = format!("{path}:{}: {error}", line.count() + 1);
        Error::config("/dockerfile", message).with_hints(Vec::from_iter(error.help))
    })?;
    Ok(rendered.text)
}

fn template_variables(
    cx: &Context,
    settings: &Spec,
    text: &str,
    base: &str,
) -> Result<Map<String, Value>> {
    let family = cx.identity.platform.split('-').next();
    let mut variables = Map::from_iter([
        ("image".to_owned(), json!(base)),
        ("platform".to_owned(), json!(family)),
        ("username".to_owned(), json!(settings.username())),
        // Without `prepare` there is no key; Dockerfiles read the file all the same.
        ("public_key".to_owned(), json!("/dev/null")),
    ]);
    variables.extend(cx.section.written().values);
    if let Some(Value::Object(own)) = variables.get("dockerfile_vars").cloned() {
        variables.extend(own);
    }
    if settings.has_login() && (text.contains("@public_key") || text.contains("@private_key")) {
        let files = KeyFiles::of(cx);
        files.ensure()?;
        variables.insert("public_key".into(), json!(files.public.to_string_lossy()));
        variables.insert("private_key".into(), json!(files.private.to_string_lossy()));
    }
    Ok(variables)
}

/// Ruby inside an ERB tag.
const RUBY: Syntax = Syntax {
    string: quote_in_tag,
    key: |name| format!("{} =>", quote_in_tag(name)),
    braces: ["{", "}"],
};

fn quote_in_tag(text: &str) -> String {
    let quoted = text.replace('\\', "\\\\").replace('\'', "\\'");
    // A tag would end with it.
    format!("'{}'", quoted.replace("%>", "%'+'>"))
}

/// `text` with `line` after each `FROM`: what a build leaves behind when it is killed bears the
/// labels of the stage that it was in.
pub fn with_each_stage(text: &str, line: &str) -> String {
    let mut out = text.to_owned();
    let all = instructions::parse(text);
    for from in all.iter().rev().filter(|it| it.keyword == "FROM") {
        out.insert_str(from.span.end, &format!("{line}\n"));
    }
    out
}

/// `text` with `line` as the last step of the stage that is built.
pub fn with_last_step(text: &str, target: Option<&str>, line: &str) -> String {
    let mut out = text.to_owned();
    if let Some(end) = Stages::new(&instructions::parse(text), target).end_of_target() {
        out.insert_str(end, line);
    }
    out
}

/// `text` without the mounts of secrets and ssh agents that are not `required`. `docker build` skips
/// them if it is given none, but BuildKit fails if it has no client to ask.
pub fn without_optional_secrets(text: &str) -> String {
    let mut out = text.to_owned();
    for instruction in instructions::parse(text).iter().rev() {
        let mut lines = text[instruction.span.clone()].to_owned();
        for mount in instruction.flag_values("mount") {
            if matches!(mount_option(mount, "type"), Some("secret" | "ssh"))
                && matches!(mount_option(mount, "required"), None | Some("false"))
            {
                let flag = format!("--mount={mount}");
                let mut places = lines
                    .match_indices(&flag)
                    .map(|(at, _)| at..at + flag.len());
                let ends_word = |c: char| c.is_whitespace() || c == '\\';
                if let Some(place) = places.find(|it| lines[it.end..].starts_with(ends_word)) {
                    lines.replace_range(place, "");
                }
            }
        }
        out.replace_range(instruction.span.clone(), &lines);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_optional_secrets_are_removed() {
        let kept = "RUN --mount=type=ssh,required --mount=target=/a";
        let text = format!("{kept} --mount=type=ssh \\\n --mount=id=a,type=secret make\n");
        let expected = format!("{kept}  \\\n  make\n");
        assert_eq!(without_optional_secrets(&text), expected);
    }

    #[test]
    fn every_stage_is_labelled_and_nothing_else() {
        for (text, labelled) in [
            ("FROM a\nRUN x\n", "FROM a\n+\nRUN x\n"),
            (
                "ARG V=1\nfrom a:$V AS one\nFROM b\n",
                "ARG V=1\nfrom a:$V AS one\n+\nFROM b\n+\n",
            ),
            (
                "FROM \\\n  # why\n\n  a\nRUN psql 'SELECT * \\\nFROM t'\n",
                "FROM \\\n  # why\n\n  a\n+\nRUN psql 'SELECT * \\\nFROM t'\n",
            ),
            (
                "FROM a\nRUN x <<-'END' && y <<<z\nFROM t\n\tEND\nFROM b\n",
                "FROM a\n+\nRUN x <<-'END' && y <<<z\nFROM t\n\tEND\nFROM b\n+\n",
            ),
            (
                "# escape=`\nFROM a\nRUN dir c:\\\nFROM b\n",
                "# escape=`\nFROM a\n+\nRUN dir c:\\\nFROM b\n+\n",
            ),
        ] {
            assert_eq!(with_each_stage(text, "+"), labelled);
        }
    }
}
