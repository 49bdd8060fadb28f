mod plugin;
mod program;
