//! Arranges the clusters of a multisuite with `platforms` in rows and columns.

use std::collections::{BTreeMap, BTreeSet};

use banquet_core::verdict::{Subject, Verdict};

/// The columns are the platforms of the last key, and the rows those of the others.
pub struct Grid<'a> {
    pub multisuite: &'a str,
    /// The keys of the rows.
    pub keys: Vec<&'a str>,
    /// `None` in a list, which has all keys in its rows and one column.
    pub column_key: Option<&'a str>,
    pub columns: Vec<&'a str>,
    pub rows: Vec<Row<'a>>,
    /// With their indexes in the verdict.
    clusters: Vec<(usize, &'a Subject)>,
}

pub struct Row<'a> {
    /// One for each key of the rows.
    pub platforms: Vec<&'a str>,
    /// For each column, the cluster and its index in the verdict. `None` if the run does not have it.
    pub cells: Vec<Option<(usize, &'a Subject)>>,
}

impl<'a> Grid<'a> {
    /// One for each multisuite of which the run has several combinations.
    pub fn all(verdict: &'a Verdict) -> Vec<Self> {
        // Merged records may come from files with different keys.
        let mut groups: BTreeMap<(&str, Vec<&str>), Vec<_>> = BTreeMap::new();
        for (index, subject) in verdict.subjects.iter().enumerate() {
            let keys = subject.combination.iter().map(|choice| &*choice.key);
            if !subject.combination.is_empty() {
                let group = groups.entry((&subject.suite, keys.collect())).or_default();
                group.push((index, subject));
            }
        }
        let groups = groups
            .into_iter()
            .filter(|(_, clusters)| clusters.len() > 1);
        let grids = groups.map(|((multisuite, keys), clusters)| {
            let grid = Self::arrange(multisuite, keys, clusters);
            // With few clusters for many keys, each row has only one.
            if grid.keys.is_empty() || grid.rows.len() == grid.clusters.len() {
                grid.into_list()
            } else {
                grid
            }
        });
        grids.collect()
    }

    fn arrange(
        multisuite: &'a str,
        mut keys: Vec<&'a str>,
        mut clusters: Vec<(usize, &'a Subject)>,
    ) -> Self {
        // Clusters that run side by side begin in any order.
        clusters.sort_by_key(|(_, cluster)| list_platforms(cluster));
        let column_key = keys.pop();
        let last_platform = |cluster: &'a Subject| &*cluster.combination[keys.len()].platform;
        let columns: BTreeSet<&str> = clusters
            .iter()
            .map(|(_, cluster)| last_platform(cluster))
            .collect();
        let columns: Vec<&str> = columns.into_iter().collect();
        let mut rows: Vec<Row<'a>> = Vec::new();
        for (index, cluster) in &clusters {
            let mut platforms = list_platforms(cluster);
            platforms.pop();
            let column = columns.partition_point(|platform| *platform < last_platform(cluster));
            let mut row = rows
                .pop_if(|row| row.platforms == platforms && row.cells[column].is_none())
                .unwrap_or_else(|| Row {
                    platforms,
                    cells: vec![None; columns.len()],
                });
            row.cells[column] = Some((*index, cluster));
            rows.push(row);
        }
        Self {
            multisuite,
            keys,
            column_key,
            columns,
            rows,
            clusters,
        }
    }

    /// The same results with one row for each cluster.
    pub fn into_list(mut self) -> Self {
        self.keys.extend(self.column_key.take());
        self.columns = vec!["result"];
        let rows = self.clusters.iter().map(|(index, cluster)| Row {
            platforms: list_platforms(cluster),
            cells: vec![Some((*index, cluster))],
        });
        self.rows = rows.collect();
        self
    }

    /// The indexes of its clusters in the verdict.
    pub fn subjects(&self) -> impl Iterator<Item = usize> {
        self.clusters.iter().map(|(index, _)| *index)
    }
}

fn list_platforms(cluster: &Subject) -> Vec<&str> {
    let choices = cluster.combination.iter();
    choices.map(|choice| choice.platform.as_str()).collect()
}
