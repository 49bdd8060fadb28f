//! Steps that belong together.

use super::super::fields::Fields;
use super::super::names::filter;
use super::Reader;
use super::options::options;
use super::parsed::{Body, Kind, Parsed};
use crate::config::{Map, Node};

impl Reader<'_> {
    /// `concurrent`, `steps`, or `during` beside `steps`.
    pub(super) fn block(&mut self, map: &Map, node: &Node) -> Option<Parsed> {
        let keys = ["concurrent", "during", "steps"].map(|key| map.contains_key(key));
        let own: &[&'static str] = if keys[0] {
            &["concurrent"]
        } else {
            &["during", "steps"]
        };
        let kind = match keys {
            [true, false, false] => Kind::Concurrent(self.steps_at("concurrent", map, node)?),
            [false, false, true] => Kind::Sequence(self.steps_at("steps", map, node)?),
            [false, true, true] => {
                let steps = self.steps_at("steps", map, node)?;
                let outer = std::mem::replace(&mut self.beside, true);
                let beside = self.steps_at("during", map, node);
                self.beside = outer;
                Kind::During(beside?, steps)
            }
            [false, true, false] => {
                let span = map.get("during").map_or(node.span, |entry| entry.key);
                return self.report(
                    "`during` without `steps`".into(),
                    span,
                    "write what happens meanwhile below `steps:`",
                );
            }
            _ => {
                let span = map.get("concurrent").map_or(node.span, |entry| entry.key);
                return self.report(
                    "`concurrent` beside `steps` or `during`".into(),
                    span,
                    "put the `concurrent` block among the `steps`",
                );
            }
        };
        self.whole(map, node, own, kind)
    }

    /// A block of this kind with the options in `map`.
    pub(super) fn whole(
        &mut self,
        map: &Map,
        node: &Node,
        keys: &[&'static str],
        kind: Kind,
    ) -> Option<Parsed> {
        let filter = filter(node, self.sources, self.problems)?;
        let mut fields = Fields::new(map, &[], self.sources, self.problems);
        let options = options(&mut fields);
        for key in keys.iter().copied() {
            fields.skip(key);
        }
        fields.finish("a block");
        let options = match options {
            Ok(options) => options,
            Err(wrong) => return self.incomplete(&wrong, node.span),
        };
        let origin = self.sources.origin(node.span);
        let body = Body::Block {
            options: Box::new(options),
            origin,
            kind,
        };
        Some(Parsed { filter, body })
    }

    /// The steps below `key`; `during` may have a single one.
    pub(super) fn steps_at(&mut self, key: &str, map: &Map, node: &Node) -> Option<Vec<Parsed>> {
        let value = &map.get(key)?.node;
        if key == "during" && (value.as_map().is_some() || value.as_str().is_some()) {
            return Some(vec![self.node(value)?]);
        }
        match value.as_list() {
            Some(list) if !list.is_empty() => Some(self.list(list)),
            list => {
                let span = if value.is_null() {
                    node.span
                } else {
                    value.span
                };
                let is = match list {
                    Some(_) => "empty".into(),
                    None => value.described().clone(),
                };
                self.report(
                    format!("`{key}` must be a list of steps, and is {is}"),
                    span,
                    "write the steps below it, each as `- ACTION SUITE`",
                )
            }
        }
    }
}
