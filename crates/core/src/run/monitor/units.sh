# shellcheck shell=sh
# Prints the records of ends in the journal, the state of all services of systemd, and the time.
[ -d /run/systemd/system ] || exit 0
export TZ=UTC LC_ALL=C
read_journal() {
    # shellcheck disable=SC2086 # It is a list of arguments.
    set -- journalctl --quiet --no-pager --boot --output json \
        --output-fields UNIT,MESSAGE_ID,EXIT_CODE,EXIT_STATUS,UNIT_RESULT _PID=1 $MESSAGES
    { [ "$(id -u)" != 0 ] && sudo -n "$@"; } || "$@"
}
# A crash loop makes many records. The first ones show the boot, and the last ones the steps.
records=$(read_journal 2>/dev/null)
printf '%s\n' "$records" | head -n 500
printf '%s\n' "$records" | tail -n +501 | tail -n 1500
echo
systemctl show -p FinishTimestamp || exit
echo
systemctl show --all '*.service' -p Id -p Type -p Restart -p TriggeredBy -p ActiveState -p SubState -p NRestarts \
    -p UnitFileState -p InactiveEnterTimestamp -p ActiveExitTimestamp -p ExecMainCode -p ExecMainStatus || exit
date +Now=%s.%N
