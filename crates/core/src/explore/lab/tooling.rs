//! Reads the facts about the project that the commands of "How to deploy" need.

use std::collections::BTreeSet;

use banquet_sdk::releases::Release;
use banquet_stack::compose::{Project, ProjectRelease};
use banquet_system::files::locate;
use banquet_system::{Secrets, text};
use shell_words::quote;

use super::workspace::find_compose_project;
use crate::explore::model::{ComposeCall, Stack, Tooling};

const LARGEST_FILE: u64 = 8 << 20;
/// A Compose file without these words builds no image.
const BUILD_WORDS: [&str; 3] = ["build", "extends", "include"];

impl Tooling {
    pub(crate) fn read(stack: &Stack, secrets: &Secrets) -> Self {
        let working_tree = Release::working_tree(&stack.root);
        let old = stack.old().release.as_ref();
        let old = old.unwrap_or(&working_tree);
        let own_command = stack.settings.upgrade_command.as_ref();
        Self {
            own_command: own_command.map(|command| stack.portable(command)),
            has_old_files: old.root != stack.root,
            jobs: BTreeSet::new(),
            new: ComposeCall::read(stack, &working_tree, secrets).unwrap_or_default(),
            old: ComposeCall::read(stack.old(), old, secrets).unwrap_or_default(),
        }
    }
}

impl ComposeCall {
    fn read(stack: &Stack, release: &Release, secrets: &Secrets) -> Option<Self> {
        let (_, project) = find_compose_project(&stack.cluster)?;
        let own = ProjectRelease::new(release.clone(), &project, &stack.root).ok()?;
        let files = &own.project.files;
        // The user's shell may lack the variable that has named the files here.
        let is_usual = std::env::var_os("COMPOSE_FILE").is_none()
            && (project.files == project.find_files(&stack.root)
                || *files == project.find_files(&release.root));
        let mut variables = project.environment.clone();
        variables.extend(release.variables.clone());
        for value in variables.values_mut() {
            // A quoted secret would not be recognised later.
            *value = secrets.mask(value).into_owned();
        }
        let may_build = |file: &String| {
            let text = text::read_lossy(&locate(file, &release.root), LARGEST_FILE);
            text.is_ok_and(|text| BUILD_WORDS.iter().any(|word| text.contains(word)))
        };
        let members = stack.outline.members();
        let services = members.map(|(service, member)| (member.into(), service.name.clone()));
        Some(Self {
            program: write_program(&Project {
                files: if is_usual { Vec::new() } else { files.clone() },
                environment: variables,
                ..project
            }),
            may_build: files.iter().any(may_build),
            services: services.collect(),
        })
    }
}

fn write_program(project: &Project) -> String {
    let variables = project.environment.iter();
    let mut words = Vec::from_iter(variables.map(|(name, own)| format!("{name}={}", quote(own))));
    words.push("docker compose".into());
    let lists = [&project.files, &project.env_file, &project.profiles];
    for (option, values) in ["-f", "--env-file", "--profile"].into_iter().zip(lists) {
        words.extend(values.iter().map(|own| format!("{option} {}", quote(own))));
    }
    words.join(" ")
}
