/** Entry point of every child process. It runs the role that its command line names. */
import type { Role } from './roles/role.ts'

const roles: Readonly<Record<string, () => Promise<{ readonly run: Role }>>> = {
  bare: () => import('./roles/bare.ts'),
  idle: () => import('./roles/idle.ts'),
  consumer: () => import('./roles/consumer.ts'),
  producer: () => import('./roles/producer.ts'),
  'nats-publisher': () => import('./roles/nats-publisher.ts'),
  'nats-subscriber': () => import('./roles/nats-subscriber.ts'),
  'echo-server': () => import('./roles/echo-server.ts'),
  'echo-loop': () => import('./roles/echo-loop.ts'),
  group: () => import('./roles/group.ts'),
  'etcd-load': () => import('./roles/etcd-load.ts'),
  keeper: () => import('./roles/keeper.ts'),
  shop: () => import('./roles/shop.ts'),
  service: () => import('./roles/service.ts'),
  'large-state': () => import('./roles/large-state.ts'),
  sqlite: () => import('./roles/sqlite.ts'),
  'sqlite-cost': () => import('./roles/sqlite-cost.ts'),
  drizzle: () => import('./roles/drizzle.ts'),
  outbox: () => import('./roles/outbox.ts'),
  'sql-http': () => import('./roles/sql-http.ts'),
  machine: () => import('./roles/machine.ts'),
  'function-handler': () => import('./roles/function-handler.ts'),
  'function-caller': () => import('./roles/function-caller.ts'),
  'nats-calls': () => import('./roles/nats-calls.ts'),
  'grpc-calls': () => import('./roles/grpc-calls.ts'),
  'bullmq-jobs': () => import('./roles/bullmq-jobs.ts'),
  'bullmq-replica': () => import('./roles/bullmq-replica.ts'),
  'bullmq-script': () => import('./roles/bullmq-script.ts'),
  'bullmq-worker': () => import('./roles/bullmq-worker.ts'),
  'etcd-locks': () => import('./roles/etcd-locks.ts'),
  'jetstream-log': () => import('./roles/jetstream-log.ts'),
  sweep: () => import('./roles/sweep.ts'),
}

const [name = '', options = '{}'] = process.argv.slice(2)
const load = roles[name]
if (load === undefined) throw new Error(`unknown role '${name}'`)
process.once('disconnect', () => process.exit(0))
const { run } = await load()
await run(JSON.parse(options) as Record<string, never>)
