//! The addresses of a network stack, including those that its programs have added.

use std::collections::BTreeSet;
use std::net::IpAddr;

use banquet_system::tasks::join_all;

use super::stack::Stack;
use crate::addresses::{KERNEL_FILES, parse};

/// Without loopback addresses.
pub async fn list(stack: &dyn Stack) -> BTreeSet<IpAddr> {
    let files = join_all(KERNEL_FILES.map(|path| stack.read_proc(path))).await;
    let all = files.into_iter().flatten().flat_map(|text| parse(&text));
    all.filter(|address| !address.is_loopback()).collect()
}
