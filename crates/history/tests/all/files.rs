//! Whole files: Jepsen's layouts, operations that cannot be used, and exports.

use banquet_history::{Check, ExportFormat, History, Model, Reader, Verdict};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

const SET: Model = Model::Keys(Check::Set);
const SOUND: &str = "invoke 1 add k 1\nok 1 add k 1\nMORE\ninvoke 1 read k\nok 1 read k 1";

pub fn read(text: &str) -> Result<History, String> {
    Reader::read_all(text.lines().map(|it| (None, it)))
}

pub fn judge(model: Model, text: &str) -> String {
    match read(text).map_or_else(Verdict::Undecided, |it| model.run(&it, &|| false)) {
        Verdict::Holds(count) => format!("holds {count}"),
        Verdict::Broken(why, _) => format!("broken: {why}"),
        Verdict::Undecided(why) => format!("undecided: {why}"),
    }
}

pub fn seeded(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

/// Two additions and a read of `result`, each line made from `template`.
fn set_operations(template: &str, result: &str) -> Vec<String> {
    let nil = if template.contains("\"f\"") {
        "null"
    } else {
        "nil"
    };
    let operations = [("add", "1", "1"), ("add", "2", "2"), ("read", nil, result)];
    let lines = operations
        .iter()
        .flat_map(|(name, request, result)| [("invoke", name, request), ("ok", name, result)]);
    lines
        .map(|(kind, name, value)| {
            template
                .replace("TYPE", kind)
                .replace("NAME", name)
                .replace("VALUE", value)
        })
        .collect()
}

#[test]
fn every_layout_gives_the_same_verdict() {
    for template in [
        "{:type :TYPE, :f :NAME, :value VALUE, :process 0}",
        "{:type :TYPE,\n  :f :NAME, ; it's a } comment\n  :value\n  VALUE,\n  :process 0}",
        "#jepsen.history.Op{:index 1, :time 5, :type :TYPE, :process 0, :f :NAME, :value VALUE, :shard 3}",
        "{:type :TYPE :f :NAME :value #_ 9 VALUE :process 0 :error [a'b \\} \"x\n} \\\" ;\" #inst \"2020\"]}",
        "{:type :TYPE :f :NAME :value VALUE :process 0 :error \"\\u00e9\"}",
        r#"{"type":"TYPE","f":"NAME","value":VALUE,"process":0,"op-index":1}"#,
        "{\n  \"f\": \"NAME\",\n  \"value\": VALUE,\n  \"type\": \"TYPE\",\n  \"process\": 0\n}",
    ] {
        for (open, separator, close) in [
            ("", "\n", ""),
            ("[", "\n ", "\n]"),
            ("\u{FEFF}[\r\n", ",\r\n", "\r\n]\r\n"),
            ("[", ",", "]"),
            ("; {:type :ok, :process 9}\n(", " ; done\n", ")"),
            (
                "[",
                "\n{:type :info, :process :nemesis, :f :add}\n#_{:type :ok, :process 9}\n",
                "]",
            ),
        ] {
            for (result, expected) in [("[1, 2]", "holds 2"), ("[2]", "are lost: 1")] {
                let text = [
                    open,
                    &set_operations(template, result).join(separator),
                    close,
                ]
                .concat();
                let verdict = judge(SET, &text);
                assert!(verdict.contains(expected), "{verdict}\n{text}");
            }
        }
    }
}

#[test]
fn list_that_is_cut_off_anywhere_is_undecided() {
    let operations = set_operations(
        "{:type :TYPE, :f :NAME, :value VALUE, :process 0}",
        "#{1 2}",
    );
    let text = format!("[{0}\n{0}]", operations.join("\n"));
    assert_eq!(judge(SET, &text), "holds 4");
    for length in 0..text.len() {
        assert!(
            judge(SET, &text[..length]).starts_with("undecided"),
            "{}",
            &text[..length]
        );
    }
}

#[test]
fn keys_in_values_are_checked_apart() {
    let register = |operations: &[(&str, &str, &str)]| {
        let lines = operations.iter().map(|(name, request, result)| {
            format!("{{:type :invoke :process 0 :f :{name} :value {request}}} {{:type :ok :process 0 :value {result}}}\n")
        });
        judge(Model::Keys(Check::Register), &String::from_iter(lines))
    };
    let writes = [
        ("write", "[:x 1]", "[:x 1]"),
        ("cas", "[:x [1 3]]", "nil"),
        ("write", "[:y 2]", "[:y 2]"),
    ];
    for (result, expected) in [
        ("[:x 3]", "holds"),
        ("[:x 1]", "broken: key x"),
        ("[:y 2]", "undecided"),
        ("3", "undecided"),
    ] {
        let verdict = register(&[&writes[..], &[("read", "[:x nil]", result)]].concat());
        assert!(verdict.starts_with(expected), "{result}: {verdict}");
    }
    let pairs = [
        ("write", "[1 2]", "nil"),
        ("write", "[3 4]", "nil"),
        ("read", "nil", "[1 2]"),
    ];
    assert!(register(&pairs).starts_with("broken"));
}

#[test]
fn dequeue_without_a_value_takes_nil() {
    for (name, expected) in [("dequeue", "holds"), ("drain", "broken")] {
        let history =
            format!("invoke 1 enqueue q nil\nok 1 enqueue q\ninvoke 1 {name} q\nok 1 {name} q");
        let verdict = judge(Model::Keys(Check::Queue), &history);
        assert!(verdict.starts_with(expected), "{name}: {verdict}");
    }
}

#[test]
fn drain_takes_several_values() {
    let start = "invoke 1 enqueue q 1\nok 1 enqueue q\ninvoke 1 enqueue q 2\nok 1 enqueue q\ninvoke 1 drain q\n";
    for (end, expected) in [
        ("ok 1 drain q [2 1]", "holds"),
        ("ok 1 drain q [2]", "broken"),
        ("", "undecided"),
    ] {
        assert!(
            judge(Model::Keys(Check::Queue), &[start, end].concat()).starts_with(expected),
            "{end}"
        );
    }
}

#[test]
fn operation_that_is_not_used_makes_the_check_undecided() {
    for lines in [
        "ok 2 add k 2",
        "ok ada add k 2",
        "ok 1 add k 1",
        "info 2 add k 2",
        "again... invoke 2 add k 2\nok 2 add k 2",
        "[w] invoke 2 add j 2\n[w] ok 2 add j 2",
        "[w] invoke ada add j 2\n[w] ok ada add j 2",
        "againinvoke 2 add k 2",
        "; invoke 2 add k 2",
        "invoke 2 add k 2\ndone 2 add k 2",
        "invoke 2 add k 2\nOK: 2 add k 2",
        "invoke 2 add k 2\nok,2,add,k,2",
        "invoke 2 add k 2\nsorry, fail 2 add k 2",
        "invoke 2 add k 2\ninvoke 3 add k 3\nfail 3 add k 3ok 2 add k 2",
        "2\t:ok\t:add\t2",
        "type=ok process=2 f=add value=2",
        r#"log: {"type": "invoke", "process": 2, "f": "add", "key": "k", "value": 2}"#,
        r#"{"type": "ok", "process": 2, "f": "add", "key": "k", "value": 2}"#,
        r#"{"kind": "ok", "process": 2, "f": "add", "key": "k", "value": 2}"#,
        r#"{"event": {"type": "ok", "process": 2, "f": "add", "value": 2}}"#,
        "{\n\"type\": \"invoke\",\n\"process\": 2,",
    ] {
        let verdict = judge(SET, &SOUND.replace("MORE", lines));
        assert!(verdict.starts_with("undecided"), "{lines}: {verdict}");
    }
}

#[test]
fn damaged_last_result_makes_the_check_undecided() {
    let with = |lines: &str| {
        judge(
            SET,
            &SOUND.replace("MORE", &format!("invoke 2 add k 2\n{lines}")),
        )
    };
    for damaged in [
        "ok add k 2",
        "ok2 add k 2",
        "oretrying\nk 2 add k 2",
        "ok retrying\n2 add k 2",
        r#"{"type":"success","process":2}"#,
        r#"{"status":"ok","process":2}"#,
        r#"{"type":"ok","thread":2}"#,
        r#"{"type":"ok","proc"#,
        r#"{"ty"#,
    ] {
        assert!(with(damaged).starts_with("undecided"), "{damaged}");
        assert_eq!(
            with(&format!("{damaged}\nfail 2 add k 2")),
            "holds 1",
            "{damaged}"
        );
    }
    assert_eq!(with("still waiting"), "holds 1");
}

#[test]
fn copies_in_a_log_are_harmless() {
    let logged = String::from_iter(SOUND.lines().map(|it| format!("DEBUG {it}\n{it}\n")));
    assert_eq!(judge(SET, &logged), "holds 1");
    let add = "invoke 1 add k 1\nok 1 add k 1\n";
    let hidden =
        format!("{add}{add}> invoke 1 add k 1\n> ok 1 add k 1\ninvoke 1 read k\nok 1 read k 2");
    assert!(judge(Model::Keys(Check::Counter), &hidden).starts_with("undecided"));
}

#[test]
fn errors_name_the_line_of_the_file() {
    let verdict = judge(SET, "; a comment\n\n[{:type :invoke,\n  :f :add}]");
    assert!(verdict.contains("line 3 of the history"), "{verdict}");
}

#[test]
fn export_numbers_the_processes_and_ends_every_operation() {
    let history = read("invoke a write k 'x \"y'\ninfo a write k\ninvoke a cas k 1 2").unwrap();
    let exported = Model::Keys(Check::Register)
        .export(&history, ExportFormat::Edn)
        .unwrap();
    assert_eq!(
        Vec::from_iter(exported.lines()),
        [
            r#"{:f :write, :index 0, :process 0, :time 0, :type :invoke, :value "x \"y"}"#,
            r#"{:f :write, :index 1, :process 0, :time 0, :type :info, :value "x \"y"}"#,
            "{:f :cas, :index 2, :process 1, :time 0, :type :invoke, :value [1 2]}",
            "{:f :cas, :index 3, :process 1, :time 0, :type :info, :value [1 2]}",
        ]
    );
}

proptest! {
    #![proptest_config(seeded(300))]

    #[test]
    fn export_keeps_the_verdict(choices in prop::collection::vec((any::<bool>(), 0..2, 1..3, 0..5_usize), 1..7)) {
        for (check, write, take) in [
            (Check::Set, "add", "read"),
            (Check::Counter, "add", "read"),
            (Check::Queue, "enqueue", "dequeue"),
            (Check::Register, "write", "read"),
        ] {
            let lines = choices.iter().chain(&[(false, 0, 1, 0)]).map(|(is_write, key, value, end)| {
                let (name, end) = (if *is_write { write } else { take }, ["ok", "ok", "ok", "fail", "info"][*end]);
                format!("invoke p {name} k{key} {value}\n{end} p {name} k{key} {value}\n")
            });
            let (model, text) = (Model::Keys(check), String::from_iter(lines));
            for format in ExportFormat::ALL {
                let exported = model.export(&read(&text).unwrap(), *format).unwrap();
                prop_assert_eq!(&judge(model, &exported)[..7], &judge(model, &text)[..7], "{}", exported);
            }
        }
    }

    #[test]
    fn noise_never_hides_a_lost_write(
        noise in r##"([\[\](){}"',;: \\#é\n]|#_|#a|:type|x){1,6}"##,
        lines in prop::collection::hash_set(0..6_usize, 1..3),
        template in prop::sample::select(&["TYPE 0 NAME k VALUE", "{:type :TYPE :process 0 :f :NAME :value VALUE}"][..]),
    ) {
        prop_assume!(!template.starts_with('{') || !(noise.contains(';') || noise.contains("#_")));
        let mut operations = set_operations(template, "[1]");
        for line in lines {
            operations[line].insert_str(0, &noise);
        }
        let text = operations.join("\n");
        prop_assert!(!judge(SET, &text).starts_with("holds"), "{}", text);
    }
}

#[test]
fn a_line_in_undecoded_utf16_is_not_ignored() {
    let wide: String = "ok 1 add k 1"
        .chars()
        .flat_map(|letter| [letter, '\0'])
        .collect();
    let lines = [(None, "invoke 1 add k 1"), (None, wide.as_str())];
    let reason = banquet_history::Reader::read_all(lines).unwrap_err();
    assert!(reason.contains("UTF-16"), "{reason}");
}
