# An exact version, because Node brings its own SQLite, and all replicas need the same.
FROM node:26.15.1-slim
WORKDIR /app

COPY package.json package-lock.json mosaik-*.tgz ./
RUN npm ci --omit=dev && npm cache clean --force
COPY *.ts ./
COPY drizzle drizzle

# The path lets `exec` and the CronJob find the command `mosaik`. A container has no other processes to look for.
ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH MOSAIK_ZERO_CONFIG=off MOSAIK_NETWORK_ID=shop
USER 1000:1000
EXPOSE 3000 9090 4001/tcp 4001/udp

# Node must receive SIGTERM itself, so it is started without a shell or npm.
CMD ["node", "server.ts"]
