//! A text, checked against what can be named, as a template for Handlebars.

use std::fmt::Write;

use super::names::{Names, SHORT_FORMS, Shape};
use super::reach::{EndpointUse, Reached};
use super::split::{BLOCKS, HELPERS, Piece, split_text};
use super::tag::{Kind, Tag, Word};
use super::wrong::{ESCAPE, Wrong};

/// So many loops may be in each other: more would run for hours in a large cluster.
const LOOPS: usize = 3;

/// The helper that prints an output: text as it is, and lists and maps as JSON.
pub(crate) const SHOW_OUTPUT: &str = "show_output";

/// A checked text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Template {
    /// For Handlebars, in which braces and backslashes that are not ours are `stand_ins`.
    source: String,
    /// In place of `{` and of the backslash.
    stand_ins: [char; 2],
    /// The paths of the expressions as written, with the expressions.
    paths: Vec<(String, String)>,
    endpoints: Vec<EndpointUse>,
}

impl Template {
    /// For Handlebars; what it makes goes through [`Template::finished`].
    pub fn source(&self) -> &str {
        &self.source
    }

    /// What Handlebars made, with the braces that were passed on.
    pub fn finished(&self, rendered: &str) -> String {
        let [brace, backslash] = self.stand_ins;
        let restored = rendered.chars().map(|c| match c {
            c if c == brace => '{',
            c if c == backslash => '\\',
            c => c,
        });
        restored.collect()
    }

    /// The addresses and ports that it names.
    pub fn endpoints(&self) -> &[EndpointUse] {
        &self.endpoints
    }

    /// The expression with `path`, as written.
    pub fn expression(&self, path: &str) -> Option<&str> {
        let found = self.paths.iter().find(|(known, _)| known == path);
        found.map(|(_, expression)| expression.as_str())
    }
}

/// `text`, of which all expressions name what there is. None where nothing in it is ours.
pub fn read_setting(text: &str, names: &Names) -> Result<Option<Template>, Wrong> {
    template(text, &split_text(text, names, false)?, names)
}

/// As [`read_setting`], for the text of a step, which can also have short forms such as `{{suite}}`.
pub(crate) fn read_step(text: &str, names: &Names) -> Result<Option<Template>, Wrong> {
    template(text, &split_text(text, names, true)?, names)
}

fn template(text: &str, pieces: &[Piece<'_>], names: &Names) -> Result<Option<Template>, Wrong> {
    if text.is_empty() || matches!(pieces, [Piece::Text(same)] if same.len() == text.len()) {
        return Ok(None);
    }
    let mut reader = Reader {
        names,
        blocks: Vec::new(),
        template: Template {
            source: String::new(),
            stand_ins: stand_ins(text),
            paths: Vec::new(),
            endpoints: Vec::new(),
        },
    };
    for piece in pieces {
        match piece {
            Piece::Text(text) => reader.text(text),
            Piece::Tag(tag) => reader.tag(tag).map_err(|it| it.in_expression(tag.source))?,
        }
    }
    Ok(Some(reader.template))
}

/// Two characters that are not in `text`, from those that no standard gives a meaning.
fn stand_ins(text: &str) -> [char; 2] {
    let mut free = ('\u{e000}'..='\u{f8ff}').filter(|c| !text.contains(*c));
    [free.next().unwrap_or('{'), free.next().unwrap_or('\\')]
}

/// A block that is open.
struct Open<'a> {
    /// What its paths begin at; none where that is as outside.
    scope: Option<Reached>,
    /// Names that `as |name|` gave.
    params: Vec<(&'a str, Reached)>,
    loops: bool,
    /// Whether its `{{else}}` has been.
    turned: bool,
}

struct Reader<'a> {
    names: &'a Names,
    blocks: Vec<Open<'a>>,
    template: Template,
}

/// A path that was followed.
struct Followed {
    end: Reached,
    /// As Handlebars finds it from here.
    path: String,
}

