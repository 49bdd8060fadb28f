# shellcheck shell=sh disable=SC2086,SC2154 # Lists of ids are split on purpose. common.sh explains the variables.

# Sets `state` and `parent` of process $1. Fails if it has ended.
lives() {
    { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 1
    set -- ${line##*) }
    state=$1 parent=$2
    [ "$state" != Z ]
}

# Prints `name` and the processes whose whole name matches $1; without any, `line` and those whose command
# line has a match. Never process 1, the kernel, this shell, what leads to it, or a helper of the kitchen.
matching() {
    spared=' 1 ' parent=$$
    while spared="$spared$parent " && lives "$parent"; do :; done
    export spared pattern="$1"
    set -- /proc/[0-9]*/cmdline /proc/[0-9]*/comm
    head -c 4096 "$@" 2>/dev/null | tr '\0' ' ' | awk '
        /^==> .* <==$/ { split($2, path, "/"); id = path[3]; next }
        path[4] == "comm" { name[id] = name[id] $0; next }
        { line[id] = line[id] $0 }
        END {
            for (id in line) {
                sub(/ +$/, "", line[id])
                if (line[id] == "" || index(ENVIRON["spared"], " " id " ")) continue
                if (line[id] ~ /__sandbox|kitchen-(fault|workload)|exec 3<&0|sh -s$|^sleep 2147483647$|do sleep 3600 & wait/) continue
                if (name[id] ~ "^(" ENVIRON["pattern"] ")$") named = named " " id
                if (line[id] ~ ENVIRON["pattern"]) others = others " " id
            }
            print named ? "name" named : "line" others
        }'
}

signal() {
    case $(cat /proc/sys/kernel/random/boot_id)$(readlink /proc/self/ns/pid) in
    "$boot$pids" | "${boot}pid:[4026531836]") fail 'the member shares the processes of the workstation' ;;
    esac
    found=$(matching "$2") || exit
    ids=${found#????}
    [ -n "$ids" ] || fail "no process matches \`$2\`"
    echo "${found%% *}" >"/dev/$1" || exit
    kill -s "$3" $ids 2>/dev/null
    case $3 in HUP | USR? | QUIT) return 0 ;; esac
    for id in $ids; do
        while lives "$id" && [ "$3$state" != STOPT ]; do
            [ "$(date +%s)" -lt "${end:=$(($(date +%s) + 50))}" ] || fail "\`$2\` still runs 50 seconds after SIG$3"
            sleep 0.005
        done
    done
}

# Prints `start` if the service must be started. A command line that mentions its name is not the service.
undo_signal() {
    [ -e "/dev/$1" ] || return 0
    found=$(matching "$2")
    case $found in "$(cat "/dev/$1") "*) ;; *) echo start ;; esac
    [ "$3" != STOP ] || kill -s CONT ${found#????} 2>/dev/null
    rm "/dev/$1"
}
