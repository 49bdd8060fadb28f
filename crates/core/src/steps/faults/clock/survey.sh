# shellcheck shell=sh disable=SC2154 # programs.rs sets `inspection` to the text of inspect.sh.

# Prints the sockets that accept TCP connections or UDP packets from anybody.
list_listeners() {
    cat /proc/net/tcp /proc/net/tcp6 /proc/net/udp /proc/net/udp6 2>/dev/null |
        while read -r _ _ _ state _ _ _ _ _ inode _; do
            case $state in 0A | 07) echo "socket:[$inode]" ;; esac
        done
}

# Runs standard input with the user and group $1, or as the current user if that is 0:0 or no tool can switch.
run_as() {
    if [ "$1" = 0:0 ]; then sh -s
    elif chroot --userspec="$1" / true </dev/null; then chroot --userspec="$1" / sh -s
    elif user=$(grep -m 1 "^[^:]*:[^:]*:${1%:*}:" /etc/passwd) && su -s /bin/sh -c : "${user%%:*}" </dev/null; then
        su -s /bin/sh -c 'sh -s' "${user%%:*}"
    else sh -s
    fi 2>/dev/null
}

# Inspects the processes $3… as the user $1. $2 is the `process` of the suite.
inspect() {
    runner=$1 pattern=$2 sockets=$(list_listeners)
    shift 2
    ids=$*
    export pattern sockets ids
    printf '%s' "$inspection" | run_as "$runner" || :
}

# Prints nothing on a machine with its own clock. $2 is the `process` of the suite, or empty.
survey_clocks() {
    shares_kernel || return 0
    echo shared
    ! grep -qs libfaketime /etc/ld.so.preload || echo preloaded
    processes=$(for path in /proc/[0-9]*; do
        # With CAP_SYS_PTRACE, root can look into all of them.
        if [ -e "$path/exe" ]; then echo "0:0 $path"; else stat -c '%u:%g %n' "$path" 2>/dev/null; fi
    done)
    for owner in $(echo "$processes" | cut -d ' ' -f 1 | sort -u); do
        ids=$(echo "$processes" | grep "^$owner " | cut -d / -f 3)
        # Root needs the capability SETUID to become another user.
        if [ "$owner" != 0:0 ] && lacks_capability 7; then
            # shellcheck disable=SC2086 # The ids become arguments.
            later_as "$owner" inspect 0:0 "$2" $ids
        else
            inspect "$owner" "$2" "$ids"
        fi
    done
}
