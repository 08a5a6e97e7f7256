// Three servers that are replicas in memory, and a worker, on one machine.
// `pm2 reload shop` replaces the servers without losing the state.
// Their probes and metrics are on the ports 9090, 9091 and 9092, and the worker's on 9190.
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
      env: { MOSAIK_REPLICAS: '3', MOSAIK_LISTEN: '127.0.0.1:0' },
    },
    {
      name: 'worker',
      script: 'worker.ts',
      interpreter: 'node',
      exec_mode: 'cluster',
      instances: 1,
      kill_timeout: 25_000,
      env: { HEALTH_PORT: '9190', MOSAIK_LISTEN: '127.0.0.1:0' },
    },
  ],
}
