#!/bin/sh
# Installs the ticket service with the given role and peers, and starts it.
set -eu
mkdir -p /opt/desk/state
cp data/desk.py /opt/desk/
cat > /opt/desk/start <<END
#!/bin/sh
BUG='${BUG:-}' setsid /usr/bin/python3 /opt/desk/desk.py $* >>/var/log/desk.log 2>&1 </dev/null &
END
chmod +x /opt/desk/start
/opt/desk/start
