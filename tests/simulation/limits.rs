//! What a run does with texts that are too large.

use kitchen::report::Format;

use crate::harness::Simulation;

#[test]
fn long_message_and_name_are_masked_and_then_shortened_in_every_report() {
    // Without a space, the cut falls into one of the secrets.
    let secrets = "s3cr3t-swordfish.".repeat(3000);
    let case = format!(
        "{{name: x{secrets}, status: failed, message: \"first line\\n{secrets}\\nlast line\"}}"
    );
    let mut sim = Simulation::default();
    sim.steps_with(
        &format!("driver: {{name: dummy, password: s3cr3t-swordfish}}\nverifier: {{name: dummy, cases: [{case}]}}"),
        &["verify a"],
    );
    let ran = sim.kitchen("test").exits(10);
    let reports = [Format::Junit, Format::Json, Format::Tap, Format::Html];
    let reports = reports.map(|format| sim.report(format));
    for text in reports.iter().chain([&ran.out]) {
        for part in ["first line", "bytes left out", "last line"] {
            assert!(text.contains(part), "{part}");
        }
        assert!(!text.contains(&"******.".repeat(1500)));
    }
    for text in &reports {
        assert!(!text.contains("s3c") && !text.contains("dfish"));
    }
}

#[test]
fn terminal_shows_a_shortened_message_once() {
    let message = "an order is missing\\n".repeat(1000);
    let mut sim = Simulation::default();
    sim.steps_with(
        &format!("verifier: {{name: dummy, cases: [{{name: export, status: failed, message: \"{message}\"}}]}}"),
        &["verify a"],
    );
    let ran = sim.kitchen("test").exits(10);
    assert_eq!(ran.err.matches("bytes left out").count(), 1);
}

#[test]
fn expression_past_its_limit_fails_the_step_and_the_machines_are_removed() {
    let each = "{{#each peers.role.web}}".repeat(3);
    let command = format!("{each}{}{}", "x".repeat(300_000), "{{/each}}".repeat(3));
    let mut sim = Simulation::default();
    sim.steps_with(
        "suites: [{name: web, count: 4}]",
        &[
            "create web",
            &format!("{{step: exec web1, command: '{command}'}}"),
        ],
    );
    sim.kitchen("test --destroy=always")
        .exits(3)
        .prints("more than 16 MiB, which is the limit");
    assert_eq!(sim.calls(&["destroy"]).len(), 4);
}
