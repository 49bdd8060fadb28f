//! The keys of kitchen.yml outside of steps and of plugins.

use super::key::{Key, NAMES, PLATFORM_FILTER, Type, key, keys};

/// The top level of a file, without [`SECTIONS`].
pub(crate) const TOP: &[Key] = keys! {
    /// Operating systems and images. A suite on a platform is an instance.
    platforms: List(&Ref("Platform"));
    /// Suites: the software to install and test on one machine.
    suites: List(&Ref("Suite"));
    /// Clusters: several suites, created, converged and verified step by step.
    multisuites: List(&Ref("Multisuite"));
    /// Compose files. Each of their services is a suite, and a member of every multisuite.
    compose: COMPOSE;
    /// Settings of `kitchen explore`.
    explore: Object(EXPLORE);
    /// Tests one cluster of another file with other steps. Reproducers of `kitchen explore` use it.
    based_on: Object(BASED_ON);
    /// The version of a file that `kitchen explore` wrote. A kitchen refuses a later one.
    reproducer_format: Count;
    /// Another name of `multisuites`.
    supersuites: List(&Ref("Multisuite"));
    /// Settings of the program itself.
    kitchen: OpenObject(PROGRAM);
    /// Reports and records of runs.
    report: Ref("Report");
    /// Names of keys and variables of the workstation whose values are never shown, beside those
    /// that are named like secrets (`password`, `API_TOKEN`, `DB_PASS`). The files' lists add up.
    secrets: List(&Text);
    /// Whether `test` does nothing again that is still valid, as with `--reuse`.
    reuse: Either(&[Flag, Object(keys! {
        /// Work that is older is done again.
        for: DURATION, default "24h";
    })]), default "false";
    /// Limits for the snapshots of each cluster. The defaults cover only the checkpoints of `reuse`.
    snapshots: Object(keys! {
        /// Their number.
        keep: Count, default "3";
        /// Their age.
        for: DURATION, default "7d";
        /// Their size together, such as `500MB`.
        bytes: Any, default "10GB";
    });
    /// Your own faults by their names. Steps and `chaos` use them like the others.
    faults: Map(&Object(keys! {
        /// Sets the fault.
        set: Text, required;
        /// Ends it. It must also work if `set` has not finished.
        undo: Text, required;
        /// Must succeed after `set`: the fault is in force.
        check: Text;
        /// Must succeed before `set`: the member can have the fault.
        needs: Text;
        /// The commands run on the workstation.
        local: Flag, default "false";
        /// Time limit of each command.
        timeout: DURATION, default "60s";
    }));
};

const COMPOSE: Type = Type::Either(&[NAMES, Type::Object(COMPOSE_KEYS)]);

pub(crate) const COMPOSE_KEYS: &[Key] = keys! {
    /// Compose files. A later one overrides an earlier one.
    files: NAMES, default "those that Compose finds";
    /// Active profiles.
    profiles: NAMES;
    /// Files with variables for the Compose files.
    env_file: NAMES, default ".env";
    /// Variables for the Compose files. They win over those of the workstation.
    environment: ANY_MAP;
    /// With `private`, each cluster gets copies of writable paths and external volumes, and networks in place of external ones.
    mounts: Either(&[Word("private"), Word("shared")]), default "private";
    /// The paths, volumes, networks, containers and Compose projects that the test may change, and the ways out of the copy that its services may use.
    shared: NAMES;
    /// The paths and volumes whose private copies start empty.
    empty: NAMES;
    /// With `publish`, the host ports of the file lead local commands to the cluster.
    ports: Either(&[Word("publish"), Word("none")]), default "publish";
    /// With `until-healthy`, a service loses its restart policy once it is healthy, so that every exit fails the test, even under a fault.
    restart: Either(&[Word("keep"), Word("until-healthy")]), default "keep";
    /// With `direct`, a wait runs the health check itself, and does not wait for the engine's `interval`.
    health: Either(&[Word("direct"), Word("engine")]), default "engine";
    /// With `memory`, each named volume of the project holds 512 MiB in memory, so that `fill-volumes` can fill it.
    volumes: Either(&[Word("memory"), Word("disk")]), default "disk";
};

