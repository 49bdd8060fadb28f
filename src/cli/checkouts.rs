//! Removes the checkouts of releases when no machine can need them. They have copies of files such as `.env`.

use std::path::PathBuf;

use banquet_core::explore::LOCK;
use banquet_core::state::{Found, Lock, Project};
use banquet_sdk_tools::release::{list_exports, remove_export};

use super::terminal::mask;

fn list_unused(project: &Project) -> Vec<PathBuf> {
    let is_exploring = matches!(Lock::look(&project.kitchen(), LOCK), Ok(Found::Held(_)));
    let has_no_machine = project.state_files().is_ok_and(|states| states.is_empty());
    if has_no_machine && !is_exploring {
        list_exports(&project.root)
    } else {
        Vec::new()
    }
}

pub fn remove_unused(project: &Project) {
    for checkout in list_unused(project) {
        remove_export(&checkout);
        let path = checkout.display();
        mask::note(&format!("       Removed the checkout {path}."));
    }
}

pub fn name_unused(project: &Project) {
    for checkout in list_unused(project) {
        let path = checkout.display();
        mask::note(&format!("       `--yes` removes the checkout {path}."));
    }
}
