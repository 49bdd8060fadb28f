//! The one table of the kitchen's requests. Client, server and JSON Schema take from it the name of
//! a method, its parameters, its result and whether a plugin must have it.

use banquet_sdk::Tests;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};

use super::handshake::{Initialize, Initialized};
use super::params::{
    ConnectionId, DialParams, DownloadParams, ExecParams, LacksInsideParams, LacksParams,
    LacksPowerParams, LinksParams, Nothing, Plain, PowerParams, SnapshotParams, UploadParams,
    WithConnection, WithPeers, WithState,
};
use super::results::{
    ConvergeResult, DialResult, DiffResult, Done, ExecResult, FindingsResult, ImageVersionResult,
    InputsResult, LacksResult, LoginResult, OrphansResult, PackageResult, PrefixResult,
    ReclaimParams, ReclaimResult, SnapshotResult, StatusResult, TargetResult, VerifyResult,
};

/// Whether a plugin of the method's kind must answer it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    Required,
    /// The kitchen sends it only if the handshake lists it.
    Optional,
}

/// A row of the table.
pub(crate) struct Entry {
    pub name: &'static str,
    pub need: Need,
    pub result: fn(&mut SchemaGenerator) -> Schema,
}

macro_rules! requests {
    ($($(#[$doc:meta])* $need:ident $name:literal: $call:ident($params:ty) -> $result:ty;)*) => {
        /// What the kitchen asks a plugin.
        #[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
        #[serde(tag = "method", content = "params")]
        pub enum Request {
            $($(#[$doc])* #[serde(rename = $name)] $call($params),)*
        }

        /// A request without its parameters.
        #[derive(Clone, Copy, Debug)]
        pub(crate) enum Method {
            $($call,)*
        }

        /// The rows, in the order of [`Method`].
        pub(crate) const METHODS: &[Entry] = &[$(Entry {
            name: $name,
            need: Need::$need,
            result: SchemaGenerator::subschema_for::<$result>,
        }),*];

        impl Request {
            /// The name of its method, such as `driver/create`.
            pub(crate) fn method(&self) -> String {
                self.kind().name().to_owned()
            }

            pub(crate) fn kind(&self) -> Method {
                match self {
                    $(Self::$call(_) => Method::$call,)*
                }
            }
        }
    };
}

requests! {
    /// The first message: who is there.
    Required "initialize": Initialize(Initialize) -> Initialized;
    /// The last one: remove what only this process needs, answer, and exit when standard input
    /// ends.
    Required "shutdown": Shutdown(Nothing) -> Nothing;
    /// A question: what is wrong with the settings.
    Optional "driver/check": CheckDriver(Plain) -> Nothing;
    /// Introduces all members before any exists.
    Optional "driver/gossip": Gossip(WithPeers) -> Done;
    /// Creates the machine.
    Required "driver/create": Create(WithState) -> Done;
    /// Introduces all members with their addresses.
    Optional "driver/late_gossip": LateGossip(WithPeers) -> Done;
    /// Removes the machine.
    Required "driver/destroy": Destroy(WithState) -> Done;
    /// Removes what the members of a cluster shared.
    Optional "driver/dissolve": Dissolve(Plain) -> Nothing;
    /// Whether the machine exists and runs.
    Required "driver/status": Status(WithState) -> StatusResult;
    /// Switches the machine.
    Optional "driver/power": Power(PowerParams) -> Done;
    /// A question: what speaks against a power action with these settings.
    Optional "driver/lacks_power": LacksPower(LacksPowerParams) -> LacksResult;
    /// Sets network faults; by default a script on the machine does it.
    Optional "driver/links": Links(LinksParams) -> Done;
    /// A question: what speaks against a network fault.
    Optional "driver/lacks": Lacks(LacksParams) -> LacksResult;
    /// A question: what speaks against a fault of processes or disks with these settings.
    Optional "driver/lacks_inside": LacksInside(LacksInsideParams) -> LacksResult;
    /// Words before a command of the workstation to be in the machine's own network.
    Optional "driver/network": Network(WithState) -> PrefixResult;
    /// Words before a command of the workstation to reach the members' addresses.
    Optional "driver/local_prefix": LocalPrefix(WithState) -> PrefixResult;
    /// The paths that were written since the machine was made.
    Optional "driver/diff": Diff(WithState) -> DiffResult;
    /// Saves, finds, restores or removes a disk.
    Optional "driver/snapshot": Snapshot(SnapshotParams) -> SnapshotResult;
    /// Which image a new machine would get.
    Optional "driver/image_version": ImageVersion(Plain) -> ImageVersionResult;
    /// Saves the machine as an image.
    Optional "driver/package": Package(WithState) -> PackageResult;
    /// What the plugin needs and the workstation lacks.
    Optional "driver/doctor": DriverDoctor(Plain) -> FindingsResult;
    /// All that bears the kitchen's labels.
    Optional "driver/orphans": Orphans(Plain) -> OrphansResult;
    /// Removes one of them alone.
    Optional "driver/reclaim": Reclaim(ReclaimParams) -> ReclaimResult;
    /// A question: what is wrong with the settings.
    Optional "transport/check": CheckTransport(Plain) -> Nothing;
    /// Opens a connection to the machine.
    Required "transport/connect": Connect(WithState) -> ConnectionId;
    /// The command that gives a person a shell.
    Required "transport/login": Login(WithState) -> LoginResult;
    /// A question: where other tools reach the machine.
    Optional "transport/target": Target(WithState) -> TargetResult;
    /// What the plugin needs and the workstation lacks.
    Optional "transport/doctor": TransportDoctor(Plain) -> FindingsResult;
    /// Runs a command on the machine.
    Required "connection/exec": Exec(ExecParams) -> ExecResult;
    /// Copies files to the machine.
    Required "connection/upload": Upload(UploadParams) -> Nothing;
    /// Copies files from the machine.
    Required "connection/download": Download(DownloadParams) -> Nothing;
    /// Opens a stream to a port of the machine.
    Required "connection/dial": Dial(DialParams) -> DialResult;
    /// Closes a connection.
    Required "connection/close": Close(ConnectionId) -> Nothing;
    /// A question: whether a converge reports its changes.
    Optional "provisioner/reports_changes": ReportsChanges(Plain) -> Nothing;
    /// A question: which files a converge reads.
    Optional "provisioner/inputs": ProvisionerInputs(Plain) -> InputsResult;
    /// A question: what is wrong with the settings.
    Optional "provisioner/check": CheckSettings(Plain) -> Nothing;
    /// Leaves what the converges of other members must know.
    Optional "provisioner/introduce": Introduce(WithState) -> Done;
    /// Configures the machine.
    Required "provisioner/converge": Converge(WithConnection) -> ConvergeResult;
    /// What the plugin needs and the workstation lacks.
    Optional "provisioner/doctor": ProvisionerDoctor(Plain) -> FindingsResult;
    /// A question: which files of a directory are tests.
    Optional "verifier/tests": Tests(Plain) -> Tests;
    /// A question: which files the tests read.
    Optional "verifier/inputs": VerifierInputs(Plain) -> InputsResult;
    /// A question: what is wrong with the settings.
    Optional "verifier/check": Check(Plain) -> Nothing;
    /// Prepares the machine for tests.
    Optional "verifier/setup": Setup(WithConnection) -> Done;
    /// Runs the tests.
    Required "verifier/verify": Verify(WithConnection) -> VerifyResult;
    /// What the verifier needs and the machine lacks.
    Optional "verifier/examine": Examine(WithConnection) -> FindingsResult;
    /// What the plugin needs and the workstation lacks.
    Optional "verifier/doctor": VerifierDoctor(Plain) -> FindingsResult;
}

impl Method {
    pub fn name(self) -> &'static str {
        METHODS[self as usize].name
    }
}
