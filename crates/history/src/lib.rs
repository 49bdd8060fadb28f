//! The history of a workload, and checks of what a store promises.
//!
//! A client prints one line before each operation and one after it. The order of the lines is the order
//! in time. The checks are those of [Jepsen](https://jepsen-io.github.io/jepsen/jepsen.checker.html).
//!
//! ```
//! use banquet_history::{Check, History, Verdict};
//!
//! let mut history = History::default();
//! for line in ["invoke 1 write x 5", "ok 1 write x 5", "invoke 2 read x", "ok 2 read x 4"] {
//!     history.add(line, 0).unwrap();
//! }
//! assert!(matches!(Check::Register.run(&history, &|| false), Verdict::Broken(..)));
//! ```

mod check;
mod edn;
mod export;
mod history;
mod line;
mod model;
mod reader;
mod splitter;
mod syntax;
mod transactions;
mod unread;

pub use check::{Check, Verdict};
pub use export::ExportFormat;
pub use history::{History, Operation, Outcome};
pub use model::Model;
pub use reader::{Entry, Reader};
pub use transactions::Isolation;
