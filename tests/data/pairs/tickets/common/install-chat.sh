#!/bin/sh
# Installs the chat service, and starts it.
set -eu
mkdir -p /opt/chat /var/log
cp data/*.sh /opt/chat/
cat > /opt/chat/start <<END
#!/bin/sh
export BUG='${BUG:-}' PEERS='${PEERS:-}' FOLLOW='${FOLLOW:-}'
setsid sh /opt/chat/chat.sh >>/var/log/chat.log 2>&1 </dev/null &
END
chmod +x /opt/chat/start
/opt/chat/start
