# shellcheck shell=sh disable=SC2086 # The fields of a status line become arguments.

# $2 is the number of busy processes, and $3 that of bytes. dd keeps its buffer for as long as nobody reads it.
stress() {
    [ "$3" = 0 ] || require_tools dd head tr
    spin="n=0; while [ \$((n += 1)) -le $2 ]; do (exec 3>&-; while :; do :; done) & done; echo x >&3; exec 3>&-; wait"
    [ "$2" = 0 ] || detach "$1" "$spin" "cannot start $2 busy processes: lower \`cpu\`, or raise the member's limit of processes"
    # The reader ends if dd has failed, and answers when it has no children any more.
    reader="[ \$(head -c 1 | tr '\0' x) ] && echo x >&3 && exec sleep 2147483647 3>&-"
    hold="dd if=/dev/zero bs=$3 count=1 iflag=fullblock 3>&- | { $reader; } & exec 3>&-; wait"
    [ "$3" = 0 ] || detach "$1" "$hold" "cannot take $3 bytes of memory: lower \`memory\`, or give the member more"
}

# Adds the process in the directory $1 to `busy` or `held`, if it is in one of `groups`.
measure_load() {
    read -r line <"$1/stat" || return 0
    set -- "$1" ${line##*) }
    case $groups in *"/proc/$4/"*) ;; *) return 0 ;; esac
    case $line in
    *' (dd) '*) while read -r key size _; do [ "$key" != VmRSS: ] || held=$((size * 1024)); done <"$1/status" ;;
    *) [ "$2" != R ] || busy=$((busy + 1)) ;;
    esac
}

confirm_stress() {
    groups=$(find_detached "$1") busy=0 held=0
    for path in /proc/[0-9]*; do measure_load "$path" 2>/dev/null; done
    [ "$busy" -ge "$2" ] ||
        miss "only $busy of its $2 busy processes ran until the end" 'Find out what ends them, such as a restart or a lack of memory.'
    if [ "$3" != 0 ] && [ "$held" = 0 ]; then
        miss 'the process that held the memory was killed before the end' "Lower \`memory\`: a kernel without memory kills the largest process."
    elif [ "$held" -lt $(($3 / 2)) ]; then
        miss 'most of its memory was swapped out' 'Switch off the swap of the member.'
    fi
}

undo_stress() {
    confirm_stress "$@"
    end_detached "$1"
}
