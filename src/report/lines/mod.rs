//! The words of a report. `renderer` turns events into the lines of `line`, which the terminal, the logs
//! and the HTML page share. `text` formats names and times, and `details` picks what stands below a failure.

mod check_lines;
pub mod details;
pub mod line;
pub mod renderer;
pub mod text;
