# One image for every service: docker build -t banquet/zoo-library:1 - <Dockerfile
FROM banquet/debian:1
RUN mkdir /etc/postgresql-common && echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf && \
    apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
        busybox nginx-light postgresql redis-server ruby ruby-pg ruby-redis ruby-webrick && \
    rm -rf /var/lib/apt/lists/* && \
    install -d -o postgres -g postgres -m 700 /var/lib/postgresql/data
ENV PATH=/usr/lib/postgresql/15/bin:$PATH LANG=C.UTF-8
# Copying an empty cluster is quicker than running initdb at the first start.
RUN setpriv --reuid postgres --regid postgres --clear-groups \
    initdb --auth=trust --no-sync --wal-segsize=1 /var/lib/postgresql/empty
