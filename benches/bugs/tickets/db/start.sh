stop() {
    # SIGINT is the shutdown that does not wait for clients. A server that is just starting can miss it.
    while kill -INT "$!" 2>/dev/null; do sleep 0.2; done
    exit 0
}

# The rename keeps an interrupted initdb from passing for a cluster.
until [ -d "$PGDATA" ]; do
    rm -rf "$PGDATA.new"
    if initdb --auth=trust --encoding=UTF8 "$PGDATA.new"; then mv "$PGDATA.new" "$PGDATA"; else sleep 1; fi
done
rm -f "$PGDATA/postmaster.pid"  # left behind if the container was killed

trap stop TERM INT
# PostgreSQL can exit while its volume is full, and Docker's delay between restarts would grow to a minute.
while true; do
    postgres -c listen_addresses='*' -c unix_socket_directories= -c hba_file=/srv/db/pg_hba.conf \
        -c authentication_timeout=5s -c tcp_keepalives_idle=5 -c tcp_keepalives_interval=1 -c tcp_user_timeout=8s &
    wait "$!"
    sleep 1
done
