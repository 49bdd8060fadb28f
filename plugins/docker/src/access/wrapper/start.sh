# shellcheck shell=sh disable=SC2154 # mod.rs sets `banquet_reaper`, `banquet_start` and `banquet_token`.

# Whether process 1 expects orphans. Another shell than the driver's may still become a server.
has_init() {
    read -r banquet_line </proc/1/comm
    case $banquet_line in
    init | docker-init | podman-init | dumb-init | catatonit | tini | tini-static | systemd | sshd) return 0 ;;
    sh) read -r banquet_line </proc/1/cmdline ;;
    esac
    case $banquet_line in *'do sleep 3600 & wait'*) ;; *) return 1 ;; esac
} 2>/dev/null

# The reaper starts this script again, with a fourth argument.
if [ $# = 4 ]; then
    exec 2>&4 4>&-
elif has_init; then
    :
elif [ -x /usr/bin/perl ]; then
    # Perl must neither complain about the locale nor obey the service's PERL5OPT, which -t ignores.
    BANQUET_REAPER=$banquet_reaper exec /usr/bin/perl -t -e 'eval delete $ENV{BANQUET_REAPER}; exit 126' \
        "$banquet_token" sh -c "$banquet_start" sh "$@" - <&3 3<&- 4>&2 2>/dev/null
else
    export BANQUET_NO_REAPER=1
fi
unset BANQUET_WRAPPER
