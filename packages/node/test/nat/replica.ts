// One of three replicas on a host of the lab. It writes every 50 ms, and logs each term in which a write completes.
// SIGUSR2 blocks its event loop for 1.5 s. Started by `startProgram`.
import { setTimeout as delay } from 'node:timers/promises'
import { format } from 'node:util'
import { createNetwork, defineMap } from '../../src/index.ts'

const log = (...args: unknown[]): void => void process.send?.({ line: format(...args) })
const logger = { debug: (): void => {}, info: log, warn: log, error: log }
const network = await createNetwork('replicas', { secret: false, ...JSON.parse(process.argv[2] ?? '{}'), replicas: 3, logger })
process.on('disconnect', () => process.exit())
process.on('SIGUSR2', () => {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_500)
  log('unblocked')
})
process.send?.({ id: network.local.id, addresses: network.local.addresses })

const counts = network.database('shop').writer(defineMap<string, number>('counts'))
const { group } = counts
await group.members.until((all) => all.filter(({ standing }) => standing === 'voter').length === 3)
for (let n = 1, term = 0; ; n++) {
  await counts.set(network.local.id, n)
  if (group.term !== term) log(`term ${(term = group.term)} of ${group.leader}`)
  if (n % 20 === 0) log('wrote')
  await delay(50)
}
