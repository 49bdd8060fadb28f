# shellcheck shell=bash
# Functions of .ci/run that run the gate and the suites. A suite needs a function run_NAME only if it is
# more than its Rust tests.
: "${scratch:?}"

# usage: install_needs SUITE [NEED…]. Installs the `needs` in the file of the suite, and these.
install_needs() {
    local need
    images=()
    for need in $(read_suite "$1" needs) "${@:2}"; do
        install_requirement "$need"
    done
    [ ${#images[@]} -gt 0 ] || return 0
    start_job images fixtures/images/build "${images[@]}"
    finish_job images quiet
}

# Builds the Rust tests of a suite, and installs what they and its other steps need.
prepare_suite() {
    local needs
    stage "$1: build"
    cargo build --quiet --locked
    needs=$(tests/run --suite "$1" --needs)
    stage "$1: installation"
    # shellcheck disable=SC2086 # words
    install_needs "$1" $needs
}

test_suite() {
    await_services
    stage "$1: tests"
    run_client tests/run --suite "$1"
}

# usage: check_pages DIRECTORY_OF_KITCHEN PAGE…. Runs their commands in a copy of the checkout.
check_pages() {
    local page copy
    local -x BANQUET_KITCHEN=$1/kitchen PATH=$1:$PATH
    # In place of the public images that the tutorial and the guides name.
    local -x BASE=banquet/debian:1 BUSYBOX_IMAGE=banquet/busybox:1
    local -x HAPROXY_IMAGE=banquet/debian-haproxy:1 REDIS_IMAGE=banquet/debian-redis:1
    copy=$(mktemp -d -p "$scratch")
    git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$copy"
    for page in "${@:2}"; do
        stage "commands of $page"
        run_client "$copy/.ci/readme-commands" "$page"
    done
}

# usage: check_readme [OPTION_OF_MINIMAL…]. The suite `packages` runs the README's `cargo install`, and the
# suite `pages` its examples.
check_readme() {
    .ci/minimal "$@" env EXCEPT='^(cargo install|kitchen) ' .ci/readme-commands README.md
}

run_clippy() {
    local target
    cargo clippy --quiet --features kubernetes --all-targets --locked -- -D warnings
    install_cross_libraries
    for target in x86_64-pc-windows-msvc aarch64-apple-darwin; do
        .ci/hosts/cargo "$target" clippy --quiet -p banquet -p banquet-host-tests --lib --bins --test hosts -- -D warnings
    done
}

run_quick() {
    stage "installation, and beside it clippy"
    start_job clippy run_clippy
    install_linters
    start_job images fixtures/images/build debian-minimal

    stage "format and scripts"
    cargo fmt --all --check
    .ci/lint-scripts
    actionlint

    stage "dependencies: features, licences, bans, sources, advisories"
    .ci/features
    cargo deny --locked --log-level error check licenses bans sources
    .ci/advisories

    stage "the rest of clippy, for Linux, Windows and macOS"
    finish_job clippy
    finish_job images quiet

    stage "the README's first command and tests/run, on a minimal Debian"
    check_readme
    prepare_suite smoke
    test_suite smoke
}

run_minimal() {
    stage "minimal: cargo test"
    BANQUET_REQUIRE=sandbox .ci/minimal cargo test --locked --no-fail-fast
    stage "minimal: the first level without namespaces"
    BANQUET_REQUIRE='' .ci/minimal --no-namespaces tests/run
    stage "minimal: the README as an ordinary user, with nextest"
    BANQUET_REQUIRE=sandbox,user-sandbox check_readme --user --nextest
}

run_pages() {
    local pages
    prepare_suite pages
    test_suite pages
    # The gate and the suites `windows`, `packages`, `qemu` and `libraries` run the other five.
    mapfile -t pages < <(git grep --untracked -l '^```sh$' -- '*.md' :!{,fixtures/windows-cluster/,packaging/}README.md \
        :!docs/guides/{power-cut,library}.md)
    check_pages "$CARGO_TARGET_DIR/debug" "${pages[@]}"
}

run_qemu() {
    local guest=$PWD/fixtures/qemu-cluster/images page=docs/guides/power-cut.md
    prepare_suite qemu
    test_suite qemu
    # The page's own settings for the small guest, so that no cloud image is downloaded.
    grep '^driver: {image: images/' "$page" | sed "s|images/|$guest/|g" >"$scratch/small-guest.yml"
    KITCHEN_LOCAL_YAML=$scratch/small-guest.yml check_pages "$CARGO_TARGET_DIR/debug" "$page"
}

run_libraries() {
    local unpublished=(--exclude=banquet-{chaos,features,host-tests,test-kit,test-macros})
    stage "documentation of the libraries"
    RUSTDOCFLAGS="-D warnings" cargo doc --quiet --workspace --exclude banquet-ec2 --lib --no-deps --locked
    stage "examples in the documentation"
    cargo test --quiet --doc --locked
    # A crate of its own, unlike a doctest, also proves the guide's Cargo.toml.
    stage "commands of docs/guides/library.md"
    CARGO_PROFILE_DEV_DEBUG=false .ci/readme-commands docs/guides/library.md

    stage "cargo package"
    # Cargo would reuse the crates that it unpacked in an earlier run, unless the directory has a new path.
    mkdir -p "$CARGO_TARGET_DIR/crates"
    ln -s "$CARGO_TARGET_DIR/crates" "$scratch/crates"
    # Without --offline, it updates the index once for each crate.
    cargo fetch --quiet --locked
    # An unpacked crate lacks the workspace's profile, and would be compiled with debug information.
    CARGO_INCREMENTAL=0 CARGO_PROFILE_DEV_DEBUG=false \
        cargo package --workspace "${unpublished[@]}" --locked --offline --allow-dirty --target-dir "$scratch/crates"
}

run_site() {
    stage "site: installation"
    install_needs site
    stage "site: links and the search"
    # Only loopback exists there, so neither the site nor Chromium can reach another host.
    unshare --net sh -c 'ip link set lo up && exec "$@"' sh \
        timeout 1200 "${tools:?}/site/bin/python" -B -m pytest -p no:cacheprovider --tb=short tests/site
}

run_fuzz() {
    local target
    install_needs fuzz
    stage "fuzz: format and clippy"
    cp Cargo.lock tests/fuzz
    cargo fmt --manifest-path tests/fuzz/Cargo.toml --check
    cargo clippy --quiet --manifest-path tests/fuzz/Cargo.toml -- -D warnings
    for target in histories steps; do
        stage "fuzz: $target"
        tests/fuzz/run "$target" 180
    done
}

# The tests take over clusters from the program of each release that has `stores`.
run_releases() {
    local stores commit built
    prepare_suite releases
    export BANQUET_RELEASES=$scratch/releases
    mkdir "$BANQUET_RELEASES"
    for stores in tests/releases/*/stores; do
        commit=$(basename "${stores%/*}")
        stage "releases: build of $commit"
        built=$(tests/releases/build "$commit")
        ln -s "$built" "$BANQUET_RELEASES/$commit"
    done
    test_suite releases
}

run_openstack() {
    prepare_suite openstack
    start_service BANQUET_OPENSTACK fixtures/openstack-cluster/cloud
    test_suite openstack
}

run_kubernetes() {
    prepare_suite kubernetes
    stage "kubernetes: clippy"
    cargo clippy --quiet -p banquet-kubernetes --all-targets --locked -- -D warnings
    start_service BANQUET_KUBERNETES fixtures/kubernetes/cluster serve
    test_suite kubernetes
}

run_windows() {
    prepare_suite windows
    test_suite windows
    check_pages "$CARGO_TARGET_DIR/debug" fixtures/windows-cluster/README.md
}

run_benches() {
    prepare_suite benches
    start_service BANQUET_OPENSTACK fixtures/openstack-cluster/cloud
    start_service BANQUET_KUBERNETES fixtures/kubernetes/cluster serve
    await_services
    stage "benches"
    run_client cargo test --locked -p banquet -p banquet-kubernetes --bench kitchen --bench pods --bench standby -- --smoke
}

run_ec2() {
    prepare_suite ec2
    stage "ec2: clippy"
    cargo clippy --quiet --workspace --features ec2,kubernetes --all-targets --locked -- -D warnings
    start_service BANQUET_EC2 "$BANQUET_MOTO" plugins/ec2/tests/moto/cloud.py
    test_suite ec2
}

run_docker28() {
    local suite wanted=() suites=(docker28 docker compose smoke)
    for suite in "${suites[@]}"; do
        prepare_suite "$suite"
        wanted+=("${images[@]/#/banquet/}")
    done
    # There is no route to the registry of crates beside that engine.
    cargo fetch --quiet --locked
    stage "docker28: tests"
    # shellcheck disable=SC2016 # expanded by the shell that runs it
    IMAGES=${wanted[*]/%/:1} BANQUET_SKIP+=,podman,stock-kernel run_client .ci/current-engine sh -c \
        'status=0; for suite; do tests/run --suite "$suite" || status=1; done; exit $status' sh "${suites[@]}"
}

# Packs the program that .ci/hosts/cargo has built, and unpacks the archive in $scratch/TARGET.
# usage: pack_cross_build TARGET FILE_NAME
pack_cross_build() (
    local program=$CARGO_TARGET_DIR/hosts/$1/debug/$2 module=tarfile
    BANQUET_KITCHEN=$CARGO_TARGET_DIR/debug/kitchen PACKED_KITCHEN=$program FEATURES='' \
        HELPER_RUSTC=${tools:?}/hosts/rust/bin/rustc packaging/build "$scratch/$1" "$1"
    cd "$scratch/$1" || return
    [[ $2 != *.exe ]] || module=zipfile
    python3 -m "$module" --extract banquet-*-"$1".* .
    cmp "$program" banquet-*/bin/"$2"
)

check_targets() {
    local target targets static=x86_64-unknown-linux-musl arm=aarch64-unknown-linux-musl
    mapfile -t targets < <(sed -n 's/.*, target: \(.*\)}$/\1/p' .github/workflows/release.yml)
    for target in "${targets[@]:?the workflow has no targets}"; do
        stage "hosts: $target"
        case $target in
        x86_64-unknown-linux-gnu) ;; # built above, and by the suite `packages`
        *-musl) .ci/hosts/cargo "$target" build --quiet -p banquet ;;
        # These two drivers triple the time, so they are checked only for the system that differs most.
        *-windows-*) .ci/hosts/cargo "$target" check --quiet -p banquet --features ec2,kubernetes ;;
        *) .ci/hosts/cargo "$target" check --quiet -p banquet ;;
        esac
    done
    stage "hosts: the static programs"
    pack_cross_build $arm kitchen
    qemu-aarch64 "$scratch/$arm"/banquet-*/bin/kitchen -C fixtures/hello-db validate
    qemu-aarch64 "$scratch/$arm"/banquet-*/lib/banquet/banquet-helper-aarch64 </dev/null >/dev/null
    pack_cross_build $static kitchen
    .ci/hosts/cargo $static exec packaging/wheel "$scratch/wheel" $static --profile dev
    UV_CACHE_DIR=$scratch/uv uvx --offline --from "$scratch"/wheel/*.whl \
        kitchen -C "$scratch/$static"/banquet-*/share/doc/banquet/hello-db test --require-tests
}

