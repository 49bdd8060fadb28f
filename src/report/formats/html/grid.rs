//! The results of a multisuite's combinations as a table, whose cells lead to the steps of their clusters.

use banquet_core::verdict::Verdict;
use maud::{Markup, html};

use super::markup::{Text, result_class, section};
use crate::report::platforms::{Grid, Row, describe_common_platform};

/// `None` if the run has neither a grid, nor failures that share a platform.
pub(super) fn render(verdict: &Verdict) -> Option<Markup> {
    let grids = Grid::all(verdict);
    let common = describe_common_platform(verdict);
    let content = html! {
        @if let Some(sentence) = &common { p.common { (Text(sentence)) } }
        @for grid in &grids { (table(grid)) }
    };
    (common.is_some() || !grids.is_empty()).then(|| section("platforms", "Platforms", content))
}

fn table(grid: &Grid<'_>) -> Markup {
    html! {
        h3 { (Text(grid.multisuite)) }
        div.wide.combinations {
            table {
                thead {
                    @if let Some(key) = grid.column_key {
                        tr {
                            td colspan=(grid.keys.len()) {}
                            th scope="colgroup" colspan=(grid.columns.len()) { (Text(key)) }
                        }
                    }
                    tr { @for title in grid.keys.iter().chain(&grid.columns) { th scope="col" { (Text(title)) } } }
                }
                tbody { @for row in &grid.rows { (table_row(row)) } }
            }
        }
    }
}

fn table_row(row: &Row<'_>) -> Markup {
    html! {
        tr {
            @for platform in &row.platforms { th scope="row" { (Text(platform)) } }
            @for cell in &row.cells {
                @if let Some((index, cluster)) = cell {
                    @let class = result_class(cluster.result, cluster.flaky);
                    td class=(class) {
                        a.result href={ "#s" (index) } title=(Text(&cluster.name)) { (class) }
                    }
                } @else {
                    td.skipped title="This combination is not part of the run." { "–" }
                }
            }
        }
    }
}
