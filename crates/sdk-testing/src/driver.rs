//! What every driver must hold to.

use std::pin::pin;
use std::task::Poll;

use banquet_sdk::power_control::Switch;
use banquet_sdk::{ErrorKind, Exec, Feature, Peer, Peers, Power, Status};
use futures::future::try_join_all;
use tokio::time::Instant;

use super::checks::{
    Checks, During, Outcome, Printer, Report, expect, expect_eq, info_is_complete, run_checks,
};
use super::subject::{Machine, Subject, unique};

/// A create is cut off after so many polls; each is about one await further.
const CUTS: [usize; 10] = [1, 2, 3, 4, 6, 9, 14, 22, 35, 60];

/// A create is cut off after such parts of the time that a whole one takes.
const MOMENTS: [f64; 4] = [0.1, 0.3, 0.6, 0.9];

/// Checks the driver of `subject`. Panics with every check that did not hold.
pub async fn driver(subject: &Subject) {
    let printer = Printer::new(format!("driver {}", subject.driver.info().name));
    check_driver(subject, &|check| printer.print(check)).await;
    printer.finish();
}

/// Checks the driver of `subject`; `report` hears of every check.
pub async fn check_driver(subject: &Subject, report: Report<'_>) {
    let info = subject.driver.info();
    let mut checks = Checks::new(&subject.exempt, report);
    run_checks! { checks,
        "driver keys are described" => async { info_is_complete(&info) },
        "gossip makes no machine" => gossip_makes_no_machine(subject),
        "a created machine runs" => created_runs(subject),
        "labels find a machine" => labels_find(subject),
        "things are reclaimed alone" => reclaimed_alone(subject),
        "create twice adopts" => create_twice(subject),
        "create finishes what a crash left" => create_finishes(subject),
        "intent is noted first" => intent_first(subject),
        "destroy of nothing succeeds" => destroy_nothing(subject),
        "destroy twice succeeds" => destroy_twice(subject),
        "destroy from every checkpoint" => every_checkpoint(subject),
        "destroy from an empty state" => empty_state(subject),
        "destroy after a create cut off" => cut_create(subject),
        "nothing comes up after destroy" => comes_up_late(subject),
        "projects keep apart" => projects_apart(subject),
        "a cluster dissolves" => cluster_dissolves(subject),
        "power" => power(subject),
        "nothing is left at the end" => subject.clean_up(),
    }
}

async fn gossip_makes_no_machine(subject: &Subject) -> Outcome {
    let mut machine = subject.machine_of(&unique(), Some("pair"), "one");
    let peers = peers_of(&[&machine], subject);
    machine.gossip(&peers).await?;
    machine
        .expect_status(Status::Absent, "after gossip")
        .await?;
    machine.destroy().await?;
    subject
        .driver
        .dissolve(&machine.cx)
        .await
        .during("dissolve")?;
    machine.expect_gone("after gossip and destroy").await
}

async fn created_runs(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine
        .expect_status(Status::Absent, "before create")
        .await?;
    machine.create().await?;
    machine
        .expect_status(Status::Running, "after create")
        .await?;
    expect(machine.state.address().is_some(), "an address in the state")?;
    machine.destroy_completely().await
}

async fn labels_find(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.create().await?;
    let found = machine.labelled().await?;
    let ours = found
        .iter()
        .filter(|orphan| orphan.identity.instance == machine.cx.identity.instance)
        .count();
    expect(ours > 0, "orphans to list the machine by its labels")?;
    let values = machine.state.values();
    let unknown = found
        .iter()
        .find(|orphan| !orphan.names.is_empty() && !orphan.cache && !orphan.is_noted_in(values));
    expect(
        unknown.is_none(),
        format_args!("a state that holds a name of each orphan, not of {unknown:?}"),
    )?;
    machine.destroy_completely().await
}

/// Of a driver that can remove one thing: it goes, and another machine's stay.
async fn reclaimed_alone(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    let mut other = subject.machine();
    machine.create().await?;
    other.create().await?;
    // Another run of the kitchen has another run id.
    machine.cx.identity.run = unique();
    let labelled = machine.labelled().await?;
    let mut can = !labelled.is_empty();
    for orphan in labelled {
        let reclaimed = subject.driver.reclaim(&machine.cx, &orphan).await;
        can &= reclaimed.during("reclaim")?;
        if can {
            let again = subject.driver.reclaim(&machine.cx, &orphan).await;
            again.during("reclaim what is gone")?;
        }
    }
    if can {
        machine.expect_gone("after all was reclaimed").await?;
    }
    other
        .expect_status(Status::Running, "while another's things were reclaimed")
        .await?;
    machine.destroy().await?;
    other.destroy_completely().await
}

