//! Tells the lexer where the current part of a pipeline began. A part can be a whole loop or block.

/// Follows one list of commands. Offsets count from the start of the code.
#[derive(Default)]
pub(super) struct PipeParts {
    /// `None` if the next word is the first of a command.
    start: Option<usize>,
    /// The starts of the compound commands that have not ended yet.
    open: Vec<usize>,
    /// Between `[[` and `]]`, a `|` belongs to a pattern.
    is_in_test: bool,
    /// A keyword can follow a compound command without a separator.
    follows_compound: bool,
    /// The number of words since `for` or `function`, until the end of that command.
    head_length: Option<usize>,
}

impl PipeParts {
    /// Takes a word as it is written, so a quoted one is never a keyword.
    pub fn add_word(&mut self, word: &[u8], offset: usize) {
        if self.is_in_test {
            self.is_in_test = word != b"]]";
            return;
        }
        if self.ends_head(word) {
            self.start = None;
        }
        let follows_compound = std::mem::take(&mut self.follows_compound);
        if self.start.is_some() && !follows_compound {
            return;
        }
        self.head_length = matches!(word, b"for" | b"function").then_some(0);
        match word {
            b"{" | b"if" | b"while" | b"until" => self.open.push(offset),
            b"for" | b"select" | b"case" => {
                self.open.push(offset);
                self.start = Some(offset);
            }
            b"then" | b"elif" | b"else" | b"do" | b"!" => self.start = None,
            b"}" | b"fi" | b"done" | b"esac" => {
                self.start = self.open.pop();
                self.follows_compound = true;
            }
            _ => {
                self.is_in_test = word == b"[[";
                self.begin(offset);
            }
        }
    }

    /// The keyword in `for NAME do` and `function NAME {` needs no separator.
    fn ends_head(&mut self, word: &[u8]) -> bool {
        let Some(length) = &mut self.head_length else {
            return false;
        };
        *length += 1;
        *length <= 2 && matches!(word, b"do" | b"{")
    }

    /// Takes a redirection or another piece that can be the first of a command.
    pub fn begin(&mut self, offset: usize) {
        self.start.get_or_insert(offset);
    }

    /// Takes a `(`. Returns whether it starts a subshell, as opposed to a function or a pattern.
    pub fn add_parenthesis(&mut self, offset: usize) -> bool {
        let is_subshell = !self.is_in_test && self.end().is_none();
        if is_subshell {
            self.begin(offset);
            self.follows_compound = true;
        }
        is_subshell
    }

    /// Takes an operator that ends the part, and returns its start.
    pub fn end(&mut self) -> Option<usize> {
        if self.is_in_test {
            return None;
        }
        self.follows_compound = false;
        self.head_length = None;
        self.start.take()
    }
}
