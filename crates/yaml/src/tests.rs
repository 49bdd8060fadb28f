use std::collections::BTreeMap;

use proptest::prelude::*;
use serde_json::{Value, json};

use crate::Dialect::{self, Kubectl, Literal, Openstack, Psych};
use crate::{Verbatim, from_str};

const DIALECTS: [Dialect; 4] = [Literal, Psych, Openstack, Kubectl];

fn read(text: &str, dialect: Dialect) -> Result<Value, String> {
    from_str(text, dialect).map_err(|error| error.to_string())
}

fn read_scalar(written: &str, dialect: Dialect) -> Value {
    read(&format!("key: {written}\n"), dialect).unwrap()["key"].take()
}

fn parse_table(table: &str) -> impl Iterator<Item = (&str, &str)> {
    table.lines().map(|line| line.split_once('\t').unwrap())
}

#[test]
fn literal_scalars_keep_their_spelling() {
    let all = "08154711 0755 1e3 1234e56 0x1F 1.10 +1 1_000 12:30 yes NO y True .inf 2020-01-01 :a";
    for written in all.split(' ') {
        assert_eq!(read_scalar(written, Literal), written);
    }
}

#[test]
fn scalars_match_psych() {
    let found = read("[08154711, 1e3, 010, -2, 1.10, no, n, 2020-01-01]", Psych);
    assert_eq!(
        found,
        Ok(json!([
            "08154711",
            "1e3",
            8,
            -2,
            1.1,
            false,
            "n",
            "2020-01-01"
        ]))
    );
}

#[test]
fn scalars_match_openstacksdk() {
    for (written, expected) in parse_table(include_str!("dialect/openstack.tsv")) {
        assert_eq!(read_scalar(written, Openstack), expected, "{written}");
    }
}

#[test]
fn only_unquoted_flags_of_openstack_are_booleans() {
    let found = read("{password: &a no, verify: *a, insecure: 'yes'}", Openstack);
    assert_eq!(
        found,
        Ok(json!({"password": "no", "verify": false, "insecure": "yes"}))
    );
}

/// The table has the results of `kubectl label --local -o json`, version 1.32.
#[test]
fn scalars_match_kubectl() {
    for (written, expected) in parse_table(include_str!("dialect/kubectl.tsv")) {
        assert_eq!(
            read_scalar(written, Kubectl).to_string(),
            expected,
            "{written}"
        );
    }
}

#[test]
fn null_is_text_only_in_quotes_or_as_verbatim() {
    for dialect in DIALECTS {
        for written in ["", "~", "null", "NULL"] {
            assert_eq!(read_scalar(written, dialect), Value::Null);
            assert_eq!(read_scalar(&format!("'{written}'"), dialect), written);
            let text = format!("a: {written}\nb: c");
            let map: BTreeMap<String, Verbatim> = from_str(&text, dialect).unwrap();
            assert_eq!(map["a"].0, written);
            assert!(from_str::<BTreeMap<String, String>>(&text, dialect).is_err());
        }
    }
}

#[test]
fn byte_order_marks_crlf_and_empty_documents_change_nothing() {
    for last in ["c: d", "c: \"d\"# note"] {
        let text = format!("\u{feff}---\r\na: |\r\n  b\r\n{last}\r\n---\r\n# end\r\n");
        assert_eq!(read(&text, Literal), Ok(json!({"a": "b\n", "c": "d"})));
    }
    assert_eq!(read("# nothing", Literal), Ok(Value::Null));
}

#[test]
fn own_keys_win_over_merged_keys() {
    for (map, expected) in [
        ("{<<: *a}", "a"),
        ("{key: own, <<: *a}", "own"),
        ("{<<: *a, key: own}", "own"),
        ("{<<: [*a, *b]}", "a"),
        ("{<<: *a, <<: *b}", "b"),
    ] {
        let text = format!("a: &a {{key: a}}\nb: &b {{key: b}}\nmap: {map}");
        for dialect in DIALECTS {
            assert_eq!(
                read(&text, dialect).unwrap()["map"],
                json!({"key": expected}),
                "{map}"
            );
        }
    }
}

#[test]
fn only_openstack_allows_a_repeated_key() {
    let text = "a: first\na: last";
    assert_eq!(read(text, Openstack), Ok(json!({"a": "last"})));
    assert_eq!(
        read(text, Literal).unwrap_err(),
        "line 2 repeats the key `a`"
    );
}

