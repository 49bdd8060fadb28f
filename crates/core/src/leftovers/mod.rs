//! What earlier runs of a project left behind: `survey` asks every driver what bears the project's
//! labels, `classify` says of each thing whether anybody still wants it, `remove` removes what nobody
//! does, under the locks. Called by `kitchen gc`; calls the state and the plugins.

mod classify;
mod remove;
mod survey;

pub use classify::Class;
pub(crate) use remove::remove;
pub use remove::{How, Outcome, Row};
pub(crate) use survey::Silent;
pub use survey::survey;
