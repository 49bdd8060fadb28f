//! Limits for the Handlebars templates of users. A stack that overflows, or memory that runs out,
//! ends the program at once, with machines left behind. [`check`] limits the nesting, and [`render`]
//! the work and the result.

use std::io;

use handlebars::template::TemplateElement;
use handlebars::{
    Context, Handlebars, Helper, HelperResult, Output, RenderContext, RenderError, Renderable,
    Template,
};

const MAX_BYTES: usize = 16 << 20;
/// A step is a tag, a text between tags, or one pass through a block.
const MAX_STEPS: usize = 1_000_000;
/// The helper that reports a step to the [`Budget`].
const COUNT_STEP: &str = "kitchen_count_step";

/// Deepest nesting of blocks, and longest chain of `{{else if}}`.
pub(crate) const DEEPEST: usize = 100;
/// Deepest nesting of parentheses, brackets and braces between the begin of one tag and the next.
const DEEPEST_EXPRESSION: usize = 50;

/// Why a template has no result.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The result passes the limit.
    #[error("the result has more than {} MiB, which is the limit", MAX_BYTES >> 20)]
    TooLarge,
    /// The work passes the limit.
    #[error("rendering takes more than {MAX_STEPS} steps, which is the limit")]
    TooManySteps,
    /// The template is invalid, or names a value that is missing.
    #[error(transparent)]
    Engine(#[from] RenderError),
}

/// What has been used of the limits. Templates whose results are kept together share one.
#[derive(Debug, Default)]
pub struct Budget {
    bytes: usize,
    steps: usize,
}

impl Budget {
    fn check(&self) -> Result<(), Error> {
        if self.bytes > MAX_BYTES {
            Err(Error::TooLarge)
        } else if self.steps > MAX_STEPS {
            Err(Error::TooManySteps)
        } else {
            Ok(())
        }
    }
}

/// Renders `source`, and stops as soon as `budget` is used up.
pub fn render(
    engine: &Handlebars<'_>,
    source: &str,
    data: &Context,
    budget: &mut Budget,
) -> Result<String, Error> {
    let compile = |source: &str| Template::compile(source).map_err(RenderError::from);
    let mut template = compile(source)?;
    let counter = compile(&format!("{{{{{COUNT_STEP}}}}}"))?;
    add_counters(&mut template, &counter.elements);
    let mut context = RenderContext::new(None);
    context.register_local_helper(COUNT_STEP, Box::new(count_step));
    let mut output = LimitedOutput {
        text: String::new(),
        budget,
    };
    let rendered = template.render(engine, data, &mut context, &mut output);
    output.budget.check()?;
    rendered?;
    Ok(output.text)
}

/// Makes each block count its steps. The engine has no hook for that, and a loop need not write anything.
fn add_counters(template: &mut Template, counter: &[TemplateElement]) {
    for element in &mut template.elements {
        let bodies = match element {
            TemplateElement::HelperBlock(block) => {
                [block.template.as_mut(), block.inverse.as_mut()]
            }
            TemplateElement::DecoratorBlock(block) | TemplateElement::PartialBlock(block) => {
                [block.template.as_mut(), None]
            }
            _ => continue,
        };
        for body in bodies.into_iter().flatten() {
            add_counters(body, counter);
        }
    }
    for _ in 0..=template.elements.len() {
        template.elements.extend_from_slice(counter);
    }
}

/// [`LimitedOutput`] counts an empty text as a step.
fn count_step(
    _: &Helper<'_>,
    _: &Handlebars<'_>,
    _: &Context,
    _: &mut RenderContext<'_, '_>,
    output: &mut dyn Output,
) -> HelperResult {
    Ok(output.write("")?)
}

struct LimitedOutput<'a> {
    text: String,
    budget: &'a mut Budget,
}

impl Output for LimitedOutput<'_> {
    fn write(&mut self, text: &str) -> io::Result<()> {
        self.budget.steps += usize::from(text.is_empty());
        self.budget.bytes += text.len();
        self.budget.check().map_err(io::Error::other)?;
        self.text.push_str(text);
        Ok(())
    }
}

/// Says why `template` cannot be rendered safely; to be asked before the engine sees it.
pub fn check(template: &str) -> Result<(), String> {
    let mut open: Vec<Block> = Vec::new();
    // What stands before the first tag is text.
    for piece in template.split("{{").skip(1) {
        // Braces of a tag may also end a literal in it: nobody here knows where the tag ends.
        if deepest_brackets(piece) > DEEPEST_EXPRESSION {
            return Err(format!(
                "an expression is nested more than {DEEPEST_EXPRESSION} deep"
            ));
        }
        let tag = piece.trim_start_matches(|c: char| c.is_whitespace() || c == '~' || c == '{');
        let defined = open.iter().any(|block| block.defines);
        if let Some(opened) = tag.strip_prefix('#') {
            if defined && opened.trim_start().starts_with('>') {
                return Err(calls());
            }
            open.push(Block {
                defines: opened.trim_start().starts_with('*'),
                chain: 0,
            });
        } else if tag.starts_with('^') && tag.len() > 1 {
            open.push(Block::default());
        } else if tag.starts_with('/') {
            open.pop();
        } else if tag.starts_with("else") {
            if let Some(block) = open.last_mut() {
                block.chain += 1;
            }
        } else if defined && tag.starts_with('>') {
            return Err(calls());
        }
        let depth: usize = open.iter().map(|block| 1 + block.chain).sum();
        if depth > DEEPEST {
            return Err(format!("its blocks are nested more than {DEEPEST} deep"));
        }
    }
    Ok(())
}

