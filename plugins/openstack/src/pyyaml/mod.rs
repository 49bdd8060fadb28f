//! Reads YAML as openstacksdk does: with the types of PyYAML, and with numbers turned back into text.
//!
//! The files have passwords, so an error names a line and never quotes it.

mod node;
mod scalar;

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use granit_parser::{Event, Options, Parser, ScalarStyle, StrInput, Tag};
pub use node::Node;

/// The deepest nesting, also through aliases.
const MAX_DEPTH: usize = 100;
/// The most entries that the merge keys of one file may copy.
const MAX_MERGED_ENTRIES: usize = 1_000_000;

pub fn parse(text: &str) -> Result<Node, String> {
    let mut options = Options::default();
    options.emit_comments = false;
    let mut reader = Reader {
        events: Parser::new_from_str_with_options(text, options),
        anchors: HashMap::new(),
        line: 1,
        merged_entries: 0,
    };
    let document = reader.read_document();
    document.map_err(|problem| format!("line {} {problem}", reader.line))
}

const INVALID: &str = "is not valid YAML";
const TOO_DEEP: &str = "is nested too deeply";

/// A node, and the number of levels below it.
type Nested = (Node, usize);

struct Reader<'a> {
    events: Parser<'a, StrInput<'a>>,
    anchors: HashMap<usize, Nested>,
    line: usize,
    merged_entries: usize,
}

impl<'a> Reader<'a> {
    fn next_event(&mut self) -> Result<Event<'a>, &'static str> {
        match self.events.next_event() {
            None => Ok(Event::StreamEnd),
            Some(Ok((event, span))) => {
                self.line = span.start.line();
                Ok(event)
            }
            Some(Err(error)) => {
                self.line = error.marker().line();
                Err(INVALID)
            }
        }
    }

    fn read_document(&mut self) -> Result<Node, &'static str> {
        let mut document = None;
        loop {
            match self.next_event()? {
                Event::StreamEnd => return Ok(document.unwrap_or_default()),
                Event::DocumentStart(..) if document.is_some() => {
                    return Err("begins a second document");
                }
                Event::StreamStart | Event::DocumentStart(..) | Event::DocumentEnd => {}
                event => document = Some(self.read_node(event, 0)?.0),
            }
        }
    }

    fn read_node(&mut self, event: Event<'a>, depth: usize) -> Result<Nested, &'static str> {
        if depth > MAX_DEPTH {
            return Err(TOO_DEEP);
        }
        let (nested, anchor) = match event {
            Event::Scalar(text, style, anchor, tag) => {
                ((read_scalar(&text, style, tag.as_deref())?, 0), anchor)
            }
            Event::SequenceStart(_, anchor, _) => (self.read_list(depth)?, anchor),
            Event::MappingStart(_, anchor, _) => (self.read_map(depth)?, anchor),
            Event::Alias(anchor) => (self.anchors.get(&anchor).ok_or(INVALID)?.clone(), 0),
            _ => return Err(INVALID),
        };
        if nested.1 > MAX_DEPTH {
            return Err(TOO_DEEP);
        }
        if anchor != 0 {
            self.anchors.insert(anchor, nested.clone());
        }
        Ok(nested)
    }

    fn read_list(&mut self, depth: usize) -> Result<Nested, &'static str> {
        let (mut items, mut levels) = (Vec::new(), 0);
        loop {
            let (item, below) = match self.next_event()? {
                Event::SequenceEnd => return Ok((Node::List(items.into()), levels)),
                event => self.read_node(event, depth + 1)?,
            };
            items.push(item);
            levels = levels.max(below + 1);
        }
    }

    fn read_map(&mut self, depth: usize) -> Result<Nested, &'static str> {
        let (mut own, mut merged, mut levels) = (Vec::new(), BTreeMap::new(), 0);
        loop {
            let event = self.next_event()?;
            let is_merge = match &event {
                Event::MappingEnd => break,
                Event::Scalar(text, ScalarStyle::Plain, _, None) => text == "<<",
                _ => false,
            };
            let (key, _) = self.read_node(event, depth + 1)?;
            let event = self.next_event()?;
            let (value, below) = self.read_node(event, depth + 1)?;
            levels = levels.max(below + usize::from(!is_merge));
            if is_merge {
                self.merge(&value, &mut merged)?;
            } else if let Some(key) = key.text() {
                own.push((key.clone(), value));
            }
        }
        merged.extend(own);
        Ok((Node::Map(merged.into()), levels))
    }

    fn merge(
        &mut self,
        value: &Node,
        merged: &mut BTreeMap<Rc<str>, Node>,
    ) -> Result<(), &'static str> {
        let sources = match value {
            Node::List(items) => &items[..],
            _ => std::slice::from_ref(value),
        };
        // The first map of a list wins.
        for source in sources.iter().rev() {
            let Node::Map(map) = source else {
                return Err("merges something that is not a map");
            };
            self.merged_entries += map.len().max(1);
            if self.merged_entries > MAX_MERGED_ENTRIES {
                return Err("merges too many entries");
            }
            merged.extend(map.iter().map(|(key, value)| (key.clone(), value.clone())));
        }
        Ok(())
    }
}

