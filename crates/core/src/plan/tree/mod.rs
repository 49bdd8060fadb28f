//! The typed steps on which the planner, the engine and the verdict work.
//!
//! Each type here has a released type of the same name, which cannot grow. `compat` converts a
//! released value once, when it enters the library. The typed value dereferences to it for plain data,
//! such as names and options.

mod cluster;
mod node;
mod table;
mod task;

pub(crate) use cluster::{Cluster, ClusterReader};
pub(crate) use node::{Action, Block, Shape, Step, StepNode, each};
pub(crate) use table::StepTable;
pub(crate) use task::{Item, Task};
