services:
  redis:
    command: redis-server --protected-mode no --dir /var/lib/redis --save 60 1
    volumes: ["queue:/var/lib/redis"]

volumes:
  queue:
