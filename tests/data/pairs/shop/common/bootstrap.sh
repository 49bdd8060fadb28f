#!/bin/sh
# Installs the programs, and starts or restarts node.py with the arguments in $RUN, if there are any.
set -eu
mkdir -p /srv
cp /tmp/kitchen/data/*.py /srv/
chmod +x /srv/*.py
[ -n "${RUN:-}" ] || exit 0
if [ -e /srv/pid ]; then
    kill "$(cat /srv/pid)"
    sleep 0.2
fi
echo "setsid /srv/node.py $RUN >>/srv/node.log 2>&1 </dev/null &" >/srv/start
sh /srv/start
