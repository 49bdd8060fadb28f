//! Tables as Test Kitchen prints them: columns two spaces apart, nothing behind the last.

use std::io::{self, Write};

use banquet_system::escapes;

use super::{mask, streams};
use crate::report::wrap;

/// No column is wrapped to less.
const NARROWEST: usize = 16;

pub const GREEN: u8 = 32;
/// For errors and what is missing.
pub const RED: u8 = 31;
/// For all else.
pub const WHITE: u8 = 37;

/// A cell and the number of its ANSI colour.
pub type Cell = (String, u8);

/// Width on a terminal; of plain text without looking every character up.
fn columns_of(text: &str) -> usize {
    if text.bytes().all(|byte| (b' '..=b'~').contains(&byte)) {
        text.len()
    } else {
        console::measure_text_width(text)
    }
}

/// Writes `rows` below as many of the `titles` as they have columns; nothing without rows.
pub fn print_titled(
    titles: &[&str],
    mut rows: Vec<Vec<Cell>>,
    colours: bool,
    out: &mut impl Write,
) -> io::Result<()> {
    if let Some(first) = rows.first() {
        let titles = titles.iter().take(first.len());
        rows.insert(0, titles.map(|it| (it.to_string(), GREEN)).collect());
    }
    if let Some(columns) = streams::columns() {
        rows = fit(&rows, columns);
    }
    print(&rows, colours, out)
}

/// Continues the widest cells in further rows, so that the table fits a terminal if its words do.
fn fit(rows: &[Vec<Cell>], columns: usize) -> Vec<Vec<Cell>> {
    let cells = |column: usize| {
        rows.iter()
            .filter_map(move |row| Some(row.get(column)?.0.as_str()))
    };
    let count = rows.iter().map(Vec::len).max().unwrap_or(0);
    // For each column, its width and the least that it needs.
    let mut widths = Vec::from_iter((0..count).map(|column| {
        let words = cells(column).flat_map(|it| it.split(' ')).map(columns_of);
        (
            cells(column).map(columns_of).max().unwrap_or(0),
            words.fold(NARROWEST, usize::max),
        )
    }));
    while widths.iter().map(|it| it.0 + 2).sum::<usize>() > columns + 2
        && let Some(widest) = widths.iter_mut().filter(|it| it.0 > it.1).max()
    {
        widest.0 -= 1;
    }
    let mut fitted = Vec::new();
    for row in rows {
        // A secret could not be masked after a break.
        let parts = row
            .iter()
            .zip(&widths)
            .map(|(cell, width)| (wrap(&mask::secrets().mask(&cell.0), width.0), cell.1));
        let parts = Vec::from_iter(parts);
        for line in 0..parts.iter().map(|it| it.0.len()).max().unwrap_or(0) {
            fitted.push(
                parts
                    .iter()
                    .map(|(lines, colour)| (lines.get(line).cloned().unwrap_or_default(), *colour))
                    .collect(),
            );
        }
    }
    fitted
}

/// A row without special colours.
pub fn plain(texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<Cell> {
    texts.into_iter().map(|text| (text.into(), WHITE)).collect()
}

/// Writes rows, in colours where wanted.
pub fn print(rows: &[Vec<Cell>], colours: bool, out: &mut impl Write) -> io::Result<()> {
    let rows: Vec<Vec<Cell>> = rows
        .iter()
        .map(|row| row.iter().map(without_controls).collect())
        .collect();
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column));
        cells.map(|(text, _)| columns_of(text)).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..columns).map(width).collect();
    for row in &rows {
        for (column, (text, colour)) in row.iter().enumerate() {
            let gap = if column + 1 == row.len() {
                0
            } else {
                widths[column] + 2 - columns_of(text)
            };
            if colours {
                write!(out, "\u{1b}[{colour}m{text}\u{1b}[0m{:gap$}", "")?;
            } else {
                write!(out, "{text}{:gap$}", "")?;
            }
        }
        writeln!(out)?;
    }
    Ok(())
}

/// A name from a file or a record must not steer the terminal, or begin a row of its own.
fn without_controls((text, colour): &Cell) -> Cell {
    if escapes::is_printable_ascii(text) {
        return (text.clone(), *colour);
    }
    let shown = escapes::shown(&mask::secrets().mask(text));
    (shown.replace(['\n', '\t'], " "), *colour)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_cell_continues_below_itself_with_whole_words() {
        let (rows, mut out) = (
            [plain(["db", "the connection to db-host was refused"])],
            Vec::new(),
        );
        print(&fit(&rows, 26), false, &mut out).unwrap();
        assert_eq!(out, b"db  the connection to\n    db-host was refused\n");
        assert_eq!(fit(&rows, 41), rows);
    }

    #[test]
    fn cells_lose_their_control_characters() {
        let mut out = Vec::new();
        print(&[plain(["a\u{1b}[2J\u{7}b\nc", "d\r"])], false, &mut out).unwrap();
        assert_eq!(out, b"ab c  d\n");
    }
}
