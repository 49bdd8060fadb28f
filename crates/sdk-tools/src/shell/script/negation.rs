//! Finds an assertion whose failure nothing notices. Even `set -e` goes on after a `! command`, and
//! after a failure on the left of `&&`.

use std::ops::Range;
use std::path::{Path, PathBuf};

use super::clean::{Head, Language, Script};
use super::{lexer, local, sites};

/// Code that is nested deeper is not inspected.
const MAX_NESTING: usize = 64;
const SEPARATORS: [&str; 3] = ["\n", ";", "&"];
const CASE_ENDS: [&str; 3] = [";;", ";&", ";;&"];
const LIST_ENDS: [&str; 10] = [
    "", "then", "elif", "else", "fi", "do", "done", "esac", "}", ")",
];

/// Code in `sh -c` that is nested deeper is not inspected.
const MAX_INLINE_NESTING: usize = 8;
/// Directories with the scripts of others, which the user cannot mend.
const FOREIGN_DIRECTORIES: [&str; 2] = ["node_modules", "vendor"];

/// A command whose failure does not fail the code around it.
#[derive(Debug, PartialEq, Eq)]
pub struct IgnoredFailure {
    /// Its first line.
    pub text: String,
    /// Whether it is a list with `&&`, and not a negated command.
    pub is_list: bool,
    /// The script that contains it.
    pub file: Option<PathBuf>,
}

impl IgnoredFailure {
    /// Searches POSIX shell `code`, and the code that it passes to `sh -c` or `eval`.
    pub fn find_in_code(code: &str) -> Option<Self> {
        Self::find_nested(code, 0)
    }

    /// Searches the file, if it is a shell script or has tests for Bats.
    pub fn find_in_file(path: &Path) -> Option<Self> {
        let head = Head::read(path).filter(|head| head.language == Language::Shell)?;
        Self::find_in_script(path, &Script::read(path, head).ok()??)
    }

    /// Searches the scripts of the project at `root` that `command` runs when it starts in `directory`.
    pub fn find_in_called_scripts(command: &str, directory: &Path, root: &Path) -> Option<Self> {
        let root = root.canonicalize().ok()?;
        local::called_scripts(directory, command).find_map(|(path, script)| {
            let inner = path.strip_prefix(&root).ok()?;
            if is_foreign(&root, inner) {
                return None;
            }
            Self::find_in_script(inner, &script)
        })
    }

    fn find_in_script(path: &Path, script: &Script) -> Option<Self> {
        let found = Self::find_in_code(&String::from_utf8_lossy(script.code()))?;
        Some(Self {
            file: Some(path.to_owned()),
            ..found
        })
    }

    fn find_nested(code: &str, depth: usize) -> Option<Self> {
        if let Some(Assertion { span, is_list }) = find_assertion(code) {
            let line = code.get(span)?.lines().next()?;
            return Some(Self {
                text: line.replace(lexer::EXPANSION, "$…"),
                is_list,
                file: None,
            });
        }
        if depth == MAX_INLINE_NESTING {
            return None;
        }
        let commands = lexer::parse(code.as_bytes()).commands;
        commands
            .iter()
            .filter_map(sites::inline_code)
            .find_map(|word| Self::find_nested(&word.value, depth + 1))
    }
}

/// Whether the script at `path` below `root` belongs to a dependency or to a Git submodule.
fn is_foreign(root: &Path, path: &Path) -> bool {
    path.ancestors().skip(1).any(|directory| {
        directory.file_name().is_some_and(|name| {
            FOREIGN_DIRECTORIES.iter().any(|foreign| name == *foreign)
                || root.join(directory).join(".git").exists()
        })
    })
}

