//! Provisioners for Chef and Cinc, under all the names that kitchen files use for them.
//!
//! `flavour` distinguishes the names, `sandbox` puts together on the workstation what the client
//! reads (`cookbooks` of every kind, `client.rb`, data), `install` brings the client,
//! `provisioner` runs it and reads what it changed, `nodes` gives each member of a cluster the
//! others.

mod changes;
mod cinc;
mod code;
mod command_line;
mod config_rb;
mod cookbooks;
mod data_paths;
mod flavour;
mod install;
mod licence;
mod node_file;
mod nodes;
mod patterns;
mod program;
mod provisioner;
mod ruby_role;
mod run_list;
mod sandbox;
mod settings;
mod tools;
mod warnings;

pub use provisioner::Chef;