async fn create_twice(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.create().await?;
    let first = machine.state.values().clone();
    let labelled = machine.labelled().await?.len();
    leave_mark(&machine).await?;
    machine.create().await?;
    expect_eq("the state", machine.state.values(), &first)?;
    expect_eq(
        "labelled resources",
        machine.labelled().await?.len(),
        labelled,
    )?;
    find_mark(&machine).await?;
    machine.destroy_completely().await
}

/// Leaves a file on the machine, so that a machine made anew is distinguished from an adopted one.
async fn leave_mark(machine: &Machine<'_>) -> Outcome {
    mark(machine, "echo here > /tmp/$MARK").await
}

async fn find_mark(machine: &Machine<'_>) -> Outcome {
    mark(machine, "cat /tmp/$MARK && rm /tmp/$MARK").await
}

async fn mark(machine: &Machine<'_>, command: &str) -> Outcome {
    let name = format!("conformance-{}", machine.cx.identity.project);
    let mut exec = Exec::new(command);
    exec.environment.insert("MARK", name);
    let connection = machine.connect().await?;
    let status = connection.exec(&exec, &banquet_sdk::Discard).await;
    expect_eq(command, status.during("exec")?.0, 0)
}

async fn create_finishes(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    cut_at_checkpoint(subject, &mut machine, 0).await;
    machine.state = banquet_sdk::State::new(machine.store.on_disk(), machine.store.clone());
    machine.create().await?;
    machine
        .expect_status(Status::Running, "after the second create")
        .await?;
    machine.destroy_completely().await
}

async fn intent_first(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.store.refuse();
    let created = machine.create().await;
    expect(
        created.is_err(),
        "create to fail where its state cannot be written",
    )?;
    machine.state = banquet_sdk::State::in_memory();
    machine.expect_gone("where nothing could be noted").await
}

async fn destroy_nothing(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.destroy_completely().await
}

async fn destroy_twice(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.create().await?;
    let values = machine.state.values().clone();
    machine.destroy().await?;
    machine.destroy().await?;
    machine.destroy_from(values).await?;
    machine.expect_gone("after the third destroy").await
}

/// The kitchen dies once a checkpoint is on disk (the rest of create never happens), or after all
/// of create with only that checkpoint on disk.
async fn every_checkpoint(subject: &Subject) -> Outcome {
    let mut number = 0;
    loop {
        let mut machine = subject.machine();
        let cut = cut_at_checkpoint(subject, &mut machine, number).await;
        let values = machine.store.on_disk();
        machine.destroy_from(values).await?;
        let when = format!("after a crash at checkpoint {number}");
        machine.expect_gone(&when).await?;
        if !cut {
            return expect(number > 0, "create to make checkpoints");
        }
        let mut machine = subject.machine();
        machine.create().await?;
        let values = machine.store.checkpoints().swap_remove(number);
        machine.destroy_from(values).await?;
        let when = format!("after a destroy that knew checkpoint {number}");
        machine.expect_gone(&when).await?;
        number += 1;
    }
}

/// Creates until checkpoint `number` is on disk, then drops the call; false where create ended
/// before.
async fn cut_at_checkpoint(subject: &Subject, machine: &mut Machine<'_>, number: usize) -> bool {
    let reached = machine.store.reached(number);
    tokio::select! {
        biased;
        () = reached.notified() => true,
        _ = subject.driver.create(&machine.cx, &mut machine.state) => {
            machine.store.checkpoints().len() > number
        }
    }
}

async fn empty_state(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.create().await?;
    // Another run of the kitchen has another run id.
    machine.cx.identity.run = unique();
    machine.destroy_from(serde_json::Map::new()).await?;
    machine.expect_gone("after a destroy by labels").await
}

async fn cut_create(subject: &Subject) -> Outcome {
    for polls in CUTS {
        let mut machine = subject.machine();
        let create = subject.driver.create(&machine.cx, &mut machine.state);
        let ended = poll_at_most(create, polls).await;
        let values = machine.store.on_disk();
        machine.destroy_from(values).await?;
        let when = format!("after a create cut off at poll {polls}");
        machine.expect_gone(&when).await?;
        if ended.is_some() {
            break;
        }
    }
    Ok(())
}

