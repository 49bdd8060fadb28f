//! The check `list-append`, against known anomalies and against a search through all serial orders.

use banquet_history::{ExportFormat, Isolation, Model, Verdict};
use proptest::prelude::*;

use crate::files::{judge, read, seeded};

const SERIALIZABLE: Model = Model::ListAppend(Isolation::Serializable);

/// Transactions such as `ok [append x 1] [r y []]`, separated by `;`, one after the other.
fn lines(transactions: &str) -> String {
    let both = |(process, text): (usize, &str)| {
        let (end, steps) = text.trim().split_once(' ').unwrap();
        let end = format!("{end} {process} txn [{steps}]\n");
        format!(
            "invoke {process} txn [{steps}]\n{}",
            if end.starts_with("open") { "" } else { &end }
        )
    };
    transactions.split(';').enumerate().map(both).collect()
}

#[test]
fn each_level_refuses_what_the_weaker_one_allows() {
    use Isolation::*;
    for (transactions, anomaly, allowed, refused) in [
        (
            "fail [append x 1]; ok [append x 2]; ok [r x [1 2]]",
            "G1a",
            ReadUncommitted,
            ReadCommitted,
        ),
        (
            "ok [append x 1] [append y 1]; ok [r x []] [r y [1]]",
            "G-single",
            ReadCommitted,
            SnapshotIsolation,
        ),
        (
            "open [append x 1] [append y 1]; ok [r x []] [r y [1]]",
            "G-single",
            ReadCommitted,
            Serializable,
        ),
        (
            "ok [r x []] [append y 1]; ok [r y nil] [append x 1]; ok [r x [1]]",
            "G2-item",
            SnapshotIsolation,
            Serializable,
        ),
        (
            "ok [append x 1]; ok [r x []]; ok [r x [1]]",
            "realtime",
            StrongSessionSerializable,
            StrictSerializable,
        ),
    ] {
        let [weak, strong] =
            [allowed, refused].map(|it| judge(Model::ListAppend(it), &lines(transactions)));
        assert!(weak.starts_with("holds"), "{transactions}: {weak}");
        assert!(
            strong.starts_with("broken") && strong.contains(anomaly),
            "{transactions}: {strong}"
        );
    }
}

#[test]
fn history_that_the_checker_cannot_judge_does_not_pass() {
    let sound = lines("ok [append x 1]; ok [r x [1]]");
    for (more, expected) in [
        (
            lines("ok [append x 1]"),
            "undecided: key \"x\": 1 is appended twice",
        ),
        (lines("ok [w y 1]"), "undecided: it knows only appends"),
        (lines("ok [r x 1]"), "undecided: it knows only appends"),
        (lines("ok [r x [1 ...]]"), "undecided: it knows `txn"),
        (
            lines("ok [r x [1 7]]"),
            "broken: key \"x\": 7 was read, but nobody appended it",
        ),
        ("invoke 1 txn [[r x nil]]\nok 1 txn".into(), "undecided"),
        (
            "invoke 1 txn [[append x 2]]\nok 1 txn [[append x 3]]".into(),
            "undecided",
        ),
        ("invoke 1 add x 2".into(), "undecided"),
        ("ok 7 txn [[append x 2]]".into(), "undecided"),
        (
            "invoke 1 txn [[append x 2]]\nfail 1 txn conflict".into(),
            "holds 2",
        ),
    ] {
        let verdict = judge(SERIALIZABLE, &(sound.clone() + &more));
        assert!(verdict.starts_with(expected), "{more}: {verdict}");
    }
    assert!(judge(SERIALIZABLE, &lines("ok [append x 1]; ok [r x []]")).starts_with("undecided"));
    let stopped = SERIALIZABLE.run(&read(&sound).unwrap(), &|| true);
    assert!(matches!(stopped, Verdict::Undecided(why) if why.contains("too much time")));
}

#[test]
fn lost_append_is_reported_at_a_level_that_allows_it() {
    let describe = |last| {
        SERIALIZABLE.describe_stale_reads(
            &read(&lines(&format!(
                "ok [append x 1]; ok [append x 2]; ok [r x {last}]"
            )))
            .unwrap(),
        )
    };
    assert!(describe("[1]").unwrap().contains("such as 2 of key"));
    assert_eq!(describe("[1 2]"), None);
}

#[test]
fn another_reader_finds_the_same_anomaly_in_an_export() {
    let history = read(&lines(
        "ok ('r', 'x', []), ('append', 'y', 1); ok [:r :y nil] [:append :x 1]",
    ))
    .unwrap();
    for format in ExportFormat::ALL {
        let exported = SERIALIZABLE.export(&history, *format).unwrap();
        let parsed = adya::History::parse(&exported).unwrap();
        let report = adya::check(&parsed, adya::Workload::ListAppend, &adya::Opts::default());
        assert!(report.anomalies.contains_key("G2-item"), "{exported}");
        assert!(judge(SERIALIZABLE, &exported).contains("G2-item"));
    }
}

#[derive(Clone, Debug)]
enum Step {
    Append(usize, usize),
    Read(usize, Vec<usize>),
}

fn has_serial_order(left: &[Vec<Step>], lists: &[Vec<usize>; 2]) -> bool {
    left.is_empty()
        || (0..left.len()).any(|next| {
            let (mut left, mut lists) = (left.to_vec(), lists.clone());
            let fits = left.remove(next).iter().all(|step| match step {
                Step::Append(key, value) => {
                    lists[*key].push(*value);
                    true
                }
                Step::Read(key, list) => lists[*key] == *list,
            });
            fits && has_serial_order(&left, &lists)
        })
}

proptest! {
    #![proptest_config(seeded(500))]

    /// The steps of four transactions interleave without any isolation, and some reads are stale.
    #[test]
    fn serializable_agrees_with_a_search_of_all_orders(
        schedule in prop::collection::vec((0..4_usize, 0..2_usize, 0..5_usize), 1..9),
    ) {
        let (mut transactions, mut lists) = (vec![Vec::new(); 4], [vec![0], vec![]]);
        transactions[0].push(Step::Append(0, 0));
        for ((transaction, key, choice), value) in schedule.into_iter().zip(1..) {
            transactions[transaction].push(if choice < 2 {
                lists[key].push(value);
                Step::Append(key, value)
            } else {
                Step::Read(key, lists[key][..lists[key].len().saturating_sub(choice / 4)].to_vec())
            });
        }
        transactions.retain(|it| !it.is_empty());
        transactions.push(vec![Step::Read(0, lists[0].clone()), Step::Read(1, lists[1].clone())]);
        let print = |step: &Step| match step {
            Step::Append(key, value) => format!(" [append {key} {value}]"),
            Step::Read(key, list) => format!(" [r {key} {list:?}]"),
        };
        let texts = transactions.iter().map(|it| format!("ok{}", String::from_iter(it.iter().map(print))));
        let text = Vec::from_iter(texts).join(";");
        let expected = if has_serial_order(&transactions, &Default::default()) { "holds" } else { "broken" };
        let verdict = judge(SERIALIZABLE, &lines(&text));
        prop_assert!(verdict.starts_with(expected), "{}: {}", text, verdict);
    }
}
