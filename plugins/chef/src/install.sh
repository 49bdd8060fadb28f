# Installs a product of Chef or Cinc, as root. The lines above set: product, root (where it is
# installed; may be a pattern), other_root (where else it may be), license_key, strategy (once,
# always or a version), version, script_url, options, package_url, checksum, scratch (for downloads).

fail() {
    echo "$1" >&2
    exit "${2:-1}"
}

has() {
    command -v "$1" >/dev/null 2>&1
}

# Writes the headers of the answer into $scratch/headers, if the tool tells them, and its
# complaints to standard error.
download() { # URL FILE
    case $1 in
    file://*) cp "${1#file://}" "$2" ;;
    *)
        if has curl; then
            curl -fsSL -D "$scratch/headers" -o "$2" "$1"
        elif has wget; then
            wget -S -O "$2" "$1" 2>"$scratch/headers" && return
            cat "$scratch/headers" >&2
            return 1
        elif has python3; then
            python3 -c 'import sys, urllib.request; print(urllib.request.urlretrieve(*sys.argv[1:])[1])' "$1" "$2" >"$scratch/headers"
        elif has perl && perl -MHTTP::Tiny -e 1 2>/dev/null; then
            perl -MHTTP::Tiny -e '$r = HTTP::Tiny->new->mirror(@ARGV);
                $r->{success} or die $r->{status} == 599 ? "$r->{content}\n" : "$r->{status} $r->{reason}\n";
                print "content-disposition: $r->{headers}{q(content-disposition)}\n"' "$1" "$2" >"$scratch/headers"
        else
            return 127
        fi
        ;;
    esac
}

# The query of an address is never shown: it may contain a licence key.
fetch() { # URL FILE
    : >"$scratch/headers"
    download "$1" "$2" 2>"$scratch/errors" && return
    [ $? -ne 127 ] || fail "there is no curl, wget or python3 to download ${1%%\?*} with" 10
    reason=$(grep '^curl: ' "$scratch/errors" || grep . "$scratch/errors" | tail -n 1)
    fail "download of ${1%%\?*} failed: $(printf '%s\n' "$reason" | sed 's/?[^ ]*//g')" 40
}

sum() { # FILE
    if has sha256sum; then
        sha256sum "$1"
    elif has shasum; then
        shasum -a 256 "$1"
    elif has openssl; then
        openssl dgst -sha256 -r "$1"
    else
        fail "there is no sha256sum, shasum or openssl to check $1 with"
    fi
}

installed_version() { # DIRECTORY
    if [ -f "$1/version-manifest.txt" ]; then
        head -n 1 "$1/version-manifest.txt" | cut -d ' ' -f 2
    else
        for program in "$1/bin/chef-client" "$1/bin/chef-solo"; do
            [ -x "$program" ] && "$program" -v | sed 's/.*[: ]//' && return
        done
    fi
}

is_installed_in() { # DIRECTORY
    [ -d "$1/bin" ] || return 1
    case $strategy in
    always) return 1 ;;
    once) return 0 ;;
    esac
    # One may be the beginning of the other: 12 is 12.4.1, and 12.4.1 is 12.4.1-1.
    have=$(installed_version "$1")
    case $have in
    "") return 1 ;;
    "$strategy"*) return 0 ;;
    esac
    case $strategy in "$have"*) return 0 ;; esac
    return 1
}

find_installation() (
    IFS=
    for directory in $root $other_root; do
        is_installed_in "$directory" && echo "$directory" && return
    done
    return 1
)

# The type of a package: by its name, by the name in the server's answer, or by its first bytes.
package_type() { # FILE
    offered=$(grep -iE '^ *(content-disposition|location):' "$scratch/headers" | tr -d "\r\"'" |
        sed -e 's/?.*//' -e 's/.*filename\*\{0,1\}=//' -e 's/;.*//' -e 's/ \[following\]//' -e 's/.*\././')
    for name in "$1" $offered; do
        case $name in
        *.rpm | *.deb | *.sh | *.dmg | *.pkg | *.bff | *.p5p | *.solaris) echo "${name##*.}" && return ;;
        esac
    done
    case $(od -An -N4 -tx1 "$1" | tr -d ' \t') in
    edabeedb) echo rpm ;;
    213c6172) echo deb ;;
    78617221) echo pkg ;;
    2321*) echo sh ;;
    *) return 1 ;;
    esac
}

install_disk_image() { # FILE
    hdiutil attach "$1" -nobrowse -mountpoint "$scratch/volume" || return
    installer -pkg "$(find "$scratch/volume" -name '*.pkg' | head -n 1)" -target /
    installed=$?
    hdiutil detach "$scratch/volume"
    return "$installed"
}

install_package() { # FILE
    type=$(package_type "$1") || fail "${package_url%%\?*} is no rpm, deb or sh, and no other known package"
    package=${1%."$type"}.$type
    [ "$package" = "$1" ] || mv "$1" "$package" || return
    PATH=$PATH:/usr/sbin:/sbin
    case $type in
    rpm) rpm -Uvh --oldpackage --replacepkgs "$package" ;;
    deb) dpkg -i "$package" ;;
    sh) sh "$package" ;;
    dmg) install_disk_image "$package" ;;
    pkg) installer -pkg "$package" -target / ;;
    bff) installp -aXYgd "$package" all ;;
    p5p) pkg install -g "$package" "$product" ;;
    solaris)
        printf '%s\n' mail= action=nocheck conflict=nocheck instance=overwrite >"$scratch/admin"
        pkgadd -G -n -a "$scratch/admin" -d "$package" "$product"
        ;;
    esac
}

if place=$(find_installation); then
    echo "$product is installed in $place"
    exit 0
fi
# Chef's script reads this variable, and a `sudo_command` may have dropped it.
if [ -n "$license_key" ]; then
    CHEF_LICENSE_KEY=$license_key
    export CHEF_LICENSE_KEY
fi
mkdir -p "$scratch" || fail "cannot make $scratch"
if [ -n "$package_url" ]; then
    name=${package_url%%\?*}
    file=$scratch/package-${name##*/}
    echo "downloading $name"
    fetch "$package_url" "$file"
    if [ -n "$checksum" ]; then
        found=$(sum "$file") || exit
        found=${found%% *}
        [ "$found" = "$checksum" ] || fail "$name has the SHA-256 $found, not $checksum"
    fi
    install_package "$file"
else
    echo "installing $product${version:+ $version} by ${script_url%%\?*}"
    fetch "$script_url" "$scratch/install.sh"
    clean_download "$scratch/install.sh" "$script_url" || exit
    # The options are words.
    TMPDIR=$scratch sh "$scratch/install.sh" $options
fi
code=$?
[ "$code" -eq 0 ] || fail "the installation of $product ended with exit code $code" "$code"
rm -rf "$scratch"
