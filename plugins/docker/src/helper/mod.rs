//! Helper containers, which run the static program of `banquet-helper`.
//!
//! A network helper joins the network of a cluster, and connects to members for a workstation
//! without a route. A member's helper shares the network stack and the hosts file of one member.
//! Both start at their first use and exit with this process, because their input ends.

mod cleanup;
mod image;
mod launch;
mod pool;
mod program;
mod session;

pub use cleanup::{remove_all, remove_for_instance, remove_for_owner};
pub use image::{KIND as IMAGE_KIND, exists as has_image, orphans as orphaned_images};
pub use launch::Site;
pub use pool::Helpers;
pub use program::{check_for_engine, missing as missing_program};
pub use session::Session;
