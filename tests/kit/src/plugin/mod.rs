//! Fixtures that call a plugin directly, without the `kitchen` command.

mod container;
mod exec;
mod fixture;
mod lines;
mod machine;

pub use container::Container;
pub use exec::{answer, run};
pub use fixture::{Fixture, identity, merged};
pub use lines::Lines;
pub use machine::Machine;
