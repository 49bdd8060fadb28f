//! What a hint proposes in place of a step that is written otherwise.

use super::form::Form;

/// How a step is written whose author wrote `key: value`: an item that is read as it stands here.
/// None where the key begins with no action.
pub(super) fn suggested(key: &str, value: Option<&str>) -> Option<String> {
    let (word, whom) = key.split_once(' ').unwrap_or((key, ""));
    let form = Form::named(word).filter(|form| form.is_line())?;
    let value = value.unwrap_or_default();
    let (whom, command) = match (word, whom, value) {
        ("heal", ..) => ("", ""),
        ("run", _, command) => ("", command),
        ("sleep", "", "") => ("1s", ""),
        (_, "", "") => ("SUITE", ""),
        (_, "", whom) => (whom, ""),
        (_, whom, command) => (whom, command),
    };
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    let step = format!("{word} {whom}").trim_end().to_owned();
    let Some(needs) = form.needs else {
        return Some(format!("- {step}"));
    };
    let more = if form.keys.contains(&"command") && !command.is_empty() {
        format!("command: {}", quoted(command))
    } else {
        needs.to_owned()
    };
    let plain = |c: char| c.is_alphanumeric() || " -_*|".contains(c);
    let step = if step.chars().all(plain) {
        step
    } else {
        quoted(&step)
    };
    Some(format!("- {{step: {step}, {more}}}"))
}
