//! What decides how a step ends, as a short text: `--resume` goes on only behind steps that are still
//! what they were.

use std::fmt::Write;

use crate::matrix::Cluster;
use crate::plan::tree::{StepNode, each};

/// Hash of the step's own settings, and of those of the plugins that it uses in `cluster`. What the
/// files of the project hold is no part of it.
pub fn inputs(node: &StepNode, cluster: &Cluster) -> String {
    let mut text = String::new();
    each(node, &mut |step| {
        let options = &step.options;
        let expected = (
            options.expect_failure,
            options.allow_failure,
            options.idempotent,
            &options.files_except,
        );
        // It cannot fail: a text takes whatever is written.
        let _ = write!(
            text,
            "{}\n{:?}\n{expected:?}\n{:?}\n",
            step.text, step.released.action, step.overrides.values
        );
        for member in step.suites().filter_map(|suite| cluster.member(suite)) {
            for kind in step.form().plugins {
                let plugin = member.plugin(*kind);
                let _ = writeln!(text, "{} {:?}", plugin.name, plugin.section.values);
            }
        }
    });
    blake3::hash(text.as_bytes()).to_hex()[..16].to_owned()
}
