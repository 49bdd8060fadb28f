# Matrix Synapse as a single process, with PostgreSQL and a reverse proxy.
services:
  web:
    image: realapps/synapse-nginx:1
    restart: unless-stopped
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT:-19140}:80"]
    volumes: [./site.conf:/etc/nginx/conf.d/default.conf:ro]
    depends_on: [synapse]
  synapse:
    image: realapps/synapse:1
    restart: unless-stopped
    dns: 127.0.0.1
    volumes: [./config:/config:ro, synapse:/data]
    depends_on: [db]
  db:
    image: realapps/synapse-postgres:1
    restart: unless-stopped
    dns: 127.0.0.1
    volumes: [db:/var/lib/postgresql/data]
volumes: {synapse: {}, db: {}}
networks:
  default:    # no route to the outside
    driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}
