//! The cells of the tables of `kitchen list`. The last column exists only with a live status.

use banquet_core::inspect::{ClusterRow, InstanceRow, Status};

use crate::cli::terminal::mask;
use crate::cli::terminal::table::{Cell, GREEN, RED, WHITE, plain};

/// The most columns of an error. `--json` has all of it.
const ERROR_WIDTH: usize = 60;

pub const INSTANCE_TITLES: [&str; 8] = [
    "Instance",
    "Driver",
    "Provisioner",
    "Verifier",
    "Transport",
    "Last Action",
    "Last Error",
    "Live Status",
];

pub const CLUSTER_TITLES: [&str; 6] = [
    "Cluster",
    "Driver",
    "Members",
    "Last Step",
    "Last Error",
    "Live Status",
];

pub fn of_instance(row: &InstanceRow) -> Vec<Cell> {
    let verifier = if row.has_idle_verifier {
        &"-".into()
    } else {
        &row.verifier
    };
    let mut cells = plain([&row.instance, &row.driver, &row.provisioner, verifier]);
    cells.push((row.transport_used.clone(), WHITE));
    cells.push(action_cell(row.last_action.as_deref()));
    cells.push(error_cell(row.last_error.as_deref()));
    cells.extend(row.live.as_ref().map(|live| status_cell(&live.status)));
    cells
}

pub fn of_cluster(row: &ClusterRow) -> Vec<Cell> {
    let suites = match row.suites.len() {
        0..=6 => row.suites.join(", "),
        many => format!("{}, … ({many})", row.suites[..5].join(", ")),
    };
    let mut cells = plain([row.cluster.clone(), row.drivers.join(", "), suites]);
    cells.push(match &row.last_step {
        Some(step) => (step.clone(), 33),
        None => action_cell(row.created.then_some("create")),
    });
    cells.push(error_cell(row.last_error.as_deref()));
    if !row.status.is_empty() {
        let live = row.status.iter().filter(|it| it.1.live == Some(true));
        let (live, all) = (live.count(), row.status.len());
        let colour = if live == all { GREEN } else { RED };
        cells.push((format!("{live} of {all} live"), colour));
    }
    cells
}

fn status_cell(status: &Status) -> Cell {
    let colour = |is_good| if is_good { GREEN } else { RED };
    let state = status.state;
    match &status.transport_probe {
        Some(probe) => (
            format!("{state} ({})", probe.state),
            colour(probe.reachable),
        ),
        None => (state.into(), status.live.map_or(WHITE, colour)),
    }
}

fn action_cell(action: Option<&str>) -> Cell {
    let (text, colour) = match action {
        Some("create") => ("Created", 36),
        Some("converge") => ("Converged", 35),
        Some("setup") => ("Set Up", 34),
        Some("verify") => ("Verified", 33),
        None => ("<Not Created>", RED),
        Some(_) => ("<Unknown>", WHITE),
    };
    (text.into(), colour)
}

fn error_cell(error: Option<&str>) -> Cell {
    match error.and_then(|error| error.lines().next()) {
        Some(error) => {
            let error = mask::secrets().mask(error);
            (console::truncate_str(&error, ERROR_WIDTH, "…").into(), RED)
        }
        None => ("<None>".into(), WHITE),
    }
}

#[cfg(test)]
mod tests {
    use banquet_core::inspect::Probe;

    use super::*;

    #[test]
    fn long_error_is_shortened() {
        let (text, _) = error_cell(Some(&"assert ".repeat(50)));
        assert_eq!(text.chars().count(), ERROR_WIDTH);
        assert!(text.starts_with("assert assert") && text.ends_with('…'));
    }

    fn row(name: &str, action: Option<&str>, error: Option<&str>) -> InstanceRow {
        InstanceRow {
            instance: name.into(),
            driver: "Dummy".into(),
            provisioner: "Shell".into(),
            verifier: "Busser".into(),
            transport: "Ssh".into(),
            transport_used: "Docker".into(),
            last_action: action.map(Into::into),
            last_error: error.map(Into::into),
            ..InstanceRow::default()
        }
    }

    fn status(live: Option<bool>, probe_state: Option<&'static str>) -> Status {
        let mut status = Status::default();
        (status.live, status.state) = (live, "running");
        status.transport_probe = probe_state.map(|state| {
            let mut probe = Probe::default();
            probe.state = state;
            probe
        });
        status
    }

    #[test]
    fn the_table_is_that_of_test_kitchen() {
        let rows = [
            row("default-ubuntu-2204", None, None),
            row("web-a", Some("setup"), Some("Kitchen::ActionFailed\nmore")),
        ];
        let cells: Vec<_> = rows.iter().map(of_instance).collect();
        let show = |colours| {
            let mut out = Vec::new();
            crate::cli::terminal::table::print(&cells, colours, &mut out).expect("memory");
            String::from_utf8(out).expect("text")
        };
        insta::assert_snapshot!(show(false));
        assert_eq!(console::strip_ansi_codes(&show(true)), show(false));
        assert!(show(true).contains("\u{1b}[31m<Not Created>\u{1b}[0m"));
    }

    #[test]
    fn json_has_the_keys_of_test_kitchen() {
        let json = serde_json::json!(row("a-b", Some("create"), None));
        insta::assert_snapshot!(format!("{json:#}"));
    }

    #[test]
    fn a_large_cluster_stays_on_its_line() {
        let row = ClusterRow {
            cluster: "web-a".into(),
            drivers: vec!["Sandbox".into(), "Docker".into()],
            suites: (1..=50).map(|number| format!("web{number}")).collect(),
            last_step: Some("3 verify web1".into()),
            created: true,
            last_error: Some("exit code 1".into()),
            ..ClusterRow::default()
        };
        let cells: Vec<String> = of_cluster(&row).into_iter().map(|cell| cell.0).collect();
        let suites = "web1, web2, web3, web4, web5, … (50)";
        assert_eq!(
            cells,
            [
                "web-a",
                "Sandbox, Docker",
                suites,
                "3 verify web1",
                "exit code 1"
            ]
        );
    }

    #[test]
    fn a_status_says_what_was_tried() {
        for (status, text) in [
            (status(Some(true), None), "running"),
            (status(Some(true), Some("reachable")), "running (reachable)"),
            (status(None, Some("not_created")), "running (not_created)"),
            (status(None, Some("unreachable")), "running (unreachable)"),
        ] {
            assert_eq!(status_cell(&status).0, text);
        }
    }

    #[test]
    fn a_cluster_counts_its_living() {
        let mut row = ClusterRow::default();
        for live in [Some(true), Some(false), None] {
            row.status.push((String::new(), status(live, None)));
        }
        assert_eq!(of_cluster(&row).pop(), Some(("1 of 3 live".into(), RED)));
    }
}
