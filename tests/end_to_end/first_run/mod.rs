//! A new user's first run: restricted systems, missing tools, hints and cancelled jobs.

mod cancelled_jobs;
mod engine_answers;
mod hints;
mod missing_tools;
mod restrictions;
