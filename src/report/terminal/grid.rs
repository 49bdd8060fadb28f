//! Draws the results of a multisuite's combinations as a table of text.

use banquet_core::verdict::{Ended, Subject, Verdict};
use console::{Alignment, measure_text_width, pad_str};

use crate::report::lines::text::safe;
use crate::report::platforms::Grid;

const GAP: &str = "  ";

/// The title and the lines of each grid. One that is wider than `columns` becomes a list.
pub fn draw_all(verdict: &Verdict, columns: usize) -> Vec<(String, Vec<String>)> {
    let mut drawn = Vec::new();
    for grid in Grid::all(verdict) {
        let title = format!("Results of {}", safe(grid.multisuite, false));
        let mut table = draw(&grid);
        if table.iter().any(|line| measure_text_width(line) > columns) {
            table = draw(&grid.into_list());
        }
        drawn.push((title, table));
    }
    drawn
}

fn draw(grid: &Grid<'_>) -> Vec<String> {
    let mut head: Vec<String> = grid.keys.iter().map(ToString::to_string).collect();
    if let (Some(last), Some(column_key)) = (head.last_mut(), grid.column_key) {
        *last = format!("{last} \\ {column_key}");
    }
    head.extend(grid.columns.iter().map(ToString::to_string));
    let mut table = vec![head];
    for row in &grid.rows {
        let results = row
            .cells
            .iter()
            .map(|cell| cell.map_or("-", |(_, cluster)| describe_result(cluster)));
        let cells = row.platforms.iter().copied().chain(results);
        table.push(cells.map(str::to_owned).collect());
    }
    for cell in table.iter_mut().flatten() {
        *cell = safe(cell, false).into_owned();
    }
    let width_of = |column: usize| {
        table
            .iter()
            .map(|row| measure_text_width(&row[column]))
            .max()
    };
    let widths: Vec<usize> = (0..table[0].len()).filter_map(width_of).collect();
    let join = |row: &Vec<String>| {
        let cells = row.iter().zip(&widths);
        let cells: Vec<_> = cells
            .map(|(cell, width)| pad_str(cell, *width, Alignment::Left, None))
            .collect();
        cells.join(GAP).trim_end().to_owned()
    };
    table.iter().map(join).collect()
}

fn describe_result(cluster: &Subject) -> &'static str {
    match cluster.result {
        Ended::Failed => "FAILED",
        Ended::Passed if cluster.flaky => "flaky",
        result => result.word(),
    }
}
