//! Names the files of newer versions that a command passes over. Commands that need such a file
//! fail with the same message.

use banquet_core::Session;
use banquet_core::state::{Format, NewerFormat};

use super::terminal::mask;

fn note(refusal: &impl std::fmt::Display) {
    mask::note(&format!("$$$$$$ {refusal}. {}", NewerFormat::HINT));
}

/// The cache of plugins. Without it, each plugin is asked again.
pub fn note_plugin_cache(session: &Session) {
    let path = session.project().kitchen().join("plugins.json");
    if let Err(refusal) = Format::PLUGINS.check_file(&path) {
        note(&refusal);
    }
}

/// The states of instances that the configuration does not have.
pub fn note_unconfigured_states(session: &Session) {
    let instances = &session.matrix().instances;
    for (name, refusal) in session.project().newer_states() {
        if !instances.iter().any(|it| it.name == name) {
            note(&refusal);
        }
    }
}

pub fn note_snapshots(session: &Session, subject: &str) {
    for refusal in session.snapshots().refusals(subject) {
        note(&refusal);
    }
}

/// All files that describe machines or snapshots.
pub fn note_all(session: &Session) {
    let project = session.project();
    let (states, clusters) = (project.newer_states(), project.newer_clusters());
    let refusals = states.into_values().chain(clusters.into_values());
    for refusal in refusals.chain(project.check_format().err()) {
        note(&refusal);
    }
    for subject in session.snapshots().subjects() {
        note_snapshots(session, &subject);
    }
}
