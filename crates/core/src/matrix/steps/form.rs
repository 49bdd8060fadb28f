//! The declaration of a step: its help, its keys, and the properties that the layers ask for.

use crate::config::key::{Key, key};
use crate::matrix::model::kind::Kind;

/// All that there is to know of an action or a block.
#[derive(Clone, Copy, Debug)]
pub struct Form {
    /// Its first word, or the key that makes a map a block.
    pub word: &'static str,
    /// How it is written; empty where it is a phase of all members, and no step.
    pub usage: &'static str,
    /// What it does.
    pub meaning: &'static str,
    /// A list of steps that shows it.
    pub example: &'static str,
    /// A key without which it is no step, with a value to begin with.
    pub needs: Option<&'static str>,
    /// The plugins of the member that it uses, and whose settings its step may change; keys of the
    /// step itself are settings of the first.
    pub plugins: &'static [Kind],
    /// What its end says, or leaves behind.
    pub effect: Effect,
    /// What it is called while it runs (`Creating`), as in Test Kitchen; none for what that does not
    /// have.
    pub doing: Option<&'static str>,
    /// What a member is after it (`created`).
    pub done: Option<&'static str>,
    /// The class by which the HTML report colours it.
    pub group: &'static str,
    /// Its own keys, beside the options of every step.
    pub(crate) declared_keys: &'static [Key],
    /// For a block: the key that makes a map this block, then the keys that belong beside it.
    pub(crate) block_keys: &'static [Key],
    /// Whether machines count as unchanged after it, for `--reuse` and for workloads.
    pub(crate) is_read_only: bool,
    /// The reason, if `--reuse` must always run it.
    pub(crate) never_reused: Option<&'static str>,
    /// Whether a timeout is a failed test, although its effect is not [`Effect::Checks`].
    pub(crate) timeout_fails_test: bool,
    pub(crate) syntax: Syntax,
    /// Keys of which it needs one. Without any, it takes the `ready` of its suite.
    pub(crate) conditions: &'static [&'static str],
    /// The case of reports in which it is counted for all members together.
    pub(crate) shared_case: Option<&'static str>,
    /// It creates its member.
    pub(crate) adds_member: bool,
    /// It destroys its member.
    pub(crate) removes_member: bool,
    /// It replaces the system of a host, if the driver has a pool of them.
    pub(crate) installs_host: bool,
    /// It applies the user's configuration to the member.
    pub(crate) provisions: bool,
    /// It moves its members to another release.
    pub(crate) changes_release: bool,
    /// It looks up test files, sets the member up for them, and counts its own test cases.
    pub(crate) runs_tests: bool,
    /// Nothing can run beside it.
    pub(crate) stops_all_members: bool,
    /// It ends all faults, and brings destroyed members back.
    pub(crate) resets_cluster: bool,
    /// It waits for a decision on which the later steps depend.
    pub(crate) needs_person: bool,
    /// Only its last probe counts, and its member may be off when it begins.
    pub(crate) polls: bool,
    /// It samples until the steps beside it have ended, and records its own observation.
    pub(crate) watches: bool,
    /// It breaks or switches members.
    pub(crate) sets_faults: bool,
    /// In `during`, the other steps wait until it calls `Scope::fault_is_set`.
    pub(crate) signals_start: bool,
    /// No store can lose data by it, although it is not read-only.
    pub(crate) keeps_data: bool,
    /// Network faults must list the addresses of its member again after it.
    pub(crate) can_add_addresses: bool,
    /// Its command may create files that later steps need.
    pub(crate) changes_workstation: bool,
    /// Its command can call `kitchen step`.
    pub(crate) accepts_requests: bool,
    /// It applies the time limit itself, so the engine does not drop its future.
    pub(crate) limits_itself: bool,
    /// Its `timeout` is its normal end, and not a failure.
    pub(crate) ends_at_timeout: bool,
    /// It would go on without its machines, so the engine checks the infrastructure meanwhile.
    pub(crate) outlasts_machines: bool,
    /// For a block: its children run strictly one after another.
    pub(crate) is_sequential: bool,
    /// For a block: its children are meant to overlap in time.
    pub(crate) is_parallel: bool,
    /// For a block: each child is a test of its own, and not a part of one.
    pub(crate) has_equal_branches: bool,
    /// For a block: it can pass without running all of its children.
    pub(crate) has_optional_steps: bool,
}

