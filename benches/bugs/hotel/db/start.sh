#!/bin/sh
set -eu

# The rename keeps an interrupted first start from passing for a cluster.
if [ ! -d "$PGDATA" ]; then
    rm -rf "$PGDATA.new"
    cp -a /var/lib/postgresql/hotel-empty "$PGDATA.new"
    postgres --single -j -D "$PGDATA.new" -c exit_on_error=on postgres </srv/db/schema.sql >/dev/null
    mv "$PGDATA.new" "$PGDATA"
fi
rm -f "$PGDATA/postmaster.pid" # left behind if the container was killed

exec postgres -c listen_addresses='*' -c unix_socket_directories= -c hba_file=/srv/db/pg_hba.conf \
    -c authentication_timeout=5s -c idle_session_timeout=30s -c shared_buffers=16MB -c max_wal_size=32MB -c jit=off \
    -c tcp_keepalives_idle=5 -c tcp_keepalives_interval=1 -c tcp_user_timeout=8s
