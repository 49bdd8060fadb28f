//! The driver and the transport `kubernetes`: instances are pods.
//!
//! `api` talks to the API server, `pod` knows one pod and runs commands in it, and `driver` and
//! `transport` are the plugins. Every object is in the state before it is created, and has labels by
//! which it is found if the state is lost.

mod api;
mod driver;
mod keys;
mod pod;
mod transport;

pub use driver::Kubernetes;
pub use transport::KubernetesTransport;
