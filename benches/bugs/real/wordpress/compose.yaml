# The usual shape of a PHP-FPM application behind nginx, as in the examples of the official images.
services:
  web:
    image: realapps/wordpress-nginx:1
    restart: always
    dns: 127.0.0.1
    ports: ["127.0.0.1:${PORT:-19110}:80"]
    volumes: [./site.conf:/etc/nginx/conf.d/default.conf:ro, wordpress:/var/www/html:ro]
    depends_on: [wordpress]
  wordpress:
    image: realapps/wordpress-php:1
    restart: always
    dns: 127.0.0.1
    volumes: [wordpress:/var/www/html]
    depends_on: [db]
  db:
    image: realapps/wordpress-mariadb:1
    restart: always
    dns: 127.0.0.1
    environment: {MYSQL_DATABASE: blog, MYSQL_USER: blog, MYSQL_PASSWORD: blog}
    volumes: [db:/var/lib/mysql]
volumes: {wordpress: {}, db: {}}
networks:
  default:    # no route to the outside
    driver_opts: {com.docker.network.bridge.enable_ip_masquerade: "false"}
