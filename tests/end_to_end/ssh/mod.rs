//! Existing hosts: the transport `ssh` and the driver `proxy`.

mod clusters;
mod logins;
mod pool;
