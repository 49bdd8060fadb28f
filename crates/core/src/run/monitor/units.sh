# Prints the time, the state of all services of systemd, and the records of their ends in the journal.
[ "$(cat /proc/1/comm 2>/dev/null)" = systemd ] || [ -d /run/systemd/system ] || exit 0
export TZ=UTC LC_ALL=C
systemctl show -p FinishTimestamp || exit
echo
systemctl show --all '*.service' -p Id -p Type -p TriggeredBy -p ActiveState -p SubState -p NRestarts \
    -p InactiveEnterTimestamp -p ActiveExitTimestamp -p ExecMainCode -p ExecMainStatus || exit
echo
# shellcheck disable=SC2086 # It is a list of arguments.
set -- journalctl --quiet --no-pager --boot --lines 1000 --output json _PID=1 $MESSAGES
{ [ "$(id -u)" != 0 ] && sudo -n "$@"; } 2>/dev/null || "$@" 2>/dev/null
date +Now=%s.%N
