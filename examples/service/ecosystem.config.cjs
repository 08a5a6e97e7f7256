// Three servers that are replicas in memory, and a worker, on one host.
// `pm2 reload shop` replaces the servers without losing the state.
// Their probes and metrics are on the ports 9090, 9091 and 9092, and the worker's on 9190.
// HOST opens these ports and port 3000 on every interface. Remove it if your gateway runs on the same host.
module.exports = {
  apps: [
    {
      name: 'shop',
      script: 'server.ts',
      interpreter: 'node',
      exec_mode: 'cluster',
      instances: 3,
      wait_ready: true,
      listen_timeout: 120_000, // after this time pm2 stops the old process even if the new one is not ready
      kill_timeout: 25_000, // covers the drain and the close
      env: { HOST: '::', MOSAIK_REPLICAS: '3', MOSAIK_LISTEN: '127.0.0.1:0' },
    },
    {
      name: 'worker',
      script: 'worker.ts',
      interpreter: 'node',
      exec_mode: 'cluster',
      instances: 1,
      kill_timeout: 25_000,
      env: { HOST: '::', HEALTH_PORT: '9190', MOSAIK_LISTEN: '127.0.0.1:0' },
    },
  ],
}