fn read_scalar(text: &str, style: ScalarStyle, tag: Option<&Tag>) -> Result<Node, &'static str> {
    match tag.map(Tag::core_suffix) {
        None if style == ScalarStyle::Plain => Ok(scalar::resolve(text)),
        None | Some(Some("str")) => Ok(Node::Text(text.into())),
        Some(Some(_)) => Ok(scalar::resolve(text)),
        Some(None) => Err("has an unknown tag; quote a value that begins with `!`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value_of(text: &str) -> Option<String> {
        let value = parse(text).unwrap().get("map").get("key");
        value.text().map(ToString::to_string)
    }

    #[test]
    fn scalars_are_those_of_openstacksdk() {
        for line in include_str!("scalars.tsv").lines() {
            let (written, expected) = line.split_once('\t').unwrap();
            let found = value_of(&format!("map:\n  key: {written}\n"));
            assert_eq!(found.as_deref(), Some(expected), "{written}");
        }
        for written in ["", "~", "null", "NULL"] {
            assert_eq!(value_of(&format!("map:\n  key: {written}\n")), None);
        }
    }

    #[test]
    fn merges_and_repeated_keys_have_the_precedence_of_pyyaml() {
        for (map, expected) in [
            ("{<<: *a}", "a"),
            ("{key: own, <<: *a}", "own"),
            ("{<<: [*a, *b]}", "a"),
            ("{<<: *a, <<: *b}", "b"),
            ("{key: first, key: last}", "last"),
        ] {
            let text = format!("a: &a {{key: a}}\nb: &b {{key: b}}\nmap: {map}");
            assert_eq!(value_of(&text).unwrap(), expected, "{map}");
        }
    }

    #[test]
    fn errors_name_the_line_and_not_the_text() {
        for (value, problem) in [
            ("*hush", "line 2 is not valid YAML"),
            ("hush: x", "line 2 is not valid YAML"),
            ("!hush x", "line 2 has an unknown tag"),
            ("{<<: hush}", "line 2 merges something"),
            ("hush\n---\nb: c", "line 3 begins a second document"),
        ] {
            let error = parse(&format!("a: b\npassword: {value}")).err().unwrap();
            assert!(error.starts_with(problem), "{error}");
            assert!(!error.contains("hush"), "{error}");
        }
    }

    #[test]
    fn aliases_cannot_exhaust_the_memory_or_the_stack() {
        let chain = |count: usize, line: fn(usize, usize) -> String| {
            let lines: String = (1..count).map(|n| line(n, n - 1)).collect();
            parse(&format!("k0: &a0 {{x: y}}\n{lines}")).err()
        };
        let doubling = |n, last| format!("k{n}: &a{n} [*a{last}, *a{last}]\n");
        assert_eq!(chain(60, doubling), None);
        assert!(chain(200, doubling).unwrap().ends_with(TOO_DEEP));
        let merging = |n, last| format!("k{n}: &a{n} {{<<: *a{last}, x{n}: y}}\n");
        assert!(chain(1500, merging).unwrap().ends_with("too many entries"));
    }
}
