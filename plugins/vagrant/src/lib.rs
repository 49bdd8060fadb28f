//! Driver for Vagrant through its command line: one Vagrant environment a cluster, so that all of
//! its members come up with one `vagrant up`; one each for other instances.
//!
//! `settings` reads the section. `environment` and `record` are what lies on disk: the directory
//! with the Vagrantfile, its lock, and what is known of each machine. `addressing` chooses
//! addresses, with the cluster's `network` and the `leases` of other clusters. `ruby`, `customize`,
//! `vagrantfile` and `erb_template` write the Vagrantfile. `command` and `printed` run `vagrant` and
//! read what it prints, `errors` alone knows what its errors mean, `docker` is what only the
//! provider docker needs. `up` brings machines up, `down` removes them, `driver` is the front door.

mod addressing;
mod arithmetic;
mod command;
mod customize;
mod docker;
mod doctor;
mod down;
mod driver;
mod environment;
mod erb_template;
mod errors;
#[cfg(test)]
mod for_tests;
mod labels;
mod leases;
mod machine;
mod network;
mod orphans;
mod printed;
mod record;
mod ruby;
mod settings;
mod ssh_config;
mod subnet;
mod up;
mod vagrantfile;
mod warnings;

pub use driver::Vagrant;
