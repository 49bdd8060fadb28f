//! Reads the run list of a role that is written in Ruby, without running it.

use std::iter::Peekable;
use std::str::Chars;

#[derive(Debug, PartialEq)]
enum Token {
    /// A string, a symbol, the key of a hash, or a word of `%w`.
    Text(String),
    /// The name of a method or variable.
    Name(String),
    Open,
    Close,
    Comma,
    /// `=>`, or the colon of a key.
    Arrow,
    LineEnd,
    /// Anything whose value only Ruby knows.
    Other,
}

type Input<'a> = Peekable<Chars<'a>>;

/// The entries of the role for `environment`; none if Ruby computes them.
pub fn run_list(code: &str, environment: &str) -> Option<Vec<String>> {
    let tokens = tokens(code);
    let lists = arguments(&tokens, &["env_run_lists", "env_run_list"]);
    let keys = Vec::from_iter((1..lists.len()).filter(|at| lists[*at] == Token::Arrow));
    let is_wanted = |at: &usize| matches!(&lists[at - 1], Token::Text(it) if it == environment);
    let entries = match keys.iter().position(is_wanted) {
        Some(index) => {
            let end = keys.get(index + 1).map_or(lists.len(), |next| next - 1);
            lists.get(keys[index] + 1..end)?
        }
        None => arguments(&tokens, &["run_list", "recipes"]),
    };
    let mut texts = Vec::new();
    for token in entries {
        match token {
            Token::Text(text) => texts.push(text.clone()),
            Token::Name(_) | Token::Arrow | Token::Other => return None,
            Token::Open | Token::Close | Token::Comma | Token::LineEnd => {}
        }
    }
    Some(texts)
}

/// The arguments of the last statement that calls one of `methods`.
fn arguments<'a>(tokens: &'a [Token], methods: &[&str]) -> &'a [Token] {
    let is_call = |at: &usize| {
        (*at == 0 || tokens[at - 1] == Token::LineEnd)
            && matches!(&tokens[*at], Token::Name(name) if methods.contains(&name.as_str()))
    };
    let Some(call) = (0..tokens.len()).rfind(is_call) else {
        return &[];
    };
    let (mut depth, mut continues) = (0_usize, false);
    let rest = &tokens[call + 1..];
    let length = rest.iter().position(|token| {
        match token {
            Token::LineEnd => return depth == 0 && !continues,
            Token::Open => depth += 1,
            Token::Close => depth = depth.saturating_sub(1),
            _ => {}
        }
        continues = matches!(token, Token::Comma | Token::Arrow);
        false
    });
    &rest[..length.unwrap_or(rest.len())]
}

fn tokens(code: &str) -> Vec<Token> {
    let code = without_block_comments(code);
    let (mut input, mut tokens) = (code.chars().peekable(), Vec::new());
    while let Some(first) = input.next() {
        match first {
            '\n' | ';' => tokens.push(Token::LineEnd),
            '#' => while input.next_if(|it| *it != '\n').is_some() {},
            '\\' => drop(input.find(|it| *it == '\n')),
            '(' | '[' | '{' => tokens.push(Token::Open),
            ')' | ']' | '}' => tokens.push(Token::Close),
            ',' => tokens.push(Token::Comma),
            '=' if input.next_if_eq(&'>').is_some() => tokens.push(Token::Arrow),
            '\'' | '"' => tokens.push(text(quoted(&mut input, first), first == '"')),
            '%' => tokens.extend(percent_literal(&mut input)),
            ':' if matches!(tokens.last(), Some(Token::Text(_))) => tokens.push(Token::Arrow),
            ':' => match name(&mut input, None) {
                symbol if symbol.is_empty() => {}
                symbol => tokens.push(Token::Text(symbol)),
            },
            // A splat, and the sum of two lists, have the same entries.
            '*' => {}
            '+' if tokens.last() == Some(&Token::Close) => tokens.push(Token::Comma),
            _ if first.is_whitespace() => {}
            _ if first.is_alphabetic() || first == '_' => {
                let name = name(&mut input, Some(first));
                let is_key = input.peek() == Some(&':');
                tokens.push(if is_key {
                    Token::Text(name)
                } else {
                    Token::Name(name)
                });
            }
            _ => tokens.push(Token::Other),
        }
    }
    tokens
}

