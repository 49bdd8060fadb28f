# shellcheck shell=sh disable=SC2016 # The command's shell expands its own trap.

# Runs $2 in the shell $3, with the first $1 bytes of descriptor 3 as its input, beside a watcher.

# Runs in the watcher when the command is cut off. Succeeds if the whole session must be killed.
needs_force() {
    trap '' TERM
    kill -0 $$ || return
    [ -z "$BANQUET_NO_REAPER" ] || ! end_session
}

[ -z "$BANQUET_NO_REAPER" ] || set -- "$1" 'trap "wait; kill -9 $$" URG; '"$2" "$3"

if [ "$1" = 0 ]; then
    watch needs_force &
    "$3" -c "$2" 3<&-
    code=$?
    exec 2>/dev/null
    kill $!
    wait $!
    exit $code
fi

# The watcher may only read after `head`. As a part of the pipeline, it is a child of this shell.
exec 4>&2 2>/dev/null
{
    read -r watcher _ </proc/self/stat
    echo "$watcher"
    head -c "$1" <&3 2>&4
    exec 4>&-
    watch needs_force
} | {
    read -r banquet_watcher
    "$3" -c "$2" 2>&4 3<&- 4>&-
    code=$?
    # The input ends when the watcher has collected `head`.
    cat >/dev/null
    kill "$banquet_watcher"
    exit $code
}
