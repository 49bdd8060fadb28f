//! Arguments whose values are an enum of the library, which does not know clap.

use clap::builder::{PossibleValuesParser, TypedValueParser};

/// Accepts the name of one of `values`.
pub fn one_of<T: Copy + Send + Sync + 'static>(
    values: &'static [T],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> {
    PossibleValuesParser::new(values.iter().map(|it| name(*it))).map(move |text| {
        let found = values.iter().find(|it| name(**it) == text);
        *found.expect("the parser accepts only these names")
    })
}
