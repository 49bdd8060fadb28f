FROM banquet/debian:1
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
    beanstalkd curl haproxy memcached nodejs \
 && rm -rf /var/lib/apt/lists/*
