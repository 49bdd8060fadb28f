//! Generated scalars and files.

use std::path::Path;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value as Json, json};

use super::saved::encodings;
use super::{json_of, load, options, project, rendered, tree};
use crate::config::{Source, yaml};

/// Pieces of YAML, and of what people paste into it.
const PIECES: [&str; 44] = [
    "a", "b: ", "c:", ":", " ", "  ", "\n", "\n", "\n  ", "\t", "\r", "- ", "-", "? ", "[", "]",
    "{", "}", ",", "'", "\"", "\\", "#", "&x ", "*x", "!", "!t", "!!str ", "!<t>", "|", ">-",
    "<<: ", "---", "...", "%", "```", "1", "é", "“", "\u{A0}", "\u{200B}", "\u{FEFF}", "\u{2028}",
    "\0",
];

fn value_of(spelling: &str) -> Json {
    tree(&format!("x-a: {spelling}\n"))["x-a"].take()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 64,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_scalar_panics(texts in prop::collection::vec("[-+0-9_,.:xbeETZ '\"é٣]{0,24}", 50)) {
        for text in texts {
            let value = banquet_yaml::psych::resolve(&text);
            prop_assert!(!matches!(value, Ok(Json::Array(_) | Json::Object(_))));
        }
    }

    #[test]
    fn any_text_is_read_or_gets_a_message(
        texts in prop::collection::vec(prop::collection::vec(prop::sample::select(&PIECES[..]), 0..14), 50),
    ) {
        let root = Path::new("/project");
        for pieces in texts {
            let source = Source::new(&root.join("kitchen.yml"), root, pieces.concat());
            let mut problems = Vec::new();
            let error = yaml::parse(&source, 0, &mut problems).err();
            for problem in problems.iter().chain(&error) {
                let shown = rendered(problem, root);
                prop_assert!(shown.contains("[kitchen.yml:"), "{:?}: {}", source.text, shown);
            }
        }
    }

    #[test]
    fn spellings_of_a_number_agree(number in 1000..u64::from(u32::MAX)) {
        let (thousands, rest) = (number / 1000, number % 1000);
        for spelling in [
            format!("{number}"),
            format!("+{number} # note"),
            format!("0x{number:X}"),
            format!("0{number:o}"),
            format!("0b{number:b}"),
            format!("{thousands}_{rest:03}"),
            format!("!!int '{number}'"),
        ] {
            prop_assert_eq!(value_of(&spelling), json!(number), "{}", spelling);
        }
    }

    #[test]
    fn spellings_of_a_text_agree(first in "[a-zé漢][-a-z0-9é/.]{0,9}", second in "[a-z😀][a-z=$]{0,9}") {
        for spelling in [
            format!("{first} {second}"),
            format!("{first}\n  {second}  # note"),
            format!("'{first} {second}'# note"),
            format!("\"{first}\n{second}\""),
            format!("\"{first} \\\n  {second}\""),
            format!("|-\n  {first} {second}"),
            format!(">-# note\n  {first}\n  {second}"),
        ] {
            prop_assert_eq!(value_of(&spelling), json!(format!("{first} {second}")), "{}", spelling);
        }
    }

    #[test]
    fn encodings_of_a_scalar_agree(text in "[a-z0-9é漢😀][a-z0-9_.é漢😀]{0,9}") {
        let clean = format!("x-a: {text}\nx-b: |\n  {text}\n\n  {text}\nx-c: '{text}\n\n  {text}'\n");
        let expected = tree(&clean);
        for bytes in encodings(&clean) {
            let dir = project(&[("kitchen.yml", &bytes)]);
            prop_assert_eq!(&json_of(&load(&options(dir.path())).unwrap()), &expected);
        }
    }
}
