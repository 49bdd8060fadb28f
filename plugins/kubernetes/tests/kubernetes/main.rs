//! The plugin against a real Kubernetes, which `fixtures/kubernetes/cluster` runs.
#![cfg(target_os = "linux")]

mod access;
mod conformance;
mod deployment;
mod faults;
mod leftovers;
mod outages;
mod refusals;
mod rights;
mod serve;
mod support;