/// The kitchen dies while the engine is at work. The engine goes on: it may list the machine late,
/// and know of nothing to remove until the creation has ended.
async fn comes_up_late(subject: &Subject) -> Outcome {
    let begun = Instant::now();
    let mut whole = subject.machine();
    whole.create().await?;
    let takes = begun.elapsed();
    whole.destroy().await?;
    let cut = MOMENTS.map(|part| async move {
        let mut machine = subject.machine();
        let create = subject.driver.create(&machine.cx, &mut machine.state);
        let _ = tokio::time::timeout(takes.mul_f64(part), create).await;
        machine.cx.after_crash = true;
        machine.destroy_from(machine.store.on_disk()).await?;
        let until = Instant::now() + takes;
        loop {
            let when = format!("after a create cut off at {part} of its time, and destroy");
            machine.expect_gone(&when).await?;
            if Instant::now() >= until {
                return Ok(());
            }
            tokio::time::sleep(takes / 10).await;
        }
    });
    try_join_all(cut).await.map(drop)
}

/// Polls `work` up to `limit` times, then drops it.
async fn poll_at_most<T>(work: impl Future<Output = T>, limit: usize) -> Option<T> {
    let mut work = pin!(work);
    let mut polls = 0;
    std::future::poll_fn(|cx| {
        if polls == limit {
            return Poll::Ready(None);
        }
        polls += 1;
        work.as_mut().poll(cx).map(Some)
    })
    .await
}

async fn projects_apart(subject: &Subject) -> Outcome {
    let mut ours = subject.machine();
    let mut theirs = subject.machine();
    let (one, two) = tokio::join!(ours.create(), theirs.create());
    one?;
    two?;
    ours.destroy_from(serde_json::Map::new()).await?;
    ours.expect_gone("after destroy").await?;
    theirs
        .expect_status(Status::Running, "while another project's went")
        .await?;
    theirs.destroy_completely().await
}

async fn cluster_dissolves(subject: &Subject) -> Outcome {
    let project = unique();
    let mut one = subject.machine_of(&project, Some("pair"), "one");
    let mut two = subject.machine_of(&project, Some("pair"), "two");
    let peers = peers_of(&[&one, &two], subject);
    for machine in [&mut one, &mut two] {
        machine.gossip(&peers).await?;
    }
    let (first, second) = tokio::join!(one.create(), two.create());
    first?;
    second?;
    one.destroy().await?;
    two.expect_status(Status::Running, "while its peer went")
        .await?;
    two.destroy().await?;
    for _ in 0..2 {
        subject.driver.dissolve(&two.cx).await.during("dissolve")?;
    }
    two.expect_gone("after dissolve").await
}

fn peers_of(machines: &[&Machine<'_>], subject: &Subject) -> Peers {
    let peer = |machine: &&Machine<'_>| Peer {
        suite: machine.cx.identity.suite.clone(),
        instance: machine.cx.identity.instance.clone(),
        platform: machine.cx.identity.platform.clone(),
        driver: subject.driver.info().name.into(),
        ..Peer::default()
    };
    Peers(machines.iter().map(peer).collect())
}

async fn power(subject: &Subject) -> Outcome {
    let mut machine = subject.machine();
    machine.create().await?;
    for (action, after) in [
        (Power::Stop, Status::Stopped),
        (Power::Start, Status::Running),
        (Power::Kill, Status::Stopped),
        (Power::Start, Status::Running),
        (Power::Reboot, Status::Running),
        (Power::Pause, Status::Paused),
        (Power::Resume, Status::Running),
    ] {
        let switch = Switch::Plain(action);
        let done = subject
            .driver
            .switch(&machine.cx, &mut machine.state, switch)
            .await;
        let lacks = subject.driver.lacks(&machine.cx, Feature::Power(switch));
        if subject.driver.can_switch(switch) && lacks.is_none() {
            done.during(&format!("{action:?}"))?;
            machine
                .expect_status(after, &format!("after {action:?}"))
                .await?;
        } else {
            let kind = done.err().map(|error| error.kind);
            expect_eq(
                "the error of a power action it cannot",
                kind,
                Some(ErrorKind::Unsupported),
            )?;
        }
    }
    machine.destroy_completely().await
}