fn without_block_comments(code: &str) -> String {
    let mut is_comment = false;
    let is_code = |line: &&str| {
        let is_code = !is_comment && !line.starts_with("=begin");
        is_comment = !is_code && !line.starts_with("=end");
        is_code
    };
    code.split_inclusive('\n').filter(is_code).collect()
}

fn name(input: &mut Input<'_>, first: Option<char>) -> String {
    let rest = std::iter::from_fn(|| input.next_if(|it| it.is_alphanumeric() || *it == '_'));
    first.into_iter().chain(rest).collect()
}

fn text(content: String, interpolates: bool) -> Token {
    if interpolates && content.contains("#{") {
        Token::Other
    } else {
        Token::Text(content)
    }
}

/// `%w[a b]` or `%q(a)`, after the percent sign.
fn percent_literal(input: &mut Input<'_>) -> Vec<Token> {
    let kind = input.next_if(|it| "wWiIqQ".contains(*it));
    let open = input.next_if(char::is_ascii_punctuation);
    let Some((kind, open)) = kind.zip(open) else {
        return vec![Token::Other];
    };
    let content = quoted(input, open);
    if "qQ".contains(kind) {
        return vec![text(content, kind.is_uppercase())];
    }
    let words = content.split_whitespace();
    let words = words.map(|it| text(it.into(), kind.is_uppercase()));
    let list = [Token::Open].into_iter().chain(words);
    list.chain([Token::Close]).collect()
}

/// The text up to the delimiter that matches `open`. Brackets nest.
fn quoted(input: &mut Input<'_>, open: char) -> String {
    let pairs = [('(', ')'), ('[', ']'), ('{', '}'), ('<', '>')];
    let close = pairs.iter().find(|it| it.0 == open).map_or(open, |it| it.1);
    let (mut content, mut depth) = (String::new(), 0_usize);
    while let Some(next) = input.next() {
        match next {
            '\\' => content.extend(input.next()),
            _ if next == close && depth == 0 => break,
            _ => {
                depth = depth + usize::from(next == open) - usize::from(next == close);
                content.push(next);
            }
        }
    }
    content
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_a_literal_list_is_read() {
        for code in [
            "run_list(%w[a recipe[b]])",
            "run_list %w(a\n  recipe[b]\n)\ndescription 'run_list \"no\"'",
            "name 'x'; run_list 'a',\n  \"recipe[b]\" # it's (b",
            "run_list(\n  ['a'] +\n  %w{recipe[b]}\n)",
            "run_list *%W<a>, \\\n %q(recipe[b])",
            "run_list 'no'\nrun_list [:a, 'recipe[b]']\n=begin\nrun_list 'no'\n=end\n",
            "default_attributes(run_list: ['no'])\nrun_list 'a', 'recipe[b]'",
            "run_list 'no'\nenv_run_lists 'x' => ['no'],\n 'test' => ['a', 'recipe[b]'], 'y' => []",
            "env_run_lists(_default: [], test: %w[a recipe[b]])",
            "env_run_lists('x' => ['no'])\nrun_list 'a', 'recipe[b]'",
        ] {
            assert_eq!(
                run_list(code, "test").unwrap(),
                ["a", "recipe[b]"],
                "{code}"
            );
        }
        assert_eq!(run_list("name 'empty'", "test"), Some(Vec::new()));
    }

    #[test]
    fn a_computed_list_is_unknown() {
        for code in [
            "run_list base + ['a']",
            "run_list \"recipe[#{name}]\"",
            "run_list %w[a].map { |it| \"x::#{it}\" }",
        ] {
            assert_eq!(run_list(code, "test"), None, "{code}");
        }
    }
}
