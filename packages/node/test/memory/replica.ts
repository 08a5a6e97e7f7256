/** One replica of the service. It runs the methods that its parent names. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { createNetwork, defineLocks, defineMap, defineTopic, defineWorkQueue } from '../../src/index.ts'

const BATCH = 200
/** With values of this size, each log fills and drops a segment several times in a quarter of the soak. */
const WORK_BYTES = 10_000
const network = await createNetwork(`memory-${process.ppid}`, { ...JSON.parse(process.argv[2]), closeOnSignal: true })
const { collections } = network
const orders = collections.writer(defineMap('orders'))
const done = { jobs: 0, ttls: 0, locks: 0, entries: 0 }
const keyOf = (n) => (Math.imul(n, 2_654_435_761) >>> 0).toString(36)
const orderOf = (n, length = 940) => ({ n, lines: [{ sku: `sku-${n}`, quantity: 1 }], note: `${n}`.padEnd(length, '.') })

async function repeat(step) {
  for (;;) await Promise.allSettled([step(), delay(200)])
}

const methods = {
  ready: () => network.ready().then(() => network.local.addresses),
  addresses: () => network.local.addresses,
  /** Writes the first `count` orders in scattered order, and returns the code of the error that stopped it. */
  async fill(count) {
    try {
      for (let n = 0; n < count; n += BATCH) {
        const numbers = Array.from({ length: BATCH }, (_, i) => (count === orders.size ? ((n + i) * 7_919) % count : n + i))
        await orders.extend(
          numbers.map((each) => [keyOf(each), orderOf(each)]),
          { timeout: '1m' },
        )
      }
      return 'written'
    } catch (error) {
      return error.code
    }
  },
  remove: (count) => orders.removeMany(Array.from({ length: count }, (_, n) => keyOf(n))),
  async intact() {
    await orders.transaction((tx) => tx.get(''))
    let count = 0
    for (; orders.get(keyOf(count))?.n === count; count++) if (count % 5_000 === 0) await delay(0)
    return count
  },
  work() {
    const jobs = collections.writer(defineWorkQueue('mails', {}, { retention: { entries: 1_000 } }))
    const topic = collections.writer(defineTopic('events', undefined, { retention: { entries: 1_000 } }))
    const locks = collections.writer(defineLocks('locks'))
    jobs.work(() => ++done.jobs)
    topic.consume('audit', () => void done.entries++)
    void repeat(() => jobs.add(orderOf(done.jobs, WORK_BYTES)))
    void repeat(() => topic.append(orderOf(done.entries, WORK_BYTES)))
    void repeat(() => orders.insert(randomUUID(), orderOf(0, WORK_BYTES), { ttl: '30s' }).then(() => done.ttls++))
    void repeat(() =>
      locks
        .acquire(`lock ${done.locks % 20}`)
        .then((lock) => lock.release())
        .then(() => done.locks++),
    )
  },
  sample() {
    gc()
    return { ...process.memoryUsage(), peak: 1_024 * process.resourceUsage().maxRSS, done }
  },
}

process.on('message', async ({ method, argument }) => process.send({ result: await methods[method](argument) }))
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
process.send({})
