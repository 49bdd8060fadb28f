//! What a terminal or a pipe shows. `printer` writes lines, `blocks` holds them back, and `compose` and
//! `folded` leave some out. `live` draws the `view` of what runs now. `summary`, `grid`, `failures`, `ending` and
//! `ports` close a run.

pub mod blocks;
pub mod compose;
pub mod ending;
pub mod failures;
pub mod folded;
pub mod grid;
pub mod live;
pub mod ports;
pub mod printer;
pub mod summary;
pub mod view;
