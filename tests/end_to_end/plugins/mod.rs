//! Provisioners, verifiers, and plugins in other processes.

pub(crate) mod ansible_agent;
pub(crate) mod ansible_cluster;
pub(crate) mod chef;
pub(crate) mod chef_projects;
pub(crate) mod examples;
pub(crate) mod pages;
pub(crate) mod processes;
pub(crate) mod requests;
pub(crate) mod small_plugins;
pub(crate) mod tools;
pub(crate) mod verifiers;
