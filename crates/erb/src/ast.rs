//! The tree of a program.

use std::rc::Rc;

/// A piece of the program.
#[derive(Debug)]
pub struct Node {
    pub kind: Kind,
    /// Byte of the program where it begins.
    pub at: usize,
}

impl Node {
    pub fn new(kind: Kind, at: usize) -> Self {
        Self { kind, at }
    }
}

/// Part of a text with insertions.
#[derive(Debug)]
pub enum Piece {
    /// As it stands.
    Text(String),
    /// The value of an expression.
    Code(Node),
}

/// A block's or a lambda's parameters.
#[derive(Debug)]
pub enum Param {
    /// A name, with its default.
    Name(Rc<str>, Option<Node>),
    /// All further values.
    Rest(Rc<str>),
    /// The values of an array, in parentheses.
    Group(Vec<Self>),
}

/// What an assignment to several targets fills.
#[derive(Debug)]
pub enum Target {
    One(Node),
    /// All further values.
    Rest(Node),
    /// The values of an array, in parentheses.
    Group(Vec<Self>),
}

/// Code with parameters.
#[derive(Debug)]
pub struct Block {
    pub params: Vec<Param>,
    /// A comma ends the parameters: an array gives its first value.
    pub(crate) first_only: bool,
    /// What it does.
    pub body: Node,
    /// It takes exactly its parameters.
    pub(crate) lambda: bool,
}

/// `rescue A, B => name` and what follows.
#[derive(Debug)]
pub struct Rescue {
    /// Classes; none means every standard error.
    pub(crate) classes: Vec<Node>,
    /// Variable for the error.
    pub name: Option<Rc<str>>,
    /// What to do.
    pub body: Node,
}

/// A call of a method.
#[derive(Debug)]
pub struct Call {
    /// Whose method; none for the program's own.
    pub receiver: Option<Node>,
    pub name: Rc<str>,
    pub args: Vec<Node>,
    /// `&value` as the block.
    pub(crate) block_arg: Option<Node>,
    pub block: Option<Rc<Block>>,
    /// `&.`: nothing happens to nil.
    pub safe: bool,
    /// Neither arguments nor parentheses: could have been a variable.
    pub bare: bool,
}

impl Call {
    /// A call with parentheses, and without arguments or a block.
    pub fn new(receiver: Option<Node>, name: Rc<str>) -> Self {
        Self {
            receiver,
            name,
            args: Vec::new(),
            block_arg: None,
            block: None,
            safe: false,
            bare: false,
        }
    }
}

/// What a node is.
#[derive(Debug)]
pub enum Kind {
    /// `nil`, or nothing at all.
    Nil,
    Bool(bool),
    /// `self`: the program itself.
    Main,
    /// A whole number.
    Int(i64),
    /// A number with a fraction.
    Float(f64),
    /// A string with its insertions.
    Str(Vec<Piece>),
    Symbol(Vec<Piece>),
    /// A regular expression and its flags.
    Regex(Vec<Piece>, String),
    Array(Vec<Node>),
    /// A map; a key that is a splat (`**other`) has no value.
    Hash(Vec<(Node, Node)>),
    /// A range; whether its end is excluded.
    Range(Option<Box<Node>>, Option<Box<Node>>, bool),
    /// `*value` in a list or call.
    Splat(Box<Node>),
    /// A local variable.
    Local(Rc<str>),
    Instance(Rc<str>),
    Global(Rc<str>),
    /// A constant, perhaps of another one.
    Const(Option<Box<Node>>, Rc<str>),
    /// `target = value`.
    Assign(Box<Node>, Box<Node>),
    /// `target op= value`; the operator is `||`, `&&` or a method.
    OpAssign(Box<Node>, Rc<str>, Box<Node>),
    /// `a, b = value`.
    MultiAssign(Vec<Target>, Box<Node>),
    And(Box<Node>, Box<Node>),
    Or(Box<Node>, Box<Node>),
    Not(Box<Node>),
    If(Box<Node>, Box<Node>, Box<Node>),
    /// A loop; it ends when the condition has this value. The body may come first.
    While {
        condition: Box<Node>,
        ends_on: bool,
        body: Box<Node>,
        body_first: bool,
    },
    /// `for names in list`.
    For(Vec<Rc<str>>, Box<Node>, Box<Node>),
    Case(Option<Box<Node>>, Vec<(Vec<Node>, Node)>, Box<Node>),
    Call(Box<Call>),
    /// Code with what to do when it fails.
    Begin {
        body: Box<Node>,
        rescues: Vec<Rescue>,
        otherwise: Option<Box<Node>>,
        ensure: Option<Box<Node>>,
    },
    /// One after the other.
    Sequence(Vec<Node>),
    /// Whether something is there.
    Defined(Box<Node>),
    /// A function as a value.
    Lambda(Rc<Block>),
    /// Leaves the loop.
    Break(Box<Node>),
    /// Ends this turn of the loop.
    Next(Box<Node>),
    /// A text of the template, by number.
    Text(usize),
    /// An inserted value.
    Insert(Box<Node>),
}
