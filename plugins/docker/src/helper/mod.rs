//! Helper containers, which run the static program of `banquet-helper`.
//!
//! The host helper connects to members for a workstation without a route. If it cannot reach them,
//! a network helper joins their network instead. A member's helper shares the network stack and
//! the hosts file of one member. All three exit with this process, because their input ends. The
//! other kinds are in `task`.

mod cleanup;
mod image;
mod launch;
mod pool;
mod program;
mod session;
mod task;

pub use cleanup::{list_ids, remove_all, remove_all_but, remove_for_instance, remove_for_owner};
pub use image::{KIND as IMAGE_KIND, exists as has_image, orphans as orphaned_images};
pub use launch::{Site, new_name};
pub use pool::Helpers;
pub use program::{check_for_engine, missing as missing_program};
pub use session::Session;
pub use task::Task;
