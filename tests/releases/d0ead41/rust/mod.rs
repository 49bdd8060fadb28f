mod plugin;
mod program;
#[rustfmt::skip]
mod types;
