//! Input that is too deep, too long, or was found by fuzzing.

use banquet_history::Reader;

fn read_value(value: &str) -> Result<(), String> {
    let line = format!("{{:type :invoke, :process 0, :f :add, :value {value}}}");
    Reader::read_all([(None, line)]).map(drop)
}

#[test]
fn deep_edn_is_refused() {
    let nest =
        |open: &str, close: &str| format!("{}1{}", open.repeat(50_000), close.repeat(50_000));
    let error = read_value(&nest("[", "]")).unwrap_err();
    assert!(error.ends_with("nested more than 32 deep"), "{error}");
    for (open, close) in [
        ("#{", "}"),
        ("{:a ", "}"),
        ("[\"]\" ", "]"),
        ("[\\] ", "]"),
        ("#a ", ""),
        ("# a ", ""),
        ("#a #_ 1 ", ""),
        ("#a #_[] ", ""),
    ] {
        assert!(read_value(&nest(open, close)).is_err(), "{open}");
    }
}

#[test]
fn wide_edn_is_read() {
    for item in ["#uuid \"a\" ", "#{1} ", "\"[\" "] {
        read_value(&format!("#list [{}]", item.repeat(1000))).unwrap();
    }
}

#[test]
fn a_line_past_the_limit_is_refused() {
    let error = read_value(&"1".repeat(64 << 20)).unwrap_err();
    assert_eq!(error, "line 1 of the history is longer than 64 MiB");
}