const BASED_ON: &[Key] = keys! {
    /// The other kitchen file, relative to the project.
    file: Text, required;
    /// The multisuite of the cluster.
    multisuite: Text, required;
    /// The platform of the cluster, or its combination of platforms.
    platform: Text, required;
    /// The number of its own steps that run first.
    after: Count, default "all";
    /// In place of `after`: its steps before the first fault or `destroy` run first, and must include
    /// steps with these names or texts, in this order.
    setup: List(&Text);
    /// The release at which the cluster starts. The commands of its own steps come from there too.
    release: RELEASE;
    /// Changes to its key `compose`.
    compose: Object(COMPOSE_KEYS);
    /// The steps that follow.
    steps: List(&STEP), required;
};

/// A git ref, a directory or `NAME=VALUE`, or a list of these.
pub(crate) const RELEASE: Type = Type::Either(&[Type::Text, Type::List(&Type::Text)]);

/// A command, a list of commands, or a map of them by their names.
pub(crate) const READS: Type = Type::Either(&[
    Type::Text,
    Type::List(&Type::Text),
    Type::Map(&Type::Text),
    Type::Null,
]);

pub(crate) const LIMIT_OR_OFF: Type = Type::Either(&[super::key::DURATION, Type::Flag]);

pub(crate) const ANSWERS: Key = key! {
    /// The wrong answers to HTTP requests: statuses, `html` for a page with status 200, and `partial` for a body that breaks off.
    answers: Either(&[TEXT_OR_NUMBER, List(&TEXT_OR_NUMBER)]), default "429, 500 and 503, and after the work also `html` and `partial`"
};

const EXPLORE: &[Key] = keys! {
    /// A command that runs once on new machines, for example to store data.
    prepare: Text;
    /// A command that exits with 0 if the cluster works. It runs hundreds of times.
    check: Text, default "`write` and `read`, or else the `verify` steps";
    /// In place of `check`: a URL that must answer with a status below 400. A redirect fails, unless the new cluster redirects too.
    url: Text;
    /// A command that does one piece of work for the id that it gets, and exits with 0 if that was acknowledged.
    write: Text;
    /// A command that prints the id of each effect of `write` on a line, or several such commands: a list, or a map by their names.
    read: READS;
    /// Whether a second `write` with the same id must be harmless. Only then is it tried.
    idempotent: Flag, default "false";
    /// The members and services that stand in for services of others. They get no faults and no findings.
    outside: NAMES;
    /// The members and services that may call hosts outside of the cluster for each `write` or check.
    allow_outside: NAMES;
    ANSWERS;
    /// The member that runs all these commands.
    from: Text, default "the workstation";
    /// Tests the upgrade from this release, in place of the faults: a git ref, a directory, or `NAME=VALUE`.
    upgrade_from: RELEASE;
    /// The project's own command for that upgrade.
    upgrade_command: Text, default "the step `upgrade`";
    /// Time limit of the check before any fault.
    check_timeout: DURATION, default "60s";
    /// Time in which the check may fail on new machines.
    start_timeout: DURATION, default "5m, or ten times the limit of `recovers` if that is less";
    /// With `any`, all delays fail the run, and with `damage` none.
    fail_on: Either(&[Word("any"), Word("damage")]), default "damage, and the delays of each rule whose limit is set";
    /// A failure that lasts for this time is damage, and not a delay.
    damage_after: DURATION, default "2m, or less if a rule has a lower limit than its default";
    /// No experiment begins after this time.
    budget: DURATION, default "15m";
    /// Whether the first finding ends the exploration.
    fail_fast: Flag, default "false";
    /// The members and services that get faults.
    only: NAMES, default "all";
    /// The experiments to run: their names, faults such as `kill`, or variations such as `failover`.
    experiments: NAMES, default "all";
    /// Decides the order of the variations.
    seed: Count, default "1";
    /// The number of copies that run side by side. With `auto`, it follows the load, and each copy has the host ports for itself.
    concurrency: Either(&[Type::Count, Word("auto")]), default "`auto` for local containers and sandboxes whose copies do not disturb each other, and otherwise 1";
    /// The members that the check asks directly.
    entrance: NAMES, default "measured";
    /// Members that stand in for each other, by a name for each group.
    replicas: Map(&NAMES), default "measured";
    /// The limit of each rule, or `false` to switch it off.
    rules: Object(keys! {
        /// Time after a fault in which the check may still fail.
        recovers: LIMIT_OR_OFF, default "30s";
        /// Further time in which all members must be ready.
        returns: LIMIT_OR_OFF, default "60s, or twice the time of the setup";
        /// Time by which the check may be slower than usual during a fault.
        answers: LIMIT_OR_OFF, default "15s";
        /// Time after the loss of a replica in which the check may still fail.
        fails_over: LIMIT_OR_OFF, default "10s";
        /// Whether members must end without SIGKILL.
        stops: Flag, default "true";
        /// Time for which acknowledged work may be missing once no backlog shrinks.
        keeps: LIMIT_OR_OFF, default "30s";
        /// Time in which a second effect can still appear or be undone.
        once: LIMIT_OR_OFF, default "1s";
        /// Time for which several `read` commands may differ.
        agrees: LIMIT_OR_OFF, default "that of `keeps`";
        /// Whether memory, open files, threads and connections must stop growing under steady work.
        steady: Flag, default "true";
        /// Whether the new release must work after an upgrade.
        upgrades: Flag, default "true";
        /// Whether old and new members must work together.
        coexists: Flag, default "true if the cluster has replicas";
        /// Whether the polite restart of a new member must lose no request.
        drains: Flag, default "true if the cluster has replicas";
        /// Whether the old release must work again after the new one.
        rolls_back: Flag, default "true";
    });
    /// Known findings, which do not fail the exploration.
    accept: List(&Object(keys! {
        /// The broken rule.
        rule: Text, required;
        /// The first of the finding's suspects. An entry needs this or `member`.
        suspect: Text, default "any";
        /// The cause, such as `old-address`, or `unknown`.
        cause: Text, default "any";
        /// The service at the other end of the link that the cause is about.
        peer: Text, default "any";
        /// The reads that may show the damage, by their names.
        read: NAMES, default "any";
        /// A member or service that was hit or broke.
        member: Text, default "any";
        /// Accept the finding only under this fault.
        fault: Text, default "any";
    }));
};

