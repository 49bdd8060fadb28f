//! Steps that belong together.

use super::super::filter::filter;
use super::Reader;
use super::options::options;
use super::parsed::{Body, Content, Parsed};
use crate::config::{Map, Node};
use crate::matrix::values::fields::Fields;

impl Reader<'_> {
    /// A block with this content, and the options in `map`.
    pub fn whole(
        &mut self,
        map: &Map,
        node: &Node,
        keys: &[&'static str],
        content: Content,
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
            content,
        };
        Some(Parsed { filter, body })
    }

    /// The step or the steps below `key`.
    pub(crate) fn steps_at(&mut self, key: &str, map: &Map, node: &Node) -> Option<Vec<Parsed>> {
        let value = &map.get(key)?.node;
        if value.as_map().is_some() || value.as_str().is_some() {
            return self.node(value).map(|step| vec![step]);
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
