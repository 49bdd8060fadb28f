//! Runs jobs on copies of the cluster. It knows no scenario and no rule.
//!
//! The `workspace` opens the project, also at its `old_release`, and `tooling` reads how it is deployed. The `template`
//! makes a kitchen file of a script, without its `secrets` if that is a reproducer. A `copy` runs it, and tells the
//! `journal`, which has the `record`. `capacity` measures the load. `changes` compares the project with the release of
//! `--since`, and `accepted` has the files of `kitchen accept`.

pub(super) mod accepted;
pub(super) mod capacity;
mod changes;
pub(super) mod copy;
pub(super) mod journal;
mod old_release;
pub(super) mod record;
mod secrets;
pub(super) mod template;
mod tooling;
pub(super) mod workspace;
