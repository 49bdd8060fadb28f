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

# Unpacks packages of another release or processor, without their dependencies. The system's apt is not changed.
# usage: unpack_debian_packages DIRECTORY RELEASE ARCHITECTURE PACKAGE…
unpack_debian_packages() (
    local work mirror package
    [ ! -d "$1" ] || return 0
    work=$(mktemp -d -p "$tools")
    trap 'rm -r "$work"' EXIT
    cd "$work" || return
    mkdir -p lists/partial
    apt-get update -qq
    # shellcheck disable=SC2016 # a field of apt
    mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $2 main" >sources.list
    local apt=(apt-get -qq -o "APT::Architecture=$3" -o "APT::Architectures=$3" -o APT::Sandbox::User=root
        -o "Dir::Etc::SourceList=$work/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::status=/dev/null
        -o "Dir::State::Lists=$work/lists" -o "Dir::Cache=$work")
    "${apt[@]}" update
    "${apt[@]}" --target-release "$2" download "${@:4}"
    for package in *.deb; do
        dpkg-deb -x "$package" root
    done
    mv root "$1"
)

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
    install_conda_package cargo-nextest cargo-nextest
    install_compose
    install_buildx
    start_docker
}

# usage: link_docker_plugin NAME PROGRAM. A plugin that the machine has stays.
link_docker_plugin() {
    ! docker "$1" version >/dev/null 2>&1 || return 0
    mkdir -p /usr/local/lib/docker/cli-plugins
    ln -sf "$2" "/usr/local/lib/docker/cli-plugins/docker-$1"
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
    link_docker_plugin compose "$program"
}

# conda-forge's build has no version, and Compose refuses it.
install_buildx() {
    unpack_debian_packages "$tools/buildx" sid "$(dpkg --print-architecture)" docker-buildx
    link_docker_plugin buildx "$tools/buildx/usr/libexec/docker/cli-plugins/docker-buildx"
}

install_testcontainers() {
    install_python_packages testcontainers 'testcontainers==4.*'
    printf '#!/bin/sh\nexec %q "$@"\n' "$tools/testcontainers/bin/python" >"$tools/bin/testcontainers-python"
    chmod +x "$tools/bin/testcontainers-python"
}

install_linters() {
    install_debian_packages shellcheck libperl-critic-perl
    install_python_packages linters 'ruff==0.14.*' 'mypy==1.18.*'
    ln -sf "$tools"/linters/bin/{ruff,mypy} "$tools/bin/"
    install_conda_package cargo-deny cargo-deny
    install_conda_package actionlint actionlint
}

# Installs one need of a test or a suite, or adds its images to the array `images`. A need that is not named
# here is a package of Debian.
install_requirement() {
    case $1 in
    buildx | ip | nextest | nsenter | pgrep | ps | ssh-keygen) ;; # see install_common
    bash | memusage | ordinary-user | prove | released-kitchen | root | route | sandbox | terminal | time | user-sandbox) ;;
    ansible) install_debian_packages ansible-core ;;
    netem) tests/kit/has-netem 2>/dev/null || BANQUET_SKIP+=,$1 ;; # a part of the kernel
    podman) install_debian_packages podman netavark aardvark-dns catatonit ;;
    registry) install_debian_packages docker-registry ;;
    remote-engine) install_debian_packages openssh-server socat ;;
    serverspec) install_debian_packages ruby-serverspec ;;
    sshd) install_debian_packages openssh-server ;;
    xmllint) install_debian_packages libxml2-utils ;;
    testcontainers | testinfra) "install_$1" ;;
    cargo-fuzz)
        install_debian_packages g++
        env -u CARGO_TARGET_DIR cargo install --quiet --locked --debug --root "$tools" cargo-fuzz@^0.13
        ;;
    schemathesis)
        install_python_packages schemathesis 'schemathesis==4.*'
        ln -sf "$tools/schemathesis/bin/schemathesis" "$tools/bin/"
        ;;
    compose | docker) images+=(busybox) ;;
    docker-debian) images+=(debian) ;;
    docker-*) images+=("debian-${1#docker-}") ;;
    service-*) images+=("$1") ;;
    openstack) images+=(debian-ssh debian-openstack) ;;
    corpus) [ -n "${BANQUET_CORPUS:-}" ] || BANQUET_SKIP+=,$1 ;;
    compose-corpus) [ -n "${BANQUET_COMPOSE_CORPUS:-}" ] || BANQUET_SKIP+=,$1 ;;
    qemu-nats)
        install_for_qemu
        fixtures/known-failures/unsynced-writes/build
        ;;
    stock-kernel)
        install_debian_packages cpio kmod xz-utils
        install_qemu
        fixtures/stock-kernel/build
        ;;
    opentofu) install_conda_package opentofu tofu ;;
    providers) install_providers ;;
    moto) install_for_ec2 ;;
    winrm) install_for_windows ;;
    apparmor) install_apparmor_parser ;;
    current-engine) install_current_engine ;;
    maturin) install_wheel_tools ;;
    hosts | kubernetes | metal | packages | qemu | site | targets | vagrant) "install_for_$1" ;;
    *) install_debian_packages "$1" ;;
    esac
}

