//! kitchen-docker and kitchen-docker_cli put their settings into a command line, so the shell of
//! the workstation expands them. This module does the same to a section, without running anything.
//! `paths` resolves what the `docker` command itself reads from the workstation.

pub mod paths;
mod shell;

use banquet_sdk::{Context, Error, Section};
use banquet_sdk_tools::shell::login;
use serde_json::Value;

pub use shell::Position;
use shell::{Expander, Refused};

pub type Keys = &'static [(Position, &'static [&'static str])];

/// The keys that kitchen-docker's driver passes to the shell.
pub const DOCKER: Keys = &[
    (
        Position::Arguments,
        &["run_options", "build_options", "run_command"],
    ),
    (Position::Quoted, &["env_variables"]),
    (
        Position::Argument,
        &[
            "add_host",
            "cap_add",
            "cap_drop",
            "devices",
            "dns",
            "docker_platform",
            "forward",
            "gpus",
            "hostname",
            "http_proxy",
            "https_proxy",
            "instance_name",
            "links",
            "mount",
            "security_opt",
            "socket",
            "tls_cacert",
            "tls_cert",
            "tls_key",
            "tmpfs",
            "volume",
            "volumes_from",
        ],
    ),
];

/// The keys that kitchen-docker_cli passes to the shell.
pub const CLI: Keys = &[
    (Position::Arguments, &["command"]),
    (
        Position::Argument,
        &[
            "add_host",
            "container_name",
            "dns",
            "expose",
            "hostname",
            "link",
            "mount",
            "network",
            "publish",
            "security_opt",
            "volume",
            "volumes_from",
        ],
    ),
];

/// The keys that kitchen-docker's transport passes to the shell.
pub const TRANSPORT: Keys = &[
    (Position::Quoted, &["env_variables"]),
    (Position::Argument, &["socket", "username", "working_dir"]),
];

/// Errors, warnings and substituted values from the expansion of a section.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// Substitutions that only a real shell can make.
    pub errors: Vec<Error>,
    /// Variables that are not set.
    pub warnings: Vec<Error>,
    /// The values that came from the environment.
    pub values: Vec<String>,
}

/// Expands the values of `keys` in place, with the project as the working directory.
pub fn section(section: &mut Section, keys: Keys, cx: &Context) -> Findings {
    let directory = cx.root.display().to_string();
    let lookup = |name: &str| std::env::var(name).ok();
    let mut findings = Findings::default();
    for (position, names) in keys {
        for key in *names {
            let Some(value) = section.values.get_mut(*key) else {
                continue;
            };
            // A command in the form of a list is split already, and never met a shell.
            if key.ends_with("command") && value.is_array() {
                continue;
            }
            let mut expander = Expander::new(&directory, &lookup);
            expander.keeps_unknown = login::has_multisuites(cx);
            expand_value(value, *position, &mut expander);
            findings.add(key, expander);
        }
    }
    findings
}

fn expand_value(value: &mut Value, position: Position, expander: &mut Expander<'_>) {
    match value {
        Value::String(text) => *text = expander.expand(text, position),
        Value::Array(items) => {
            for item in items {
                expand_value(item, position, expander);
            }
        }
        // kitchen-docker escapes the values of options that are written as a map.
        Value::Object(map) if position != Position::Arguments => {
            for item in map.values_mut() {
                expand_value(item, position, expander);
            }
        }
        _ => {}
    }
}

impl Findings {
    fn add(&mut self, key: &str, expander: Expander<'_>) {
        const ESCAPE: &str = "To pass a `$` on to the container, write `\\$`.";
        let pointer = format!("/{key}");
        self.values.extend(expander.values);
        if expander.saw_unset {
            // The name is left out: it may be the end of a password with a `$`.
            let message = format!("`{key}` uses a variable that is not set on the workstation");
            let warning = Error::config(&pointer, message);
            let warning = warning.hint("It is empty. Set it, or write `${NAME:-default}`.");
            self.warnings.push(warning.hint(ESCAPE));
        }
        let (written, command) = match expander.refused {
            None => return,
            Some(Refused::Command(command)) => (format!("$({command})"), command),
            Some(Refused::Parameter(text)) => (format!("${{{text}}}"), format!("echo ${{{text}}}")),
        };
        let message = format!("`{key}` has `{written}`, which needs a shell on the workstation");
        let error = Error::config(pointer, message)
            .hint(format!("Write it as ERB: <%= `{command}`.strip %>"));
        self.errors.push(error.hint(ESCAPE));
    }
}
