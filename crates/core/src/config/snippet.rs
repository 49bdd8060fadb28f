//! YAML that does not come from a file, such as a step on the command line.

use std::path::Path;

use banquet_system::{Gather, Secrets};

use super::loaded::Config;
use super::node::Node;
use super::problem::{Problem, Problems};
use super::source::{Source, Sources};
use super::yaml;

impl Config {
    /// Parses `text`, which messages call `name`, and registers its secrets. The returned sources
    /// have the files of the configuration and the text.
    pub(crate) fn parse_snippet(
        &self,
        (name, text): (&str, &str),
        secrets: &Secrets,
        problems: &mut Problems,
    ) -> Result<(Node, Sources), Problem> {
        let source = Source::new(Path::new(name), &self.root, text.to_owned());
        let mut sources = self.sources.clone();
        let file = sources.add(source.clone());
        let parsed = yaml::parse(&source, file, &mut problems.list);
        let mut found = Gather::declaring(self.declared.iter().cloned());
        match &parsed {
            Ok(node) => found.tree(&node.to_json()),
            Err(_) => found.lines(&text.replace(['{', '}', ','], "\n")),
        }
        secrets.learn(found);
        Ok((parsed?, sources))
    }
}
