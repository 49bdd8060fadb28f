#!/bin/sh
# A chat service for BusyBox. It keeps messages, or passes requests on to PEERS.
# The variable BUG selects a defect.
set -eu
mkdir -p /www/cgi-bin /state
if [ "${BUG:-}" = wipes ]; then : > /state/messages; fi
if [ "${BUG:-}" = stale-lock ] && [ -e /state/lock ]; then
    echo 'fatal: /state/lock exists' >&2
    exit 1
fi
touch /state/lock /state/messages
echo ok > /www/health
cp "$(dirname "$0")/request.sh" /www/cgi-bin/chat
chmod +x /www/cgi-bin/chat
trap 'rm /state/lock; exit 0' TERM
httpd -f -p 8080 -h /www &
# An archive copies the messages of FOLLOW.
while [ -n "${FOLLOW:-}" ]; do
    if timeout 1 wget -qO /state/new "http://$FOLLOW:8080/cgi-bin/chat"; then
        mv /state/new /state/messages
    elif [ "${BUG:-}" = gives-up ] && [ -s /state/messages ]; then
        echo 'error: giving up' >&2
        break
    fi
    if [ "${BUG:-}" = chokes ] && grep -q % /state/messages; then
        echo 'error: cannot decode a message' >&2
        rm /www/health
        break
    fi
    sleep 0.2
done
wait
