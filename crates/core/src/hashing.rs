//! Maps and sets for lookups that happen for every event. Their hash is several times faster than the
//! standard one, but resists chosen keys less, so use them only for names from the configuration.

use std::collections::{HashMap, HashSet};

use foldhash::fast::RandomState;

pub type FastMap<K, V> = HashMap<K, V, RandomState>;
pub type FastSet<T> = HashSet<T, RandomState>;
