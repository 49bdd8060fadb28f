//! Where the steps of a plan are written, for annotations of a build server.

use std::path::Path;
use std::sync::Arc;

use banquet_core::plan::{Item, Plan, Subject};
use banquet_sdk::Origin;

use crate::report::formats::ci::Places;

/// The places of all steps and subjects, with files as they are called in the directory `root`:
/// that of the repository, as the build server has it.
pub fn of(plan: &Plan, root: &Path) -> Places {
    let mut places = Places::default();
    for task in &plan.tasks {
        let name = task.subject.name();
        if let Some(origin) = of_subject(&task.subject) {
            places.insert(name, Vec::new(), within(&origin, root));
        }
        for item in &task.items {
            if let Item::Step { number, node } = item {
                node.visit(&mut vec![*number], &mut |path, node| {
                    if let Some(origin) = node.origin() {
                        places.insert(name, path.to_vec(), within(origin, root));
                    }
                });
            }
        }
    }
    places
}

fn of_subject(subject: &Subject) -> Option<Origin> {
    match subject {
        Subject::Cluster(cluster) => cluster.origin.clone(),
        Subject::Instance(instance) => instance.origin.clone(),
    }
}

fn within(origin: &Origin, root: &Path) -> Origin {
    match origin.file.strip_prefix(root) {
        Ok(file) => Origin {
            file: Arc::new(file.to_path_buf()),
            ..origin.clone()
        },
        Err(_) => origin.clone(),
    }
}
