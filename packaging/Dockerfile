# An image for build jobs. The context is a directory that packaging/build has written.
ARG BASE=debian:12-slim
# Debian 12 has only Compose 1. The programs of this image are static.
ARG DOCKER_CLI=docker:28-cli
FROM $DOCKER_CLI AS docker-cli

FROM $BASE
COPY --from=docker-cli /usr/local/bin/docker /usr/local/bin/
COPY --from=docker-cli /usr/local/libexec/docker/cli-plugins /usr/local/libexec/docker/cli-plugins
COPY banquet_*.deb /tmp/packages/
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        /tmp/packages/banquet_*_"$(dpkg --print-architecture)".deb \
        ca-certificates curl git iproute2 nftables openssh-client perl && \
    rm -r /tmp/packages /var/lib/apt/lists/* && \
    ln -s ../libexec/docker/cli-plugins/docker-compose /usr/local/bin/ && \
    docker compose version
CMD ["kitchen", "help"]