run_hosts() {
    local system
    prepare_suite hosts
    for system in windows macos; do
        stage "hosts: build for $system"
        .ci/hosts/cargo "$system" build --quiet -p banquet
    done
    stage "hosts: archives"
    pack_cross_build aarch64-apple-darwin kitchen
    pack_cross_build x86_64-pc-windows-gnu kitchen.exe
    .ci/hosts/wine "$scratch"/x86_64-pc-windows-gnu/banquet-*/bin/kitchen.exe version
    stage "hosts: tests under Wine"
    start_service BANQUET_HOSTS_DOCKER .ci/hosts/engine
    await_services
    # These two tests expect the reset of a connection, which Wine 8 turns into an orderly close.
    run_client .ci/hosts/cargo windows test --quiet --no-fail-fast \
        -p banquet-core -p banquet-system -p banquet-network -p banquet-stack -p banquet-sdk-tools --lib -- \
        --skip failed_dial_resets_the_connection --skip broken_transport_counts_only_if_a_client_comes
    run_client .ci/hosts/cargo windows test --quiet -p banquet-core -p banquet-system -p banquet-network -p banquet-stack -p banquet-sdk-tools --lib record:: -- --ignored
    # Wine 8 forgets that an access list inherits nothing.
    run_client .ci/hosts/cargo windows test --quiet -p banquet-host-tests -- --include-ignored --skip a_private_file_stays_private
    test_suite hosts
    check_targets
}

run_packages() {
    local install
    stage "packages: installation"
    install_needs packages
    stage "packages: release build"
    # The README's command, for the last commit and with every driver. It installs into a directory
    # of this run, and leaves the contributor's `kitchen` alone.
    # shellcheck disable=SC2016 # expanded by the shell that runs it
    install=$(sed -n 's|^\(cargo install .*\) --path \. .*|\1 --git "file://$0" --features ec2,kubernetes banquet|p' README.md)
    # Cargo does not compare the files of its own checkouts, and would reuse the crates of an earlier commit.
    rm -rf "$CARGO_TARGET_DIR"/release/.fingerprint/banquet-*
    CARGO_INSTALL_ROOT=$scratch/installed bash -ec "$install" "$PWD"
    git archive HEAD:fixtures hello-db | tar -x -C "$scratch"
    "$scratch/installed/bin/kitchen" -C "$scratch/hello-db" test --require-tests
    check_pages "$scratch/installed/bin" packaging/README.md
}