/// A block that is open.
#[derive(Default)]
struct Block {
    /// It defines a partial (`{{#*inline "name"}}`).
    defines: bool,
    /// So many `else` so far.
    chain: usize,
}

fn calls() -> String {
    "a partial that it defines calls a partial, which may have no end".into()
}

fn deepest_brackets(text: &str) -> usize {
    let (mut depth, mut deepest) = (0usize, 0);
    for letter in text.bytes() {
        match letter {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
    }
    deepest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deep_templates_are_refused_and_usual_ones_are_not() {
        let nested = |count: usize, open: &str, close: &str| {
            format!("{}x{}", open.repeat(count), close.repeat(count))
        };
        for (open, close) in [
            ("{{#if a}}", "{{/if}}"),
            ("{{ #if a}}", "{{/if}}"),
            ("{{~#each a}}", "{{~/each}}"),
            ("{{^a}}", "{{/a}}"),
            ("{{#if a}}{{else if b}}", "{{/if}}"),
        ] {
            let error = check(&nested(20_000, open, close)).unwrap_err();
            assert!(error.contains("nested more than"), "{open}: {error}");
            assert_eq!(check(&nested(20, open, close)), Ok(()), "{open}");
        }
        let chain = format!(
            "{{{{#if a}}}}{}{{{{/if}}}}",
            "{{else if b}}x".repeat(20_000)
        );
        assert!(check(&chain).is_err());
        let side_by_side = "{{#if a}}x{{else}}y{{/if}}".repeat(20_000);
        assert_eq!(check(&side_by_side), Ok(()));
        for (open, close) in [("(a ", ")"), ("[", "]"), ("{\"a\":", "}")] {
            let tag = format!("{{{{x {}1{}}}}}", open.repeat(20_000), close.repeat(20_000));
            assert!(check(&tag).is_err(), "{open}");
        }
    }

    #[test]
    fn partials_that_call_each_other_are_refused() {
        for text in [
            "{{#*inline \"a\"}}{{> a}}{{/inline}}{{> a}}",
            "{{#*inline \"a\"}}{{> b}}{{/inline}}{{#*inline \"b\"}}{{~> a}}{{/inline}}{{> a}}",
            "{{#*inline \"a\"}}{{#> b}}{{/b}}{{/inline}}{{> a}}",
            "{{# *inline \"a\"}}{{#if x}}{{ >a}}{{/if}}{{/inline}}{{> a}}",
        ] {
            assert!(check(text).unwrap_err().contains("no end"), "{text}");
        }
        assert_eq!(
            check("{{#*inline \"a\"}}x{{/inline}}{{> a}}{{> a}}"),
            Ok(())
        );
    }

    fn render_list(source: &str, budget: &mut Budget) -> Result<String, Error> {
        let data = Context::from(serde_json::json!({"list": [1, 2, 3]}));
        render(&Handlebars::new(), source, &data, budget)
    }

    #[test]
    fn counting_changes_neither_text_nor_indentation() {
        let source = "{{#*inline \"item\"}}\n- {{this}}\n{{/inline}}\nlist:\n\
                      {{#each list}}\n  {{> item}}\n{{else}}\nnone\n{{/each}}\n";
        let text = render_list(source, &mut Budget::default()).unwrap();
        assert_eq!(text, "list:\n  - 1\n  - 2\n  - 3\n");
    }

    #[test]
    fn templates_that_share_a_budget_are_limited_together() {
        let mut budget = Budget {
            bytes: MAX_BYTES - 5,
            steps: 0,
        };
        let source = "{{#each list}}{{this}}{{/each}}";
        assert_eq!(render_list(source, &mut budget).unwrap(), "123");
        let result = render_list(source, &mut budget);
        assert!(matches!(result, Err(Error::TooLarge)), "{result:?}");
    }

    #[test]
    fn loops_that_write_nothing_are_stopped() {
        let mut budget = Budget {
            bytes: 0,
            steps: MAX_STEPS - 1000,
        };
        let source = "{{#each @root.list}}".repeat(30) + &"{{/each}}".repeat(30);
        let result = render_list(&source, &mut budget);
        assert!(matches!(result, Err(Error::TooManySteps)), "{result:?}");
    }
}
