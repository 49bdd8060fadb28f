//! Removes the checkouts of releases when no machine can need them. They have copies of files such as `.env`.

use std::path::{Path, PathBuf};
use std::time::Duration;

use banquet_core::explore;
use banquet_core::state::Project;
use banquet_stack::release::{is_unused_for, list_exports, remove_export};

use super::terminal::mask;

/// The checkouts that a command has used within `age`. Reading the kitchen file is a use, so call this first.
pub fn list_recent(root: &Path, age: Duration) -> Vec<PathBuf> {
    let mut checkouts = list_exports(root);
    checkouts.retain(|checkout| !is_unused_for(checkout, age));
    checkouts
}

fn list_unused(project: &Project, spared: &[PathBuf]) -> Vec<PathBuf> {
    let has_no_machine = project.state_files().is_ok_and(|states| states.is_empty());
    if !has_no_machine || explore::is_running(project) {
        return Vec::new();
    }
    let mut checkouts = list_exports(&project.root);
    checkouts.retain(|checkout| !spared.contains(checkout));
    checkouts
}

pub fn remove_unused(project: &Project, spared: &[PathBuf]) {
    for checkout in list_unused(project, spared) {
        remove_export(&checkout);
        let path = checkout.display();
        mask::note(&format!("       Removed the checkout {path}."));
    }
}

pub fn name_unused(project: &Project, spared: &[PathBuf]) {
    for checkout in list_unused(project, spared) {
        let path = checkout.display();
        mask::note(&format!("       `--yes` removes the checkout {path}."));
    }
}
