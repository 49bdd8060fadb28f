# shellcheck shell=sh disable=SC2046 # The columns of df become arguments.

# Calls the function $1 with the tag $2, the directory $3 and $4. Without the capability DAC_OVERRIDE, root
# may not be able to use that directory, or even to see it, so its owner does.
as_owner() {
    path=$3 owner=0
    if lacks_capability 1; then
        require_tools stat
        until owner=$(stat -Lc %u:%g "${path:-/}" 2>/dev/null) || [ -z "$path" ]; do path=${path%/*}; done
    fi
    case $owner in 0 | 0:*) "$@" ;; *) later_as "$owner" "$@" ;; esac
}

fill() { as_owner write_filler "$@"; }
confirm_fill() { as_owner check_filler "$@"; }
undo_fill() { as_owner remove_filler "$@"; }

write_filler() {
    require_tools df awk head tail
    cd "$2" 2>/dev/null || refuse "$2 is not a directory"
    set -- "$1" "$3" $(df -PTk . | tail -n 1)
    case $3:$4 in
    *:tmpfs | /dev/loop*) [ "$7" -le 1048576 ] || refuse "$PWD has more than 1 GiB free: mount it with a smaller size" ;;
    *) ! shares_kernel || refuse "$PWD is on a disk of the host: mount a small tmpfs there" ;;
    esac
    [ "$5" -gt 0 ] || refuse "$PWD has no size limit, so it cannot be filled: mount it with a size"
    error=$(touch ".$1" 2>&1) || refuse "cannot fill $PWD (${error##*: }): name a directory that the service writes to"
    [ "$2" = 0 ] || [ $(($7 * 1024)) -gt "$2" ] ||
        miss "$PWD had no more than $2 bytes free already" "Lower \`free\`."
    bytes=$(($7 * 1024 - $2))
    [ "$bytes" -le 0 ] || fallocate -l "$bytes" ".$1" 2>/dev/null || head -c "$bytes" /dev/zero >".$1"
    # ext4 keeps blocks for root, who would not notice the fault.
    reserve=$((($5 - $6 - $7) * 1024))
    if [ "$2" = 0 ] && [ "$reserve" -gt 0 ]; then
        fallocate -l $((bytes + reserve)) ".$1" 2>/dev/null
        head -c "$reserve" /dev/zero >>".$1" 2>/dev/null
    fi
    [ "$(df -Pk . | awk 'END { print $4 }')" -le $(($2 / 1024 + 64)) ] || fail "cannot fill $PWD"
    # df can be wrong, as on a file system that compresses, so a write decides.
    [ "$2" != 0 ] || ! head -c 16777216 /dev/urandom >>".$1" 2>/dev/null ||
        miss "$PWD still takes writes, although df shows it as full" 'Use a file system without compression, such as ext4 or tmpfs.'
    case $2:$4 in
    [1-9]*:ext[234])
        # The reserve of df includes blocks that even root cannot use, so a write decides.
        if [ "$reserve" -gt "$2" ] && is_written_only_by_root "$9" && has_room "$1" $(($2 * 2 + 131072)); then
            miss "root writes to $PWD, and can still use the blocks that $4 reserves for it" \
                "Remove \`free\`, run the service as another user, or remove the reserve with \`tune2fs -m 0 $3\`."
        fi
        ;;
    esac
}

# Whether only root writes to the disk that is mounted at $1. The system's own services write to the
# root disk too, so there only the current directory counts, and no logs.
is_written_only_by_root() {
    place=$1
    [ "$place" != / ] || place=$(pwd -P)
    # shellcheck disable=SC2012 # The permissions of a link show whether its file is open for writing.
    case $(ls -l /proc/[0-9]*/fd 2>/dev/null | awk -v place=" -> ${place%/}/" '
        /^\/proc/ { status = $0; sub(/fd:$/, "status", status) }
        /^l.w/ && index($0, place) && !/ -> \/(dev|proc|run|sys|var\/log)\// {
            while ((getline < status) > 0) if ($1 == "Uid:") print ($5 == 0 ? "root" : "other")
            close(status)
        }') in
    *other*) return 1 ;;
    *root*) return 0 ;;
    esac
    # No file is open now, so the permissions decide.
    [ -z "$(find "$1" -xdev ! -type l \( ! -user 0 -o -perm -002 -o -perm -020 ! -group 0 \) 2>/dev/null | head -n 1)" ]
}

# Whether $2 more bytes fit. The file has no name, so nothing remains after a crash.
has_room() (
    exec 3>".$1.probe" && rm ".$1.probe" || exit
    fallocate -l "$2" /proc/self/fd/3 || head -c "$2" /dev/zero >&3
) 2>/dev/null

check_filler() {
    [ -e "$2/.$1" ] ||
        miss "the file that filled $2 was removed before the end" 'A restart empties a tmpfs, so fill it afterwards. If the service cleans the directory, name another one on that disk.'
}

remove_filler() {
    check_filler "$@"
    # On a read-only disk, rm fails even without the file.
    [ ! -e "$2/.$1" ] || rm -f "$2/.$1"
}
