# Three replicas in memory, and their clients. Compose resolves the name `shop` to the addresses of all replicas.
# `docker compose up` replaces replicas without waiting for the new ones, which can lose a state in memory: see the README.
x-variables: &variables
  MOSAIK_BOOTSTRAP: shop:4001
  MOSAIK_NETWORK_SECRET: ${MOSAIK_NETWORK_SECRET:?set it to the output of openssl rand -hex 32}

x-container: &container
  build: .
  mem_limit: 512M
  environment: *variables
  restart: unless-stopped
  stop_grace_period: 25s

services:
  shop:
    <<: *container
    command: [mosaik, serve, shop, --metrics, ':9090']
    deploy: { replicas: 3 }
    environment:
      <<: *variables
      MOSAIK_REPLICAS: '3'
      MOSAIK_IN_MEMORY: 'true'
  web:
    <<: *container
    deploy: { replicas: 2 }
    environment:
      <<: *variables
      MOSAIK_CLIENT: 'true'
    ports:
      - 127.0.0.1:3000-3009:3000
  worker:
    <<: *container
    command: [node, worker.ts]
    environment:
      <<: *variables
      HEALTH_PORT: '9090'
  # `docker compose run --rm send-mail` runs the script.
  send-mail:
    <<: *container
    command: [node, send-mail.ts, hello]
    profiles: [scripts]
    restart: 'no'
    healthcheck: { disable: true }
