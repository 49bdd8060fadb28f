//! The moment at which something is done to a running command.

use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, io};

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;

use crate::config::Config;
use crate::kitchen::{Kitchen, LOOK};
use crate::place::Place;
use crate::plan::Driver;

#[derive(Clone, Debug)]
pub enum Aim {
    /// After so much of the time that the command usually takes.
    After(f64, Duration),
    /// When its output has this text so often, and a little later.
    Line(&'static str, usize, Duration),
    /// When a file below `.kitchen` appears, and a little later.
    File(PathBuf, Duration),
}

impl fmt::Display for Aim {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::After(part, usual) => write!(
                f,
                "after {part:.3} of its usual {:.2} s",
                usual.as_secs_f64()
            ),
            Self::Line(text, count, later) => {
                write!(
                    f,
                    "{} ms after {text:?} came {count} times",
                    later.as_millis()
                )
            }
            Self::File(path, later) => write!(
                f,
                "{} ms after {} appeared",
                later.as_millis(),
                path.display()
            ),
        }
    }
}

impl Aim {
    /// Half of them at any time, half of them where something is noted, made or removed.
    pub fn draw(dice: &mut StdRng, driver: Driver, config: &Config, call: &Call) -> Self {
        // All are drawn, whichever is taken: so a round's dice fall alike.
        let part = dice.random_range(0.0..0.97);
        let later = Duration::from_micros(dice.random_range(0..30_000));
        let lines = call.lines(driver, config);
        let (line, most) = *lines.choose(dice).unwrap_or(&("Starting", 1));
        let count = dice.random_range(1..=most);
        let state = PathBuf::from(format!("{}.yml", config.first()));
        let record = PathBuf::from(format!("clusters/{}.yml", config.cluster()));
        let file = if dice.random_bool(0.5) { state } else { record };
        match dice.random_range(0..10) {
            0..5 => Self::After(part, call.usual),
            9 if call.makes => Self::File(file, later),
            _ => Self::Line(line, count, later),
        }
    }

    /// Waits for it; false where the command ended before.
    pub fn comes(&self, kitchen: &mut Kitchen, place: &Place) -> io::Result<bool> {
        let later = loop {
            let (is_here, later) = match self {
                Self::After(part, usual) => (kitchen.age() >= usual.mul_f64(*part), Duration::ZERO),
                Self::Line(text, count, later) => (kitchen.count(text)? >= *count, *later),
                Self::File(path, later) => (place.state().join(path).exists(), *later),
            };
            if is_here {
                break later;
            }
            if kitchen.has_ended()? {
                return Ok(false);
            }
            std::thread::sleep(LOOK);
        };
        std::thread::sleep(later);
        Ok(!kitchen.has_ended()?)
    }
}

/// A command that something is done to.
#[derive(Clone, Copy, Debug)]
pub struct Call {
    pub arguments: &'static str,
    /// How long it takes undisturbed.
    pub usual: Duration,
    /// Whether it makes machines; else they must be there before.
    pub makes: bool,
}

impl Call {
    /// Texts at whose coming something is made, noted or removed, and how often each comes.
    fn lines(&self, driver: Driver, config: &Config) -> Vec<(&'static str, usize)> {
        let mut lines = Vec::new();
        if self.makes {
            lines.extend([
                ("Creating <", 3),
                ("Creating <", 3),
                ("Finished creating", 3),
            ]);
        } else {
            lines.extend([("Destroying <", 3), ("Finished destroying", 3)]);
        }
        if self.arguments.starts_with("test") {
            lines.extend([("Destroying <", 6), ("Converging <", 2), ("Verifying <", 1)]);
            if matches!(driver, Driver::Sandbox | Driver::Docker) {
                lines.extend([("In force: partition", 1), ("In force: pause", 1)]);
            }
        }
        match driver {
            Driver::Docker if self.makes => {
                lines.extend([("creating the container", 3), ("creating the network", 1)]);
                if config.builds() {
                    lines.extend([("building the image", 1), ("Step ", 8), ("Step ", 8)]);
                }
            }
            Driver::Docker => {
                lines.extend([("removing the container", 3), ("removing the network", 1)]);
            }
            Driver::Vagrant if self.makes => {
                lines.extend([
                    ("one vagrant up for", 1),
                    ("Creating the container", 2),
                    ("Waiting for machine", 2),
                ]);
            }
            Driver::Kubernetes if self.makes => lines.extend([("creating pod ", 3); 6]),
            Driver::Kubernetes => lines.extend([("deleting pod ", 3); 3]),
            Driver::Openstack if self.makes => lines.extend([("creating the ", 8); 6]),
            Driver::Openstack => lines.push(("removing the ", 8)),
            _ => {}
        }
        lines
    }
}