/// How a step is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// `WORD MEMBERS`, which becomes one step for each member.
    EachMember,
    /// `WORD MEMBERS`, which is one step for all of them.
    Groups(Sides),
    /// `WORD TEXT`, where the step parses the text.
    Text,
    /// `WORD: VALUE`.
    Map,
}

/// The number of groups in `A | B`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sides {
    AtMostOne,
    One,
    AtLeastOne,
    AtLeastTwo,
}

/// What an action means for what comes after it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Nothing in particular.
    None,
    /// Its end says whether something holds.
    Checks,
    /// It breaks something, or mends it.
    Breaks,
    /// It removes a member.
    Removes,
}

impl Form {
    /// The defaults for an action or a block that is written as `usage`.
    pub(crate) const fn new(usage: &'static str) -> Self {
        let mut end = 0;
        while end < usage.len() && !matches!(usage.as_bytes()[end], b' ' | b':') {
            end += 1;
        }
        let (word, operand) = usage.split_at(end);
        let syntax = match operand.as_bytes() {
            b" MEMBERS" => Syntax::EachMember,
            [b':', ..] => Syntax::Map,
            _ => Syntax::Text,
        };
        Self {
            word,
            usage,
            meaning: "",
            example: "",
            needs: None,
            plugins: &[],
            effect: Effect::None,
            doing: None,
            done: None,
            group: "other",
            declared_keys: &[],
            block_keys: &[],
            is_read_only: false,
            never_reused: None,
            timeout_fails_test: false,
            syntax,
            conditions: &[],
            shared_case: None,
            adds_member: false,
            removes_member: false,
            installs_host: false,
            provisions: false,
            changes_release: false,
            runs_tests: false,
            stops_all_members: false,
            resets_cluster: false,
            needs_person: false,
            polls: false,
            watches: false,
            sets_faults: false,
            signals_start: false,
            keeps_data: false,
            can_add_addresses: false,
            changes_workstation: false,
            accepts_requests: false,
            limits_itself: false,
            ends_at_timeout: false,
            outlasts_machines: false,
            is_sequential: false,
            is_parallel: false,
            has_equal_branches: false,
            has_optional_steps: false,
        }
    }

    /// The defaults for a fault.
    pub(crate) const fn fault(usage: &'static str) -> Self {
        Self {
            effect: Effect::Breaks,
            group: "disruption",
            syntax: Syntax::Groups(Sides::One),
            sets_faults: true,
            signals_start: true,
            limits_itself: true,
            ..Self::new(usage)
        }
    }

    /// The defaults for a check.
    pub(crate) const fn check(usage: &'static str) -> Self {
        Self {
            effect: Effect::Checks,
            group: "exec",
            ..Self::new(usage)
        }
    }

    /// The names of its own keys.
    pub fn keys(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.declared_keys.iter().map(|key| key.name)
    }

    pub(crate) fn has_key(&self, name: &str) -> bool {
        self.keys().any(|key| key == name)
    }

    /// Whether it is written as a line, `ACTION SUITE`.
    pub fn is_line(&self) -> bool {
        !self.is_key() && !self.usage.is_empty()
    }

    /// Whether it is the key of a map.
    pub fn is_key(&self) -> bool {
        self.syntax == Syntax::Map
    }

    /// The plugin that runs the user's own code for it.
    pub(crate) fn user_code(&self) -> Option<Kind> {
        let first = self.plugins.first().copied();
        first.filter(|kind| matches!(kind, Kind::Provisioner | Kind::Verifier))
    }

    /// Whether the action called `word` removes its member. An unknown action does not.
    pub(crate) fn is_removal(word: &str) -> bool {
        Self::named(word).is_some_and(|it| it.removes_member)
    }

    /// Whether no child of this block waits for another one before it starts.
    pub(crate) fn starts_all_at_once(&self) -> bool {
        self.is_parallel && self.has_equal_branches
    }

    pub(crate) fn changes_members(&self) -> bool {
        self.adds_member || self.removes_member
    }

    /// Whether it is an action of Test Kitchen, which has hooks and locks its member.
    pub(crate) fn has_hooks(&self) -> bool {
        self.doing.is_some()
    }
}

pub(crate) const TRANSPORT: Key = key! {
    /// Settings of the transport, or the name of another one.
    transport: Either(&[Text, ANY_MAP])
};

pub(crate) const FOR: Key = key! {
    /// Duration of the fault. Then it is undone, and the step ends.
    for: DURATION, default "until the run ends"
};
