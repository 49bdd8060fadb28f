#!/bin/sh
set -e
cd "$PGDATA"
if [ ! -f PG_VERSION ]; then
    initdb --no-sync --auth=trust
    echo 'host all all samenet trust' >>pg_hba.conf
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=db -keyout server.key -out server.crt
    echo 'CREATE TABLE charges (id text); CREATE TABLE parcels (id text); CREATE TABLE outbox (id text);' | postgres --single postgres
fi
rm -f postmaster.pid
exec postgres -c listen_addresses='*' -c ssl=on
