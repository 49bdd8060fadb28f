//! What a hint proposes in place of a step that is written otherwise.

use super::form::{Form, Syntax};
use super::{Parsed, Reader, STEP_KEY, inline_keys};
use crate::config::{Map, Node, Problem, nearest};

impl Reader<'_> {
    /// A map that is neither a step nor a block.
    pub(super) fn no_step(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        for (key, entry) in map {
            if let Some(step) = self.step_of_entry(key, &entry.node) {
                let word = key.split(' ').next().unwrap_or_default();
                let help = match self.complete_step(step, key, map) {
                    Some(step) => format!("write `{step}`; options stand beside `step`"),
                    None => format!(
                        "the step is `{}`: `kitchen help {word}` has its keys and an example",
                        Form::named(word).map_or(word, |form| form.usage)
                    ),
                };
                return self.report("a step without `step`".into(), entry.key, &help);
            }
            let words = Form::all().filter(|it| it.is_key()).map(|it| it.word);
            if let Some(near) = nearest(key, [STEP_KEY.name].into_iter().chain(words)) {
                let message = format!("unknown key `{key}` in a step");
                return self.report(message, entry.key, &format!("did you mean `{near}`?"));
            }
        }
        let help = "a step has the key `step`, a block the key `concurrent`, `steps`, `during` or `rolling`";
        self.report(
            "a map that is neither a step nor a block".into(),
            node.span,
            help,
        )
    }

    /// The step that the author of `key: value` meant.
    fn step_of_entry(&self, key: &str, value: &Node) -> Option<String> {
        let text_of = |node: &Node| match node.to_json() {
            serde_json::Value::Number(number) => Some(number.to_string()),
            _ => node.as_str().map(String::from),
        };
        let separator = if key == "partition" { " | " } else { " " };
        let value = match value.as_list() {
            Some(items) => {
                Option::<Vec<_>>::from_iter(items.iter().map(text_of)).map(|it| it.join(separator))
            }
            None => text_of(value),
        };
        let Some(value) = value else {
            return suggested(key, None);
        };
        if key == "exec" && !self.suites.has(value.split(' ').next()?) {
            return suggested("exec SUITE", Some(&value));
        }
        // After the members, the colon belongs to a key or to a command.
        let inline = self.with_keys_moved(&format!("{key}: {value}"));
        inline
            .or_else(|| self.with_keys_moved(&format!("{key} {value}")))
            .or_else(|| suggested(key, Some(&value)))
    }

    /// `step` with the other keys that its author wrote. `None` if that would be refused too.
    fn complete_step(&mut self, step: String, key: &str, map: &Map) -> Option<String> {
        let value = &map[key].node;
        let mut others = map.clone();
        others.shift_remove(key);
        others.extend(value.as_map().cloned().unwrap_or_default());
        let form = Form::named(key.split(' ').next()?)?;
        if others.is_empty() {
            return self.has_valid_operand(form, &step, value).then_some(step);
        }
        let mut line = key.to_owned();
        if let Some(text) = value
            .as_str()
            .filter(|_| !step.contains("command: \"") || others.contains_key("command"))
        {
            line = format!("{key} {text}");
        } else if value.as_str().is_some() {
            others.insert("command".into(), map[key].clone());
        } else if value.as_map().is_none() && !value.is_null() {
            return None;
        }
        if !self.accepts(|reader| reader.step(&line, value.span, value, &others, &[])) {
            return None;
        }
        let entries: String = others
            .iter()
            .map(|(key, entry)| format!(", {key}: {}", entry.node.to_json()))
            .collect();
        Some(format!(
            "- {{step: {}{entries}}}",
            inline_keys::scalar(&line)
        ))
    }

    fn has_valid_operand(&mut self, form: &Form, step: &str, value: &Node) -> bool {
        if form.syntax == Syntax::Text {
            return value.as_list().is_none();
        }
        // Otherwise the value has become a command, a key or another step.
        let Some(members) = value
            .as_str()
            .filter(|text| step.contains(&format!("{} {text}", form.word)))
        else {
            return true;
        };
        self.accepts(|reader| reader.member_names(form.word, members, value.span, true))
    }

    /// Whether `read` finds no error. It reports nothing.
    fn accepts<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> bool {
        let count = self.problems.list.len();
        let is_read = read(self).is_some();
        let problems = self.problems.list.split_off(count);
        is_read && !problems.iter().any(Problem::is_error)
    }
}

/// How a step is written whose author wrote `key: value`: an item that is read as it stands here.
/// None where the key begins with no action.
fn suggested(key: &str, value: Option<&str>) -> Option<String> {
    let (word, whom) = key.split_once(' ').unwrap_or((key, ""));
    let form = Form::named(word).filter(|form| form.is_line())?;
    let value = value.unwrap_or_default();
    let (whom, command) = match (word, whom, value) {
        ("heal", "", "") => ("", ""),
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
    let more = if form.has_key("command") && !command.is_empty() {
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
