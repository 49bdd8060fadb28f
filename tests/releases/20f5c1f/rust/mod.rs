pub mod plugin;
mod program;
