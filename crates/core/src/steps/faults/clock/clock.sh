# shellcheck shell=sh disable=SC2154 # common.sh explains the variables.

# The file of libfaketime, and the place of the fault's own files. A read-only container needs another one than /etc.
offset_file=/etc/faketimerc
! shares_kernel || offset_file=${FAKETIME_TIMESTAMP_FILE:-$offset_file}
place=${offset_file%/*}

# Prints the id of this boot, and the seconds by which the clock is ahead of the uptime and of the workstation.
measure_clock() {
    date=$(date +%s) && read -r uptime _ </proc/uptime
    echo "$(cat /proc/sys/kernel/random/boot_id) $((date - ${uptime%.*})) $((date - ${now%.*}))"
}

# Prints a command that moves the clock by $1 seconds. BusyBox knows neither relative dates nor fractions.
jump_command() {
    echo "{ date -s '$1 seconds' 2>/dev/null || date -s @\$((\$(date +%s) + $1)); }"
}

clock() {
    if shares_kernel; then
        # The service may run as another user.
        umask 022
        touch "$place/$1" 2>/dev/null ||
            refuse "root cannot write to $place: give the container the variable FAKETIME_TIMESTAMP_FILE=/dev/shm/faketimerc"
        put=">'$offset_file.new' && mv '$offset_file.new' '$offset_file'"
        forth="echo $2 $put" back="echo +0 $put"
    else
        forth=$(jump_command "$2") back=$(jump_command "$((0 - $2))")
    fi
    { cat "$offset_file" 2>/dev/null || echo +0; } >"$place/$1" || exit
    # A time service would correct the clock within seconds.
    if ! shares_kernel && [ "$(timedatectl show -p NTP --value 2>/dev/null)" = yes ]; then
        : >"$place/$1.ntp" && timedatectl set-ntp false || exit
    fi
    # Each jump makes the measurements of other faults useless.
    rm -f "$place"/kitchen-fault-*.before
    shares_kernel || [ "$3" != 0 ] || measure_clock >"$place/$1.before"
    eval "$forth" || exit
    confirm_clock "$@"
    [ "$3" = 0 ] || detach "$1" "echo x >&3; exec 3>&-; while sleep $3 && $back && sleep $3; do $forth; done" \
        'cannot start the process that moves the clock'
}

confirm_clock() {
    [ -s "$place/$1.before" ] || return 0
    # shellcheck disable=SC2046 # Both measurements become arguments.
    set -- "$2" $(cat "$place/$1.before") $(measure_clock)
    # The uptime is exact, but a boot resets it.
    if [ "$2" = "$5" ]; then lost=$(($1 - ($6 - $3))); else lost=$(($1 - ($7 - $4))); fi
    [ "$1" -gt 0 ] || lost=$((-lost))
    [ "$lost" -le 2 ] || [ "$lost" -le $((${1#[+-]} / 2)) ] ||
        miss 'the clock did not keep its jump' 'Stop the time service of the member first, such as chronyd, ntpd or a guest agent. A boot can also reset the clock.'
}

undo_clock() {
    [ -e "$place/$1" ] || return 0
    confirm_clock "$@"
    end_detached "$1"
    if shares_kernel; then
        cat "$place/$1" >"$offset_file"
    else
        date -s "@$now" 2>/dev/null || date -s "@$((${now%.*} + 1))"
    fi || exit
    [ ! -e "$place/$1.ntp" ] || timedatectl set-ntp true || exit
    rm -f "$place/$1" "$place/$1.ntp" "$offset_file.new" "$place"/kitchen-fault-*.before
}
