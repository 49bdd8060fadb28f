//! The contract of a driver that applies a module of infrastructure as code.

use serde_json::{Map, Value};

use crate::{Changes, Context, Result, Section, State, async_trait};

/// Applies modules, each of which may create several members or no machine at all.
/// [`Driver::modules`](crate::Driver::modules) returns it. All contexts are the driver's.
#[async_trait]
pub trait Modules: Send + Sync {
    /// Whether the instance has a machine. If not, the kitchen does not connect to it.
    fn has_machine(&self, state: &State) -> bool;

    /// The values of `{{outputs.NAME}}`, by name.
    fn outputs(&self, state: &State) -> Map<String, Value>;

    /// The values of the module's variables that must be masked.
    fn secrets(&self, cx: &Context) -> Vec<String>;

    /// Variables for the instance's verifier.
    fn test_variables(&self, cx: &Context, state: &State) -> Vec<(String, String)>;

    /// Variables for a command on the workstation. `members` are all that have this driver, and `own`
    /// is the suite to which the command belongs, if any.
    fn command_variables(
        &self,
        _members: &[(Context, State)],
        _own: Option<&str>,
    ) -> Result<Vec<(String, String)>> {
        Ok(Vec::new())
    }

    /// The kitchen calls this in place of [`Driver::create`](crate::Driver::create), at the same time for
    /// each of `together`. These include `cx`, and may have other drivers.
    async fn create_together(
        &self,
        cx: &Context,
        state: &mut State,
        together: &[Context],
    ) -> Result<()>;

    /// The same for [`Driver::destroy`](crate::Driver::destroy).
    async fn destroy_together(
        &self,
        cx: &Context,
        state: &mut State,
        together: &[Context],
    ) -> Result<()>;

    /// The converge of the provisioner that has the driver's name, with that provisioner's `settings`.
    async fn apply(&self, cx: &Context, state: &mut State, settings: &Section) -> Result<Changes>;

    /// The changes that [`apply`](Self::apply) would make. It makes none.
    async fn plan(&self, cx: &Context, state: &State, settings: &Section) -> Result<Changes>;

    /// Copies the login and the outputs of the last apply into `state`. An apply for another member
    /// may have changed them. It must not contact a machine.
    fn refresh(&self, cx: &Context, state: &mut State) -> Result<()>;
}
