FROM node:26-slim
WORKDIR /app

COPY package.json mosaik-0.15.0.tgz ./
RUN npm install --omit=dev && npm cache clean --force && install -d -o node -g node /data
COPY *.ts ./

# The path lets `exec` find the command `mosaik`. A container has no other processes to look for.
ENV NODE_ENV=production PATH=/app/node_modules/.bin:$PATH MOSAIK_ZERO_CONFIG=off MOSAIK_NETWORK_ID=shop
# Listen on every interface of the container, with IPv6 and IPv4. On a kernel without IPv6, set HOST to 0.0.0.0.
ENV HOST=::
USER 1000:1000
EXPOSE 3000 9090 4001/tcp 4001/udp
HEALTHCHECK --interval=2s --start-period=60s \
  CMD ["node", "-e", "fetch('http://localhost:9090/readyz').then((response) => process.exit(response.ok ? 0 : 1))"]

# Node must receive SIGTERM itself, so it is started without a shell or npm.
CMD ["node", "server.ts"]
