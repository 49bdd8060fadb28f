# shellcheck shell=bash
# Functions of .ci/run that install what the tests need. They do nothing that is already done.
# Tools that are not from Debian go below the directory $tools.
: "${tools:?}"

install_debian_packages() {
    local package missing=()
    for package in "$@"; do
        dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'install ok installed' || missing+=("$package")
    done
    [ ${#missing[@]} -gt 0 ] || return 0
    apt-get update -qq
    apt-get install -qqy --no-install-recommends -o Dpkg::Options::=--force-unsafe-io "${missing[@]}" >/dev/null
}

# usage: install_python_packages NAME PIP_ARGUMENT…
install_python_packages() {
    local venv=$tools/$1
    shift
    [ -x "$venv/bin/pip" ] || python3 -m venv "$venv"
    "$venv/bin/pip" install -q --disable-pip-version-check "$@"
}

# usage: install_conda_package PACKAGE PROGRAM. The program is then on the PATH.
install_conda_package() {
    ! command -v "$2" >/dev/null || return 0
    micromamba create -qy -p "$tools/$1" -c conda-forge "$1" >/dev/null
    ln -sf "$tools/$1/bin/$2" "$tools/bin/"
}

start_docker() {
    ! docker info >/dev/null 2>&1 || return 0
    setsid -f dockerd >"$tools/dockerd.log" 2>&1 </dev/null 9>&-
    for _ in $(seq 300); do
        ! docker info >/dev/null 2>&1 || return 0
        sleep 0.1
    done
    tail -20 "$tools/dockerd.log"
    echo "the Docker engine did not start" >&2
    return 1
}

install_common() {
    local packages=(perl curl openssl util-linux mmdebstrap iproute2 nftables procps openssh-client git python3 python3-venv)
    command -v dockerd >/dev/null || packages+=(docker.io containerd iptables)
    install_debian_packages "${packages[@]}"
    if ! command -v micromamba >/dev/null; then
        echo "Install micromamba first: some tools of the gate come from conda-forge." >&2
        return 1
    fi
    install_conda_package cargo-nextest cargo-nextest
    start_docker
}

install_testinfra() {
    install_python_packages testinfra pytest pytest-testinfra pywinrm
    ln -sf "$tools/testinfra/bin/pytest" "$tools/bin/"
}

# Debian's docker-compose is version 1, so the name on the PATH does not say that it is installed.
install_compose() {
    local program=$tools/docker-compose/bin/docker-compose
    [ -x "$program" ] || micromamba create -qy -p "$tools/docker-compose" -c conda-forge docker-compose >/dev/null
    ln -sf "$program" "$tools/bin/"
}

install_linters() {
    install_debian_packages shellcheck libperl-critic-perl
    install_python_packages linters 'ruff==0.14.*' 'mypy==1.18.*'
    ln -sf "$tools"/linters/bin/{ruff,mypy} "$tools/bin/"
    install_conda_package cargo-deny cargo-deny
}

# Its manifest optimises all dependencies, which takes many minutes and saves only seconds of checking.
install_semver_checks() {
    env -u CARGO_TARGET_DIR cargo install --locked --debug --root "$tools" cargo-semver-checks@0.51.0 \
        --config 'profile.dev.debug = false' --config 'profile.dev.package."*".opt-level = 0'
}

# Installs one of the `needs` of a suite, or adds its images to the array `images`.
install_requirement() {
    case $1 in
    curl | git | ip | nextest | nftables | openssl | pgrep | ps | python3 | ssh-keygen) ;; # see install_common
    kitchen | released-kitchen | route) ;;
    bats | chromium | csh | fish | librarian-puppet | make | nginx | r10k | rake | ruby | sshpass | strace | tcsh | uidmap)
        install_debian_packages "$1"
        ;;
    ansible) install_debian_packages ansible-core ;;
    podman) install_debian_packages podman netavark aardvark-dns catatonit ;;
    registry) install_debian_packages docker-registry ;;
    remote-engine) install_debian_packages openssh-server socat ;;
    serverspec) install_debian_packages ruby-serverspec ;;
    sshd) install_debian_packages openssh-server ;;
    xmllint) install_debian_packages libxml2-utils ;;
    testinfra) install_testinfra ;;
    semver-checks) install_semver_checks ;;
    schemathesis)
        install_python_packages schemathesis 'schemathesis==4.*'
        ln -sf "$tools/schemathesis/bin/schemathesis" "$tools/bin/"
        ;;
    compose)
        install_compose
        images+=(busybox)
        ;;
    docker) images+=(busybox) ;;
    docker-debian) images+=(debian) ;;
    docker-*) images+=("debian-${1#docker-}") ;;
    openstack) images+=(debian-ssh debian-openstack) ;;
    corpus) [ -n "${BANQUET_CORPUS:-}" ] || BANQUET_SKIP+=,$1 ;;
    compose-corpus) [ -n "${BANQUET_COMPOSE_CORPUS:-}" ] || BANQUET_SKIP+=,$1 ;;
    moto) install_for_ec2 ;;
    winrm) install_for_windows ;;
    hosts | kubernetes | metal | packages | qemu | vagrant) "install_for_$1" ;;
    *)
        echo "A suite needs $1. Add it to install_requirement in .ci/install.sh." >&2
        return 1
        ;;
    esac
}

install_for_kubernetes() {
    [ -x /usr/lib/cni/bridge ] || apt-get update -qq
    fixtures/kubernetes/cluster install
    images+=(busybox busybox-pause debian-pod)
}

install_for_ec2() {
    install_python_packages moto 'moto[server,ec2]'
    export BANQUET_MOTO=$tools/moto/bin/python
    images+=(debian-ssh)
}

install_for_vagrant() {
    install_debian_packages vagrant
    images+=(busybox debian-vagrant)
}

