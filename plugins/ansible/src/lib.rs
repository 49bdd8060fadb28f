//! Ansible playbooks: on the instance itself, as kitchen-ansible has it, or from the workstation, as
//! kitchen-ansiblepush has it. Both know the cluster: every member is in the inventory.

mod cluster;
mod conventions;
mod directory;
mod guest;
mod install;
mod inventory;
mod jinja;
mod play;
mod preflight;
mod provisioner;
mod recap;
mod selection;
mod settings;
mod workstation;

pub use cluster::{ClusterProvisioner, ClusterVerifier};
pub use provisioner::Ansible;
