// A member of an unsized database on a host of the lab. It logs what it has read when it became ready,
// and the outcome of each write. With `isBootstrapNode`, it has no group. SIGTERM closes it. Started by `startProgram`.
import { setTimeout as delay } from 'node:timers/promises'
import { format } from 'node:util'
import { createNetwork, defineMap } from '../../src/index.ts'

const log = (...args: unknown[]): void => void process.send?.({ line: format(...args) })
const logger = { debug: (): void => {}, info: log, warn: log, error: log }
const { isBootstrapNode, ...options } = JSON.parse(process.argv[2] ?? '{}')
const network = await createNetwork('unsized', { secret: false, zeroConfig: false, ...options, logger })
process.on('disconnect', () => process.exit())
process.on('SIGTERM', () => void network.close().then(() => log('closed')))
process.send?.({ id: network.local.id, addresses: network.local.addresses })

if (isBootstrapNode !== true) {
  const pods = network.database('shop').writer(defineMap<string, true>('pods'))
  await network.ready()
  log(`ready with ${pods.size} pods`)
  await pods.set(network.local.id, true)
  for (;;) {
    const voters = pods.group.members.value.filter(({ standing }) => standing === 'voter').length
    await pods.set(network.local.id, true, { timeout: '1s' }).then(
      () => log(`wrote with ${voters} voters`),
      () => log(`waits: ${network.whyNotReady().join()}`),
    )
    await delay(250)
  }
}
