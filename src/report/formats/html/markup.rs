//! How times, texts and results are written on the page.

use banquet_core::verdict::{Ended, Part, Subject, Verdict, duration};
use jiff::Timestamp;
use maud::{Markup, Render, html};

use crate::report::lines::text::{NOT_IN_MARKUP, action_title, count_of, elapsed, minutes, safe};

/// The clock of the page: it begins with the run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Clock {
    start: Timestamp,
    /// Where the axis of a timeline begins, in seconds since the start.
    pub(super) from: f64,
    /// The length of that axis, more than none.
    pub(super) seconds: f64,
    /// Whether the run goes on.
    pub(super) is_running: bool,
}

impl Clock {
    pub(super) fn of(verdict: &Verdict) -> Self {
        Self::new(verdict.started, verdict.seconds)
    }

    pub(super) fn new(start: Option<Timestamp>, seconds: f64) -> Self {
        Self {
            start: start.unwrap_or_default(),
            from: 0.0,
            seconds: seconds.max(0.001),
            is_running: false,
        }
    }

    /// The same clock, with an axis that has only the time of `subject`.
    pub(super) fn focus(self, subject: &Subject) -> Self {
        Self {
            from: self.seconds(subject.started),
            ..Self::new(Some(self.start), subject.seconds)
        }
    }

    /// Where the axis ends.
    pub(super) fn end(self) -> f64 {
        self.from + self.seconds
    }

    /// Seconds since the beginning.
    pub(super) fn seconds(self, at: Timestamp) -> f64 {
        at.duration_since(self.start).as_secs_f64().max(0.0)
    }

    /// Seconds since the beginning, of a time in microseconds since 1970.
    pub(super) fn micros(self, at: u64) -> f64 {
        self.seconds(banquet_core::verdict::moment(at))
    }

    /// Hundredths of the axis until so many seconds.
    pub(super) fn percent(self, seconds: f64) -> f64 {
        ((seconds - self.from) / self.seconds * 100.0).clamp(0.0, 100.0)
    }

    /// The CSS that places an interval on a track, and its width in percent.
    pub(super) fn place(self, from: f64, to: f64) -> (String, f64) {
        let left = self.percent(from);
        let width = (self.percent(to) - left).max(0.0);
        (format!("left:{left:.3}%;width:{width:.3}%"), width)
    }
}

/// Text from a user or a machine. Maud escapes it. This type also removes terminal escape sequences,
/// control characters, and the two code points that documents may not contain.
pub(crate) struct Text<'a>(pub &'a str);

impl Render for Text<'_> {
    fn render_to(&self, page: &mut String) {
        for (index, line) in self.0.split('\n').enumerate() {
            if index > 0 {
                page.push('\n');
            }
            for piece in safe(line, false).split(NOT_IN_MARKUP) {
                piece.render_to(page);
            }
        }
    }
}

/// A top-level section with a heading.
pub(crate) fn section(id: &str, title: &str, content: impl Render) -> Markup {
    html! {
        section id=(id) aria-labelledby={ "h-" (id) } {
            h2 id={ "h-" (id) } { (title) }
            (content)
        }
    }
}

/// Lines below the lanes of a timeline. All but the first few are folded. `noun` is also their class.
pub(super) fn captions(noun: &str, lines: impl ExactSizeIterator<Item = String>) -> Markup {
    const OPEN: usize = 3;
    const FOLDED: usize = 100;
    let more = lines.len().saturating_sub(OPEN);
    let mut lines = lines.map(|line| html! { p class={ "caption " (noun) } { (Text(&line)) } });
    html! {
        @for line in lines.by_ref().take(OPEN) { (line) }
        @if more > 0 {
            details {
                summary { "More " (noun) " (" @if more > FOLDED { (FOLDED) " of " } (more) ")" }
                @for line in lines.take(FOLDED) { (line) }
            }
        }
    }
}

/// The first `open` of `items`. The others, which `noun` names, are folded.
pub(super) fn first_few(open: usize, noun: &str, items: &[Markup]) -> Markup {
    let (shown, folded) = items.split_at(items.len().min(open));
    html! {
        @for item in shown { (item) }
        @if !folded.is_empty() {
            details {
                summary { (count_of(folded.len(), &format!("more {noun}"))) }
                @for item in folded { (item) }
            }
        }
    }
}

/// A message. The middle of a long one is folded, because a traceback has its cause at the top or at the bottom.
pub(super) fn message(text: &str) -> Markup {
    const AT_EACH_END: usize = 4;
    const LONGEST_UNFOLDED: usize = 12;
    let lines: Vec<&str> = text.trim_end().lines().collect();
    let block = |lines: &[&str]| html! { pre { (Text(&lines.join("\n"))) } };
    html! {
        div.message {
            @if lines.len() <= LONGEST_UNFOLDED {
                (block(&lines))
            } @else {
                @let (head, rest) = lines.split_at(AT_EACH_END);
                @let (middle, tail) = rest.split_at(rest.len() - AT_EACH_END);
                (block(head))
                details { summary { (middle.len()) " more lines" } (block(middle)) }
                (block(tail))
            }
        }
    }
}

/// The title of a step or action, in words that need no glossary.
pub(super) fn part_title(part: &Part) -> &str {
    if part.step.is_empty() {
        action_title(&part.title)
    } else {
        &part.title
    }
}

/// `80, 443 +3`
pub(super) fn short_list(items: impl IntoIterator<Item = impl ToString>, limit: usize) -> String {
    let mut items = items.into_iter();
    let listed = Vec::from_iter(items.by_ref().take(limit).map(|it| it.to_string())).join(", ");
    match items.count() {
        0 => listed,
        more => format!("{listed} +{more}"),
    }
}

/// The words for a class of [`result_class`]. `is_running` says that the run goes on.
pub(super) fn result_label(class: &'static str, is_running: bool) -> &'static str {
    match (class, is_running) {
        ("unfinished", true) => "running",
        ("notrun", true) => "waiting",
        ("notrun", false) => "not run",
        ("partly", _) => "partly run",
        _ => class,
    }
}

/// The CSS class of a result.
pub(super) fn result_class(result: Ended, flaky: bool) -> &'static str {
    match result {
        Ended::Passed if flaky => "flaky",
        Ended::NotRun => "notrun",
        Ended::Partly => "partly",
        result => result.word(),
    }
}

/// `850 ms`, `12.3 s`, `4m07s`.
pub(crate) fn took(seconds: f64) -> String {
    match seconds {
        ..1.0 => format!("{:.0} ms", seconds * 1000.0),
        ..100.0 => format!("{seconds:.1} s"),
        _ => elapsed(duration(seconds)),
    }
}

/// A moment of the run: `+12.345 s`, `+4m07.10s`.
pub(super) fn moment(seconds: f64) -> String {
    match seconds {
        ..60.0 => format!("+{seconds:.3} s"),
        _ => format!("+{}", minutes(duration(seconds))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_never_becomes_markup() {
        for (text, escaped) in [
            ("</a><script>", "&lt;/a&gt;&lt;script&gt;"),
            ("\"><c d='&'\n", "&quot;&gt;&lt;c d='&amp;'\n"),
            ("\u{0}\u{1b}[31m\u{fffe}]]>", "]]&gt;"),
            ("plain ü", "plain ü"),
        ] {
            let page = html! { p title=(Text(text)) { (Text(text)) } };
            assert_eq!(page.0, format!("<p title=\"{escaped}\">{escaped}</p>"));
        }
    }
}
