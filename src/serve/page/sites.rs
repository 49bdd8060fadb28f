//! The overview of the sites, and the notes about them above other views.

use maud::{Markup, html};

use crate::report::formats::html::markup::Text;
use crate::serve::links::{SITES_LINK, project_link};
use crate::serve::model::SiteView;
use crate::serve::sites::site::describe_outage;

pub fn overview(sites: &[SiteView]) -> Markup {
    html! {
        div #title data-title="Sites" { h1 { "Sites" } }
        div #sites .cards {
            @for site in sites {
                article.card {
                    h3 {
                        (Text(&site.name)) " "
                        @if site.unreachable_since.is_some() { span.badge.failed { "out of reach" } }
                        @else { span.badge.passed { "reachable" } }
                    }
                    p.none { (Text(&site.url)) @if let Some(version) = &site.version { ", version " (Text(version)) } }
                    @if let Some(text) = restriction(site) { p { (Text(&text)) } }
                    p.buttons {
                        @for project in &site.projects {
                            a href=(project_link(&project.name)) { (Text(&project.name)) }
                            @if project.error.is_some() && site.error.is_none() { span.badge.failed { "unreadable" } }
                        }
                    }
                }
            }
        }
    }
}

/// The state of the site `current`, and since when others are out of reach.
pub fn notes(sites: &[SiteView], current: Option<&str>) -> Markup {
    let (own, others): (Vec<_>, Vec<_>) = sites
        .iter()
        .partition(|it| Some(it.name.as_str()) == current);
    let lost = Vec::from_iter(others.iter().filter_map(|it| {
        Some(format!(
            "{} since {}",
            it.name,
            it.unreachable_since?.strftime("%Y-%m-%d %H:%M UTC")
        ))
    }));
    html! {
        @if !sites.is_empty() {
            div #site-notes role="status" {
                @for (site, text) in own.iter().filter_map(|it| Some((it, restriction(it)?))) {
                    p.remark {
                        (Text(&text))
                        @if site.unreachable_since.is_some() { " Anything below is from before that. The page catches up by itself." }
                    }
                }
                @if !lost.is_empty() { p.none { a href=(SITES_LINK) { "Out of reach" } ": " (Text(&lost.join(", "))) } }
            }
        }
    }
}

fn restriction(site: &SiteView) -> Option<String> {
    let name = &site.name;
    let outage = describe_outage(site).map(|it| format!("Site {name} is {it}."));
    outage.or_else(|| {
        Some(format!(
            "Site {name} can only be watched, because {}.",
            site.read_only_reason?
        ))
    })
}
