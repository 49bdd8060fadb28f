//! Constants, and the methods of classes and modules.

use rand::RngExt as _;

use super::super::machine::{Machine, Message};
use super::super::stop::{Eval, beyond, is_error_class};
use super::super::value::Value;
use super::arguments::{arity, count, one, text};
use super::object::is_a;
use super::{file, regex};

/// Classes, modules and objects that are one of a kind.
const KNOWN: &[&str] = &[
    "Array",
    "BasicObject",
    "Comparable",
    "Dir",
    "ENV",
    "Enumerable",
    "Etc",
    "FalseClass",
    "File",
    "FileTest",
    "Float",
    "Hash",
    "IO",
    "Integer",
    "Kernel",
    "NilClass",
    "Numeric",
    "Object",
    "Proc",
    "Range",
    "Regexp",
    "SecureRandom",
    "Socket",
    "String",
    "Symbol",
    "Time",
    "TrueClass",
];

/// Whether constants are looked up in it.
pub fn is_namespace(name: &str) -> bool {
    name == "Errno" || KNOWN.contains(&name)
}

/// Whether a global variable has a meaning to Ruby.
pub fn is_special_global(name: &str) -> bool {
    name.starts_with(|c: char| !c.is_ascii_lowercase())
        || ["stdout", "stderr", "stdin"].contains(&name)
}

/// A constant by its full name.
pub fn constant(name: &str) -> Eval {
    if let Some(known) = KNOWN.iter().find(|known| **known == name) {
        return Ok(Value::Const(known));
    }
    if is_error_class(name) {
        return Ok(Value::ErrorClass(name.into()));
    }
    Ok(match name {
        // What Test Kitchen 4.1.0 asks for at least; the text forms here are its.
        "RUBY_VERSION" => Value::str("3.1.0"),
        "RUBY_ENGINE" => Value::str("ruby"),
        "RUBY_PLATFORM" => Value::str(platform()),
        "File::SEPARATOR" | "File::Separator" => Value::str("/"),
        "File::PATH_SEPARATOR" => Value::str(if cfg!(windows) { ";" } else { ":" }),
        "Float::INFINITY" => Value::Float(f64::INFINITY),
        "Float::NAN" => Value::Float(f64::NAN),
        _ => return beyond(format!("the constant `{name}`")),
    })
}

/// The platform as Ruby names it.
fn platform() -> String {
    let architecture = std::env::consts::ARCH;
    match std::env::consts::OS {
        "macos" => format!("{}-darwin", architecture.replace("aarch64", "arm64")),
        "windows" => "x64-mingw-ucrt".into(),
        system => format!("{architecture}-{system}"),
    }
}

/// Calls a method of a class or module.
pub fn call(
    machine: &mut Machine,
    constant: &'static str,
    message: Message,
) -> Eval<Option<Value>> {
    let Message { name, args, block } = message;
    if constant != "Kernel" && name == "===" {
        return is_a(one(args)?, &Value::Const(constant)).map(Some);
    }
    match (constant, name) {
        ("File" | "IO" | "FileTest", _) => file::of_file(machine, name, args),
        ("Dir", _) => file::of_dir(machine, message),
        ("Time", "now") => Ok(Some(super::time::value((machine.environment.now)(), false))),
        ("Kernel", _) => super::kernel::call(machine, name, args, block, false).map(Some),
        ("SecureRandom", _) => random(machine, name, args),
        ("Socket", "gethostname") => Ok(Some(Value::str(banquet_system::os::host_name()))),
        ("Etc", "nprocessors") => Ok(Some(Value::len(
            std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
        ))),
        ("Regexp", "escape" | "quote") => {
            Ok(Some(Value::str(fancy_regex::escape(&text(one(args)?)?))))
        }
        ("Regexp", "new") => {
            arity(args, 1, 2)?;
            let insensitive = args
                .get(1)
                .is_some_and(|flag| matches!(flag, Value::Bool(true) | Value::Int(1)));
            match &args[0] {
                Value::Str(source) => {
                    let pattern =
                        regex::compile(&source.borrow(), if insensitive { "i" } else { "" })?;
                    Ok(Some(Value::Regex(pattern)))
                }
                other => Ok(Some(other.clone())),
            }
        }
        ("Array", "new") => match args {
            [] => Ok(Some(machine.array(Vec::new()))),
            [size, value] => {
                let size = count(size)?;
                machine.charge(size.saturating_mul(16))?;
                Ok(Some(machine.array(vec![value.clone(); size])))
            }
            _ => Ok(None),
        },
        ("Hash", "new") if args.is_empty() && block.is_none() => Ok(Some(machine.hash(Vec::new()))),
        ("Hash", "[]") => match args {
            [Value::Array(pairs)] => {
                let pairs = pairs.borrow().clone();
                super::pairs::from_pairs(machine, &pairs).map(Some)
            }
            _ => Ok(None),
        },
        ("String", "new") => Ok(Some(Value::str(
            args.first().map_or(Ok(String::new()), text)?,
        ))),
        (_, "name" | "to_s" | "inspect") => Ok(Some(Value::str(constant))),
        _ => Ok(None),
    }
}

fn random(machine: &mut Machine, name: &str, args: &[Value]) -> Eval<Option<Value>> {
    let bytes = args.first().map_or(Ok(16), count)?;
    machine.charge(bytes.saturating_mul(32))?;
    let mut random = rand::rng();
    let letters = |len: usize, random: &mut rand::rngs::ThreadRng| {
        (0..len)
            .map(|_| char::from(random.sample(rand::distr::Alphanumeric)))
            .collect::<String>()
    };
    Ok(Some(match name {
        "hex" => {
            let bytes: Vec<u8> = random.random_iter().take(bytes).collect();
            Value::str(hex::encode(bytes))
        }
        "alphanumeric" => Value::str(letters(bytes, &mut random)),
        "uuid" => Value::str(
            uuid::Builder::from_random_bytes(random.random())
                .into_uuid()
                .to_string(),
        ),
        "random_number" | "rand" => return super::chance::random(args).map(Some),
        _ => return Ok(None),
    }))
}
