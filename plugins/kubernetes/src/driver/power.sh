# Switches a member from inside. `off` and `paused` are the files that say its state, `run_command` is
# the driver's setting, and `boots` is set if that is systemd.
# `kill -1` reaches every process but this shell and process 1.
PATH=$PATH:/usr/sbin:/sbin

# A policy of the cluster can have added hostPID to the pod. Then -1 would be the whole node.
is_alone() {
    [ /proc/1/root -ef / ] && return
    echo 'the container shares its processes with others' >&2
    return 1
}

# Drops all packets, as a machine without power does. Prints a line if it cannot.
silence() {
    rule='{ type filter hook %s priority -400; policy drop; }'
    nft "$(printf "table inet banquet_power { chain i $rule; chain o $rule; }" input output)" ||
        { iptables -w -I INPUT -j DROP && iptables -w -I OUTPUT -j DROP; } || echo audible
} 2>/dev/null

unsilence() {
    nft delete table inet banquet_power || { iptables -w -D INPUT -j DROP && iptables -w -D OUTPUT -j DROP; }
} 2>/dev/null

# Whether a process is in none of the states $1. Process 1 always has a new `sleep`.
is_busy() {
    for stat in /proc/[0-9]*/stat; do
        { read -r line <"$stat"; } 2>/dev/null || continue
        case $line in '1 '* | "$$ "* | *' (sleep) '* | *") "[$1]" "*) ;; *) return ;; esac
    done
    return 1
}

# Sends the signal $1, and waits ten seconds for all processes to be in one of the states $2.
signal() {
    kill -"$1" -1 2>/dev/null
    read -r now _ </proc/uptime
    end=$((${now%.*} + 10))
    while is_busy "$2"; do
        read -r now _ </proc/uptime
        [ "${now%.*}" -le $end ] || return 1
        sleep 0.02 2>/dev/null || sleep 1
    done
}

# With an argument, the processes get time to end. The file `off` comes first: a command that dies must
# find the cause.
power_kill() {
    [ ! -e "$off" ] || { signal KILL Z; return; }
    true >"$off" || return
    [ -z "$1" ] || { power_resume && signal TERM Z; }
    silence
    rm -f "$paused"
    # systemd would start the services again.
    if [ "$boots" ]; then signal STOP TtZ; else signal KILL Z; fi
}

power_stop() {
    # 37 is SIGRTMIN+3, at which systemd shuts down.
    if [ "$boots" ]; then power_resume && kill -37 1; else power_kill gently; fi
}

power_start() {
    [ -e "$off" ] || { power_resume; return; }
    unsilence
    [ -z "$run_command" ] || sh -c "$run_command" >/proc/1/fd/1 2>&1 3<&- &
    rm "$off"
}

power_reboot() { power_stop >/dev/null && power_start; }

power_pause() {
    [ ! -e "$off" ] || { echo 'it is switched off' >&2 && return 1; }
    true >"$paused" && signal STOP TtZ
}

power_resume() {
    [ -e "$paused" ] || return 0
    kill -CONT -1 2>/dev/null
    rm "$paused"
}
