//! Histories as clients in several languages print them.

use banquet_history::{Check, History, Reader, Verdict};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::gives;

const CHECKS: [Check; 4] = [Check::Set, Check::Counter, Check::Queue, Check::Register];

/// Skips ordinary output, as the kitchen does.
fn judge<T: AsRef<str>>(check: Check, lines: &[T]) -> String {
    let Ok(history) = Reader::read_all(lines.iter().map(|it| (None, it))) else {
        return "undecided".into();
    };
    match check.run(&history, &|| false) {
        Verdict::Holds(count) => format!("holds {count}"),
        Verdict::Broken(..) => "broken".into(),
        Verdict::Undecided(_) => "undecided".into(),
    }
}

/// Judges `last` after an acknowledged `add` of 1 and of 2, with a read of process 1 open.
fn judge_after_two_adds(last: &[&str]) -> String {
    let first = [
        "invoke 1 add k 1",
        "ok 1 add k 1",
        "invoke 1 add k 2",
        "ok 1 add k 2",
        "invoke 1 read k",
    ];
    judge(Check::Set, &[&first[..], last].concat())
}

#[test]
fn a_list_has_the_same_elements_in_every_notation() {
    for list in [
        "1 X",
        "1,X",
        "1, X,",
        "[1, X]",
        "[ 1, X ]",
        "[1 X]",
        "(1, X)",
        "{1, X}",
        "{1,X}",
        "#{1 X}",
        "['1', 'X']",
        r#"["1","X"]"#,
        "'1' 'X'",
        "[b'1', b'X']",
        "[(1,), (X,)]",
        "(1,) (X,)",
        "#<Set: {1, X}>",
        "Set[1, X]",
        "Set(2) { 1, X }",
        "frozenset({1, X})",
        "[]int{1, X}",
        "[1.0, X.0]",
        "[ 1n, Xn ]",
        "[Decimal('1'), Decimal('X')]",
        "[1, None, X]",
    ] {
        for (second, expected) in [("2", "holds 2"), ("1", "broken"), ("3", "broken")] {
            let line = format!("ok 1 read k {}", list.replace('X', second));
            assert_eq!(judge_after_two_adds(&[&line]), expected, "{line}");
        }
    }
}

