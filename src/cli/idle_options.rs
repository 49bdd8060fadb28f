//! Says which options of a command line have no effect beside the others. Earlier releases accepted
//! them, so they are not errors.

use clap::ArgMatches;
use clap::parser::ValueSource;

use super::terminal::mask;

/// With the option `winner`, `command` ignores the options `idle`. All are ids of clap.
struct Rule {
    command: &'static str,
    winner: &'static str,
    idle: &'static [&'static str],
}

const RULES: &[Rule] = &[
    Rule {
        command: "test",
        winner: "shrink",
        idle: &[
            "concurrency",
            "fail_fast",
            "quiet",
            "verbose",
            "format",
            "progress",
        ],
    },
    Rule {
        command: "plan",
        winner: "command",
        idle: &[
            "destroy",
            "from",
            "until",
            "resume",
            "no_recreate",
            "failed",
            "reuse",
            "no_reuse",
            "gate",
            "no_gate",
        ],
    },
    Rule {
        command: "plan",
        winner: "why",
        idle: &["gate"],
    },
    Rule {
        command: "list",
        winner: "bare",
        idle: &["json", "live", "probe", "timeout"],
    },
    Rule {
        command: "logs",
        winner: "all_sessions",
        idle: &["session_id"],
    },
    Rule {
        command: "init",
        winner: "cluster",
        idle: &["provisioner"],
    },
];

pub fn warn(matches: &ArgMatches) {
    for message in find(matches) {
        mask::note(&format!("$$$$$$ {message}"));
    }
}

fn find(matches: &ArgMatches) -> Vec<String> {
    let Some((command, options)) = matches.subcommand() else {
        return Vec::new();
    };
    let is_given = |id: &str| options.value_source(id) == Some(ValueSource::CommandLine);
    let mut messages = Vec::new();
    for rule in RULES
        .iter()
        .filter(|rule| rule.command == command && is_given(rule.winner))
    {
        let winner = match rule.winner {
            "command" => match options
                .get_raw("command")
                .and_then(|mut values| values.next())
            {
                Some(planned) if planned != "test" => format!("--for {}", planned.display()),
                _ => continue,
            },
            id => spell(id),
        };
        let idle = rule.idle.iter().filter(|id| is_given(id));
        messages.extend(idle.map(|id| format!("`{}` has no effect with `{winner}`.", spell(id))));
    }
    if command == "logs" && is_given("log_level") {
        messages.push("`--log-level` does not filter the logs: `--level` does.".into());
    }
    if command == "logs"
        && options
            .get_raw("names")
            .is_some_and(|names| names.len() > 1)
    {
        messages.push(
            "`logs` shows only the first name. A cluster's name shows all its members.".into(),
        );
    }
    if command == "list"
        && is_given("timeout")
        && !["bare", "live", "probe"].into_iter().any(is_given)
    {
        messages.push("`--timeout` has no effect without `--live` or `--probe`.".into());
    }
    messages
}

fn spell(id: &str) -> String {
    format!("--{}", id.replace('_', "-"))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use crate::cli::command::Arguments;

    fn messages(line: &str) -> String {
        let matches = Arguments::command().try_get_matches_from(line.split(' '));
        super::find(&matches.unwrap()).join(" ")
    }

    #[test]
    fn idle_option_is_named() {
        for (line, text) in [
            (
                "kitchen test --shrink --verbose",
                "`--verbose` has no effect with `--shrink`",
            ),
            (
                "kitchen plan --for verify --gate",
                "`--gate` has no effect with `--for verify`",
            ),
            ("kitchen plan --why 1 --gate", "`--gate` has no effect"),
            ("kitchen list --bare --json", "`--json` has no effect"),
            ("kitchen list --timeout 1s", "without `--live`"),
            (
                "kitchen logs --all-sessions --session-id 1",
                "`--session-id` has no effect",
            ),
            ("kitchen logs a b", "only the first"),
            ("kitchen logs -l warn", "`--level`"),
            (
                "kitchen init --cluster -P ansible",
                "`--provisioner` has no effect",
            ),
        ] {
            assert!(messages(line).contains(text), "{line}: {}", messages(line));
        }
    }

    #[test]
    fn defaults_and_effective_options_are_silent() {
        for line in [
            "kitchen plan --for test --gate",
            "kitchen plan --for verify",
            "kitchen init --cluster",
        ] {
            assert_eq!(messages(line), "", "{line}");
        }
    }
}