fn find_assertion(code: &str) -> Option<Assertion> {
    if !code.contains('!') && !code.contains("&&") {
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
    parser.ignored
}

/// A command that `set -e` does not watch, so it counts only as the result of the code around it.
struct Assertion {
    span: Range<usize>,
    is_list: bool,
}

struct Parser<'a> {
    code: &'a str,
    tokens: Vec<Range<usize>>,
    at: usize,
    depth: usize,
    ignored: Option<Assertion>,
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

    fn mark_ignored(&mut self, negation: Option<Assertion>) {
        self.ignored = self.ignored.take().or(negation);
    }

    fn read_list(&mut self) -> Option<Assertion> {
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
            last = self.read_and_or_list();
        }
    }

    /// A list with `&&` is an assertion only if it ends with one. `[ -f x ] && rm x` is a condition.
    fn read_and_or_list(&mut self) -> Option<Assertion> {
        let first = self.at;
        let mut last = self.read_pipeline();
        let mut last_part = first;
        let mut has_alternative = false;
        while let operator @ ("&&" | "||") = self.token(self.at) {
            has_alternative |= operator == "||";
            self.at += 1;
            self.skip_separators();
            last_part = self.at;
            last = self.read_pipeline();
        }
        if last.is_some() || has_alternative || last_part == first {
            return last;
        }
        // After a command with an effect, `&& true` is a way to allow its failure.
        let deciding = match self.token(last_part) {
            "true" => first..last_part,
            _ => last_part..self.at,
        };
        if !self.only_asserts(deciding) {
            return None;
        }
        Some(Assertion {
            span: self.span_from(first)?,
            is_list: true,
        })
    }

    /// Whether the pipeline with these tokens has no other purpose than its exit code.
    fn only_asserts(&self, tokens: Range<usize>) -> bool {
        let words: Vec<&str> = tokens.map(|index| self.token(index)).collect();
        if words.first() == Some(&"[[") {
            return true;
        }
        let is_quiet = |word: &&str| match word.strip_prefix("--") {
            Some(name) => ["quiet", "silent"].contains(&name),
            None => word.starts_with('-') && word.contains('q'),
        };
        match words.rsplit(|word| *word == "|").next() {
            Some(["test" | "[" | "cmp" | "diff", ..] | ["false", "&&", ..]) => true,
            Some(["grep" | "egrep" | "fgrep", arguments @ ..]) => arguments.iter().any(is_quiet),
            _ => false,
        }
    }

    /// The code from the token `first` to the last one that was read.
    fn span_from(&self, first: usize) -> Option<Range<usize>> {
        Some(self.tokens.get(first)?.start..self.tokens.get(self.at - 1)?.end)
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

    fn read_pipeline(&mut self) -> Option<Assertion> {
        let first = self.at;
        self.tokens.get(first)?;
        let is_negated = self.eat(&["!"]);
        let mut inner = self.read_command();
        while self.eat(&["|"]) {
            self.skip_separators();
            // It runs in a subshell, whose failure `set -e` notices.
            self.read_command();
            inner = None;
        }
        // `! read -d '' text <<END` keeps `set -e` from stopping at the end of the input.
        if is_negated && self.token(first + 1) != "read" {
            return Some(Assertion {
                span: self.span_from(first)?,
                is_list: false,
            });
        }
        inner
    }

    fn read_command(&mut self) -> Option<Assertion> {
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
            "@test" => {
                self.skip_past("{");
                self.read_list();
                self.eat(&["}"]);
            }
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

    fn read_branches(&mut self) -> Option<Assertion> {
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

    fn read_cases(&mut self) -> Option<Assertion> {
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
    use super::{IgnoredFailure, find_assertion};

    fn find_ignored_negation(code: &str) -> Option<&str> {
        code.get(find_assertion(code)?.span)?.lines().next()
    }

    #[test]
    fn list_that_ends_with_an_assertion_is_found() {
        for list in [
            "test -e a && test -e b",
            "cd a && [ -e b ]",
            "[[ a ]] && [[ b =~ c|d ]]",
            "a && b | grep -Fq c",
            "a && b && cmp c d",
            "false && true",
        ] {
            assert_eq!(find_ignored_negation(&format!("{list}\ne")), Some(list));
            for code in [
                format!("e; {list}"),
                format!("{list} || exit 1; e"),
                format!("{list}; e=$?; f"),
                format!("if {list}; then e; fi; f"),
                format!("until {list}; do e; done; f"),
                format!("f() {{ {list}; }}; f"),
            ] {
                assert_eq!(find_ignored_negation(&code), None, "{code}");
            }
        }
    }

    #[test]
    fn conditions_and_allowed_failures_are_accepted() {
        for code in [
            "[ -f a ] && rm a; b",
            "grep -q a b && exit 1; c",
            "[ -f a ] && false; b",
            "[ -f a ] && grep b a; c",
            "a && true; b",
            "a || b && test c; d",
            "! read -d '' a <<END\nb\nEND\nc",
        ] {
            assert_eq!(find_ignored_negation(code), None, "{code}");
        }
    }

    #[test]
    fn inline_code_and_tests_of_bats_are_searched() {
        for (code, text) in [
            ("sh -ec '! a; b'", Some("! a")),
            ("docker exec c bash -c \"! a $d; b\"", Some("! a $…")),
            ("sh -c '! a'; sh -c 'b'", None),
            ("@test 'c' {\n b\n}\n@test 'd' {\n ! a\n b\n}", Some("! a")),
            ("@test 'c' {\n run ! b\n ! a\n}\n@test 'd' {\n b\n}", None),
        ] {
            let found = IgnoredFailure::find_in_code(code).map(|found| found.text);
            assert_eq!(found.as_deref(), text, "{code}");
        }
    }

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
