//! The last lines that were printed at each place.

use std::collections::VecDeque;

use crate::event::Place;
use crate::hashing::FastMap;

/// Last lines that are kept of each place.
const TAIL: usize = 12;
/// Longest kept part of such a line, in characters.
const WIDTH: usize = 300;

/// The last lines of each step, and of each instance outside of steps.
#[derive(Clone, Debug, Default)]
pub struct Tails {
    all: Vec<(Place, VecDeque<String>)>,
    known: FastMap<Place, usize>,
    /// Where was printed last: mostly the next line is printed there as well, and found at once.
    recent: usize,
    /// Where a round of a step has failed: what was printed in it by then.
    held: Vec<(Place, FastMap<Place, VecDeque<String>>)>,
    /// The lines of actions outside of steps that have failed, by place and action.
    failed_actions: FastMap<(Place, String), VecDeque<String>>,
}

impl Tails {
    /// Keeps the last lines of what was printed at `place`.
    pub fn keep(&mut self, place: &Place, text: &str) {
        if self
            .all
            .get(self.recent)
            .is_none_or(|(it, _)| !it.is_same(place))
        {
            self.recent = match self.known.get(place) {
                Some(index) => *index,
                None => {
                    self.known.insert(place.clone(), self.all.len());
                    self.all.push((place.clone(), VecDeque::new()));
                    self.all.len() - 1
                }
            };
        }
        let tail = &mut self.all[self.recent].1;
        // During a run, nearly every event has one line.
        if memchr::memchr(b'\n', text.as_bytes()).is_none() {
            return append_line(tail, text);
        }
        let start = text.rmatch_indices('\n').nth(TAIL - 1);
        for line in text[start.map_or(0, |(at, _)| at + 1)..].split('\n') {
            append_line(tail, line);
        }
    }

    /// What was printed at `place` is of what ended: an earlier attempt, another action.
    pub fn forget(&mut self, place: &Place) {
        if let Some(index) = self.known.get(place) {
            self.all[*index].1.clear();
        }
    }

    /// Keeps what was printed in the step at `place`, a round of which has failed, for good; what is
    /// kept of an earlier round stays.
    pub fn hold(&mut self, place: &Place) {
        if !self.held.iter().any(|(held, _)| has(held, place)) {
            let inside = self
                .all
                .iter()
                .map(|(it, _)| it)
                .filter(|it| has(place, it));
            let lines = inside.map(|it| (it.clone(), self.lines(it).cloned().unwrap_or_default()));
            let lines = lines.collect();
            self.held.push((place.clone(), lines));
        }
        self.release(place);
    }

    /// The next action on the same instance, such as `destroy`, replaces the lines at `place`.
    pub fn keep_failed_action(&mut self, place: &Place, action: &str) {
        let lines = self.lines(place).cloned().unwrap_or_default();
        self.failed_actions
            .insert((place.clone(), action.into()), lines);
    }

    pub fn of_failed_action(
        &self,
        place: &Place,
        action: &str,
    ) -> impl Iterator<Item = &str> + use<'_> {
        let lines = self.failed_actions.get(&(place.clone(), action.into()));
        lines.into_iter().flatten().map(String::as_str)
    }

    /// What is in the step at `place` begins anew.
    pub fn release(&mut self, place: &Place) {
        self.held
            .retain(|(held, _)| held.step == place.step || !has(place, held));
    }

    /// The last lines that were printed at `place`; of a step that is repeated, in the first round
    /// that failed.
    pub fn of(&self, place: &Place) -> impl Iterator<Item = &str> {
        let lines = self.lines(place).into_iter().flatten();
        lines.map(String::as_str)
    }

    fn lines(&self, place: &Place) -> Option<&VecDeque<String>> {
        let mut held = self.held.iter();
        match held.find(|(held, _)| has(held, place)) {
            Some((_, lines)) => lines.get(place),
            None => self.known.get(place).map(|index| &self.all[*index].1),
        }
    }
}

fn append_line(tail: &mut VecDeque<String>, line: &str) {
    let mut kept = match tail.len() {
        TAIL => tail.pop_front().unwrap_or_default(),
        _ => String::new(),
    };
    kept.clear();
    let end = match line.len() {
        ..=WIDTH => None,
        _ => line.char_indices().nth(WIDTH).map(|(at, _)| at),
    };
    kept.push_str(&line[..end.unwrap_or(line.len())]);
    tail.push_back(kept);
}

/// Whether `inner` is the step at `outer`, or within it.
fn has(outer: &Place, inner: &Place) -> bool {
    outer.subject == inner.subject && inner.step.starts_with(&outer.step)
}
