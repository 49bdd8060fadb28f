//! Reads the records of earlier runs. `replay` reads one, with the end of its `outputs`. `judge` and `merge`
//! write new records from stored ones. `history` and `expected` compare several runs.

pub mod expected;
pub mod history;
pub mod judge;
pub mod merge;
pub mod outputs;
pub mod replay;