pub(crate) const PROGRAM: &[Key] = keys! {
    /// Directory of the tests, relative to the project.
    test_base_path: Text, default "test/integration";
    /// Only `kitchen diagnose` shows it. `--log-level` chooses the messages.
    log_level: Text;
    /// Time limit for one attempt of each step that has no `timeout`.
    step_timeout: DURATION, default "no limit";
    /// Time limit for a driver that destroys a machine, or what the members of a cluster share.
    destroy_timeout: DURATION, default "15m";
    /// Whether `kitchen test` runs as with `--gate`.
    gate: Flag, default "false";
};

/// Keys of the top level, of platforms and of suites. Maps are merged deeply, and the suite wins.
pub(crate) const SECTIONS: &[Key] = keys! {
    /// The driver, which creates and destroys the machines.
    driver: Ref("driver");
    /// Old form: settings of the driver.
    driver_config: ANY_MAP;
    /// Old form: the driver's name.
    driver_plugin: Text;
    /// The provisioner, which configures the machines.
    provisioner: Ref("provisioner");
    /// Runs tests on machines.
    verifier: Ref("verifier");
    /// Reaches machines. Most drivers select their own.
    transport: Ref("transport");
    /// Old form: settings of the verifier.
    busser: Any;
    /// Commands before and after each action. Text alone is a command on the workstation.
    lifecycle: PatternMap(
        "^(pre|post|finally)_(create|converge|setup|verify|destroy)$",
        &Either(&[Text, HOOK, List(&Either(&[Text, HOOK])), Null]),
    );
};

const HOOK: Type = Type::Named("HookSettings", &Type::OpenObject(HOOK_KEYS));

pub(super) const HOOK_KEYS: &[Key] = keys! {
    /// A command on the workstation.
    local: Text;
    /// A command on the instance.
    remote: Text;
    /// Variables of the command.
    environment: ANY_MAP;
    /// Directory of a local command.
    cwd: Text;
    /// User of a local command.
    user: Text;
    /// Whether an instance that cannot be reached is only a warning.
    skippable: Flag;
    /// Platforms for which it runs.
    includes: NAMES;
    /// Platforms for which it does not.
    excludes: NAMES;
};

pub(crate) const PLATFORM: &[Key] = keys! {
    /// Its name (`debian-12`).
    name: Text, required;
    /// `unix` or `windows`; guessed from the name.
    os_type: Text;
    /// `bourne` or `powershell`; guessed from the name.
    shell_type: Text;
    /// Changes to `compose` for this platform, such as the variable for a version.
    compose: COMPOSE;
};

