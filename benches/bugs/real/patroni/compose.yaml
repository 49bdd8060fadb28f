# The shape of Patroni's demo: one image, no depends_on, no health checks, no restart policies. Unlike it, with volumes, and without confd.
x-node: &node {image: "realapps/patroni:1", dns: 127.0.0.1}
x-etcd: &etcd
  <<: *node
  command: etcd
  environment:
    ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
    ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
    ETCD_INITIAL_CLUSTER: etcd1=http://etcd1:2380,etcd2=http://etcd2:2380,etcd3=http://etcd3:2380
services:
  etcd1: {<<: *etcd, hostname: etcd1, volumes: ["etcd1:/data"]}
  etcd2: {<<: *etcd, hostname: etcd2, volumes: ["etcd2:/data"]}
  etcd3: {<<: *etcd, hostname: etcd3, volumes: ["etcd3:/data"]}
  patroni1: {<<: *node, hostname: patroni1, volumes: ["patroni1:/data"]}
  patroni2: {<<: *node, hostname: patroni2, volumes: ["patroni2:/data"]}
  patroni3: {<<: *node, hostname: patroni3, volumes: ["patroni3:/data"]}
  haproxy: {<<: *node, command: haproxy, ports: ["127.0.0.1:${PORT:-19130}:5000", "127.0.0.1:${HEALTH_PORT:-19131}:7000"]}
volumes: {etcd1: {}, etcd2: {}, etcd3: {}, patroni1: {}, patroni2: {}, patroni3: {}}
networks:
  default:    # no route to the outside
    driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}
