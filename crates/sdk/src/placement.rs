//! Where a plugin runs the user's code.

use crate::lenient::as_bool;

/// Where a provisioner, a verifier or a transport runs the user's code. The kitchen forwards the ports
/// of members to code on the workstation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Placement {
    /// On the member.
    #[default]
    Member,
    /// On the workstation, as a command that does not use the member. No network fault can affect it.
    LocalCommand,
    /// On the workstation, in a tool that can also work on the member.
    LocalTool,
    /// In a tool on the workstation that passes its settings on to the member. Expressions keep the
    /// members' own ports, and only variables have the forwarded ones.
    LocalController,
}

impl Placement {
    /// This placement, or [`Placement::Member`] if the value of the setting `remote_exec` is true.
    #[must_use]
    pub fn unless_remote(self, remote_exec: Option<&serde_json::Value>, default: bool) -> Self {
        if remote_exec.and_then(as_bool).unwrap_or(default) {
            Self::Member
        } else {
            self
        }
    }
}
