# shellcheck shell=sh
# Defines `read_journal ARGUMENT…`, which asks as root if that needs no password.
read_journal() {
    set -- journalctl --quiet --no-pager --all "$@"
    { [ "$(id -u)" != 0 ] && sudo -n "$@"; } 2>/dev/null || "$@"
}
