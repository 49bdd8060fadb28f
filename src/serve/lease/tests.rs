//! The rules of the Lease in paused time, against a stand-in. The suite `kubernetes` has the real one.

use std::cell::{Cell, RefCell};
use std::ops::Range;

use tokio::time::timeout;

use super::*;

const LONG: Duration = Duration::from_secs(300);

struct Memory<'a> {
    lease: &'a RefCell<Value>,
    /// Requests hang during this time.
    outage: Range<Instant>,
}

impl Memory<'_> {
    async fn travel(&self) {
        sleep(Duration::from_millis(10)).await;
        if self.outage.contains(&Instant::now()) {
            sleep_until(self.outage.end).await;
        }
    }
}

impl Store for Memory<'_> {
    async fn read(&self) -> Result<Value, StoreError> {
        self.travel().await;
        Ok(self.lease.borrow().clone())
    }

    async fn write(&self, mut lease: Value) -> Result<(), StoreError> {
        self.travel().await;
        if lease["metadata"] != self.lease.borrow()["metadata"] {
            return Err(StoreError::Conflict);
        }
        lease["metadata"]["resourceVersion"] = unique_id().into();
        self.lease.replace(lease);
        Ok(())
    }
}

fn replica(lease: &RefCell<Value>, outage: Range<u64>) -> Lease<Memory<'_>> {
    let at = |seconds| Instant::now() + Duration::from_secs(seconds);
    Lease::new(
        Memory {
            lease,
            outage: at(outage.start)..at(outage.end),
        },
        "kitchen",
    )
}

/// The seconds at which a replica became active, stopped its runs, and killed them.
async fn live(mut lease: Lease<Memory<'_>>) -> [Option<u64>; 3] {
    let (started, times) = (Instant::now(), <[Cell<_>; 3]>::default());
    let note = |index: usize| times[index].set(Some(started.elapsed().as_secs()));
    let life = async {
        lease.acquire(|_| {}).await.unwrap();
        note(0);
        lease.hold(|_| note(1)).await;
        note(2);
    };
    let _ = timeout(LONG, life).await;
    times.map(Cell::into_inner)
}

#[tokio::test(start_paused = true)]
async fn only_one_of_two_simultaneous_replicas_becomes_active() {
    let lease = RefCell::default();
    let mut both: [_; 2] =
        tokio::join!(live(replica(&lease, 0..0)), live(replica(&lease, 0..0))).into();
    both.sort_unstable();
    assert_eq!(both, [[None; 3], [Some(0), None, None]]);
}

#[tokio::test(start_paused = true)]
async fn holder_that_is_cut_off_ends_its_runs_before_the_standby_begins() {
    for (outage, holder, standby) in [
        (5..12, [Some(0), None, None], None),
        (5..18, [Some(0), Some(14), None], None),
        (5..200, [Some(0), Some(14), Some(21)], Some(25)),
    ] {
        let lease = RefCell::default();
        let found = tokio::join!(live(replica(&lease, outage)), live(replica(&lease, 0..1)));
        assert_eq!(found, (holder, [standby, None, None]));
    }
}

#[tokio::test(start_paused = true)]
async fn deleted_lease_stays_with_its_holder() {
    let lease = RefCell::default();
    let delete = async {
        sleep(Duration::from_millis(4500)).await;
        lease.take()
    };
    let (holder, standby, _) = tokio::join!(
        live(replica(&lease, 0..0)),
        live(replica(&lease, 0..1)),
        delete
    );
    assert_eq!([holder, standby], [[Some(0), None, None], [None; 3]]);
}

#[tokio::test(start_paused = true)]
async fn holder_kills_its_runs_at_once_if_another_has_the_lease() {
    let lease = RefCell::<Value>::default();
    let take = async {
        sleep(Duration::from_secs(5)).await;
        lease.borrow_mut()["spec"]["holderIdentity"] = "other".into();
    };
    assert_eq!(
        tokio::join!(live(replica(&lease, 0..0)), take).0,
        [Some(0), None, Some(6)]
    );
}

#[tokio::test(start_paused = true)]
async fn only_the_holder_can_release_the_lease() {
    for (is_holder, wait) in [(true, 0), (false, 20)] {
        let lease = RefCell::default();
        let (mut holder, other) = (replica(&lease, 0..0), replica(&lease, 0..0));
        holder.acquire(|_| {}).await.unwrap();
        if is_holder { holder } else { other }
            .release()
            .await
            .unwrap();
        assert_eq!(live(replica(&lease, 0..0)).await[0], Some(wait));
    }
}

#[tokio::test(start_paused = true)]
async fn long_lease_of_another_holder_counts_until_it_is_deleted() {
    let lease = RefCell::new(
        serde_json::json!({"spec": {"holderIdentity": "other", "leaseDurationSeconds": 3600}}),
    );
    let delete = async {
        sleep(Duration::from_secs(50)).await;
        lease.take()
    };
    assert_eq!(
        tokio::join!(live(replica(&lease, 0..0)), delete).0[0],
        Some(50)
    );
}
