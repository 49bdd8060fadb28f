//! Provisioners and verifiers with their real tools.

mod ansible_agent;
mod ansible_cluster;
mod chef;
mod chef_projects;
mod test_kitchen;
mod tools;
mod verifiers;
