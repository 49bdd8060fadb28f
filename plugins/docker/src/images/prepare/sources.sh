# Points the package manager at the archive of a release whose mirrors are gone. It sends no request,
# and changes only the addresses of the distribution itself.

# Usage: use_archive ROOT [moved]. With `moved`, any release of Debian or Ubuntu counts as an old one.
use_archive() {
    root=$1
    if [ -r "$root/etc/os-release" ]; then
        # shellcheck source=/dev/null
        release=$(. "$root/etc/os-release" && echo "${ID-}-${VERSION_ID-}")
    else
        release=centos-6
    fi
    case $release:${2-} in
    centos-[678]:* | centos-[678].*) use_centos_vault ;;
    debian-*:moved) use_debian_archive . ;;
    debian-[789]:* | debian-10:*) use_debian_archive 'wheezy|jessie|stretch|buster' ;;
    # Releases with long-term support stay on the mirrors, from 14.04 on.
    ubuntu-1[0-3].*:* | ubuntu-1[4-9].10:* | ubuntu-1[579].04:* | ubuntu-2[0-4].10:* | \
        ubuntu-2[13].04:* | ubuntu-*:moved) use_ubuntu_archive ;;
    esac
}

# Usage: rewrite PATTERN EXPRESSION FILE... Applies the expression to the files that match the pattern.
rewrite() {
    pattern=$1 expression=$2
    shift 2
    for file in "$@"; do
        if grep -Eqs "$pattern" "$file"; then
            # CentOS 6 does not know -E.
            sed -i -r "$expression" "$file" || return
            echo "the mirrors of $release are gone, so ${file#"$root"} now names the archive"
        fi
    done
}

use_centos_vault() {
    # The vault redirects from http, and yum does not always follow.
    vault=https://vault.centos.org
    # The other processors of CentOS 7 have a directory of their own.
    directory='\2'
    case $release:$(uname -m) in centos-7*:x86_64) ;; centos-7*) directory=altarch ;; esac
    rewrite '^(mirrorlist=https?://mirrorlist|baseurl=https?://mirror)\.centos\.org/' "
        s,^mirrorlist=https?://mirrorlist\.centos\.org/,#&,
        s,^(# *)?baseurl=https?://mirror\.centos\.org/([^/]+)/,baseurl=$vault/$directory/,
    " "$root"/etc/yum.repos.d/*.repo
}

# The argument is a pattern for the lines of the old release.
use_debian_archive() {
    hosts='https?://(deb|security|httpredir|ftp(\.[a-z]+)?)\.debian\.org'
    # The archive has no -updates of the releases before Debian 10.
    rewrite "^[^#]*$hosts.*($1)" "
        /^#/b
        /$1/!b
        s,^deb.*$hosts.* (wheezy|jessie|stretch)-updates .*,# &,
        s,https?://security\.debian\.org(/debian-security)?/?( |\$),http://archive.debian.org/debian-security\2,g
        s,$hosts/,http://archive.debian.org/,g
    " "$root/etc/apt/sources.list" "$root"/etc/apt/sources.list.d/*.list "$root"/etc/apt/sources.list.d/*.sources &&
        if grep -qs '^[^#]*archive\.debian\.org' "$root/etc/apt/sources.list" "$root"/etc/apt/sources.list.d/*; then
            # The lists of the archive have expired. Their signatures are still checked.
            mkdir -p "$root/etc/apt/apt.conf.d" &&
                echo 'Acquire::Check-Valid-Until "false";' >"$root/etc/apt/apt.conf.d/90archive"
        fi
}

use_ubuntu_archive() {
    hosts='https?://(([a-z]+\.)?archive|security|ports)\.ubuntu\.com/ubuntu(-ports)?'
    rewrite "^[^#]*$hosts" "/^#/!s,$hosts,http://old-releases.ubuntu.com/ubuntu,g" \
        "$root/etc/apt/sources.list" "$root"/etc/apt/sources.list.d/*.list "$root"/etc/apt/sources.list.d/*.sources
}