impl<'a> Reader<'a> {
    fn text(&mut self, text: &str) {
        let [brace, backslash] = self.template.stand_ins;
        self.template.source.extend(text.chars().map(|c| match c {
            '{' => brace,
            '\\' => backslash,
            c => c,
        }));
    }

    fn tag(&mut self, tag: &Tag<'a>) -> Result<(), Wrong> {
        match tag.kind {
            Kind::Show => self.show(tag)?,
            Kind::Open => {
                let source = self.rewritten(tag, &tag.words[1..])?;
                let open = self.open(tag)?;
                self.template.source += &source;
                self.blocks.push(open);
            }
            Kind::Else => {
                let source = self.otherwise(tag)?;
                self.template.source += &source;
            }
            Kind::Close => {
                self.blocks.pop();
                self.template.source += tag.source;
            }
            Kind::Comment => self.template.source += tag.source,
        }
        Ok(())
    }

    fn show(&mut self, tag: &Tag<'a>) -> Result<(), Wrong> {
        let [Word::Path(path, at)] = tag.words.as_slice() else {
            let helper = tag.first().unwrap_or_default();
            if self.blocks.is_empty() && !HELPERS.contains(&helper) {
                return Err(Wrong::unplaced("nothing can stand behind the fact", ESCAPE));
            }
            check_helper(helper)?;
            let source = self.rewritten(tag, &tag.words[1..])?;
            self.template.source += &source;
            return Ok(());
        };
        let followed = self.follow(path)?;
        if let Some(fact) = implied_fact(path, followed.end.shape) {
            let (before, after) = tag.source.split_at(at + path.len());
            let _ = write!(self.template.source, "{before}.{fact}{after}");
            return Ok(());
        }
        match followed.end.shape {
            Shape::Text => {
                let source = self.rewritten(tag, &tag.words)?;
                self.template.source += &source;
            }
            Shape::Output => {
                let source = self.rewritten(tag, &tag.words)?;
                let (before, after) = source.split_at(*at);
                let _ = write!(self.template.source, "{before}{SHOW_OUTPUT} {after}");
            }
            // As other Handlebars write lists.
            Shape::Texts => {
                let path = followed.path;
                let _ = write!(
                    self.template.source,
                    "{{{{#each {path}}}}}{{{{this}}}}{{{{#unless @last}}}},{{{{/unless}}}}{{{{/each}}}}"
                );
            }
            Shape::Members => {
                let help = format!(
                    "Go through it: `{{{{#each {path}}}}}{{{{this.address}}}} {{{{/each}}}}`."
                );
                return Err(Wrong::unplaced("it names a list of members", help));
            }
            Shape::Member => {
                let help = format!("Write `{{{{{path}.address}}}}`, or another fact.");
                return Err(Wrong::unplaced("it names a member and no fact", help));
            }
            _ => return Err(Wrong::unplaced("it names no fact", ESCAPE)),
        }
        Ok(())
    }

