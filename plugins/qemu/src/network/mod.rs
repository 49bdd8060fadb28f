//! The kitchen's side of a cluster's network, and what it shares with the switch.
//!
//! `addresses` has the layout of the network, and `protocol` the messages and files that the switch
//! reads. `client` starts and asks the switch, and `relay` sends the requests of heartbeats through it.
//! `counts` has the counters of traffic.

pub mod addresses;
pub mod client;
pub mod counts;
pub mod protocol;
pub mod relay;
