//! How a piece of work has ended.

pub(crate) use crate::event::{Failure, Outcome};
