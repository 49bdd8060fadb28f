//! The view of a project: its clusters and its runs.

use maud::{Markup, html};

use super::labels::{run_title, short, status_badge};
use super::network::{self, Node};
use crate::report::formats::html::markup::{Text, section, took};
use crate::serve::api::Paging;
use crate::serve::error::ApiError;
use crate::serve::links::{project_link, run_link};
use crate::serve::model::{ClusterKind, ClusterView, Member, RunPage};

/// Rows of the table of one cluster.
const MOST_MEMBERS: usize = 50;

/// A project that only tests pushed commits has no `clusters`.
pub fn render(
    name: &str,
    clusters: Option<Result<&[ClusterView], &ApiError>>,
    runs: &RunPage,
    offset: usize,
    can_write: bool,
) -> Markup {
    let (has_files, limit) = (clusters.is_some(), Paging::default().limit as usize);
    let clusters = match clusters {
        None => {
            html! { p.none { "This project only tests pushed commits. Each brings its own kitchen.yml." } }
        }
        Some(Ok(clusters)) => {
            html! { @for cluster in clusters { (card(cluster, can_write)) } }
        }
        Some(Err(error)) => html! { pre.message { (Text(&error.error)) } },
    };
    html! {
        div #title data-title=(Text(name)) {
            h1 { (Text(name)) }
            @if can_write && has_files {
                p.buttons {
                    button.primary #test-all data-command="test" { "Test all" }
                    button #gate-all data-command="test" data-gate title="A weak or flaky pass fails" { "Test all as a gate" }
                    a href="#runs" { "Runs" }
                }
            }
        }
        (section("clusters", "Clusters", html! { div.cards { (clusters) } }))
        (section("runs", "Runs", run_table(name, runs, offset, limit)))
    }
}

fn card(cluster: &ClusterView, can_write: bool) -> Markup {
    let name = Text(&cluster.name);
    let nodes = cluster.members.iter().map(|it| Node {
        name: &it.name,
        label: &it.suite,
        state: &it.state,
        has_failed: it.last_error.is_some(),
    });
    let has_error =
        cluster.last_error.is_some() || cluster.members.iter().any(|it| it.last_error.is_some());
    let state = if has_error && cluster.state != "busy" {
        "failed"
    } else {
        &cluster.state
    };
    let mut commands = vec![
        ("test", "Test"),
        ("converge", "Converge"),
        ("verify", "Verify"),
    ];
    commands.extend((!cluster.faults.is_empty()).then_some(("heal", "Heal")));
    commands.extend((cluster.state != Member::NOT_CREATED).then_some(("destroy", "Destroy")));
    html! {
        article.card.failed[state == "failed"] {
            h3 { (name) " " span class={ "badge " (state) } { (state.replace('_', " ")) } }
            @if let Some(step) = &cluster.last_step { p.none { "Last step: " (Text(step)) } }
            @if let Some(error) = &cluster.last_error { (folded_error(error)) }
            @if cluster.kind == ClusterKind::Cluster {
                (network::render(&cluster.name, nodes.collect(), &cluster.faults))
            }
            (member_table(&cluster.members))
            @if can_write {
                p.buttons {
                    @for (command, label) in commands {
                        button id={ (command) ":" (name) } data-command=(command) data-name=(name)
                            aria-label={ (label) " " (name) } { (label) }
                        @if command == "test" {
                            button id={ "gate:" (name) } data-command="test" data-gate data-name=(name)
                                aria-label={ "Test " (name) " as a gate" } { "Gate" }
                        }
                    }
                }
            }
        }
    }
}

/// One line, which opens to the whole text.
fn folded_error(error: &str) -> Markup {
    html! {
        details.error {
            summary { (Text(error.lines().next().unwrap_or_default())) }
            pre.message { (Text(error)) }
        }
    }
}

fn member_table(members: &[Member]) -> Markup {
    html! {
        table.members {
            thead { tr { @for title in ["Member", "Driver", "State"] { th scope="col" { (title) } } } }
            tbody {
                @for member in members.iter().take(MOST_MEMBERS) {
                    tr {
                        th scope="row" { (Text(&member.name)) }
                        td { (Text(&member.driver)) }
                        td { (Text(&member.state.replace('_', " "))) }
                    }
                    @if let Some(error) = &member.last_error { tr { td colspan="3" { (folded_error(error)) } } }
                }
            }
        }
        @if members.len() > MOST_MEMBERS { p.none { "And " (members.len() - MOST_MEMBERS) " more." } }
    }
}

fn run_table(project: &str, page: &RunPage, offset: usize, limit: usize) -> Markup {
    let link = project_link(project);
    if page.total == 0 {
        return html! { p.none { "There is no run yet." } };
    }
    html! {
        div.wide {
            table.runs {
                thead { tr { @for title in ["Run", "Status", "Began UTC", "Took", "By"] { th scope="col" { (title) } } } }
                tbody {
                    @for run in &page.runs {
                        tr {
                            th scope="row" {
                                a href=(run_link(project, &run.id)) { (Text(&run_title(run))) }
                                " " small { (short(&run.id)) }
                            }
                            td { (status_badge(run)) }
                            td { @if let Some(at) = run.started.or(run.queued) { (at.strftime("%Y-%m-%d %H:%M")) } }
                            td { @if let Some(seconds) = run.seconds { (took(seconds)) } }
                            td { (Text(run.by.as_deref().unwrap_or("command line")))
                                @if let Some(commit) = &run.commit { " " small { (short(commit)) } }
                            }
                        }
                    }
                }
            }
        }
        p.buttons {
            @if offset > 0 { a href={ (link) "&offset=" (offset.saturating_sub(limit)) } { "Newer" } }
            @if let Some(next) = page.next { a href={ (link) "&offset=" (next) } { "Older" } }
        }
    }
}
