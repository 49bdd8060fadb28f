# An image for build jobs. The context is a directory that packaging/build has written.
ARG BASE=debian:12-slim
FROM $BASE
COPY banquet_*.deb /tmp/packages/
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
        /tmp/packages/banquet_*_"$(dpkg --print-architecture)".deb \
        ca-certificates curl git iproute2 nftables openssh-client perl && \
    rm -r /tmp/packages /var/lib/apt/lists/*
CMD ["kitchen", "help"]
