//! Separates the options of a command of Docker, or of `sudo` before it, from its operands.

/// The options that take a value, apart from those that are written with `=`.
pub fn options_with_values(command: &str) -> &'static str {
    match command {
        "docker" => "--config -c --context -H --host -l --log-level --tlscacert --tlscert --tlskey",
        "compose" => {
            "-f --file -p --project-name --project-directory --profile --env-file --ansi --progress --parallel -H --host --context --log-level"
        }
        "exec" => "-e --env --env-file --index -u --user -w --workdir --detach-keys",
        "run" => {
            "-e --env --env-from-file -u --user -w --workdir --entrypoint --name -l --label -p --publish -v --volume --cap-add --cap-drop --pull"
        }
        "build" => {
            "-f --file -t --tag -o --output -m --memory -c --cpu-shares --add-host --allow --annotation --attest --build-arg --build-context --builder --cache-from --cache-to --call --cgroup-parent --iidfile --label --metadata-file --network --no-cache-filter --platform --progress --provenance --sbom --secret --shm-size --ssh --target --ulimit"
        }
        "logs" => "-n --tail --since --until --index",
        "stop" | "restart" | "kill" | "down" => "-t --time --timeout -s --signal --rmi",
        "up" | "start" | "create" => {
            "-t --timeout --wait-timeout --pull --scale --exit-code-from --attach --no-attach"
        }
        "inspect" => "-f --format --type",
        "sudo" => {
            "-a --auth-type -C --close-from -c --login-class -D --chdir -g --group -h --host -p --prompt -R --chroot -r --role -T --command-timeout -t --type -U --other-user -u --user"
        }
        _ => "--index --protocol --format --filter --status",
    }
}

#[derive(Clone, Debug, Default)]
pub struct Arguments {
    /// Groups such as `-it` are taken apart.
    pub options: Vec<(String, Option<String>)>,
    pub operands: Vec<String>,
}

impl Arguments {
    /// `words` follow `command`.
    pub fn parse(command: &str, words: &[String]) -> Self {
        let takes_value = |name: &str| options_with_values(command).split(' ').any(|it| it == name);
        let has_inner_command =
            ["docker", "compose", "exec", "run", "top", "sudo"].contains(&command);
        let (mut parsed, mut words) = (Self::default(), words.iter().cloned());
        while let Some(word) = words.next() {
            if word == "--" {
                break;
            } else if word.starts_with("--") {
                let (name, value) = word
                    .split_once('=')
                    .map_or((&*word, None), |it| (it.0, Some(it.1.into())));
                parsed.options.push((
                    name.into(),
                    value.or_else(|| takes_value(name).then(|| words.next())?),
                ));
            } else if word.starts_with('-') && word.len() > 1 {
                for (at, letter) in word.char_indices().skip(1) {
                    let (name, rest) = (format!("-{letter}"), &word[at + letter.len_utf8()..]);
                    if takes_value(&name) || rest.starts_with('=') {
                        let attached = (!rest.is_empty())
                            .then(|| rest.strip_prefix('=').unwrap_or(rest).into());
                        parsed
                            .options
                            .push((name, attached.or_else(|| words.next())));
                        break;
                    }
                    parsed.options.push((name, None));
                }
            } else {
                parsed.operands.push(word);
                if has_inner_command {
                    break;
                }
            }
        }
        parsed.operands.extend(words);
        parsed
    }

    pub fn has(&self, names: &[&str]) -> bool {
        self.options
            .iter()
            .any(|(name, _)| names.contains(&name.as_str()))
    }

    /// Removes these options, and returns their values.
    pub fn take(&mut self, names: &[&str]) -> Vec<String> {
        self.options
            .extract_if(.., |(name, _)| names.contains(&name.as_str()))
            .filter_map(|it| it.1)
            .collect()
    }

    pub fn into_words(self) -> Vec<String> {
        let options = self
            .options
            .into_iter()
            .flat_map(|(name, value)| match value {
                Some(value) if !value.is_empty() => vec![format!("{name}={value}")],
                value => [name].into_iter().chain(value).collect(),
            });
        options.chain(self.operands).collect()
    }
}
