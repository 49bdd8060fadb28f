# As ../../common/postgres, but with the encoding and the locale that Synapse requires.
FROM banquet/debian-stores:1
ENV PATH=/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin PGDATA=/var/lib/postgresql/data LANG=C.UTF-8
USER postgres
RUN echo secret >/tmp/password && initdb --no-sync --wal-segsize 1 --encoding UTF8 --locale C --pwfile /tmp/password && \
    echo 'host all all all scram-sha-256' >>$PGDATA/pg_hba.conf && echo "listen_addresses = '*'" >>$PGDATA/postgresql.conf
VOLUME /var/lib/postgresql/data
STOPSIGNAL SIGINT
EXPOSE 5432
CMD ["postgres"]
