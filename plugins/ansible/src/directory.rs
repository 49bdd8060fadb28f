//! Chooses the directory in which the playbook and the commands around it start on the instance.

use std::path::Path;

use banquet_sdk::Context;
use banquet_sdk_tools::shell::login;

use crate::play;
use crate::settings::Config;

/// Whether they start where a login does, as in kitchen-ansible. They start in `root_path` in a
/// cluster, and if a command, flag or variable names one of its files by a relative path. `stage` has
/// these files.
pub fn is_home(cx: &Context, config: &Config, stage: &Path) -> bool {
    let commands = [
        &config.custom_pre_play_command,
        &config.ansible_playbook_command,
        &config.custom_post_play_command,
    ];
    let raw = play::raw(config);
    let variables = config.env_vars.values().map(|it| &it.0);
    let mut texts = commands
        .into_iter()
        .flatten()
        .chain(variables)
        .chain([&raw]);
    login::applies(cx) && !texts.any(|text| names_staged_file(text, stage))
}

fn names_staged_file(text: &str, stage: &Path) -> bool {
    let text = ["$PWD/", "${PWD}/", "$(pwd)/"]
        .iter()
        .fold(text.to_owned(), |text, prefix| text.replace(prefix, " "));
    let is_separator = |it: char| it.is_whitespace() || "\"'`=@<>|&;(),:".contains(it);
    text.split(is_separator).any(|word| {
        let first = word.trim_start_matches("./").split('/').next();
        let first = first.filter(|it| !it.is_empty() && !it.starts_with(['.', '~', '$']));
        // A command may also write a file of variables for the playbook.
        let is_yaml = |name: &str| matches!(name.rsplit_once('.'), Some((_, "yml" | "yaml")));
        first.is_some_and(|name| is_yaml(name) || stage.join(name).exists())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_relative_paths_of_staged_files_count() {
        let stage = tempfile::tempdir().unwrap();
        std::fs::create_dir(stage.path().join("roles")).unwrap();
        for (text, expected) in [
            ("git clone https://example.com/a roles/a", true),
            ("ls ./roles", true),
            ("ls \"$PWD/roles\"", true),
            ("-e @more.yml", true),
            ("ansible-playbook /tmp/kitchen/site.yml", false),
            ("cat /tmp/kitchen/roles/a/key >> .ssh/known_hosts", false),
            ("ls ~/roles $HOME/roles . ..", false),
        ] {
            assert_eq!(names_staged_file(text, stage.path()), expected, "{text}");
        }
    }
}
