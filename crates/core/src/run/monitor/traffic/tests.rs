use std::net::IpAddr;

use super::*;

fn address(host: u8) -> IpAddr {
    [192, 0, 2, host].into()
}

fn track() -> TrafficTrack {
    let mut track = TrafficTrack::default();
    track.addresses.assign("web", &[address(1)]);
    track.addresses.assign("db", &[address(2)]);
    track
}

fn attempts(host: u8, is_outgoing: bool, ports: impl IntoIterator<Item = u16>) -> Traffic {
    let (mut traffic, remote) = (Traffic::default(), Endpoint::Address(address(host)));
    for port in ports {
        let protocol = Protocol::Tcp;
        traffic
            .flows
            .entry(Flow {
                remote,
                is_outgoing,
                protocol,
                port,
            })
            .or_default()
            .attempts += 1;
        let peer = traffic.peers.entry(remote).or_default();
        let counts = if is_outgoing {
            &mut peer.sent
        } else {
            &mut peer.received
        };
        counts.packets += 1;
        counts.attempts += 1;
    }
    traffic
}

#[test]
fn packet_that_both_sides_see_counts_once() {
    let mut track = track();
    track.add_reading("web", attempts(2, true, [80, 80]), 1);
    track.add_reading("db", attempts(1, false, [80, 80]), 1);
    assert_eq!(track.end_period(2).links[0].packets, 2);
    assert_eq!(track.count_accepted("db", 80), 2);
    track.add_reading("web", attempts(2, true, [80, 80]), 3);
    assert!(track.end_period(4).links.is_empty());
}

#[test]
fn counts_continue_after_a_restart() {
    let (mut track, mut restarted) = (track(), attempts(2, true, [80]));
    restarted.epoch = 1;
    track.add_reading("web", attempts(2, true, [80, 80]), 1);
    track.add_reading("web", restarted, 2);
    assert_eq!(track.count_accepted("db", 80), 3);
}

#[test]
fn unknown_client_is_the_workstation_and_unknown_server_is_left_out() {
    let mut track = track();
    track.add_reading("web", attempts(9, false, [80]), 1);
    track.add_reading("db", attempts(8, true, [443]), 1);
    let pairs = Vec::from_iter(track.list_flows().into_iter().map(|it| (it.from, it.to)));
    assert_eq!(pairs, [(None, Some("web".into()))]);
}

/// Adds a reading of web, which has refused the workstation `total` times so far.
fn read_refusals(track: &mut TrafficTrack, total: usize) -> (u64, u64) {
    let mut traffic = attempts(9, false, vec![80; total]);
    for counts in traffic.flows.values_mut() {
        counts.refused = counts.attempts;
    }
    track.add_reading("web", traffic, 1);
    let flow = track.list_flows().pop();
    flow.map_or((0, 0), |flow| (flow.attempts, flow.refused))
}

#[test]
fn own_polls_are_not_refusals_whenever_they_return() {
    let mut track = track();
    for _ in 0..3 {
        track.add_refused_poll("web", 80);
    }
    assert_eq!(read_refusals(&mut track, 2), (0, 0));
    assert_eq!(read_refusals(&mut track, 4), (1, 1));
    track.add_refused_poll("web", 80);
    assert!(track.list_refusals().is_empty());
    assert_eq!(read_refusals(&mut track, 9), (5, 5));
}

#[test]
fn polls_that_the_member_did_not_count_hide_no_later_refusal() {
    let mut track = track();
    track.add_refused_poll("web", 80);
    read_refusals(&mut track, 0);
    read_refusals(&mut track, 0);
    assert_eq!(read_refusals(&mut track, 2), (2, 2));
    read_refusals(&mut track, 2);
    track.add_refused_poll("web", 80);
    assert_eq!(read_refusals(&mut track, 2), (2, 2));
}

fn open_connection(host: u8, is_outgoing: bool) -> Traffic {
    let flow = Flow {
        remote: Endpoint::Address(address(host)),
        is_outgoing,
        protocol: Protocol::Tcp,
        port: 5432,
    };
    let mut traffic = Traffic::default();
    traffic.flows.entry(flow).or_default();
    traffic
}

fn list_pairs(readings: Vec<(&str, Traffic)>) -> Vec<(String, String)> {
    let mut track = track();
    for (member, traffic) in readings {
        track.add_reading(member, traffic, 1);
    }
    track.add_earlier_connections();
    assert_eq!(track.list_flows().len(), track.new_pairs.len());
    track.new_pairs
}

#[test]
fn earlier_connection_counts_if_both_sides_know_it() {
    let pairs = list_pairs(vec![
        ("web", open_connection(2, true)),
        ("db", open_connection(1, false)),
    ]);
    assert_eq!(pairs, [("web".into(), "db".into())]);
}

#[test]
fn earlier_connection_counts_if_its_other_side_is_not_fully_measured() {
    let truncated = Traffic {
        is_truncated: true,
        ..Traffic::default()
    };
    for readings in [
        vec![("db", open_connection(1, false))],
        vec![("db", open_connection(1, false)), ("web", truncated)],
    ] {
        assert_eq!(list_pairs(readings), [("web".into(), "db".into())]);
    }
}

#[test]
fn socket_of_a_former_owner_of_the_address_is_no_link() {
    for (witness, traffic, peer) in [
        ("db", open_connection(1, false), "web"),
        ("web", open_connection(2, true), "db"),
    ] {
        let pairs = list_pairs(vec![(witness, traffic), (peer, Traffic::default())]);
        assert_eq!(pairs, []);
    }
}

#[test]
fn port_scan_adds_a_limited_number_of_flows() {
    let mut track = track();
    track.add_reading("web", attempts(2, true, 1..=5000), 1);
    let flows = track.list_flows();
    assert_eq!(flows.len(), MAX_PORTS + 1);
    assert_eq!(flows.iter().map(|it| it.attempts).sum::<u64>(), 5000);
}

#[test]
fn attempt_at_the_former_address_of_a_member_is_recorded() {
    let mut track = track();
    track.addresses.assign("db", &[address(3)]);
    track.add_reading("web", attempts(2, true, [80]), 5);
    track.add_reading("web", attempts(2, true, [80, 80]), 7);
    let [call] = &track.end_period(8).stale_calls[..] else {
        panic!("there is not exactly one");
    };
    assert_eq!((&*call.client, &*call.server), ("web", "db"));
    assert_eq!((call.address, call.last_at), (address(2), 7));
}