    fn open(&self, tag: &Tag<'a>) -> Result<Open<'a>, Wrong> {
        let name = tag.first().unwrap_or_default();
        if !BLOCKS.contains(&name) {
            let reason = format!("there is no block `{name}`");
            return Err(Wrong::among(reason, name, "blocks", BLOCKS));
        }
        let mut open = Open {
            scope: None,
            params: Vec::new(),
            loops: name == "each",
            turned: false,
        };
        check_argument(tag)?;
        if matches!(name, "if" | "unless") {
            return Ok(open);
        }
        let Some(Word::Path(path, _)) = tag.words.get(1) else {
            let reason = format!("`{name}` needs a path");
            return Err(Wrong::unplaced(
                reason,
                "Write `{{#each peers.role.ROLE}}`.",
            ));
        };
        let mut inner = self.follow(path)?.end;
        inner.shape = match (name, inner.shape) {
            ("each", Shape::Members) => Shape::Member,
            ("each", Shape::Texts) => Shape::Text,
            ("each", Shape::Output) => Shape::Output,
            ("with", shape) => shape,
            _ => {
                let help =
                    "Write `{{#each peers.role.ROLE}}`, or `{{#with peers.SUITE}}` for one member.";
                return Err(Wrong::unplaced("it goes through no list", help));
            }
        };
        if open.loops && self.blocks.iter().filter(|block| block.loops).count() == LOOPS {
            let reason = format!("loops are nested more than {LOOPS} deep");
            return Err(Wrong::unplaced(reason, "Nest fewer loops."));
        }
        open.scope = Some(inner.clone());
        let params = tag.words.iter().filter_map(|word| match word {
            Word::Param(name) => Some(*name),
            _ => None,
        });
        open.params = params.zip([inner, Reached::new(Shape::Text)]).collect();
        Ok(open)
    }

    /// `{{else}}` and `{{else if …}}`: the part is as outside of the block.
    fn otherwise(&mut self, tag: &Tag<'a>) -> Result<String, Wrong> {
        let Some(block) = self.blocks.last_mut() else {
            return Err(Wrong::unplaced("it belongs to no block", ESCAPE));
        };
        if block.turned {
            let help = "Leave out all but the last one.";
            return Err(Wrong::unplaced("the block has had its `else`", help));
        }
        block.scope = None;
        block.params.clear();
        block.turned = tag.words.is_empty();
        match tag.first() {
            None => Ok(tag.source.into()),
            Some("if" | "unless") => {
                check_argument(tag)?;
                self.rewritten(tag, &tag.words[1..])
            }
            Some(_) => {
                let help = "Write `{{else}}` or `{{else if …}}`.";
                Err(Wrong::unplaced("`else` knows `if` alone", help))
            }
        }
    }

    /// The tag's source, with all paths in `words` checked and as Handlebars finds them from here.
    fn rewritten(&mut self, tag: &Tag<'a>, words: &[Word<'a>]) -> Result<String, Wrong> {
        let mut source = String::new();
        let (mut done, mut called) = (0, false);
        for word in words {
            match word {
                Word::Path(path, at) if called => {
                    // `(fact)` alone is the fact in parentheses.
                    check_helper(path)?;
                    source += &tag.source[done..at + path.len()];
                    done = at + path.len();
                }
                Word::Path(path, at) if *path != "as" => {
                    let followed = self.follow(path)?;
                    source += &tag.source[done..*at];
                    source += &followed.path;
                    done = at + path.len();
                    if let Some((owner, endpoint)) = followed.end.owner.zip(followed.end.endpoint) {
                        self.template.endpoints.push(EndpointUse {
                            owner,
                            endpoint,
                            expression: tag.source.to_owned(),
                        });
                    }
                    let known = (followed.path, tag.source.to_owned());
                    self.template.paths.push(known);
                }
                _ => {}
            }
            called = *word == Word::Begin;
        }
        Ok(source + &tag.source[done..])
    }

