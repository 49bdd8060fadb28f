# shellcheck shell=sh disable=SC2062,SC2154 # grep reads its pattern from standard input. The kitchen sets the variables.

# Functions for faults inside a Linux machine. The kitchen appends the script of one fault,
# and one call. `now` is the time of the workstation, `boot` the id of its kernel, and `pids` its
# namespace of processes. $1 is a name for the fault's own files and processes.
fail() { echo "$*" >&2; exit 1; }
# The configuration or the image does not allow the fault.
refuse() { echo kitchen-refusal; fail "$@"; }
# The system under test has failed.
blame() { echo kitchen-blame; fail "$@"; }

require_tools() {
    for tool; do command -v "$tool" >/dev/null || refuse "this fault needs $tool: add it to the image"; done
}

# Root of a hardened container is like any other user. $1 is the number of a capability, below 16.
lacks_capability() {
    while read -r key mask; do
        [ "$key" != CapEff: ] || return $((0x${mask#"${mask%????}"} >> $1 & 1))
    done </proc/self/status
    return 1
}

# When this script has succeeded, the kitchen calls the function $2 with the other arguments as the user $1.
# That call cannot ask for another.
later_as() {
    printf 'kitchen-call\t%s\t' "$1"
    shift
    for word; do printf "'%s' " "$(printf '%s\n' "$word" | sed "s/'/'\\\\''/g")"; done
    echo
}

# Reports that the fault misses a part of its target. $1 is the reason, and $2 the remedy.
miss() { printf 'kitchen-miss\t%s\t%s\n' "$1" "$2"; }

shares_kernel() {
    [ -e /.dockerenv ] || [ "$(readlink /proc/self/ns/pid)" != 'pid:[4026531836]' ] ||
        [ "$(cat /proc/sys/kernel/random/boot_id)" = "$boot" ]
}

# Runs $2 in a process group that `end_detached` finds by the name $1. The code prints `x` to descriptor 3
# when it is in force, and closes that. Otherwise this fails with the message $3.
detach() {
    code="exec 3>&1 >/dev/null 2>&1 </dev/null; trap 'trap \"\" TERM; kill 0; wait; exit 0' EXIT TERM; $2; :"
    if [ -n "$BANQUET_NO_REAPER" ]; then
        # Process 1 would inherit the group, so the kitchen starts it as a command of its own.
        printf 'kitchen-detach\t%s\t%s\n' "$code" "$3"
    else
        require_tools setsid
        [ "$(setsid sh -c "$code" "$1" </dev/null &)" = x ] || refuse "$3"
    fi
}

find_detached() { echo "$1" | grep -lsaf - /proc/[0-9]*/cmdline; }

# Sends the signal $2 to the groups with the name $1. Fails if there are none.
signal_detached() {
    files=$(find_detached "$1")
    for file in $files; do
        file=${file%/*}
        kill "-$2" "-${file##*/}" 2>/dev/null
    done
    [ -n "$files" ]
}

# After TERM, the leader of a group collects the others.
end_detached() {
    rounds=0
    while [ $((rounds += 1)) -le 200 ]; do
        signal_detached "$1" TERM || return 0
        sleep 0.01 2>/dev/null
    done
    signal_detached "$1" KILL || :
}
