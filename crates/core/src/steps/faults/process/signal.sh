# shellcheck shell=sh disable=SC2086,SC2154 # Lists of ids are split on purpose. common.sh explains the variables.

# Sets `state` and `parent` of process $1. Fails if it has ended.
lives() {
    { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
    set -- ${line##*) }
    state=$1 parent=$2
    [ "$state" != Z ]
}

# Prints `name` and the processes whose whole name matches $1; without any, `line` and those whose command
# line has a match. Never the kernel, this shell, what leads to it, or a helper of the kitchen. Process 1 counts
# only with `with_first`. The command line of an init or a shell there only mentions the service.
matching() {
    spared=' 1 ' parent=$$
    while spared="$spared$parent " && lives "$parent"; do :; done
    export spared with_first pattern="$1"
    set -- /proc/[0-9]*/cmdline /proc/[0-9]*/comm
    head -c 4096 "$@" 2>/dev/null | tr '\0' ' ' | awk '
        /^==> .* <==$/ { split($2, path, "/"); id = path[3]; next }
        path[4] == "comm" { name[id] = name[id] $0; next }
        { line[id] = line[id] $0 }
        END {
            for (id in line) {
                sub(/ +$/, "", line[id])
                if (line[id] == "" || (id == 1 ? ENVIRON["with_first"] == "" : index(ENVIRON["spared"], " " id " "))) continue
                if (line[id] ~ /__sandbox|kitchen-(fault|reaper|workload)|exec 3<&0|sh -s$|^sleep 2147483647$|do sleep (3600|2147483647) & wait/) continue
                if (name[id] ~ "^(" ENVIRON["pattern"] ")$") named = named " " id
                if (id == 1 && line[id] ~ "^([^ ]*/)?((a|ba|da|k|z)?sh|([a-z]+-)?init|catatonit|tini(-static)?|systemd)( |$)") continue
                if (line[id] ~ ENVIRON["pattern"]) others = others " " id
            }
            print named ? "name" named : "line" others
        }'
}

# Whether process $2 gets the signal $1. It can wait for a blocked one, and process 1 has no default actions.
gets_signal() {
    case $1 in HUP) bit=1 ;; QUIT) bit=4 ;; USR1) bit=512 ;; *) bit=2048 ;; esac
    handled=0 ignored=0
    while read -r key mask; do
        case $key in
        SigBlk: | SigCgt:) handled=$((handled | 0x${mask#"${mask%????}"})) ;;
        SigIgn:) ignored=$((0x${mask#"${mask%????}"})) ;;
        esac
    done <"/proc/$2/status"
    # The mask of a process in sigwait does not show the signals that it waits for.
    [ $((handled & bit)) != 0 ] || grep -qs sigtimedwait "/proc/$2/wchan" ||
        { [ $((ignored & bit)) = 0 ] && [ "$2" != 1 ]; }
}

# For a signal $3 after which the processes $4… need not end. Workers often leave it to their master.
check_handlers() {
    name=$3
    shift 3
    for id; do ! gets_signal "$name" "$id" 2>/dev/null || return 0; done
    miss "the process ignores SIG$name" 'Send a signal that it handles. A program ignores HUP after nohup, and QUIT after & in a script. Process 1 ignores each signal without a handler.'
}

# The driver signals a container's main process, whose name is $2, and knows it by another id.
check_main_handlers() {
    ids=$(grep -lsxF -e "$2" /proc/[0-9]*/comm | cut -d / -f 3)
    [ -z "$ids" ] || check_handlers "$@" $ids
}

# Only the driver can stop process 1. Prints `first` and its name, after which `pause_others` goes on.
# CONT reaches it from here, so the undoing needs no driver.
request_pause_of_first() {
    : >"/dev/$1.first" || exit
    parent=$$
    while [ "$parent" != 1 ] && lives "$parent"; do :; done
    [ "$parent" != 1 ] || refuse "\`$2\` matches the main process (PID 1), through which the kitchen runs its commands: narrow \`process\`, or leave it out"
    echo "first $(cat /proc/1/comm)"
}

# Process 1 may have forked until it stopped.
pause_others() {
    await_effect "$@" 1
    signal "$@"
}

signal() {
    case $(cat /proc/sys/kernel/random/boot_id)$(readlink /proc/self/ns/pid) in
    "$boot$pids" | "${boot}pid:[4026531836]") refuse 'the member shares the processes of the workstation' ;;
    esac
    require_tools awk head tr
    [ "$3" != STOP ] || with_first=1
    found=$(matching "$2") || exit
    ids=${found#????}
    if [ -z "$ids" ]; then
        note=
        ! grep -qsxE -- "$2" /proc/1/comm || note=', apart from the main process (PID 1), which this step cannot signal'
        blame "no process matches \`$2\`$note"
    fi
    echo "${found%% *}" >"/dev/$1" || exit
    case $3 in
    HUP | USR? | QUIT) check_handlers "$@" $ids ;;
    STOP)
        case "$ids " in *' 1 '*) [ -e "/dev/$1.first" ] || { request_pause_of_first "$@"; return; } ;; esac
        echo $ids >"/dev/$1.paused"
        ;;
    esac
    send "${action:-strike}" "$@" $ids
}

# Calls the function $1 with the other arguments, of which $5… are processes. Without the capability KILL,
# only their own users can signal them.
send() {
    lacks_capability 5 || { "$@"; return; }
    sender=$1 tag=$2 pattern=$3 name=$4
    shift 4
    for owner in $(list_owners "$@" | cut -d ' ' -f 1 | sort -u); do
        # shellcheck disable=SC2046 # The ids become arguments.
        later_as "$owner" "$sender" "$tag" "$pattern" "$name" $(list_owners "$@" | grep "^$owner " | cut -d ' ' -f 2)
    done
}

list_owners() {
    for id; do awk -v id="$id" '$1 == "Uid:" { print $2, id }' "/proc/$id/status" 2>/dev/null; done
}

# Sends the signal $3 to the processes $4….
deliver() {
    pattern=$2 name=$3
    shift 3
    case $(LC_ALL=C kill -s "$name" "$@" 2>&1) in
    *'not permitted'*) refuse "not even the user of \`$pattern\` may signal it" ;;
    esac
}

