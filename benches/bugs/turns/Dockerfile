# One image for every service: docker build -t banquet/zoo-turns:1 - <Dockerfile
FROM banquet/debian:1
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io \
        busybox nginx-light postgresql redis-server python3 python3-psycopg2 python3-redis && \
    rm -rf /var/lib/apt/lists/* && \
    install -d -o postgres -g postgres -m 700 /var/lib/postgresql/data
ENV PATH=/usr/lib/postgresql/15/bin:$PATH
