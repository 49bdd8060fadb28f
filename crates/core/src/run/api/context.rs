//! Leads from a running step to its member and to the services.

use std::sync::Arc;

use super::cluster::ClusterService;
use super::evidence::EvidenceService;
use super::faults::FaultService;
use super::handles::{Machine, StepContext};
use super::report::ReportService;
use super::workstation::WorkstationService;
use crate::event::Failure;
use crate::run::engine::expression::Expressions;
use crate::run::engine::scope::Scope;
use crate::run::engine::work::Work;
use crate::run::members::dialer::Dialer;
use crate::run::members::member::Member;
use crate::verdict::rules::Viewpoint;

impl<'a> StepContext<'a> {
    /// The same step with other limits.
    pub(crate) fn within(self, scope: &'a Scope) -> Self {
        Self { scope, ..self }
    }

    /// `None` if the step runs on the workstation, or acts on several members together.
    pub fn member(self) -> Option<&'a Member> {
        self.job.members.of_suite(self.step.suite.as_ref()?)
    }

    /// The step's member, with the settings of the step.
    pub fn machine(self) -> Result<Machine<'a>, Failure> {
        let Self { job, step, scope } = self;
        let member = job.of_step(step)?;
        let work = Arc::new(Work::step(step, &member.instance, job.task));
        Ok(Machine {
            job,
            member,
            work,
            scope,
        })
    }

    /// Whether the step is a command in the `start` of its suite.
    pub(crate) fn is_start_command(self) -> bool {
        self.member().is_some_and(|member| {
            let commands = &member.instance.service.start;
            commands.iter().any(|step| std::ptr::eq(step, self.step))
        })
    }

    /// Replaces the expressions in `text`.
    pub(crate) fn expand(self, text: &str) -> Result<String, Failure> {
        self.expressions()
            .with_ports(self.scope)
            .text(text, self.step.origin.as_ref())
    }

    /// Replaces the expressions in a command line for a shell.
    pub(crate) fn expand_command(self, line: &str) -> Result<String, Failure> {
        self.expressions()
            .with_ports(self.scope)
            .command(line, self.step.origin.as_ref())
    }

    fn expressions(self) -> Expressions {
        let instance = self.member().map(|it| &*it.instance);
        self.job.expressions(instance, self.step.rolling)
    }

    /// The viewpoint of a check that runs on the step's member, and whose target is unknown.
    pub(crate) fn own_viewpoint(self) -> Viewpoint {
        Viewpoint {
            observer: self.member().map(|it| it.instance.name.clone()),
            ..Viewpoint::default()
        }
    }

    pub(crate) fn dialer(self) -> Dialer<'a> {
        self.job.dialer()
    }

    pub fn cluster(self) -> ClusterService<'a> {
        ClusterService(self)
    }

    pub fn faults(self) -> FaultService<'a> {
        FaultService(self)
    }

    pub fn workstation(self) -> WorkstationService<'a> {
        WorkstationService(self)
    }

    pub fn evidence(self) -> EvidenceService<'a> {
        EvidenceService {
            job: self.job,
            scope: self.scope,
        }
    }

    pub fn report(self) -> ReportService<'a> {
        ReportService {
            job: self.job,
            member: self.member(),
            scope: self.scope,
        }
    }
}