strike() {
    deliver "$@"
    case $3 in HUP | USR? | QUIT) ;; *) await_effect "$@" ;; esac
}

# Waits for the effect of the signal $3 on the processes $4….
await_effect() {
    pattern=$2 name=$3
    shift 3
    for id; do
        while lives "$id" && [ "$name$state" != STOPT ]; do
            if [ "$(date +%s)" -ge "${end:=$(($(date +%s) + 50))}" ]; then
                # No program can resist KILL and STOP.
                case $name in KILL | STOP) outcome=fail ;; *) outcome=blame ;; esac
                $outcome "\`$pattern\` still runs 50 seconds after SIG$name"
            fi
            sleep 0.005
        done
    done
}

# If the container ends with the processes, this shell ends too, before it can succeed.
strike_and_linger() {
    strike "$@" && sleep 0.3
}

signal_and_linger() {
    action=strike_and_linger
    signal "$@"
}

# Prints `start` if the service must be started. A command line that mentions its name is not the service.
undo_signal() {
    [ -e "/dev/$1" ] || return 0
    confirm_pause "$1"
    # Another pause of the same processes ends with this one.
    [ "$3" != STOP ] || rm -f /dev/kitchen-fault-*.paused
    [ ! -e "/dev/$1.first" ] || { with_first=1 && send deliver "$1" "$2" CONT 1; }
    found=$(matching "$2")
    [ "$3" != STOP ] || send deliver "$1" "$2" CONT ${found#????}
    case $found in "$(cat "/dev/$1") "*) ;; *) echo start && return ;; esac
    if lacks_capability 5; then later_as root forget_signal "$1"; else forget_signal "$1"; fi
}

# The file stays until the service was started, so that the next command starts it if the kitchen is killed before.
forget_signal() {
    rm -f "/dev/$1" "/dev/$1.first"
}

# A supervisor that replaces a paused process has reacted to the fault, so only the same processes count.
confirm_pause() {
    { read -r ids <"/dev/$1.paused"; } 2>/dev/null || return 0
    for id in $ids; do
        if lives "$id" && [ "$state" != T ]; then
            miss 'a paused process was continued before the end' "Something sends it SIGCONT. Pause its supervisor too, or leave out \`process\`."
            return
        fi
    done
}
