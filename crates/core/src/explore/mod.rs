//! `kitchen explore`: chooses experiments, runs each as an ordinary test through a [`Session`](crate::Session), and
//! reads its verdict.
//!
//! `explorer` has the loop. `topology` learns the map, `catalog` lists the experiments for it, and `schedule`
//! chooses one. `script` turns that into steps and `template` into a file, which `lab` runs and `record` stores.
//! `symptom` finds the broken rules in the `observation`. `confirmation` repeats them with the experiment or its
//! `variants`, and `findings` merges them into the `results`.

mod baseline;
mod catalog;
mod confirmation;
mod coverage;
mod experiment;
mod explorer;
mod failure;
mod findings;
mod lab;
mod observation;
mod record;
mod results;
mod resume;
mod schedule;
mod script;
mod settings;
mod shared;
mod stack;
mod symptom;
mod template;
mod topology;
mod variants;

pub use experiment::{Fault, Rule, Variation};
pub use explorer::explore;
pub use results::{Exploration, Finding, ServiceMap, Trial};
pub use settings::Settings;
pub use shared::{Options, Update};
pub use stack::Stack;
