//! The table of all actions and blocks.

/// Calls the macro `$apply` with the table. Each line makes a variant of `ActionKind`; add new ones
/// at the end.
///
/// `KIND in FILE` is an action that `FILE.rs` in this folder defines. `KIND = FORM, LINE` is one that
/// the engine itself runs, with its declaration and its parser in `matrix/steps/`.
macro_rules! with_actions {
    ($apply:ident) => {
        $apply! {
            Create = lifecycle::CREATE, Suite(|_, _| Ok(Action::Create));
            Converge = lifecycle::CONVERGE, Suite(|_, _| Ok(Action::Converge));
            Setup = lifecycle::SETUP, Suite(|_, _| Ok(Action::Setup));
            Verify = lifecycle::VERIFY, Suite(|_, _| Ok(Action::Verify));
            Destroy = lifecycle::DESTROY, Suite(|_, _| Ok(Action::Destroy));
            Exec = command::EXEC, Suite(command::exec);
            Run = command::RUN, Alone(command::run);
            Wait = wait::WAIT, Suite(wait::wait);
            Sleep in sleep;
            Stop = fault_forms::STOP, Line::Fault(|_| Ok(Fault::Power(Power::Stop)));
            Start = fault_forms::START, Line::Fault(|_| Ok(Fault::Power(Power::Start)));
            Kill = fault_forms::KILL, Line::Fault(fault::kill);
            Reboot = fault_forms::REBOOT, Line::Fault(|_| Ok(Fault::Power(Power::Reboot)));
            Pause = fault_forms::PAUSE, Line::Fault(fault::pause);
            Resume = fault_forms::RESUME, Line::Fault(|_| Ok(Fault::Power(Power::Resume)));
            Partition = fault_forms::PARTITION, Line::Fault(|_| Ok(Fault::Partition));
            Heal = fault_forms::HEAL, Members(|_, _| Ok(Action::Heal));
            Delay = fault_forms::DELAY, Line::Fault(fault::delay);
            Drop = fault_forms::DROP, Line::Fault(fault::drop);
            Duplicate = fault_forms::DUPLICATE,
                Line::Fault(|keys| fault::some("duplicate", Packets::Duplicate, keys));
            Reorder = fault_forms::REORDER,
                Line::Fault(|keys| fault::some("reorder", Packets::Reorder, keys));
            Corrupt = fault_forms::CORRUPT,
                Line::Fault(|keys| fault::some("corrupt", Packets::Corrupt, keys));
            Limit = fault_forms::LIMIT, Line::Fault(fault::limit);
            Reset = fault_forms::RESET, Line::Fault(|_| Ok(Fault::Packets(Packets::Reset)));
            Dns = fault_forms::DNS, Line::Fault(|_| Ok(Fault::Packets(Packets::Dns)));
            Clock = fault_forms::CLOCK, Line::Fault(fault::clock);
            Fill = fault_forms::FILL, Line::Fault(fault::fill);
            Stress = fault_forms::STRESS, Line::Fault(fault::stress);
            Fault = fault_forms::FAULT;
            Fetch in fetch;
            Snapshot = snapshot::SNAPSHOT,
                Alone(|name, _| snapshot::name(name).map(Action::Snapshot));
            Restore = snapshot::RESTORE, Alone(|name, _| snapshot::name(name).map(Action::Restore));
            Gossip = lifecycle::GOSSIP;
            LateGossip = lifecycle::LATE_GOSSIP;
            Concurrent = block_forms::CONCURRENT;
            Steps = block_forms::STEPS;
            During = block_forms::DURING;
            Rolling = block_forms::ROLLING;
            Heartbeat = heartbeat::HEARTBEAT;
            Workload = workload::WORKLOAD;
            Chaos = fault_forms::CHAOS;
            Disk = fault_forms::DISK, Line::Fault(fault::disk);
            Approve in approve;
            Reinstall in reinstall;
            // The example in CONTRIBUTING.md, which only tests compile.
            Touch in touch if test;
        }
    };
}

pub(crate) use with_actions;
