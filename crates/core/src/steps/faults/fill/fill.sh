# shellcheck shell=sh disable=SC2046 # The columns of df become arguments.

fill() {
    cd "$2" || exit
    set -- "$1" "$3" $(df -PTk . | tail -n 1)
    case $3:$4 in
    *:tmpfs | /dev/loop*) [ "$7" -le 1048576 ] || fail "$PWD has more than 1 GiB free: mount it with a smaller size" ;;
    *) ! shares_kernel || fail "$PWD is on a disk of the host: mount a small tmpfs there" ;;
    esac
    bytes=$(($7 * 1024 - $2))
    [ "$bytes" -le 0 ] || fallocate -l "$bytes" ".$1" 2>/dev/null || head -c "$bytes" /dev/zero >".$1"
    # ext4 keeps blocks for root, who would not notice the fault.
    reserve=$((($5 - $6 - $7) * 1024))
    if [ "$2" = 0 ] && [ "$reserve" -gt 0 ]; then
        fallocate -l $((bytes + reserve)) ".$1" 2>/dev/null
        head -c "$reserve" /dev/zero >>".$1" 2>/dev/null
    fi
    [ "$(df -Pk . | awk 'END { print $4 }')" -le $(($2 / 1024 + 64)) ] || fail "cannot fill $PWD"
}

undo_fill() { rm -f "$2/.$1"; }
