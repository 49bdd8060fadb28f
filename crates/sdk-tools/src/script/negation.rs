//! Finds a `! command` whose result nothing uses. Even `set -e` goes on after it.

use std::ops::Range;

use super::lexer;

/// Code that is nested deeper is not inspected.
const MAX_NESTING: usize = 64;
const SEPARATORS: [&str; 3] = ["\n", ";", "&"];
const CASE_ENDS: [&str; 3] = [";;", ";&", ";;&"];
const LIST_ENDS: [&str; 10] = [
    "", "then", "elif", "else", "fi", "do", "done", "esac", "}", ")",
];

/// The first line of the first negated command in POSIX shell `code` whose result is lost.
pub fn find_ignored_negation(code: &str) -> Option<&str> {
    if !code.contains('!') {
        return None;
    }
    let mut parser = Parser {
        code,
        tokens: lexer::parse(code.as_bytes()).tokens,
        at: 0,
        depth: 0,
        ignored: None,
    };
    parser.read_list();
    code.get(parser.ignored?)?.lines().next()
}

/// The place of a negated command that can decide the result of the code around it.
type Negation = Option<Range<usize>>;

struct Parser<'a> {
    code: &'a str,
    tokens: Vec<Range<usize>>,
    at: usize,
    depth: usize,
    ignored: Negation,
}

fn ends_command(token: &str) -> bool {
    ["", "&&", "||", "|", "(", ")"].contains(&token)
        || SEPARATORS.contains(&token)
        || CASE_ENDS.contains(&token)
}

impl<'a> Parser<'a> {
    /// A token as written, so a quoted word is never a keyword. Empty after the last one.
    fn token(&self, index: usize) -> &'a str {
        let span = self.tokens.get(index).cloned();
        span.and_then(|it| self.code.get(it)).unwrap_or_default()
    }

    fn eat(&mut self, wanted: &[&str]) -> bool {
        let is_next = wanted.contains(&self.token(self.at));
        self.at += usize::from(is_next);
        is_next
    }

    fn skip_separators(&mut self) {
        while self.eat(&SEPARATORS) {}
    }

    fn skip_past(&mut self, wanted: &str) {
        while self.at < self.tokens.len() && !self.eat(&[wanted]) {
            self.at += 1;
        }
    }

    fn mark_ignored(&mut self, negation: Negation) {
        self.ignored = self.ignored.take().or(negation);
    }

    fn read_list(&mut self) -> Negation {
        let mut last = None;
        loop {
            self.skip_separators();
            let next = self.token(self.at);
            if LIST_ENDS.contains(&next) || CASE_ENDS.contains(&next) {
                return last;
            }
            if last.is_some() && !self.next_command_uses_result() {
                self.mark_ignored(last);
            }
            last = self.read_pipeline();
            while self.eat(&["&&", "||"]) {
                self.skip_separators();
                last = self.read_pipeline();
            }
        }
    }

    fn next_command_uses_result(&self) -> bool {
        let tokens = (self.at..self.tokens.len()).map(|it| self.token(it));
        let words = Vec::from_iter(tokens.take_while(|it| !ends_command(it)));
        let reads_status = |word: &&str| {
            ["$?", "${?}", "PIPESTATUS"]
                .iter()
                .any(|it| word.contains(it))
        };
        matches!(words[..], ["exit" | "return"]) || words.iter().any(reads_status)
    }

    fn read_pipeline(&mut self) -> Negation {
        let start = self.tokens.get(self.at)?.start;
        let is_negated = self.eat(&["!"]);
        let mut inner = self.read_command();
        while self.eat(&["|"]) {
            self.skip_separators();
            // It runs in a subshell, whose failure `set -e` notices.
            self.read_command();
            inner = None;
        }
        if is_negated {
            return Some(start..self.tokens.get(self.at - 1)?.end);
        }
        inner
    }

    fn read_command(&mut self) -> Negation {
        if self.depth == MAX_NESTING {
            self.at = self.tokens.len();
            return None;
        }
        self.depth += 1;
        let (first, mut negation) = (self.token(self.at), None);
        self.at += 1;
        match first {
            "if" => negation = self.read_branches(),
            "case" => negation = self.read_cases(),
            "while" | "until" | "for" | "select" => self.read_loop(),
            "{" => {
                negation = self.read_list();
                self.eat(&["}"]);
            }
            "(" => {
                self.read_list();
                self.eat(&[")"]);
            }
            "[[" => self.skip_past("]]"),
            "function" => {
                self.at += 1;
                self.read_function();
            }
            _ if self.token(self.at) == "(" => self.read_function(),
            _ => {
                while !ends_command(self.token(self.at)) {
                    self.at += 1;
                }
            }
        }
        self.depth -= 1;
        negation
    }

    fn read_branches(&mut self) -> Negation {
        let mut negation = None;
        self.read_list();
        while self.eat(&["then", "else"]) {
            negation = negation.or(self.read_list());
            if self.eat(&["elif"]) {
                self.read_list();
            }
        }
        self.eat(&["fi"]);
        negation
    }

    fn read_cases(&mut self) -> Negation {
        self.skip_past("in");
        let mut negation = self.read_list();
        while self.eat(&CASE_ENDS) {
            negation = negation.or(self.read_list());
        }
        self.eat(&["esac"]);
        negation
    }

    /// A loop loses the results of all rounds but the last.
    fn read_loop(&mut self) {
        self.skip_past("do");
        let last = self.read_list();
        self.mark_ignored(last);
        self.eat(&["done"]);
    }

    /// Reads what follows the name. The result of the body goes to the caller.
    fn read_function(&mut self) {
        if self.eat(&["("]) {
            self.eat(&[")"]);
        }
        self.skip_separators();
        self.read_command();
    }
}

