//! Decides what a new request does to the queue. Providers repeat deliveries, and do not keep their order.

use super::request::{Push, Request, WEBHOOK};
use crate::serve::model::Status;

/// A new push is never refused. If a delivery between two pushes is missing, either can be the head of the
/// branch, so both wait. Beyond this number, the oldest is replaced.
const MOST_PUSHES: usize = 8;

#[derive(Debug, PartialEq)]
pub enum Admission {
    /// Queue it. `repeats` and `replaces` have ids.
    Queue {
        repeats: Option<String>,
        replaces: Vec<String>,
    },
    /// The server already repeats this delivery in the run with this id.
    Hasten(String),
    /// The delivery has a verdict, or will get one.
    Ignore,
    Full,
}

/// `known` has all other requests, the oldest first.
pub fn admit(request: &Request, known: &[&Request], max_queued: usize) -> Admission {
    let waiting = || known.iter().filter(|it| it.status == Status::Queued);
    let is_full = waiting().count() >= max_queued;
    let append = |repeats| {
        if is_full {
            Admission::Full
        } else {
            Admission::Queue {
                repeats,
                replaces: Vec::new(),
            }
        }
    };
    let Some(push) = request.push.as_ref().filter(|_| request.is_new_push()) else {
        return append(request.repeats.clone());
    };
    let has_same_key = |other: &Push| other.keys.iter().any(|it| push.keys.contains(it));
    match known
        .iter()
        .rfind(|it| it.push.as_ref().is_some_and(has_same_key))
    {
        Some(last) if has_verdict(last) => Admission::Ignore,
        Some(last) if last.status.is_final() => append(Some(last.id.clone())),
        Some(last) if last.retry().is_some() || last.repeats.is_some() => {
            Admission::Hasten(last.id.clone())
        }
        Some(_) => Admission::Ignore,
        None => {
            let pushes = || waiting().filter(|it| is_replaceable(it));
            let surplus = (pushes().count() + 1).saturating_sub(MOST_PUSHES.max(max_queued));
            let outdated = pushes()
                .enumerate()
                .filter(|(position, it)| *position < surplus || follows(push, it));
            Admission::Queue {
                repeats: None,
                replaces: outdated.map(|(_, it)| it.id.clone()).collect(),
            }
        }
    }
}

/// The push among `known` that has made `request` needless since it was queued.
pub fn find_successor<'a>(request: &Request, known: &'a [Request]) -> Option<&'a Request> {
    let mut later = known
        .iter()
        .filter(|it| it.is_new_push() && it.queued > request.queued);
    later.find(|it| {
        is_replaceable(request) && it.push.as_ref().is_some_and(|push| follows(push, request))
    })
}

/// A run that a person has asked for stays.
fn is_replaceable(request: &Request) -> bool {
    request.push.is_some() && request.by == WEBHOOK
}

fn follows(push: &Push, other: &Request) -> bool {
    push.before.is_none() || push.before.as_deref() == other.commit()
}

/// Release e52765d stored a failed checkout as a failed run.
fn has_verdict(request: &Request) -> bool {
    let is_of_git = request
        .error
        .as_ref()
        .is_some_and(|it| it.starts_with("check out "));
    request.status == Status::Passed || (request.status == Status::Failed && !is_of_git)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `ab` is the push from the commit `a` to `b`. That is also its id and its key.
    fn push(name: &str, status: Status) -> Request {
        let push = Push {
            before: Some(name[..1].into()),
            commit: name[1..].into(),
            keys: vec![name.into()],
            ..Push::default()
        };
        let mut request = Request::new(
            serde_json::from_str(r#"{"command": "test"}"#).unwrap(),
            WEBHOOK,
            Some(push),
        );
        (request.id, request.status) = (name.into(), status);
        request
    }

    /// The pushes that wait after these deliveries.
    fn waiting_after(deliveries: &str, max_queued: usize) -> String {
        let mut known: Vec<Request> = Vec::new();
        for new in deliveries.split(' ').map(|it| push(it, Status::Queued)) {
            if let Admission::Queue { replaces, .. } =
                admit(&new, &Vec::from_iter(&known), max_queued)
            {
                for old in known.iter_mut().filter(|it| replaces.contains(&it.id)) {
                    old.replace_by(&new.id);
                }
                known.push(new);
            }
        }
        known.retain(|it| it.status == Status::Queued);
        Vec::from_iter(known.iter().map(|it| &*it.id)).join(" ")
    }

    #[test]
    fn head_of_the_branch_waits_in_any_order_of_deliveries() {
        for max_queued in [1, 32] {
            for deliveries in [
                "ab bc cd",
                "ab cd bc",
                "bc ab cd",
                "bc cd ab",
                "cd ab bc",
                "cd bc ab",
                "ab bc cd ab",
            ] {
                assert!(
                    waiting_after(deliveries, max_queued).contains("cd"),
                    "{deliveries}, {max_queued}"
                );
            }
            assert_eq!(waiting_after("ab bc cd", max_queued), "cd");
            assert_eq!(waiting_after("ab bc cb", max_queued), "cb");
        }
    }

    #[test]
    fn unrelated_pushes_do_not_fill_the_queue() {
        assert_eq!(
            waiting_after("za zb zc zd ze zf zg zh zi", 1),
            "zb zc zd ze zf zg zh zi"
        );
    }

    #[test]
    fn repetition_by_a_person_is_not_replaced() {
        let repeated = push("ab", Status::Failed).repetition("ada");
        let expected = Admission::Queue {
            repeats: None,
            replaces: Vec::new(),
        };
        assert_eq!(
            admit(&push("bc", Status::Queued), &[&repeated], 1),
            expected
        );
    }

    #[test]
    fn redelivery_runs_only_without_a_verdict() {
        for (status, error, is_ignored) in [
            (Status::Running, None, true),
            (Status::Passed, None, true),
            (Status::Failed, None, true),
            (Status::Failed, Some("check out b: git fetch: 503"), false),
            (Status::Interrupted, None, false),
            (Status::Cancelled, None, false),
        ] {
            let mut first = push("ab", status);
            first.error = error.map(Into::into);
            assert_eq!(
                admit(&push("ab", Status::Queued), &[&first], 1) == Admission::Ignore,
                is_ignored,
                "{status:?}"
            );
        }
    }
}
