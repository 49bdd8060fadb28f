//! What steps and blocks are called in plans and reports.

use banquet_sdk::wording::commands;

use crate::matrix::{Block, Step, StepNode};

/// So many steps of a block without a name stand for it.
pub(super) const SHOWN: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TitleUse {
    /// A short title for people.
    Display,
    /// The name of a case in reports, which must differ between steps that check different things.
    Case,
}

impl TitleUse {
    /// `text` as one line that fits into such a title.
    pub fn shorten(self, text: &str) -> String {
        brief(text, if self == Self::Case { 200 } else { 40 })
    }
}

/// What a person calls a step: its name, else its text with what it does, as reports and `--resume`
/// know it again.
pub fn title(node: &StepNode) -> String {
    node.options().name.clone().unwrap_or_else(|| match node {
        StepNode::Step(step) => described(step, TitleUse::Display),
        StepNode::Block(block) => match (&block.part, &block.options.group) {
            (Some(part), _) => part.title.clone(),
            (None, Some(group)) if has_different_details(block) => group.text.clone(),
            (None, Some(_)) => describe_group(block, TitleUse::Display),
            (None, None) => describe_block(block, title),
        },
    })
}

/// In `wait db web`, each member may wait for another port.
fn has_different_details(group: &Block) -> bool {
    let mut details = group.children.iter().filter_map(|node| match node {
        StepNode::Step(step) => Some(step.behavior().title_detail(step, TitleUse::Display)),
        StepNode::Block(_) => None,
    });
    details
        .next()
        .is_some_and(|first| details.any(|it| it != first))
}

/// A block by its kind and the titles of its first steps.
pub(super) fn describe_block(block: &Block, title: fn(&StepNode) -> String) -> String {
    let mut word = block.form.word.to_owned();
    let steps = block.main_steps();
    if let Some(beside) = block.background() {
        word += &format!(" {}", Vec::from_iter(beside.iter().map(title)).join(", "));
    }
    let first: Vec<_> = steps.iter().take(SHOWN).map(title).collect();
    let others = and_more(steps.len() - first.len());
    format!("{word}: {}{others}", first.join(", "))
}

/// What names a step among the cases of reports: its name, else all that it asks, so that steps which
/// ask something else are called otherwise. Of a block without a name it is the kind, whatever steps
/// are in it.
pub fn case(node: &StepNode) -> String {
    node.options().name.clone().unwrap_or_else(|| match node {
        StepNode::Step(step) => described(step, TitleUse::Case),
        StepNode::Block(block) if block.options.group.is_some() => {
            describe_group(block, TitleUse::Case)
        }
        StepNode::Block(block) => block.form.word.into(),
    })
}

/// A step with several members, described like a single step.
pub(super) fn describe_group(block: &Block, purpose: TitleUse) -> String {
    let text = block.options.group.as_ref().map_or("", |group| &group.text);
    match block.children.first() {
        Some(StepNode::Step(first)) => described(first, purpose).replacen(&first.text, text, 1),
        _ => text.to_owned(),
    }
}

/// The text of a step with what it asks that the text does not say.
pub(super) fn described(step: &Step, purpose: TitleUse) -> String {
    let asked = step.behavior().title_detail(step, purpose);
    if asked.is_empty() {
        step.text.clone()
    } else {
        format!("{} {asked}", step.text)
    }
}

/// The lines of a command as one line, of which so many characters are kept and the word in which
/// they end: a part of a word may be a part of a secret.
fn brief(command: &str, most: usize) -> String {
    let lines: Vec<&str> = commands(command).collect();
    let line = lines.join("; ");
    let mut end = 0;
    for word in line.split_inclusive(' ') {
        if end >= most || end + word.len() > 2 * most {
            break;
        }
        end += word.len();
    }
    if end == line.len() {
        line
    } else {
        format!("{}…", line[..end].trim_end_matches([' ', ';']))
    }
}

/// The end of a list of which `count` items are left out: ` and 2 more`, or nothing.
pub fn and_more(count: usize) -> String {
    match count {
        0 => String::new(),
        _ => format!(" and {count} more"),
    }
}
