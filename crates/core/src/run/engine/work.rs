//! An action on one instance, with the settings that hold for it.

use std::sync::Arc;

use banquet_sdk::{Context, Section};

use crate::matrix::{Action, Instance, Step};
use crate::plan::{Sought, Task};
use crate::run::releases::table::Checkout;

/// An action, and the instance with the settings that hold for it.
#[derive(Clone)]
pub(crate) struct Work {
    pub action: Action,
    pub instance: Arc<Instance>,
    /// The settings that the step itself has. `instance` includes them.
    pub overrides: Arc<Section>,
    /// Where tests are looked for.
    pub tests: Sought,
    pub idempotent: bool,
    /// Where files are compared: the paths that may change.
    pub files_except: Option<Vec<String>>,
    pub step: Option<Arc<Step>>,
    /// Set if the user's code comes from a release, and not from the working tree.
    pub checkout: Option<Arc<Checkout>>,
}

impl Work {
    /// An action with the instance's own settings.
    pub fn of(action: Action, instance: &Arc<Instance>, task: &Task) -> Self {
        Self {
            action,
            instance: instance.clone(),
            overrides: Arc::default(),
            tests: task.sought(instance, None),
            idempotent: false,
            files_except: None,
            step: None,
            checkout: None,
        }
    }

    /// For calls of plugins outside of any action.
    pub fn plain(instance: &Arc<Instance>, task: &Task) -> Self {
        Self::of(Action::idle(), instance, task)
    }

    /// The action of a step, with the settings that the step brings.
    pub fn step(step: &Arc<Step>, instance: &Arc<Instance>, task: &Task) -> Self {
        let mut work = Self::of(step.action.clone(), instance, task);
        if !step.overrides.values.is_empty() {
            work.instance = Arc::new(instance.for_step(step));
            work.overrides = step.overrides.clone();
        }
        work.tests = task.sought(instance, Some(step));
        work.idempotent = step.options.idempotent;
        work.files_except.clone_from(&step.options.files_except);
        work.step = Some(step.clone());
        work
    }

    /// Leads `cx` to the files and the variables of its release.
    pub(crate) fn enter_release(&self, cx: &mut Context) {
        let Some(checkout) = &self.checkout else {
            return;
        };
        cx.root.clone_from(&checkout.release.root);
        cx.test_dir.clone_from(&checkout.test_dir);
        for (name, value) in &checkout.release.variables {
            cx.environment.insert(name.as_str(), value.as_str());
        }
    }
}
