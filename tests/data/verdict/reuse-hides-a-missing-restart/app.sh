#!/bin/sh
mkdir -p "/srv/$V"
echo "$V" >"/srv/$V/index.html"
echo "cd /srv/$V; setsid nohup /usr/bin/python3 -m http.server 8080 >/tmp/log 2>&1 &" >/srv/start
# The mistake under test: a running server is not restarted.
curl -s a:8080 >/dev/null || sh /srv/start
