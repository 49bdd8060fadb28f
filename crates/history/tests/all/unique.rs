//! Registers whose values are written only once.

use banquet_history::{Check, History, Verdict};
use proptest::prelude::*;

use super::{Access, has_order, lines, verdict};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(20_000))]
    #[test]
    fn the_verdict_agrees_with_the_definition(
        all in prop::collection::vec((0u32..12, prop::option::weighted(0.7, 0u32..10), 0u8..4, any::<u8>()), 0..8)
    ) {
        let written: Vec<u8> = (1..).zip(&all).filter(|(_, it)| it.2 > 0).map(|it| it.0).chain([0]).collect();
        let access = |(own, (call, took, kind, choice)): (u8, (u32, Option<u32>, u8, u8))| {
            let seen = written[usize::from(choice) % written.len()];
            let (needs, leaves) = [(Some(seen), seen), (Some(seen), own), (None, own), (None, own)][usize::from(kind)];
            (call, took.map(|it| call + it), needs, leaves)
        };
        let all: Vec<Access> = (1..).zip(all).map(access).collect();
        let found = verdict(Check::Register, &lines(&all));
        prop_assert!(found.starts_with(if has_order(&all, 0) { "holds" } else { "broken" }), "{found}");
        prop_assert!(!found.ends_with("[]"), "no operation is shown: {found}");
    }
}

/// 50 operations are open at a time, and every twentieth times out.
fn crowded(stale_read: Option<usize>) -> History {
    let (mut history, mut value) = (History::default(), "nil".to_owned());
    let mut open = std::collections::VecDeque::new();
    for number in 0..2000 {
        let operation = match number % 3 {
            _ if stale_read == Some(number) => "read k 3".into(),
            0 => format!("write k {number}"),
            1 => format!("cas k {value} {number}"),
            _ => format!("read k {value}"),
        };
        if !operation.starts_with("read") {
            value = number.to_string();
        }
        history
            .add(&format!("invoke {} {operation}", number % 50), 0)
            .unwrap();
        let outcome = if number % 20 == 7 { "info" } else { "ok" };
        open.push_back(format!("{outcome} {} {operation}", number % 50));
        if open.len() == 50 {
            history.add(&open.pop_front().unwrap(), 0).unwrap();
        }
    }
    history
}

#[test]
fn fifty_processes_with_timeouts_need_no_search() {
    let give_up = || true;
    assert!(matches!(
        Check::Register.run(&crowded(None), &give_up),
        Verdict::Holds(1800..)
    ));
    let Verdict::Broken(_, shown) = Check::Register.run(&crowded(Some(1502)), &give_up) else {
        panic!("the stale read is not found");
    };
    assert!(
        shown.iter().any(|it| it.to_string().ends_with("read k 3")),
        "{shown:?}"
    );
}
