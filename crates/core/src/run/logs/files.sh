# shellcheck shell=sh
# Prints the name and the last $COUNT lines of at most five logs, each after a line with $SEPARATOR.
# $FILES has a path on each line, and a directory stands for its newest file. If $SEARCH is set, the
# logs that were written in the last hour follow, the newest first.
# shellcheck disable=SC2010,SC2012 # Only `ls` sorts by time and reads links everywhere.

list_named() {
    printf '%s\n' "$FILES" | while IFS= read -r file; do
        [ ! -d "$file" ] || file=$file/$(ls -t "$file" | head -n 1)
        [ ! -f "$file" ] || printf '%s\n' "$file"
    done
}

# Other files of a sandbox can be the workstation's, so those outside of /srv count only while a process
# writes to them. The logs of the system repeat the journal, or the kitchen's own commands.
list_found() {
    {
        find /srv -xdev -maxdepth 3 -type f \( -name log -o -name '*[._]log' -o -name nohup.out \)
        ls -l /proc/[0-9]*/fd | grep -E '^l.w.*( 2 -> /|[/._]log$)' | sed 's|^[^>]*> ||' | sort -u
    } | grep -Ev '^/dev/|^/var/log/(audit/|auth|cron|daemon|kern|unattended|user)' |
        while IFS= read -r file; do
            find "$file" -prune -type f -size +0 -mmin -60
        done | {
        set --
        while IFS= read -r file; do
            set -- "$@" "$file"
        done
        [ $# = 0 ] || ls -t "$@"
    }
}

{
    list_named
    [ -z "$SEARCH" ] || list_found
} 2>/dev/null | {
    shown=
    printed=0
    while [ "$printed" -lt 5 ] && IFS= read -r file; do
        case $shown in *"|$file|"*) continue ;; esac
        [ -r "$file" ] || continue
        shown="$shown|$file|"
        printed=$((printed + 1))
        printf '\n%s\n%s\n' "$SEPARATOR" "$file"
        # It drops a line that the limit of bytes has cut, in which the masker could miss a secret.
        { echo; tail -c 262144 "$file"; } | tail -c 262144 | tail -n +2 | tail -n "$COUNT"
    done
}
exit 0
