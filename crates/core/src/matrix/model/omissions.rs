//! Parts of the file that a cluster does not run, although the file suggests that it does.

use banquet_sdk::Origin;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Omission {
    /// A pattern or role at `origin` matches a suite that no step names, so it is not a member.
    Suite {
        suite: String,
        pattern: String,
        origin: Option<Origin>,
    },
    /// No step runs the verifier that this member's suite configures.
    Verifier { suite: String },
}
