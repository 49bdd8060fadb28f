//! Histories that are known to be good or bad.

mod files;
mod limits;
mod spellings;
mod transactions;
mod unique;

use banquet_history::{Check, History, Verdict};
use proptest::prelude::*;

/// Lines are separated by `;`. One without `invoke` or `ok` stands for both.
fn verdict(check: Check, lines: &str) -> String {
    let mut history = History::default();
    for line in lines.split(';').filter(|it| !it.is_empty()) {
        let both = if History::takes(line) {
            vec![line.into()]
        } else {
            vec![format!("invoke 0 {line}"), format!("ok 0 {line}")]
        };
        if let Some(error) = both.iter().find_map(|line| history.add(line, 0).err()) {
            return error;
        }
    }
    match check.run(&history, &|| false) {
        Verdict::Holds(count) => format!("holds {count}"),
        Verdict::Broken(why, shown) => format!(
            "broken: {why} {:?}",
            Vec::from_iter(shown.iter().map(ToString::to_string))
        ),
        Verdict::Undecided(why) => format!("undecided: {why}"),
    }
}

#[track_caller]
fn gives(check: Check, cases: &[(&str, &str)]) {
    for (lines, wanted) in cases {
        let found = verdict(check, lines);
        assert!(found.contains(wanted), "{lines}: {found}");
    }
}

#[test]
fn lines_that_do_not_fit_are_named() {
    gives(
        Check::Set,
        &[
            ("ok 1 add", "line 1 of the history, `ok 1 add`, is not"),
            ("invoke 1 add k 1; ok 1 add j 1", "has no `invoke`"),
            ("invoke 1 add k 1; invoke 1 add k 2", "comes before"),
            ("put k 1", "but not `ok 0 put k 1`"),
            ("", "undecided"),
        ],
    );
}

#[test]
fn a_set_keeps_what_was_acknowledged() {
    gives(
        Check::Set,
        &[
            (
                "add k 1; invoke 1 add k 2; invoke 2 add k 3; read k 1 3",
                "holds 1",
            ),
            (
                "add k 1; invoke 1 read k; add k 2; ok 1 read k 1",
                "holds 1",
            ),
            (
                "add k 1; add k 2; read k 1 2; read k 1",
                "1 of 2 acknowledged writes are lost: 2",
            ),
            ("add k 1; add j 1; read k 1; read j", "broken: key j"),
            ("invoke 1 add k 1; fail 1 add k; read k 1", "nobody added"),
            ("add k 1; read k 1 7", "nobody added"),
            ("add k 1; read k 1; add k 2", "undecided"),
            ("add k 1", "undecided"),
            ("read k", "undecided"),
        ],
    );
}

#[test]
fn a_counter_stays_within_its_bounds() {
    let adds = "add k 5; invoke 1 add k 2; invoke 2 add k -1; invoke 3 add k 9; fail 3 add k";
    for (read, wanted) in [
        ("3", "between 4 and 7"),
        ("4", "holds"),
        ("7", "holds"),
        ("8", "broken"),
        ("x", "undecided"),
        ("5; add k 1", "undecided"),
    ] {
        gives(
            Check::Counter,
            &[(&format!("{adds}; read k {read}"), wanted)],
        );
    }
}

#[test]
fn a_queue_delivers_at_least_once() {
    gives(
        Check::Queue,
        &[
            (
                "enqueue q 1; dequeue q 1; dequeue q 1; dequeue q",
                "holds 1",
            ),
            ("enqueue q 1; enqueue q 1; dequeue q 1", "1 of 2"),
            ("enqueue q 1; dequeue q 2", "nobody enqueued"),
            ("enqueue q 1; invoke 1 dequeue q", "undecided"),
        ],
    );
}

#[test]
fn a_register_never_goes_back() {
    gives(
        Check::Register,
        &[
            ("read k; write k 1; cas k 1 2; read k 2", "holds 4"),
            (
                "write k 1; write k 2; read k 1",
                r#"["ok 0 write k 2", "ok 0 read k 1"]"#,
            ),
            (
                "invoke 1 write k 2; info 1 write k; write k 1; read k 2",
                "holds",
            ),
            (
                "invoke 1 write k 2; read k 2; write k 1; read k 2",
                "broken",
            ),
            ("invoke 1 write k 2; fail 1 write k; read k 2", "broken"),
            ("write k 1", "undecided"),
        ],
    );
}