# Debian's QEMU is unpacked and not installed, because it conflicts with a newer qemu-utils. It is outside
# of $tools, because an ordinary user runs it too.
install_qemu() {
    local prefix=/opt/banquet-qemu packages=(qemu-system-x86 qemu-system-arm ovmf qemu-efi-aarch64) name file
    export PATH=$PATH:$prefix/bin
    command -v qemu-img >/dev/null || install_debian_packages qemu-utils
    ! command -v qemu-system-x86_64 qemu-system-aarch64 >/dev/null || return 0
    apt-get update -qq
    mkdir -p "$prefix"/{bin,packages}
    mapfile -t packages < <(apt-get -s install --no-install-recommends "${packages[@]}" | awk '/^Inst/ { print $2 }')
    (cd "$prefix/packages" && apt-get -qq -o APT::Sandbox::User=root download "${packages[@]}")
    for file in "$prefix"/packages/*.deb; do
        dpkg-deb -x "$file" "$prefix" && rm "$file"
    done
    ln -sfn usr/share "$prefix/share"
    for name in qemu-system-aarch64 qemu-system-x86_64; do
        cat >"$prefix/bin/$name" <<END
#!/bin/sh
export LD_LIBRARY_PATH=$prefix/usr/lib/x86_64-linux-gnu:$prefix/lib/x86_64-linux-gnu
export QEMU_MODULE_DIR=$prefix/usr/lib/x86_64-linux-gnu/qemu
exec $prefix/usr/bin/$name -L $prefix/share/qemu -L $prefix/share/seabios "\$@"
END
        chmod 755 "$prefix/bin/$name"
    done
}

install_for_qemu() {
    install_debian_packages binutils cpio lz4 e2fsprogs
    install_qemu
    fixtures/qemu-cluster/guest/build
    fixtures/qemu-cluster/guest/build fixtures/qemu-cluster/images/arm64 arm64
}

install_for_metal() {
    install_debian_packages binutils cpio lz4 e2fsprogs dnsmasq-base ipxe ipmitool openipmi syslinux mtools dosfstools
    install_qemu
    install_python_packages sushy 'sushy-tools==2.*'
    export BANQUET_SUSHY=$tools/sushy/bin/python
    fixtures/metal/guest/build
}

install_for_windows() {
    install_debian_packages openssh-server
    install_testinfra
    install_python_packages winrm -r fixtures/windows-cluster/stand-in/requirements.txt
    export BANQUET_WINRM=$tools/winrm/bin/python
    images+=(busybox)
    ! command -v pwsh >/dev/null || return 0
    local prefix=$tools/powershell
    micromamba create -qy -p "$prefix" -c conda-forge powershell >/dev/null
    printf '#!/bin/sh\nDOTNET_ROOT=%q/lib/dotnet exec %q/bin/pwsh "$@"\n' "$prefix" "$prefix" >"$tools/bin/pwsh"
    chmod +x "$tools/bin/pwsh"
}

# Builds the standard library for a target that conda-forge does not have, and adds it to the compiler in $1.
# usage: install_standard_library PREFIX TARGET
install_standard_library() (
    local libraries=$1/lib/rustlib/$2/lib work name
    [ ! -d "$libraries" ] || return 0
    work=$(mktemp -d)
    trap 'rm -r "$work"' EXIT
    cd "$work" || return
    cargo init -q --lib --vcs none --name empty
    env RUSTC="$1/bin/rustc" RUSTC_BOOTSTRAP=1 CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_LINKER=cc \
        "$1/bin/cargo" build -q --release --target "$2" --target-dir target -Zbuild-std=std,panic_unwind,test
    mkdir libraries
    cp "target/$2"/release/deps/*.r{lib,meta} libraries
    for name in rsbegin rsend; do
        RUSTC_BOOTSTRAP=1 "$1/bin/rustc" --target "$2" --emit=obj -o "libraries/$name.o" \
            "$1/lib/rustlib/src/rust/library/rtstartup/$name.rs"
    done
    mkdir -p "${libraries%/*}" && mv libraries "$libraries"
)

install_for_hosts() {
    local prefix=$tools/hosts
    install_debian_packages socat wine wine64 gcc-mingw-w64-x86-64-win32
    # The standard library for macOS is not packaged for 1.95.
    [ -x "$prefix/rust/bin/rustc" ] || micromamba create -qy -p "$prefix/rust" -c conda-forge --no-deps \
        {rust,rust-src,rust-std-x86_64-unknown-linux-gnu,rust-std-aarch64-apple-darwin}=1.96.0 >/dev/null
    install_standard_library "$prefix/rust" x86_64-pc-windows-gnu
    install_python_packages ziglang ziglang==0.15.2
    ln -sfn "$tools"/ziglang/lib/python3*/site-packages/ziglang "$prefix/zig"
    [ -d "$prefix/wine" ] || .ci/hosts/wine wineboot
    x86_64-w64-mingw32-gcc -shared .ci/hosts/random.c -ladvapi32 \
        -o "$prefix/wine/drive_c/windows/system32/bcryptprimitives.dll"
    images+=(busybox debian-ssh)
}

install_for_packages() {
    install_debian_packages binutils chromium ruby shellcheck python3-pyte gcc-aarch64-linux-gnu libc6-dev-arm64-cross
    # The packages have the helper for aarch64 too. conda-forge has the standard library of this version.
    export HELPER_RUSTC=$tools/rust-cross/bin/rustc
    [ -x "$HELPER_RUSTC" ] ||
        micromamba create -qy -p "$tools/rust-cross" -c conda-forge rust=1.94 rust-std-aarch64-unknown-linux-gnu >/dev/null
    install_conda_package mdbook mdbook
    install_conda_package actionlint actionlint
    images+=(debian)
}
