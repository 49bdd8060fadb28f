//! Tracks which member a path belongs to, so that the run knows the addresses and ports that a text uses.

use std::net::Ipv6Addr;

use super::names::Names;
use super::names::{Shape, parse_port};
use super::wrong::Wrong;

/// The members that a path can mean.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Owner {
    Suite(String),
    Role(String),
    /// `instance` or `member`.
    Own,
}

/// A fact that leads to a member over the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Endpoint {
    Address,
    Port(u16),
}

/// An expression that names an address or a port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndpointUse {
    pub owner: Owner,
    pub endpoint: Endpoint,
    /// The source text of the expression, including its braces.
    pub expression: String,
}

/// The end of a path.
#[derive(Clone, Debug)]
pub(super) struct Reached {
    pub shape: Shape,
    pub owner: Option<Owner>,
    pub endpoint: Option<Endpoint>,
}

impl Reached {
    pub fn new(shape: Shape) -> Self {
        Self {
            shape,
            owner: None,
            endpoint: None,
        }
    }

    pub fn step(self, names: &Names, word: &str) -> Result<Self, Wrong> {
        let shape = names.step(self.shape, word)?;
        let owner = match (self.shape, shape) {
            (Shape::Root, Shape::Member) => Some(Owner::Own),
            (Shape::Peers, Shape::Member) => Some(Owner::Suite(word.into())),
            (Shape::Roles, _) => Some(Owner::Role(word.into())),
            _ => self.owner,
        };
        let endpoint = match self.shape {
            Shape::Member if word == "address" => Some(Endpoint::Address),
            Shape::Ports => parse_port(word).map(Endpoint::Port),
            _ => None,
        };
        Ok(Self {
            shape,
            owner,
            endpoint,
        })
    }
}

/// `HOST:PORT` as in a URL, with brackets around an IPv6 address.
pub fn host_and_port(host: &str, port: u16) -> String {
    if host.parse::<Ipv6Addr>().is_ok() {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}
