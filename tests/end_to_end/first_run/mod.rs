//! What a new user meets: restricted systems, current engines, missing tools, hints and cancelled jobs.

mod cancelled_jobs;
mod current_engine;
mod engine_answers;
mod hints;
mod missing_tools;
mod restrictions;
