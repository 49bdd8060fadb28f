# shellcheck shell=sh disable=SC2154 # common.sh explains the variables.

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
    end_detached "$1"
    if shares_kernel; then
        cat "/etc/$1" >/etc/faketimerc
    else
        date -s "@$now" 2>/dev/null || date -s "@$((${now%.*} + 1))"
    fi || exit
    [ ! -e "/etc/$1.ntp" ] || timedatectl set-ntp true || exit
    rm -f "/etc/$1" "/etc/$1.ntp" /etc/faketimerc.new
}
