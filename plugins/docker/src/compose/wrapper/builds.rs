//! Keeps `.kitchen`, which has the secrets of the living cluster, out of the images that a local command builds.

use std::io;
use std::path::Path;

use banquet_stack::compose::model::Build;

use super::arguments::Arguments;
use super::definitions::resolve;
use super::redirection::Caller;
use crate::compose::build_context::Contexts;
use crate::compose::stored_file::write_model;

const FILE_OPTIONS: [&str; 2] = ["-f", "--file"];
/// The words that can stand between `docker` and `build`.
const GROUPS: [&str; 3] = ["builder", "buildx", "image"];

pub struct Builds<'a> {
    pub caller: &'a Caller,
    pub kitchen_dir: &'a Path,
    /// A new directory, which lasts as long as the wrappers.
    pub scratch: &'a Path,
}

impl Builds<'_> {
    /// The arguments that build from copies of the contexts. None if the call builds nothing from `.kitchen`.
    pub fn redirect(&self, words: &[String]) -> io::Result<Option<Vec<String>>> {
        if self.caller.is_standalone {
            return self.redirect_compose(words);
        }
        let operands = Arguments::parse("docker", words).operands;
        let mut start = words.len() - operands.len();
        start += usize::from(
            operands
                .first()
                .is_some_and(|word| GROUPS.contains(&word.as_str())),
        );
        let rest = match words.get(start).map(String::as_str) {
            Some("build") => self.redirect_docker(&words[start + 1..])?,
            Some("compose") => self.redirect_compose(&words[start + 1..])?,
            _ => None,
        };
        Ok(rest.map(|rest| [&words[..=start], &rest].concat()))
    }

    fn redirect_docker(&self, words: &[String]) -> io::Result<Option<Vec<String>>> {
        let mut arguments = Arguments::parse("build", words);
        let [context] = &arguments.operands[..] else {
            return Ok(None);
        };
        let locate = |path: &str| {
            self.caller
                .directory
                .join(path)
                .to_string_lossy()
                .into_owned()
        };
        let original = locate(context);
        let dockerfile = arguments.take(&FILE_OPTIONS).pop();
        let mut build = Build {
            context: original.clone(),
            dockerfile: dockerfile
                .as_deref()
                .filter(|file| *file != "-")
                .map(locate),
            ..Build::default()
        };
        Contexts::new(self.kitchen_dir, self.scratch).redirect_main_context(&mut build)?;
        if build.context == original {
            return Ok(None);
        }
        arguments.operands = vec![build.context];
        let file_option = dockerfile.map(|file| ("--file".into(), Some(file)));
        arguments.options.extend(file_option);
        Ok(Some(arguments.into_words()))
    }

    fn redirect_compose(&self, words: &[String]) -> io::Result<Option<Vec<String>>> {
        let mut global = Arguments::parse("compose", words);
        let operands = std::mem::take(&mut global.operands);
        if operands.first().is_none_or(|command| command != "build") {
            return Ok(None);
        }
        // Compose itself reports a file that it cannot read.
        let Some(original) = resolve(self.caller, global.clone(), &[], true) else {
            return Ok(None);
        };
        let mut model = original.clone();
        let services: Vec<&str> = original.services.keys().map(String::as_str).collect();
        Contexts::new(self.kitchen_dir, self.scratch).redirect(&mut model, &services)?;
        if model == original {
            return Ok(None);
        }
        let file = self.scratch.join("compose.json");
        write_model(&file, &model)?;
        // Compose reads its own settings, and the secrets of a build, from the `.env` beside the first file.
        let first = global.take(&FILE_OPTIONS).into_iter().next();
        let first = first.map(|file| self.caller.directory.join(file));
        let directory = first.as_deref().and_then(Path::parent);
        let directory = directory
            .unwrap_or(&self.caller.directory)
            .to_string_lossy();
        // The caller's own option comes later, and so wins.
        let option = ("--project-directory".into(), Some(directory.into()));
        global.options.insert(0, option);
        let file = file.to_string_lossy().into();
        global.options.push(("--file".into(), Some(file)));
        Ok(Some([global.into_words(), operands].concat()))
    }
}
