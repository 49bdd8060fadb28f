//! Methods of Ruby's `Range`.

use std::rc::Rc;

use super::super::machine::{Machine, Message};
use super::super::stop::{Eval, raise};
use super::super::value::Value;
use super::arguments::{count, int, need, one};
use super::array::blocks;
use super::lists::{Ends, of_range};

fn covers(range: &Ends, value: &Value) -> bool {
    let above = matches!(range.0, Value::Nil)
        || value
            .compare(&range.0)
            .is_some_and(std::cmp::Ordering::is_ge);
    let below = matches!(range.1, Value::Nil)
        || value.compare(&range.1).is_some_and(|order| {
            if range.2 {
                order.is_lt()
            } else {
                order.is_le()
            }
        });
    above && below
}

/// Calls a method of a range.
pub fn call(machine: &mut Machine, range: &Ends, message: Message) -> Eval<Option<Value>> {
    let Message { name, args, block } = message;
    Ok(Some(match name {
        "include?" | "member?" | "cover?" | "===" => {
            let value = one(args)?;
            let strings =
                matches!(range.0, Value::Str(_)) && ["include?", "member?"].contains(&name);
            if strings {
                Value::Bool(
                    of_range(machine, range)?
                        .iter()
                        .any(|known| known.equals(value)),
                )
            } else {
                Value::Bool(covers(range, value))
            }
        }
        "first" | "begin" if args.is_empty() => range.0.clone(),
        "last" | "end" if args.is_empty() => range.1.clone(),
        "first" | "take" if matches!(range.1, Value::Nil) => {
            let first = int(&range.0)?;
            let end = first.saturating_add(int(one(args)?)?);
            let bounded = Rc::new((Value::Int(first), Value::Int(end), true));
            let list = of_range(machine, &bounded)?;
            machine.array(list)
        }
        "exclude_end?" => Value::Bool(range.2),
        "each" if block.is_some() => {
            let block = need(block, name)?;
            for value in of_range(machine, range)? {
                machine.yield_to(block, &[value])?;
            }
            Value::Range(range.clone())
        }
        "step" | "%" => {
            let by = count(one(args)?)?;
            if by == 0 {
                return raise("ArgumentError", "step can't be 0");
            }
            let list = of_range(machine, range)?.into_iter().step_by(by).collect();
            let list = machine.array(list);
            if block.is_none() {
                return Ok(Some(list));
            }
            machine.call(&list, "each", &[], block)?;
            Value::Range(range.clone())
        }
        "to_s" | "inspect" | "class" | "is_a?" | "kind_of?" | "nil?" | "==" | "!=" | "frozen?"
        | "eql?" | "<=>" | "=~" | "instance_of?" | "respond_to?" | "freeze" | "dup" | "itself"
        | "then" | "tap" | "!" | "hash" => {
            return Ok(None);
        }
        _ => return of_values(machine, range, message),
    }))
}

/// Methods of a list that ranges have as well.
const AS_LISTS: [&str; 15] = [
    "count",
    "drop",
    "each",
    "entries",
    "first",
    "last",
    "max",
    "min",
    "reverse_each",
    "size",
    "sum",
    "take",
    "to_a",
    "to_h",
    "zip",
];

fn of_values(machine: &mut Machine, range: &Ends, message: Message) -> Eval<Option<Value>> {
    let Message { name, args, block } = message;
    let list = of_range(machine, range)?;
    match blocks::each(machine, &Value::Range(range.clone()), &list, message) {
        Ok(None) | Err(super::super::stop::Stop::Beyond(_)) => {
            if !AS_LISTS.contains(&name) {
                return Ok(None);
            }
            let list = machine.array(list);
            machine.call(&list, name, args, block).map(Some)
        }
        result => result,
    }
}
