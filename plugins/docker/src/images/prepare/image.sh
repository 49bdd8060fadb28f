# Runs as root in the build of an image, after sources.sh.
# Usage: image.sh login USER DISABLE_UPSTART | image.sh tools | image.sh sources
# `login` installs sudo, sshd and curl, and adds USER. `tools` installs sudo, curl and tar.
mode=$1
# An image whose user is not root keeps its sources.
use_archive '' || true
rm -f "$0" 2>/dev/null
[ "$mode" != sources ] || exit 0
set -eu

has() {
    command -v "$1" >/dev/null 2>&1
}

# Prints the packages for the mode; the arguments are those that `login` needs besides sudo.
packages() {
    if [ "$mode" = login ]; then echo sudo "$@"; else echo sudo tar; fi
    # Some images have curl-minimal, which conflicts with the package curl.
    has curl || echo curl
}

# shellcheck disable=SC2046 # `packages` prints words
install_with_apt() {
    # Without a mirror, the default retries and timeouts would take minutes.
    set -- -o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o Acquire::Languages=none
    apt-get "$@" update || true
    DEBIAN_FRONTEND=noninteractive apt-get "$@" -o Dpkg::Options::=--force-unsafe-io install -y \
        $(packages openssh-server lsb-release)
}

# shellcheck disable=SC2046 # `packages` prints words
install_packages() {
    if has apt-get; then
        log=/tmp/banquet-apt.log
        { install_with_apt || echo 'The installation failed.'; } 2>&1 | tee "$log"
        answer=$(cat "$log" && rm "$log")
        echo "$answer" | grep -qx 'The installation failed.' || return 0
        # The mirrors may have dropped a release that sources.sh does not know as an old one.
        echo "$answer" | grep -Eq '(debian\.org|ubuntu\.com).*(a Release file|is expired| 404 )' || return 1
        use_archive '' moved
        install_with_apt
    elif has tdnf || has dnf || has yum; then
        manager=$(command -v tdnf || command -v dnf || command -v yum)
        "$manager" clean all
        "$manager" install -y $(packages openssh-server openssh-clients which)
        has useradd || "$manager" install -y /usr/sbin/useradd
        # With the mode 0000, sudo fails on a host whose AppArmor confines unix_chkpwd, as Ubuntu 24.04 does.
        [ ! -f /etc/shadow ] || chmod u+r /etc/shadow
    elif has zypper; then
        zypper --non-interactive install $(packages openssh which gawk)
    elif has pacman; then
        pacman --noconfirm -Sy archlinux-keyring
        pacman --noconfirm -Syu $(packages openssl openssh)
    elif has cave; then
        cave sync
        cave resolve -zx net-misc/openssh app-admin/sudo
    elif has emerge; then
        emerge-webrsync
        emerge --quiet --noreplace net-misc/openssh app-admin/sudo
    else
        echo "The image has none of apt-get, dnf, yum, tdnf, zypper, pacman, cave and emerge." >&2
        exit 1
    fi
}

disable_upstart() {
    has dpkg-divert || return 0
    [ ! -f /sbin/initctl ] || dpkg-divert --local --rename --add /sbin/initctl
    ln -sf /bin/true /sbin/initctl
}

add_user() {
    getent passwd "$1" >/dev/null || useradd -d "/home/$1" -m -s /bin/bash -p '*' "$1"
    home=$(getent passwd "$1" | cut -d: -f6)
    mkdir -p /etc/sudoers.d "$home/.ssh"
    # sudo skips files that have a dot in their name.
    rules=/etc/sudoers.d/$(printf %s "$1" | tr . _)
    printf '%s ALL=(ALL) NOPASSWD: ALL\nDefaults !requiretty\n' "$1" >>"$rules"
    touch "$home/.ssh/authorized_keys"
    chown -R "$1" "$home/.ssh"
    chmod 0750 /etc/sudoers.d
    chmod 0440 "$rules"
    chmod 0700 "$home/.ssh"
    chmod 0600 "$home/.ssh/authorized_keys"
}

if [ "$mode" = login ]; then
    [ "$3" = false ] || disable_upstart
    install_packages
    ssh-keygen -A
    mkdir -p /run/sshd
    add_user "$2"
else
    install_packages
    echo 'Defaults:root !requiretty' >>/etc/sudoers
fi
