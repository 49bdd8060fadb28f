//! The addresses of a network stack, including those that its programs have added.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::stack::Stack;
use crate::addresses::{KERNEL_FILES, parse};
use crate::tasks::join_all;

/// Without loopback addresses.
pub async fn list(stack: &dyn Stack) -> BTreeSet<IpAddr> {
    let files = join_all(KERNEL_FILES.map(|path| stack.read_proc(path))).await;
    let all = files.into_iter().flatten().flat_map(|text| parse(&text));
    all.filter(|address| !address.is_loopback()).collect()
}

/// Takes 4 or 16 bytes. An IPv4 address of an IPv6 socket becomes a plain one.
pub fn from_bytes(bytes: &[u8]) -> Option<IpAddr> {
    let ipv4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
    let address = ipv4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from));
    Some(address.ok()?.to_canonical())
}
