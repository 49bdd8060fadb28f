# Faults inside a Linux machine. The kitchen sends this on standard input, so that no pattern finds it,
# and appends one call. `now` is the time of the workstation, `boot` the id of its kernel, and `pids` its
# namespace of processes. $1 is a name for the fault's own files and processes.
fail() { echo "$*" >&2; exit 1; }

shares_kernel() {
    [ -e /.dockerenv ] || [ "$(readlink /proc/self/ns/pid)" != 'pid:[4026531836]' ] ||
        [ "$(cat /proc/sys/kernel/random/boot_id)" = "$boot" ]
}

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

# Runs $2 in a process group that `undo_stress` finds by the name $1.
detach() {
    setsid sh -c "echo up; exec >/dev/null; $2; :" "$1" </dev/null 2>/dev/null &
}

# dd keeps its buffer for as long as nobody reads it.
stress() {
    [ "$2" = 0 ] || [ "$(detach "$1" "for _ in \$(seq $2); do while :; do :; done & done; wait")" = up ] || fail 'this needs setsid'
    [ "$3" != 0 ] || return 0
    hold="dd if=/dev/zero bs=$3 count=1 iflag=fullblock 3>&- | { head -c 1 | tr '\0' x >&3; exec sleep 2147483647 3>&-; } & exec 3>&-; wait"
    case $(detach "$1" "$hold" 3>&1) in *x) ;; *) fail "cannot take $3 bytes of memory" ;; esac
}

undo_stress() {
    for file in $(echo "$1" | grep -lsaf - /proc/[0-9]*/cmdline); do
        file=${file%/*}
        kill -KILL "-${file##*/}" 2>/dev/null || :
    done
}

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

# In a container, root may not read the maps of other users' processes.
has_faketime() {
    look='grep -qs libfaketime /proc/[0-9]*/maps /etc/ld.so.preload'
    eval "$look" && return
    for user in $(stat -c %U /proc/[0-9]* 2>/dev/null | sort -u | grep -vx root); do
        su -s /bin/sh -c "$look" "$user" </dev/null 2>/dev/null && return
    done
    return 1
}

# Prints a command that moves the clock by $1 seconds. BusyBox knows neither relative dates nor fractions.
jump_command() {
    echo "{ date -s '$1 seconds' 2>/dev/null || date -s @\$((\$(date +%s) + $1)); }"
}

clock() {
    if shares_kernel; then
        has_faketime ||
            fail 'the member shares the clock of its host: start the service with libfaketime and FAKETIME_NO_CACHE=1'
        put='>/etc/faketimerc.new && mv /etc/faketimerc.new /etc/faketimerc'
        forth="echo $2 $put" back="echo +0 $put"
    else
        forth=$(jump_command "$2") back=$(jump_command "$((0 - $2))")
    fi
    { cat /etc/faketimerc 2>/dev/null || echo +0; } >"/etc/$1" || exit
    # A time service would correct the clock within seconds.
    if ! shares_kernel && [ "$(timedatectl show -p NTP --value 2>/dev/null)" = yes ]; then
        : >"/etc/$1.ntp" && timedatectl set-ntp false || exit
    fi
    eval "$forth" || exit
    [ "$3" = 0 ] || [ "$(detach "$1" "while sleep $3 && $back && sleep $3; do $forth; done")" = up ]
}

undo_clock() {
    [ -e "/etc/$1" ] || return 0
    undo_stress "$1"
    if shares_kernel; then
        cat "/etc/$1" >/etc/faketimerc
    else
        date -s "@$now" 2>/dev/null || date -s "@$((${now%.*} + 1))"
    fi || exit
    [ ! -e "/etc/$1.ntp" ] || timedatectl set-ntp true || exit
    rm -f "/etc/$1" "/etc/$1.ntp" /etc/faketimerc.new
}
