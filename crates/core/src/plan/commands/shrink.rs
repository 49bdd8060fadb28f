//! Finds the faults of `chaos` that a failure needs, by the delta debugging of Zeller and Hildebrandt
//! ("Simplifying and isolating failure-inducing input", 2002).

/// Removes items from `kept` for as long as the rest `fails`. At the end, each item is needed.
///
/// # Errors
/// The first one of `fails`. `kept` is then the smallest list so far.
pub fn fewest<T: Clone, E>(
    kept: &mut Vec<T>,
    mut fails: impl FnMut(&[T]) -> Result<bool, E>,
) -> Result<(), E> {
    if fails(&[])? {
        kept.clear();
    }
    let mut parts = 2;
    'smaller: while kept.len() > 1 {
        let count = kept.len();
        for part in (0..parts).rev() {
            let rest = [
                &kept[..part * count / parts],
                &kept[(part + 1) * count / parts..],
            ]
            .concat();
            if fails(&rest)? {
                (*kept, parts) = (rest, (parts - 1).max(2));
                continue 'smaller;
            }
        }
        if parts >= count {
            break;
        }
        parts = (parts * 2).min(count);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn exactly_the_needed_items_stay(needed in prop::collection::btree_set(0..37, 0..6)) {
            let mut kept: Vec<i32> = (0..37).collect();
            let fails = |some: &[i32]| Ok::<_, ()>(needed.iter().all(|it| some.contains(it)));
            super::fewest(&mut kept, fails).unwrap();
            prop_assert_eq!(kept, Vec::from_iter(needed));
        }
    }
}