#[test]
fn a_read_of_one_set_says_nothing_about_another() {
    let mut history = History::default();
    for (line, at) in [
        "invoke 1 read k",
        "ok 1 read k",
        "invoke 1 read j",
        "ok 1 read j",
    ]
    .into_iter()
    .zip(0..)
    {
        history.add(line, at).unwrap();
    }
    assert!(Check::Set.reads_since(&history, 0) && !Check::Set.reads_since(&history, 2));
}

#[test]
fn a_search_that_is_given_up_is_undecided() {
    let mut history = History::default();
    let writes = ["invoke", "ok"]
        .into_iter()
        .flat_map(|kind| (0..40).map(move |n| format!("{kind} {n} write k {}", n % 39)));
    // Both values were written, so only the search can show that no order fits.
    let reads = [
        "invoke 0 read k",
        "ok 0 read k 1",
        "invoke 0 read k",
        "ok 0 read k 2",
    ];
    for line in writes.chain(reads.map(String::from)) {
        history.add(&line, 0).unwrap();
    }
    assert!(matches!(
        Check::Register.run(&history, &|| true),
        Verdict::Undecided(_)
    ));
}

/// Start, end (none: unknown), the value that it needs, and the value that it leaves.
type Access = (u32, Option<u32>, Option<u8>, u8);

fn lines(all: &[Access]) -> String {
    let mut lines = Vec::new();
    for (process, (call, end, needs, leaves)) in all.iter().enumerate() {
        let text = match needs {
            None => format!("{process} write k {leaves}"),
            Some(needs) if needs == leaves => format!("{process} read k {leaves}"),
            Some(needs) => format!("{process} cas k {needs} {leaves}"),
        };
        lines.push((*call, format!(";invoke {text}")));
        lines.extend(end.map(|end| (end, format!(";ok {text}"))));
    }
    lines.sort();
    lines
        .into_iter()
        .fold("write k 0;read k 0".into(), |all, it| all + &it.1)
}

/// The definition: tries every order.
fn has_order(all: &[Access], value: u8) -> bool {
    all.iter().all(|it| it.1.is_none())
        || (0..all.len()).any(|index| {
            let mut rest = all.to_vec();
            let (call, _, needs, leaves) = rest.remove(index);
            needs.is_none_or(|it| it == value)
                && rest.iter().all(|it| it.1.is_none_or(|end| end >= call))
                && has_order(&rest, leaves)
        })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(5000))]
    #[test]
    fn the_search_agrees_with_the_definition(all in prop::collection::vec((0u32..20, prop::option::weighted(0.7, 0u32..8), prop::option::of(0u8..3), 0u8..3), 0..9)) {
        let all: Vec<Access> = all.into_iter().map(|it| (it.0, it.1.map(|took| it.0 + took), it.2, it.3)).collect();
        let found = verdict(Check::Register, &lines(&all));
        prop_assert!(found.starts_with(if has_order(&all, 0) { "holds" } else { "broken" }), "{found}");
    }
}

#[banquet_test_macros::needs("time")]
#[test]
fn ten_thousand_operations_of_ten_processes_are_decided() {
    let mut seed = 1_u64;
    let mut below = |most: u64| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        ((seed >> 33) % most) as u8
    };
    let (mut all, mut value): (Vec<Access>, _) = (Vec::new(), 0);
    for at in 10..10_010 {
        let (needs, leaves) = [
            (None, below(5)),
            (Some(value), below(5)),
            (Some(value), value),
        ][usize::from(below(3))];
        all.push((
            at - u32::from(below(10)),
            Some(at + u32::from(below(10))),
            needs,
            leaves,
        ));
        value = leaves;
    }
    let stale = lines(&all) + ";write k 1;write k 2;read k 1";
    all.iter_mut().step_by(200).for_each(|it| it.1 = None);
    assert!(verdict(Check::Register, &lines(&all)).starts_with("holds"));
    assert!(verdict(Check::Register, &stale).starts_with("broken"));
}
