//! Tables as Test Kitchen prints them: columns two spaces apart, nothing behind the last.

use std::io::{self, Write};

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
    print(&rows, colours, out)
}

/// A row without special colours.
pub fn plain(texts: impl IntoIterator<Item = impl Into<String>>) -> Vec<Cell> {
    texts.into_iter().map(|text| (text.into(), WHITE)).collect()
}

/// Writes rows, in colours where wanted.
pub fn print(rows: &[Vec<Cell>], colours: bool, out: &mut impl Write) -> io::Result<()> {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |column: usize| {
        let cells = rows.iter().filter_map(|row| row.get(column));
        cells.map(|(text, _)| columns_of(text)).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..columns).map(width).collect();
    for row in rows {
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
