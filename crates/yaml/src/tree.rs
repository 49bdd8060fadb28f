//! Builds the tree of a document, with its aliases and merge keys replaced.

use std::collections::{HashMap, HashSet};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

use crate::dialect::Dialect;
use crate::error::Error;
use crate::events::{Event, Events, Place, ScalarStyle, Tag};
use crate::limits;

#[derive(Clone)]
pub struct Node {
    pub line: usize,
    pub content: Content,
    /// Whether it is a scalar whose type the dialect decides.
    pub is_plain: bool,
}

#[derive(Clone)]
pub enum Content {
    /// The value in the dialect, and the text that was written.
    Scalar(Value, String),
    List(Vec<Node>),
    Map(Vec<Entry>),
}

#[derive(Clone)]
pub struct Entry {
    pub key: String,
    pub key_line: usize,
    pub value: Node,
}

/// Reads the only document of `text`. An empty text is null.
pub fn read_document(text: &str, dialect: Dialect) -> Result<Node, Error> {
    let (events, outline) = limits::check(text.trim_start_matches('\u{feff}'))?;
    let mut reader = Reader {
        events,
        dialect,
        aliased: outline.aliased,
        anchors: HashMap::new(),
    };
    let document = match reader.events.next_step()? {
        Some(step) => reader.read_node(step)?,
        None => Node {
            line: 1,
            is_plain: true,
            content: Content::Scalar(Value::Null, String::new()),
        },
    };
    reader.refuse_further_documents()?;
    Ok(document)
}

struct Reader<'a> {
    events: Events<'a>,
    dialect: Dialect,
    /// The anchors that an alias refers to. Only their values are copied.
    aliased: HashSet<usize>,
    anchors: HashMap<usize, Node>,
}

impl Reader<'_> {
    /// Empty documents are allowed, because ignoring them loses nothing.
    fn refuse_further_documents(&mut self) -> Result<(), Error> {
        while self.events.document_line.is_some() {
            match self.events.next_step()? {
                None => {}
                Some((Event::Scalar(text, ..), _)) if matches!(&*text, "" | "~") => {}
                Some((_, place)) => {
                    let line = self.events.document_line.unwrap_or(place.line);
                    return Err(Error::new(line, "begins a second document"));
                }
            }
        }
        Ok(())
    }

    /// None at the end of the current list or map.
    fn next_child(&mut self) -> Result<Option<(Event, Place)>, Error> {
        let step = self.events.next_step()?;
        Ok(step.filter(|(event, _)| !matches!(event, Event::SequenceEnd | Event::MappingEnd)))
    }

    fn read_node(&mut self, (event, place): (Event, Place)) -> Result<Node, Error> {
        let line = place.line;
        let mut is_plain = false;
        let (content, anchor) = match event {
            Event::Scalar(text, _, anchor, Some(tag)) if tag.standard_name() == Some("binary") => {
                let text = decode_binary(&text)
                    .ok_or_else(|| Error::new(line, "is not text in Base64"))?;
                (Content::Scalar(text.as_str().into(), text), anchor)
            }
            Event::Scalar(text, style, anchor, tag) => {
                is_plain = is_plain_scalar(style, tag.as_ref(), line)?;
                let value = if is_plain {
                    self.dialect.resolve_scalar(&text)
                } else {
                    text.as_str().into()
                };
                (Content::Scalar(value, text), anchor)
            }
            Event::SequenceStart(anchor, _) => (Content::List(self.read_list()?), anchor),
            Event::MappingStart(anchor, _) => (Content::Map(self.read_map()?), anchor),
            Event::Alias(anchor) => {
                let node = self.anchors.get(&anchor).cloned();
                return node.ok_or_else(|| Error::invalid_syntax(line));
            }
            _ => return Err(Error::invalid_syntax(line)),
        };
        let node = Node {
            line,
            content,
            is_plain,
        };
        if self.aliased.contains(&anchor) {
            self.anchors.insert(anchor, node.clone());
        }
        Ok(node)
    }

    fn read_list(&mut self) -> Result<Vec<Node>, Error> {
        let mut items = Vec::new();
        while let Some(step) = self.next_child()? {
            items.push(self.read_node(step)?);
        }
        Ok(items)
    }

    fn read_map(&mut self) -> Result<Vec<Entry>, Error> {
        let (mut own, mut entries, mut keys) = (Vec::new(), Vec::new(), HashSet::new());
        while let Some(step) = self.next_child()? {
            let key_line = step.1.line;
            let is_merge =
                matches!(&step.0, Event::Scalar(text, ScalarStyle::Plain, _, None) if text == "<<");
            let (Content::Scalar(Value::String(key), _) | Content::Scalar(_, key)) =
                self.read_node(step)?.content
            else {
                return Err(Error::new(key_line, "has a list or map as a key"));
            };
            let step = self.next_child()?;
            let mut value = self.read_node(step.ok_or_else(|| Error::invalid_syntax(key_line))?)?;
            if let Content::Scalar(scalar, text) = &mut value.content
                && value.is_plain
                && let Some(flag) = self.dialect.resolve_flag(&key, text)
            {
                *scalar = flag.into();
            }
            if is_merge {
                append_merged(&mut entries, value, key_line)?;
            } else if keys.insert(key.clone()) || self.dialect == Dialect::Openstack {
                own.push(Entry {
                    key,
                    key_line,
                    value,
                });
            } else {
                return Err(Error::new(key_line, format!("repeats the key `{key}`")));
            }
        }
        entries.extend(own);
        Ok(keep_last_of_each_key(entries))
    }
}

fn is_plain_scalar(style: ScalarStyle, tag: Option<&Tag>, line: usize) -> Result<bool, Error> {
    match tag.map(Tag::standard_name) {
        None => Ok(style == ScalarStyle::Plain),
        Some(Some("str" | "timestamp")) => Ok(false),
        Some(Some("int" | "float" | "bool" | "null")) => Ok(true),
        // YAML would drop the first word of a password that begins with `!`.
        Some(_) => Err(Error::new(
            line,
            "has an unknown tag; quote a value that begins with `!`",
        )),
    }
}

fn decode_binary(text: &str) -> Option<String> {
    let bytes = BASE64_STANDARD.decode(String::from_iter(text.split_whitespace()));
    String::from_utf8(bytes.ok()?).ok()
}

fn append_merged(entries: &mut Vec<Entry>, value: Node, line: usize) -> Result<(), Error> {
    let sources = match value.content {
        Content::List(items) => items,
        Content::Scalar(Value::Null, _) => Vec::new(),
        _ => vec![value],
    };
    // The first map of a list wins.
    for source in sources.into_iter().rev() {
        let Content::Map(map) = source.content else {
            return Err(Error::new(line, "merges something that is not a map"));
        };
        entries.extend(map);
    }
    Ok(())
}

fn keep_last_of_each_key(mut entries: Vec<Entry>) -> Vec<Entry> {
    let mut seen = HashSet::new();
    entries.reverse();
    entries.retain(|entry| seen.insert(entry.key.clone()));
    entries.reverse();
    entries
}
