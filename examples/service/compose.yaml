# Three replicas in memory. Compose resolves the name `shop` to the addresses of all of them.
# `docker compose up` replaces replicas without waiting for the new ones, which can lose a state in memory: see the README.
services:
  shop:
    build: .
    deploy:
      replicas: 3
      resources:
        limits: { memory: 512M }
    environment:
      MOSAIK_BOOTSTRAP: shop:4001
      MOSAIK_NETWORK_SECRET: ${MOSAIK_NETWORK_SECRET:?set it to the output of openssl rand -hex 32}
      MOSAIK_REPLICAS: '3'
    ports:
      - 127.0.0.1:3000-3009:3000
    restart: unless-stopped
    stop_grace_period: 25s
