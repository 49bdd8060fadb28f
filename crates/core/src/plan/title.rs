//! What steps and blocks are called in plans and reports.

use banquet_sdk::wording::commands;

use crate::matrix::{Action, Block, Condition, Probe, Shape, Step, StepNode};

/// So many steps of a block without a name stand for it.
pub(super) const SHOWN: usize = 4;

/// So many characters of what a step asks stand for it: for people, and among the cases of reports.
const TITLE: usize = 40;

const CASE: usize = 200;

/// What a person calls a step: its name, else its text with what it does, as reports and `--resume`
/// know it again.
pub fn title(node: &StepNode) -> String {
    node.options().name.clone().unwrap_or_else(|| match node {
        StepNode::Step(step) => described(step, TITLE),
        StepNode::Block(block) => match &block.part {
            Some(part) => part.title.clone(),
            None if block.options.group.is_some() => describe_group(block, TITLE),
            None => describe_block(block, title),
        },
    })
}

/// The title that release 20f5c1f stored for `--resume`.
pub(super) fn legacy_title(node: &StepNode) -> String {
    match (node, &node.options().name) {
        (StepNode::Step(step), Some(name)) if step.action == Action::Verify => {
            format!("{} ({name})", step.text)
        }
        (_, Some(name)) => name.clone(),
        (StepNode::Step(step), None) => step.text.clone(),
        (StepNode::Block(block), None) => describe_block(block, legacy_title),
    }
}

/// A block by its kind and the titles of its first steps.
fn describe_block(block: &Block, title: fn(&StepNode) -> String) -> String {
    let (word, steps): (_, Vec<_>) = match &block.shape {
        Shape::Concurrent(steps) => ("concurrent".into(), steps.iter().collect()),
        Shape::Sequence(steps) => ("steps".into(), steps.iter().collect()),
        Shape::During { beside, steps } => {
            let beside: Vec<_> = beside.iter().map(title).collect();
            let word = format!("during {}", beside.join(", "));
            (word, steps.iter().collect())
        }
        Shape::Rolling { turns, .. } => ("rolling".into(), turns.iter().collect()),
    };
    let first: Vec<_> = steps.iter().take(SHOWN).copied().map(title).collect();
    let others = and_more(steps.len() - first.len());
    format!("{word}: {}{others}", first.join(", "))
}

/// What names a step among the cases of reports: its name, else all that it asks, so that steps which
/// ask something else are called otherwise. Of a block without a name it is the kind, whatever steps
/// are in it.
pub fn case(node: &StepNode) -> String {
    node.options().name.clone().unwrap_or_else(|| match node {
        StepNode::Step(step) => described(step, CASE),
        StepNode::Block(block) if block.options.group.is_some() => describe_group(block, CASE),
        StepNode::Block(block) => block.shape.kind().word().into(),
    })
}

/// A step with several members, described like a single step.
fn describe_group(block: &Block, most: usize) -> String {
    let text = block.options.group.as_ref().map_or("", |group| &group.text);
    match block.shape.children().next() {
        Some(StepNode::Step(first)) => described(first, most).replacen(&first.text, text, 1),
        _ => text.to_owned(),
    }
}

/// The text of a step with what it asks that the text does not say, up to so many characters.
pub(super) fn described(step: &Step, most: usize) -> String {
    let asked = match &step.action {
        Action::Run { command, .. } | Action::Exec { command, .. } => brief(command, most),
        Action::Wait {
            condition: Condition::Command(command),
            ..
        } if !command.is_empty() => brief(command, most),
        Action::Wait { condition, .. } => self::condition(condition),
        Action::Workload(workload) => brief(&workload.command, most),
        Action::Verify if most == CASE => step.options.tests_dir.clone().unwrap_or_default(),
        Action::Heartbeat(beat) if most == CASE => match &beat.probe {
            Probe::Http { url, .. } => url.clone(),
            Probe::Tcp(target) => target.clone(),
            Probe::Exec(command) => brief(command, most),
        },
        other => brief(&other.title_detail(), most),
    };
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

/// What a condition asks for.
pub(crate) fn condition(condition: &Condition) -> String {
    match condition {
        Condition::Port(port) => format!("port {port}"),
        Condition::Http { url, .. } => format!("http {url}"),
        Condition::Command(command) if command.is_empty() => "until healthy".into(),
        Condition::Log { file, matches } if file.is_empty() => {
            format!("a line of its output that matches /{matches}/")
        }
        Condition::Command(command) => format!("command `{command}`"),
        Condition::File(file) => format!("file {file}"),
        Condition::Log { file, matches } => format!("a line of {file} that matches /{matches}/"),
    }
}

/// The end of a list of which `count` items are left out: ` and 2 more`, or nothing.
pub fn and_more(count: usize) -> String {
    match count {
        0 => String::new(),
        _ => format!(" and {count} more"),
    }
}