#[test]
fn errors_name_the_line_and_not_the_value() {
    for (value, problem) in [
        ("*hush", "line 2 is not valid YAML"),
        ("&hush [*hush]", "line 2 is not valid YAML"),
        ("hush: x", "line 2 is not valid YAML"),
        ("!hush x", "line 2 has an unknown tag"),
        ("{<<: hush}", "line 2 merges something"),
        ("{[hush]: x}", "line 2 has a list or map as a key"),
        ("hush\n---\nb: c", "line 3 begins a second document"),
        ("'hush'# note\n---\nb: c", "line 3 begins a second document"),
        ("hush", "line 2 is wrong: expected a boolean"),
    ] {
        let text = format!("a: yes\npassword: {value}");
        let result = from_str::<BTreeMap<String, bool>>(&text, Literal);
        let error = result.unwrap_err().to_string();
        assert!(
            error.starts_with(problem) && !error.contains("hush"),
            "{error}"
        );
    }
}

#[test]
fn aliases_cannot_exhaust_the_memory_or_the_stack() {
    let read_chain = |count: usize, value: &str| {
        let line = |n: usize| format!("- &a{n} {}\n", value.replace('*', &format!("*a{}", n - 1)));
        let lines: String = (1..count).map(line).collect();
        read(&format!("- &a0 {{x: y}}\n{lines}"), Literal).map(drop)
    };
    assert_eq!(read_chain(190, "{a: *}"), Ok(()));
    for (value, problem) in [
        ("[*]", "is nested too deeply"),
        ("[*, *]", "1000000 values"),
        ("{<<: [*, *]}", "1000000 values"),
    ] {
        assert!(
            read_chain(300, value).unwrap_err().ends_with(problem),
            "{value}"
        );
    }
}

#[test]
fn only_a_real_tag_before_a_comma_is_refused() {
    for list in [
        "[!a, b]",
        "['!x', !!str, b]",
        "[!<a,b>, c]",
        "[&a !, b]",
        "[!a, @]",
    ] {
        let error = read(&format!("a: b!, c\nd: {list}\n"), Literal).unwrap_err();
        assert_eq!(error, "line 2 is not valid YAML", "{list}");
    }
    let text = "# !a, b\n['!a', a!, !<tag:yaml.org,2002:str> 1, 'b !c, d']";
    assert_eq!(read(text, Psych), Ok(json!(["!a", "a!", "1", "b !c, d"])));
}

#[test]
fn a_control_character_is_reported_with_its_line() {
    let error = read("a: b\nc: \x1b[0m\n", Literal).unwrap_err();
    assert_eq!(error, "line 2 is not valid YAML");
}

proptest! {
    #[test]
    fn no_text_causes_a_panic(text in r#"([-\[\]{},:?|>'"!~#é0x. \n]|: |<<|&a |\*a|\n---\n){0,20}"#) {
        for dialect in DIALECTS {
            let _ = read(&text, dialect);
        }
    }
}

#[test]
fn binary_and_timestamp_tags_give_text() {
    let values: Vec<String> =
        from_str("[!!binary aHVz aA==, !!timestamp 2026-01-02]", Literal).unwrap();
    assert_eq!(values, ["hush", "2026-01-02"]);
}

#[test]
fn a_tab_or_a_no_break_space_is_named() {
    type Sites = std::collections::BTreeMap<String, std::collections::BTreeMap<String, String>>;
    for (line, character) in [
        ("\turl: a", "a tab"),
        ("\u{a0}\u{a0}url: a", "a no-break space (U+00A0)"),
        ("  url:\u{a0}a", "a no-break space (U+00A0)"),
    ] {
        let text = format!("lab:\n{line}\n  token: hush\n");
        let message = crate::from_str::<Sites>(&text, Dialect::Literal)
            .unwrap_err()
            .to_string();
        assert!(
            message.contains(&format!("; line 2 has {character}, ")),
            "{message}"
        );
    }
}

#[test]
fn a_value_that_has_joined_its_key_is_not_quoted() {
    #[derive(Debug, serde::Deserialize)]
    #[serde(deny_unknown_fields)]
    struct NoKeys {}
    let message = crate::from_str::<NoKeys>("{token:\u{a0}hush}", Dialect::Literal)
        .unwrap_err()
        .to_string();
    assert!(
        message.contains("`token:`")
            && message.contains("no-break space")
            && !message.contains("hush"),
        "{message}"
    );
}
