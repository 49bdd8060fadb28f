# shellcheck shell=sh disable=SC2086 # Lists of ids and the fields of a status line are split on purpose.

# Ends processes so that each is collected by its own parent.

# Sets `state`, `parent` and `session` of process $1. Fails if it has been collected.
read_status() {
    read -r line <"/proc/$1/stat" || return
    set -- ${line##*) }
    state=$1 parent=$2 session=$4
}

# Sets `children` to those of process $1 in this session, also the dead.
list_children() {
    children=
    for file in "/proc/$1"/task/*/children; do
        ids=
        read -r ids <"$file"
        for id in $ids; do
            ! read_status $id || [ "$session" != $$ ] || children="$children $id"
        done
    done
}

# Whether process $1 has a handler for the signal with the number $2.
catches() {
    while read -r key mask; do
        [ "$key" != SigCgt: ] || return $((!(0x${mask#"${mask%???????}"} >> ($2 - 1) & 1)))
    done <"/proc/$1/status"
    return 1
}

# All tools of BusyBox are the same file as its shell. A script has its own name.
# shellcheck disable=SC3013 # All shells for Linux have -ef.
is_shell() {
    [ "/proc/$1/exe" -ef /bin/sh ] && read -r name <"/proc/$1/comm" || return
    case $name in *sh) ;; *) ! [ "/bin/$name" -ef /bin/sh ] ;; esac
}

# Sets `deferred` to a signal after which the shell $1 collects its children and then ends, or fails.
# The kitchen's shells trap URG for that. ash and dash treat INT so, except in `wait`.
find_deferred_signal() {
    deferred=
    is_shell $1 || return
    read -r place <"/proc/$1/wchan"
    if catches $1 23; then
        deferred=URG
    elif catches $1 2; then
        case $place in *sigsuspend*) ;; *) deferred=INT ;; esac
    fi
    [ -n "$deferred" ]
}

has_time() {
    read -r now _ </proc/uptime && [ "${now%.*}" -lt "$deadline" ]
}

# Waits until process $1 is dead or in one of the states $2.
await_state() {
    while read_status $1 && has_time; do
        case Z$2 in *"$state"*) return ;; esac
    done
}

# Stops process $1 and all below it, so that none reacts to the end of another.
freeze_tree() {
    find_deferred_signal $1
    kill -STOP $1 || return
    # The parent of a vfork stays in D.
    await_state $1 TtD
    [ -z "$deferred" ] || kill -s $deferred $1
    list_children $1
    # At the lowest priority, it rarely gets ahead of `let_collect`.
    [ -n "$deferred" ] || [ -z "$children" ] || renice 19 -p $1
    for child in $children; do freeze_tree $child; done
}

# Lets the stopped process $1 run only until it has collected its dead child $2. Fails if it does not.
let_collect() {
    [ -e "/proc/$2" ] || return 0
    spins=0 sleeps=0
    read -r known <"/proc/$1/task/$1/children"
    kill -CONT $1
    while [ -e "/proc/$2" ]; do
        [ $((spins += 1)) = 2000 ] || continue
        spins=0
        if ! read_status $1 || ! has_time; then break; fi
        [ "$state" = R ] || [ $((sleeps += 1)) -lt 5 ] || break
    done
    kill -STOP $1
    # It may have forked for its next command, which must not get to run.
    read -r ids <"/proc/$1/task/$1/children"
    for id in $ids; do
        case " $known " in *" $id "*) ;; *) kill -STOP $id ;; esac
    done
    await_state $1 TtD
    [ ! -e "/proc/$2" ]
}

# Kills the frozen process $1 after all below it.
end_tree() {
    while list_children $1 && [ -n "$children" ] && has_time; do
        for child in $children; do end_tree $child; done
        list_children $1
        for child in $children; do let_collect $1 $child || break 2; done
        freeze_tree $1
    done
    kill -9 $1 && await_state $1 Z
}

# Sets `roots` to the living processes of this session whose parent is its leader or process 1.
list_roots() {
    roots=
    for path in /proc/[0-9]*; do
        read_status "${path##*/}" || continue
        if [ "$session" != $$ ] || [ "$state" = Z ]; then continue; fi
        case $parent in 1 | "$$") [ "$path" = "/proc/$caller" ] || roots="$roots ${path##*/}" ;; esac
    done
}

# Ends this session except for its leader and the calling subshell. Fails if a process is left.
end_session() {
    read -r caller _ </proc/self/stat
    read -r now _ </proc/uptime
    deadline=$((${now%.*} + 4))
    # The leader may not have started its command yet.
    while list_roots; [ -z "$roots" ] && has_time; do :; done
    for root in $roots; do freeze_tree $root; done
    for root in $roots; do end_tree $root; done
    list_roots
    [ -z "$roots" ]
}

# Sends TERM to process $1, but lets a shell that would die of it collect its children first.
terminate() {
    read -r ids <"/proc/$1/task/$1/children"
    if [ -n "$ids" ] && ! catches $1 15 && find_deferred_signal $1; then kill -s $deferred $1; else kill $1; fi
}