    /// What `path` leads to from here.
    fn follow(&self, path: &str) -> Result<Followed, Wrong> {
        let root = || Reached::new(Shape::Root);
        let same = |end| Followed {
            end,
            path: path.to_owned(),
        };
        if let Some(rest) = path.strip_prefix("@root.") {
            return self.steps(root(), rest).map(same);
        }
        if let Some(local) = path.strip_prefix('@') {
            return self.local(local).map(|()| same(Reached::new(Shape::Text)));
        }
        let mut scopes: Vec<_> = self
            .blocks
            .iter()
            .filter_map(|it| it.scope.clone())
            .collect();
        scopes.insert(0, root());
        let mut rest = path;
        let mut ups = 0;
        while let Some(up) = rest.strip_prefix("../") {
            rest = up;
            ups += 1;
        }
        let Some(here) = scopes
            .len()
            .checked_sub(ups + 1)
            .map(|index| scopes[index].clone())
        else {
            return Err(Wrong::unplaced(
                format!("`{path}` leads out of all blocks"),
                "Write `@root.` and the path.",
            ));
        };
        if matches!(path, "this" | ".") {
            return Ok(Followed {
                end: here,
                path: "this".into(),
            });
        }
        let of_this = ["this.", "this/", "./"];
        if let Some(rest) = of_this.iter().find_map(|start| rest.strip_prefix(start)) {
            return self.steps(here, rest).map(same);
        }
        let first = rest.split(['.', '/']).next().unwrap_or_default();
        let params = self.blocks.iter().rev().flat_map(|block| &block.params);
        if let Some((_, start)) = params.clone().find(|(name, _)| *name == first && ups == 0) {
            let rest = rest[first.len()..].trim_start_matches(['.', '/']);
            return self.steps(start.clone(), rest).map(same);
        }
        if scopes.len() > 1 && ups == 0 && self.names.begins(rest) {
            return self.steps(root(), rest).map(|end| Followed {
                end,
                path: format!("@root.{rest}"),
            });
        }
        self.steps(here, rest).map(same)
    }

    /// `@index` and its like, in a loop.
    fn local(&self, name: &str) -> Result<(), Wrong> {
        const LOCALS: [&str; 4] = ["first", "index", "key", "last"];
        let loops = self.blocks.iter().any(|block| block.loops);
        if loops && LOCALS.contains(&name.trim_start_matches("../")) {
            Ok(())
        } else {
            Err(Wrong::unplaced(
                format!("there is no `@{name}` here"),
                "In `#each` there are `@first`, `@index` and `@last`.",
            ))
        }
    }

    fn steps(&self, from: Reached, path: &str) -> Result<Reached, Wrong> {
        let mut words = path_words(path).into_iter();
        let end = words.try_fold(from, |reached, word| reached.step(self.names, word))?;
        if end.shape == Shape::Ports {
            let help = "Add the number of the port, as in `ports.8080`.";
            return Err(Wrong::unplaced("it names no port", help));
        }
        Ok(end)
    }
}

fn check_helper(name: &str) -> Result<(), Wrong> {
    if HELPERS.contains(&name) {
        return Ok(());
    }
    let reason = format!("there is no helper `{name}`");
    Err(Wrong::among(reason, name, "helpers", HELPERS))
}

/// The fact that `path` leaves out, if it is a short form such as `suite` or `../suite`.
fn implied_fact(path: &str, shape: Shape) -> Option<&'static str> {
    let word = path.trim_start_matches("@root.").trim_start_matches("../");
    let (_, fact) = SHORT_FORMS.iter().find(|(short, _)| *short == word)?;
    matches!(shape, Shape::Cluster | Shape::Named | Shape::Member).then_some(*fact)
}

/// The words behind the first of `tag` must begin with a value.
fn check_argument(tag: &Tag<'_>) -> Result<(), Wrong> {
    match tag.words.get(1) {
        Some(Word::Path(..) | Word::Literal | Word::Begin) => Ok(()),
        _ => {
            let reason = "it does not say what it is about";
            Err(Wrong::unplaced(reason, "Write `{{#if peers.SUITE}}`."))
        }
    }
}

/// The words of a path: `peers.[db.one].address` has three.
fn path_words(path: &str) -> Vec<&str> {
    let mut words = Vec::new();
    let mut rest = path;
    while !rest.is_empty() {
        let end = match rest.strip_prefix('[').and_then(|inner| inner.find(']')) {
            Some(end) => {
                words.push(&rest[1..=end]);
                end + 2
            }
            None => {
                let end = rest.find(['.', '/']).unwrap_or(rest.len());
                words.push(&rest[..end]);
                end
            }
        };
        let next = &rest[end..];
        rest = next.strip_prefix(['.', '/']).unwrap_or_default();
        if rest.is_empty() && !next.is_empty() {
            // It ends with a dot, or goes on without one.
            words.push("");
        }
    }
    words
}
