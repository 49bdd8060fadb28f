//! The contract of a driver that installs a system on hosts of a pool.

use crate::{Context, Result, State, async_trait};

/// Replaces the kitchen's expressions, such as `{{peers.db.address}}`, and leaves other braces.
pub type Expand<'a> = &'a (dyn Fn(&str) -> Result<String> + Sync);

/// Installs hosts. [`Driver::installer`](crate::Driver::installer) returns it.
#[async_trait]
pub trait Installer: Send + Sync {
    /// Lines for the plan that name the hosts which `members` would get. It must not contact a
    /// machine. Fails if the pool cannot have them all, even when every host is free.
    fn preview(&self, members: &[Context]) -> Result<Vec<String>>;

    /// Reserves a host for each member that has none, for all or for none, and notes its `address`.
    /// [`Driver::destroy`](crate::Driver::destroy) gives it back.
    async fn reserve(&self, members: &mut [(State, Context)]) -> Result<()>;

    /// The kitchen calls this in place of [`Driver::create`](crate::Driver::create).
    async fn install(&self, cx: &Context, state: &mut State, expand: Expand<'_>) -> Result<()>;

    /// Installs the member's host again, with the settings in `cx`. Its address stays.
    async fn reinstall(&self, cx: &Context, state: &mut State, expand: Expand<'_>) -> Result<()>;
}