#[test]
fn different_bytes_are_never_one_value() {
    gives(
        Check::Set,
        &[
            ("add k M\u{FFFD}ller; read k M\u{FFFD}ller", "not UTF-8"),
            ("add \u{FFFD} 1; read \u{FFFD} 1", "not UTF-8"),
            ("add k 1; read k 1 \u{FFFD}", "not UTF-8"),
            (
                "invoke 1 add k 2; info 1 add k 2 zur\u{FFFD}ckgesetzt; add k 1; read k 1",
                "holds",
            ),
            (
                r"add k b'\xfc'; add k b'\xc3\xbc'; read k [b'\xfc']",
                "lost",
            ),
            (r#"add k "\xFC"; add k "ü"; read k ["ü"]"#, "lost"),
            (
                r"add k b'\xfc'; add k ü; read k [b'\xc3\xbc', b'\xfc']",
                "holds",
            ),
            (r"add k ü; read k ['\xfc']", "holds"),
        ],
    );
}

#[test]
fn no_value_has_many_spellings() {
    for nil in [
        "nil",
        "None",
        "null",
        "NULL",
        "Null",
        "<nil>",
        "(nil)",
        "undefined",
        "[]",
        "set()",
        "''",
    ] {
        let lines = format!("read k {nil}; write k 5; read k 5");
        gives(Check::Register, &[(&lines, "holds 3")]);
        gives(
            Check::Register,
            &[(&format!("write k 5; read k {nil}"), "broken")],
        );
        gives(
            Check::Register,
            &[(&format!("cas k {nil} 5; read k 5"), "holds 2")],
        );
        gives(
            Check::Set,
            &[(&format!("read k {nil}; add k 5; read k 5"), "holds 1")],
        );
        gives(
            Check::Counter,
            &[(&format!("read k {nil}; add k 5; read k 5"), "holds 1")],
        );
        gives(
            Check::Queue,
            &[(
                &format!("dequeue k {nil}; enqueue k 5; dequeue k 5"),
                "holds 1",
            )],
        );
    }
}

#[test]
fn a_value_with_punctuation_stays_one_value() {
    for (written, read, other) in [
        ("a,b", "a,b", "a,c"),
        ("it's", "\"it's\"", "its"),
        ("[1,2]", "(1, 2)", "[2,1]"),
        (r#"{"a":1,"b":2}"#, "{'b': 2, 'a': 1}", r#"{"a":1,"b":3}"#),
        ("'a b'", "\"a b\"", "'a c'"),
        ("é🎉", r#""\u00e9\ud83c\udf89""#, "e"),
        ("é", r"b'\xc3\xa9'", "e"),
        ("true", "True", "False"),
        ("none", "none", "nil"),
        ("'null'", "\"null\"", "null"),
        ("n1:5", "n1:5", "n1:6"),
    ] {
        for (check, write) in [(Check::Register, "write"), (Check::Set, "add")] {
            gives(
                check,
                &[
                    (&format!("{write} k {written}; read k {written}"), "holds"),
                    (&format!("{write} k {written}; read k {read}"), "holds"),
                    (&format!("{write} k {written}; read k {other}"), "broken"),
                ],
            );
        }
    }
    gives(
        Check::Set,
        &[
            (
                "add k (1, 2); add k (3, 4); read k [(1, 2), (3, 4)]",
                "holds 2",
            ),
            ("add k (1, 2); add k (3, 4); read k [(1, 2)]", "broken"),
            ("add k a,b; add k c,d; read k c,d", "broken"),
            ("add k 1; add k 1.0; read k 1", "broken"),
            ("add k [a; read k [a", "holds 1"),
        ],
    );
}

#[test]
fn an_unreadable_operation_neither_passes_nor_blames_the_store() {
    for line in [
        "ok 1",
        "ok 1 read",
        "ok 1 read j 1 2",
        "ok 1 read k [1, 2",
        "ok 1 read k [1, 2)",
        "ok 1 read k 1, 2]",
        "ok 1 read k ['1, 2]",
        "ok 1 read k [1, ...]",
        "ok 1 read k 1;2",
        "ok 1 read k => [1, 2]",
        "ok 1 read k [1, 2] (3 ms)",
        "ok 1 read k map[1:true 2:true]",
        "ok 1 read k {1: True, 2: True}",
        "ok 1 read k [object Set]",
        "ok 1 read k \"1 2\"",
        "ok 1 read k <Cursor at 0x7f>",
        "info 1 garbage",
        "invoke 2",
        "invoke 1 read k",
        r#"{"type": "ok", "process": 1, "value": [1, 2"#,
        r#"{"process": 1, "value": [1, 2, "type": "ok"}"#,
        r#"{"type": "ok", "process": 1, "rows": [1, 2]}"#,
        r#"{"type": "done", "process": 1, "f": "read", "value": [1, 2]}"#,
        r#"{"type": "ok", "f": "read", "value": [1, 2]}"#,
        r#"{"type": "invoke", "process": 2, "f": "read", "k": "k"}"#,
    ] {
        for result in ["ok 1 read k 1 2", "ok 1 read k 1"] {
            let verdict = judge_after_two_adds(&[result, "invoke 1 read k", line]);
            assert_eq!(verdict, "undecided", "{line}");
        }
    }
    gives(
        Check::Set,
        &[
            (
                "add j 1; read j; add k 1; read k [1,",
                "not `ok 0 read k [1,`",
            ),
            ("add k [1; read k 1", "not `ok 0 add k [1`"),
            ("add k 1,2; read k 1 2", "undecided"),
        ],
    );
    gives(
        Check::Register,
        &[("write k 1; cas k [1 2; read k 2", "undecided")],
    );
}

#[test]
fn lines_of_a_log_are_ordinary_output() {
    for line in [
        "info connecting to db",
        "ok",
        "fail to read the settings",
        "we invoke the read handler",
        "12:00 INFO 1 read k took 3 ms",
        "[main started",
        "FAIL to connect",
        "INFO 1 node is up",
        r#"{"level": "info", "process": 1, "message": "up"}"#,
        r#"{"type": "info", "message": "up"}"#,
        "{",
        "invoked 1 add k 3",
    ] {
        assert_eq!(
            judge_after_two_adds(&[line, "ok 1 read k 1 2"]),
            "holds 2",
            "{line}"
        );
    }
}

#[test]
fn objects_may_leave_out_what_is_known() {
    let lines = [
        "\u{FEFF}{\"type\":\"invoke\",\"process\":0,\"f\":\"add\",\"value\":1,\"time\":5}\r",
        r#"{"type":"ok","process":0,"value":null}"#,
        r#"{"type":"invoke","process":0,"f":"read","value":null}"#,
        r#"{"Type":"OK","Process":0,"Result":[1]}"#,
    ];
    assert_eq!(judge(Check::Set, &lines), "holds 1");
}

/// The type, the process, the operation and the values.
type Event = (&'static str, usize, &'static str, Vec<u8>);

/// Operations of `check` with their results, which are often wrong.
fn events(check: Check, choices: &[(usize, u8, u8)]) -> Vec<Event> {
    let mut events = Vec::new();
    for (process, &(choice, first, second)) in choices.iter().enumerate() {
        let result = Vec::from_iter((first > 0).then_some(first));
        let (name, arguments, results) = match (check, choice % 3) {
            (Check::Set, 0) => ("read", vec![], Vec::from_iter(1..=first)),
            (Check::Queue, 0) => ("dequeue", vec![], result),
            (_, 0) => ("read", vec![], result),
            (Check::Register, 1) => ("cas", vec![first, second], vec![]),
            (Check::Register, _) => ("write", vec![second], vec![second]),
            (Check::Queue, _) => ("enqueue", vec![second], vec![]),
            _ => ("add", vec![second], vec![second]),
        };
        let end = ["ok", "ok", "info", "fail"][choice / 3];
        events.extend([
            ("invoke", process, name, arguments),
            (end, process, name, results),
        ]);
    }
    events
}

/// Style 0 is the clean one.
fn print(check: Check, (kind, process, name, values): &Event, style: usize) -> String {
    let (open, separator, close, quote, nil) = [
        ("", " ", "", "", ""),
        ("[", ", ", "]", "", "null"),
        ("(", ", ", ")", "'", "None"),
        ("[", " ", "]", "\"", "nil"),
        ("{", ",", "}", "", "<nil>"),
    ][style % 5];
    let items = Vec::from_iter(values.iter().map(|it| format!("{quote}{it}{quote}")));
    let value = match &items[..] {
        [] if (check, *name) != (Check::Set, "read") => nil.to_owned(),
        [only] if (check, *name) != (Check::Set, "read") => only.clone(),
        _ => format!("{open}{}{close}", items.join(separator)),
    };
    match if open.is_empty() { 0 } else { style / 5 } {
        0 => format!("{kind} {process} {name} k {value}"),
        1 => format!(" {}\t{process}  {name} 'k' {value}\r", kind.to_uppercase()),
        2 => format!(
            r#"{{"value":{value},"key":"k","op":"{name}","process":{process},"type":"{kind}"}}"#
        ),
        3 => {
            format!("{{:type :{kind}, :process {process}, :f :{name}, :key \"k\", :value {value}}}")
        }
        4 => format!(
            "{{:type=>:{kind}, :process=>{process}, :f=>\"{name}\", :key=>\"k\", :value=>{value}}}"
        ),
        _ => format!(
            "{{ type: '{kind}', process: {process}, operation: '{name}', key: 'k', value: {value} }}"
        ),
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 1000,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn clean_and_varied_spellings_give_the_same_verdict(
        choices in prop::collection::vec((0..12_usize, 0..3_u8, 1..3_u8), 1..6),
        styles in prop::collection::vec(0..30_usize, 10),
    ) {
        for check in CHECKS {
            let events = events(check, &choices);
            let clean = Vec::from_iter(events.iter().map(|it| print(check, it, 0)));
            let varied = events.iter().zip(&styles).map(|(it, style)| print(check, it, *style));
            let varied = Vec::from_iter(varied);
            prop_assert_eq!(judge(check, &clean), judge(check, &varied), "{:?}", varied);
        }
    }

    #[banquet_test_macros::needs("time")]
    #[test]
    fn any_text_gives_a_verdict(
        texts in prop::collection::vec(r##"([\[\](){}"',: \\#1é\n]|\\u|\\x|d83c|=>|b'|nil|Set\(|type:ok,){0,12}"##, 4),
        name in prop::sample::select(&["add", "write", "cas", "enqueue"][..]),
    ) {
        let lines = [
            format!("invoke 1 {name} k {}", texts[0]),
            "ok 1 ".to_owned() + name + " k",
            "invoke 1 read k".into(),
            format!("ok 1 read k {}", texts[1]),
            format!("{{{}", texts[2]),
            format!("info {}", texts[3]),
        ];
        for check in CHECKS {
            // Without a read, nothing may pass.
            prop_assert!(name == "cas" || !judge(check, &lines[..3]).starts_with("holds"));
            prop_assert!(!judge(check, &lines).is_empty());
        }
    }
}

#[test]
fn deep_nesting_is_undecided() {
    let line = format!(
        "ok 1 read k {}1, 2{}",
        "[".repeat(100_000),
        "]".repeat(100_000)
    );
    assert_eq!(judge_after_two_adds(&[&line]), "undecided");
    let mut history = History::default();
    for line in ["invoke 1 read k", &line] {
        assert!(history.add(line, 0).is_ok());
    }
    let verdict = Check::Set.run(&history, &|| false);
    assert!(matches!(verdict, Verdict::Undecided(why) if why.contains("more than 32 deep")));
}

#[test]
fn a_lost_write_with_a_garbled_result_does_not_pass() {
    let judge_with = |lines: &[&str]| {
        let read = ["invoke 3 read k", "ok 3 read k 1"];
        let first = ["invoke 1 add k 1", "ok 1 add k 1", "invoke 2 add k 2"];
        judge(Check::Set, &[&first[..], lines, &read].concat())
    };
    assert_eq!(judge_with(&["retrying... ok 2 add k 2"]), "undecided");
    assert_eq!(judge_with(&["ok 7 add k 2"]), "undecided");
    assert_eq!(
        judge_with(&["DEBUG ok 2 add k 2", "ok 2 add k 2"]),
        "broken"
    );
    let log = r#"{"type":"info","process":2,"message":"sending"}"#;
    assert_eq!(judge_with(&[log, "ok 2 add k 2"]), "broken");
    assert!(judge_with(&["connection ok for now"]).starts_with("holds"));
}
