//! What was read of the records. It is made from them alone, and no file holds it.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex};

use jiff::Timestamp;

use crate::report::formats::html::live::LiveRun;
use crate::serve::model::RunSummary;

#[derive(Default)]
pub struct Cache {
    /// When each recorded run began.
    pub starts: Mutex<HashMap<String, Timestamp>>,
    /// The summaries of records that have ended.
    pub summaries: Mutex<HashMap<String, RunSummary>>,
    /// The most recently used first.
    pub live: Mutex<VecDeque<(String, Arc<Mutex<LiveRun>>)>>,
}