install_for_kubernetes() {
    [ -x /usr/lib/cni/bridge ] || apt-get update -qq
    fixtures/kubernetes/cluster install
    images+=(busybox busybox-pause debian debian-pod)
}

install_for_ec2() {
    install_python_packages moto 'moto[server,ec2]'
    export BANQUET_MOTO=$tools/moto/bin/python
    images+=(debian-ssh)
}

# conda-forge has all providers under Terraform's registry and in the namespace hashicorp.
install_providers() {
    local prefix=$tools/providers host source
    export BANQUET_PROVIDERS=$prefix/mirror
    [ ! -d "$BANQUET_PROVIDERS" ] || return 0
    micromamba create -qy -p "$prefix" -c conda-forge --no-deps terraform-provider-{docker,local} >/dev/null
    for host in registry.{opentofu.org,terraform.io}; do
        for source in kreuzwerker/docker hashicorp/local; do
            mkdir -p "$prefix/new/$host/${source%/*}"
            cp -al "$prefix"/plugins/*/hashicorp/"${source#*/}" "$prefix/new/$host/$source"
        done
    done
    mv "$prefix/new" "$BANQUET_PROVIDERS"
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
    ! type qemu-system-x86_64 qemu-system-aarch64 >/dev/null 2>&1 || return 0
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

install_for_hosts() {
    local prefix=$tools/hosts
    install_debian_packages socat wine wine64 gcc-mingw-w64-x86-64-win32
    install_cross_compiler
    install_windows_library
    [ -d "$prefix/wine" ] || .ci/hosts/wine wineboot
    x86_64-w64-mingw32-gcc -shared .ci/hosts/random.c -ladvapi32 \
        -o "$prefix/wine/drive_c/windows/system32/bcryptprimitives.dll"
    images+=(busybox debian-ssh)
}

install_for_targets() {
    install_debian_packages qemu-user
    install_cross_compiler
    install_standard_library aarch64-unknown-linux-gnu
    install_standard_library x86_64-apple-darwin
}

install_for_packages() {
    install_debian_packages binutils chromium ruby shellcheck python3-pyte
    install_cross_compiler
    export HELPER_RUSTC=$tools/hosts/rust/bin/rustc
    images+=(debian)
}

install_for_site() {
    install_debian_packages chromium chromium-driver git iproute2 python3 python3-venv util-linux
    install_python_packages site 'pytest==8.*' 'selenium==4.*'
    # The version is in the folder's name, because another mdbook may be on the PATH or in the cache.
    local prefix=$tools/mdbook-0.5
    [ -x "$prefix/bin/mdbook" ] || micromamba create -qy -p "$prefix" -c conda-forge 'mdbook=0.5' >/dev/null
    ln -sf "$prefix/bin/mdbook" "$tools/bin/"
}

install_wheel_tools() {
    install_python_packages wheels 'maturin==1.*' pipx uv
    ln -sf "$tools"/wheels/bin/{maturin,pipx,uv,uvx} "$tools/bin/"
}

# Debian 12 has AppArmor 3, which lacks the rule `userns`. Version 4 runs with its own C library.
install_apparmor_parser() {
    local prefix=$tools/apparmor libraries=$tools/apparmor/usr/lib/x86_64-linux-gnu
    unpack_debian_packages "$prefix" trixie amd64 apparmor libc6
    printf '#!/bin/sh\nexec %q --library-path %q %q --config-file /dev/null --base %q "$@"\n' \
        "$libraries/ld-linux-x86-64.so.2" "$libraries" "$prefix/usr/sbin/apparmor_parser" "$prefix/etc/apparmor.d" \
        >"$tools/bin/apparmor_parser"
    chmod +x "$tools/bin/apparmor_parser"
}

# The installed runc is used, because that of sid needs a newer C library.
install_current_engine() {
    unpack_debian_packages "$tools/current-engine" sid "$(dpkg --print-architecture)" docker.io containerd
}
