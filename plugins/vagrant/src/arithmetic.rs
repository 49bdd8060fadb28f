//! Computes numbers that are written as Ruby, such as `size: 10 * 1024`. kitchen-vagrant puts such text
//! into the Vagrantfile as code. Here no text becomes code.

use banquet_sdk::lenient::{self, Seconds};
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

/// The keys in `customize` that take a number, or a map of numbers. In others, `2024-1` is a name.
const NUMERIC_KEYS: [&str; 8] = [
    "cpus",
    "disk_capacity",
    "machine_virtual_size",
    "maxmemory",
    "memory",
    "memsize",
    "numvcpus",
    "vram",
];
/// This also limits the depth of the recursion.
const LONGEST_TEXT: usize = 200;
/// Up to here, a float holds every integer exactly.
const LARGEST_NUMBER: f64 = 9e15;

pub(crate) fn read_seconds<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Seconds>, D::Error> {
    let mut value = Value::deserialize(deserializer)?;
    compute(&mut value);
    lenient::from_value(value).map_err(serde::de::Error::custom)
}

pub(crate) fn compute_numeric_keys(customize: &mut Map<String, Value>) {
    for (key, value) in customize {
        match (key.trim_start_matches(':'), value) {
            ("createhd", Value::Array(disks)) => disks.iter_mut().for_each(compute_size),
            ("createhd", disk) => compute_size(disk),
            (key, value) if NUMERIC_KEYS.contains(&key) => compute(value),
            _ => {}
        }
    }
}

fn compute_size(disk: &mut Value) {
    if let Some(size) = disk.get_mut("size") {
        compute(size);
    }
}

fn compute(value: &mut Value) {
    if let Value::Object(map) = value {
        map.values_mut().for_each(compute);
    } else if let Some(number) = value.as_str().and_then(evaluate) {
        *value = number;
    }
}

fn evaluate(text: &str) -> Option<Value> {
    if text.len() > LONGEST_TEXT {
        return None;
    }
    let mut parser = Parser { rest: text };
    let value = parser.read_expression(0)?.value;
    if !parser.rest.trim().is_empty() {
        return None;
    }
    Some(if value.fract() == 0.0 {
        Value::from(value as i64)
    } else {
        Value::from(value)
    })
}

#[derive(Clone, Copy)]
struct Number {
    value: f64,
    /// Ruby rounds the quotient of two integers down.
    is_integer: bool,
}

impl Number {
    fn new(value: f64, is_integer: bool) -> Option<Self> {
        (value.abs() <= LARGEST_NUMBER).then_some(Self { value, is_integer })
    }

    fn combine(self, operator: &str, right: Self) -> Option<Self> {
        let is_integer = self.is_integer && right.is_integer;
        let value = match operator {
            "+" => self.value + right.value,
            "-" => self.value - right.value,
            "*" => self.value * right.value,
            "/" if is_integer => (self.value / right.value).floor(),
            "/" => self.value / right.value,
            "<<" => (self.value * right.value.exp2()).floor(),
            _ => self.value.powf(right.value),
        };
        Self::new(value, is_integer)
    }
}

struct Parser<'a> {
    rest: &'a str,
}

impl Parser<'_> {
    /// Each operator with its precedence.
    const OPERATORS: [(&'static str, u8); 6] =
        [("**", 3), ("*", 2), ("/", 2), ("+", 1), ("-", 1), ("<<", 0)];

    fn read_expression(&mut self, lowest_precedence: u8) -> Option<Number> {
        let mut left = self.read_operand()?;
        while let Some((operator, precedence)) = Self::OPERATORS
            .into_iter()
            .find(|(operator, precedence)| *precedence >= lowest_precedence && self.skip(operator))
        {
            let groups_from_left = operator != "**";
            let right = self.read_expression(precedence + u8::from(groups_from_left))?;
            left = left.combine(operator, right)?;
        }
        Some(left)
    }

    fn read_operand(&mut self) -> Option<Number> {
        if self.skip("(") {
            let inner = self.read_expression(0)?;
            return self.skip(")").then_some(inner);
        }
        let text = self.rest.trim_start();
        self.rest = text.trim_start_matches(|character: char| {
            character.is_ascii_digit() || "._".contains(character)
        });
        let digits = text.strip_suffix(self.rest)?.replace('_', "");
        let is_integer = !digits.contains('.');
        if is_integer && digits.starts_with('0') {
            return Number::new(u32::from_str_radix(&digits, 8).ok()?.into(), true);
        }
        Number::new(digits.parse().ok()?, is_integer)
    }

    fn skip(&mut self, token: &str) -> bool {
        let rest = self.rest.trim_start().strip_prefix(token);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn results_are_those_of_ruby() {
        for (text, expected) in [
            ("10 * 1024", 10240),
            ("(2+3)*1_024 - 10 - 10", 5100),
            ("7 / 2 * 2", 6),
            ("010 * 2", 16),
            ("7.0 / 2 * 2", 7),
            ("3 * 2 ** 3 ** 2", 1536),
            ("1 << 9 + 1", 1024),
        ] {
            assert_eq!(evaluate(text), Some(json!(expected)), "{text}");
        }
    }

    #[test]
    fn other_text_has_no_result() {
        for text in [
            "",
            "10G",
            "1 2",
            "(1",
            "1 +",
            "1 / 0",
            "0 / 0",
            "9 ** 99",
            "1.2.3",
            "2 * `id`",
            &"(".repeat(100_000),
        ] {
            assert_eq!(evaluate(text), None, "{text}");
        }
    }

    #[test]
    fn only_keys_of_numbers_are_computed() {
        let settings = |number: Value| {
            let disks = json!([{"filename": "1/2", "size": number}]);
            json!({"name": "2024-1", "memory": number, "createhd": disks})
        };
        let mut written = settings(json!("10 * 1024"));
        compute_numeric_keys(written.as_object_mut().unwrap());
        assert_eq!(written, settings(json!(10240)));
    }
}
