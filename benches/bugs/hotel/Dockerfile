# One image for every service: docker build -t banquet/zoo-hotel:1 - <Dockerfile
FROM banquet/debian-postgres:1
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
        busybox nodejs node-pg node-sqlite3 && \
    rm -rf /var/lib/apt/lists/* && \
    install -d -o postgres -g postgres -m 700 /var/lib/hotel-db && \
    install -d -o www-data -g www-data /var/lib/mock
ENV PATH=/usr/lib/postgresql/15/bin:$PATH LANG=C.UTF-8
# Copying an empty cluster is quicker than running initdb at the first start.
RUN setpriv --reuid postgres --regid postgres --clear-groups \
    initdb --auth=trust --no-sync --wal-segsize=1 /var/lib/postgresql/hotel-empty
