//! Drivers and transports other than Docker and WinRM.

pub(crate) mod openstack;
pub(crate) mod ordinary_user;
pub(crate) mod over_ssh;
pub(crate) mod pool;
pub(crate) mod ssh_logins;
pub(crate) mod vagrant;
