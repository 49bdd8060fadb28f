# shellcheck shell=sh disable=SC2154 # survey.sh sets `pattern`, `sockets` and `ids`.

# Prints `PID ROLE SOURCE NAME` for each process in `ids`; programs.rs explains the words. It runs as the
# owner of these processes, because root of a container may not look into those of other users.

filter_variables() { tr '\0' '\n' | grep -aE '^(FAKETIME[A-Z_]*|LD_PRELOAD|HOME)='; }

# nginx and PostgreSQL copy their environment to the heap, and overwrite it with their title.
read_environment() {
    filter_variables <environ | grep -qv ^HOME= && filter_variables <environ && return
    heap=$(grep -m 1 -F '[heap]' maps) &&
        dd if=mem bs=4096 skip=$((0x${heap%%-*} / 4096)) count=256 | filter_variables && return
    filter_variables <environ
}

# Sets `value`. Fails if the process does not have the variable $1.
lookup() {
    case $variables in *"$newline$1="*) ;; *) return 1 ;; esac
    value=${variables#*"$newline$1="}
    value=${value%%"$newline"*}
}

is_listed() { case ,$value, in *",${program##*/},"* | *",$name,"*) ;; *) return 1 ;; esac }

is_other_file() { [ -f "root/$1" ] && [ "$(stat -Lc %d:%i "root/$1")" != "$(stat -Lc %d:%i "${FAKETIME_TIMESTAMP_FILE:-/etc/faketimerc}")" ]; }

# The search reads the whole file, so the workers of a service share one.
is_go() {
    [ "$searched" = "$program" ] || marks=$(grep -acF -m 1 -e 'Go buildinf:' -e .gopclntab exe)
    searched=$program
    [ "${marks:-0}" != 0 ]
}

# Sets `source`. The settings come in the order in which libfaketime obeys them.
find_source() {
    if [ -z "$program" ]; then source=unknown
    elif is_go; then source=go
    elif ! grep -qE '/ld[-.0-9][^/]*$|libfaketime' maps; then source=static
    elif ! grep -q libfaketime maps; then source=unloaded
    elif variables=$newline$(read_environment); lookup FAKETIME_ONLY_CMDS && ! is_listed; then source=excluded
    elif lookup FAKETIME_SKIP_CMDS && is_listed; then source=excluded
    elif lookup FAKETIME; then source=variable
    elif lookup FAKETIME_TIMESTAMP_FILE && is_other_file "$value"; then source=other-file
    elif lookup HOME && is_other_file "$value/.faketimerc"; then source=other-file
    elif [ "$(stat -Lc %d:%i root/etc)" != "$(stat -Lc %d:%i /etc)" ]; then source=other-file
    elif lookup FAKETIME_NO_CACHE && [ "$value" = 1 ]; then source=fault
    elif lookup LD_PRELOAD || grep -qa PATH= environ; then source=cache
    else source=hidden-settings
    fi
}

is_listening() { [ -n "$sockets" ] && stat -c %N fd/* | grep -qF "$sockets"; }

find_role() {
    if case ${program##*/} in sh | ash | dash | bash) ;; *) false ;; esac then role=shell
    elif [ -n "$pattern" ] && printf '%s\n' "$name" | grep -qxE -e "$pattern"; then role=named
    elif [ -n "$pattern" ] && printf '%s\n' "$line" | grep -qE -e "$pattern"; then role=mentioned
    elif is_listening || grep -qa 'LD_PRELOAD=[^=]*libfaketime' environ; then role=service
    else role=other
    fi
}

newline='
'
for id in $ids; do
    { cd "/proc/$id" && read -r name <./comm && line=$(tr '\0' ' ' <cmdline); } || continue
    case $line in '' | *__sandbox* | kitchen-reaper*) continue ;; esac
    program=$(readlink exe)
    find_source
    find_role
    [ ! -e comm ] || printf '%s\n' "$id $role $source $name"
done 2>/dev/null