pub(crate) const SUITE: &[Key] = keys! {
    /// Its name (`web`).
    name: Text, required;
    /// The number of equal members: `web` with 2 is `web1` and `web2`, and means both in a step.
    count: Count, default "one, without a number";
    /// Platforms on which it is an instance.
    includes: NAMES, default "all";
    /// Platforms on which it is not.
    excludes: NAMES;
    /// Roles of the member, for its peers: `{{#each peers.role.ROLE}}`.
    roles: NAMES;
    /// Commands that start its services after `start`, `reboot` and `restore`.
    start: NAMES;
    /// When the member is in service, with the keys of a wait step: `{port: 5432}`.
    ready: ANY_MAP;
    /// A regular expression for the processes of the service, for `process: true` of a fault.
    process: Text;
    /// What is stored with a run that fails: a list of paths, and of maps such as `{unit: nginx}`.
    collect: Either(&[Any, Object(keys! {
        /// Files and directories on the member.
        paths: NAMES;
        /// One command or a list. Each runs on the member, and its output is stored.
        command: NAMES;
        /// One unit of systemd or a list. The journal of each is stored.
        unit: NAMES;
        /// `failure` or `always`.
        when: Text, default "failure";
    })]);
    /// `false`: `kitchen test --mutate` leaves this suite alone.
    mutate: Flag, default "true";
};

/// Keys of a suite or a platform that are settings of its provisioner.
pub(crate) const CHEF_DATA: &[Key] = keys! {
    /// Attributes, moved to the provisioner.
    attributes: Any;
    /// Run list, moved to the provisioner.
    run_list: Any;
    /// Name of a run list of the policy, moved to the provisioner.
    named_run_list: Any;
    /// Policy group, moved to the provisioner.
    policy_group: Any;
};

/// Keys of a suite that are settings of its provisioner.
pub(crate) const CHEF_PATHS: &[Key] = keys! {
    /// Directory with data, moved to the provisioner.
    data_path: Any;
    /// Directory with data bags, moved to the provisioner.
    data_bags_path: Any;
    /// File with the secret of encrypted data bags, moved to the provisioner.
    encrypted_data_bag_secret_key_path: Any;
    /// Directory with environments, moved to the provisioner.
    environments_path: Any;
    /// Directory with nodes, moved to the provisioner.
    nodes_path: Any;
    /// Directory with roles, moved to the provisioner.
    roles_path: Any;
};

pub(crate) const MULTISUITE: &[Key] = keys! {
    /// Its name; on a platform it is a cluster `NAME-PLATFORM`.
    name: Text, required;
    /// Its members: suites, patterns (`web*`), roles or `all`. Several multisuites can have the same suite.
    suites: NAMES, default "the suites that its steps name";
    /// A multisuite whose steps run first, on machines of this one: `NAME-SUITE-PLATFORM`.
    extends: Text;
    /// The platforms of each suite or role, such as `{server: [centos-7, debian-12], client: all}`. Each combination is a cluster.
    platforms: Map(&NAMES), default "all members share one platform";
    /// With `pairs`, there are only enough combinations for each two platforms of two keys to meet.
    combinations: Either(&[Word("all"), Word("pairs")]), default "all";
    /// Platforms on which it is a cluster, or combinations such as `{client: debian-12}`.
    includes: PLATFORM_FILTER, default "all";
    /// Platforms or combinations on which it is not.
    excludes: PLATFORM_FILTER;
    /// The release at which the cluster starts: a git ref, a directory, or variables as `NAME=VALUE`.
    release: RELEASE, default "the working tree";
    /// The steps, in order. The first failure ends the test.
    steps: List(&STEP), required;
    /// Retries and recovery for a member that does not come up.
    create: OpenObject(CREATE);
    /// Roles that are asked for when a fault needs them: `kill role:leader`.
    roles: Map(&Object(keys! {
        /// Runs on each member. It succeeds on those with the role, or prints the suite that has it.
        command: Text, required;
    }));
    /// Codes of the warnings about weak passes that are not reported for this multisuite.
    accept_warnings: NAMES;
};

pub(crate) const CREATE: &[Key] = keys! {
    /// Number of further attempts to create it.
    retries: Count;
    /// Recovery to try before another attempt: `reboot`.
    recover: Text;
};