#[cfg(test)]
mod tests {
    use super::find_ignored_negation;

    #[test]
    fn lost_result_is_found() {
        for code in [
            "! a\nb",
            "set -e; ! a; ! b",
            "b && ! a # why\n\nc",
            "! a 2>/dev/null\nexit 0",
            "if b; then ! a; fi; c",
            "if b; then c; elif d; then e; else ! a; f; fi",
            "{ ! a; }\nb",
            "(! a; b)",
            "for it in 1 2; do ! a; done",
            "b | while read it; do ! a; done",
            "case $b in c|d) ! a;; *) e;; esac; f",
            "f() {\n! a\nb\n}\nf",
            "cat <<END\nif\nEND\n! a\nb",
        ] {
            assert_eq!(find_ignored_negation(code), Some("! a"), "{code}");
        }
        assert_eq!(
            find_ignored_negation("! a $(b; c) | d\ne"),
            Some("! a $(b; c) | d")
        );
    }

    #[test]
    fn used_result_and_other_exclamation_marks_are_accepted() {
        for code in [
            "b\n! a;\n# the end\n",
            "! a |\n b",
            "! a \\\n b",
            "! a <<END\nb\nEND\n",
            "! a || exit 1\nb",
            "! a &>/dev/null || exit 1\nb",
            "! a &&\nb",
            "! a\ncode=$?\nb",
            "! a; exit",
            "! { a; b; }",
            "! (a; b)",
            "{ ! a; } || exit 1; b",
            "(! a); b",
            "if ! a; then b; elif c && ! d\nthen e; fi; f",
            "if b; then ! a; else ! c; fi",
            "while ! a; do b; done; until ! a; do b; done; c",
            "case $b in c) ! a;; *) ! d;; esac",
            "f() { ! a; }; function g { ! a; }; f",
            "test ! -e a; [[ a && ! b ]]; find . \\\n ! -name a; b",
            "cat <<'END'\n! a\nb\nEND\nc",
            "echo 'a\n! b\n' \"; ! c; \"; '!' d; e",
        ] {
            assert_eq!(find_ignored_negation(code), None, "{code}");
        }
    }

    #[test]
    fn broken_and_deep_code_ends() {
        for part in [
            "{ ",
            "( ",
            "if ",
            "! ",
            "f() ",
            "| ",
            "&& ",
            "case ",
            "function ",
            ") ",
        ] {
            assert_eq!(
                find_ignored_negation(&(part.repeat(2000) + "!")),
                None,
                "{part}"
            );
        }
    }
}
