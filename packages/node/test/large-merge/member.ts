/** A member of a Map with default timing. It serves the requests of its parent process, one at a time. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createNetwork, defineMap } from '../../src/index.ts'

const BATCH = 5_000
const CALL = { timeout: '2m' } as const

const network = await createNetwork('large-merge', { listen: ['/ip4/127.0.0.1/tcp/0'], zeroConfig: false, logger: false })
const open = () => network.collections.writer(defineMap<string, number>('entries'))
let entries: ReturnType<typeof open>

const requests = {
  address: async () => network.local.addresses[0] as string,
  dial: async (address: string) => network.discovery.dial(address),
  async open(voters: number) {
    entries = open()
    await entries.group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length === voters)
  },
  async fill(prefix: string, count: number) {
    for (let done = 0; done < count; done += BATCH) {
      await entries.extend(
        Array.from({ length: Math.min(BATCH, count - done) }, (_, i) => [`${prefix} ${done + i}`, i]),
        CALL,
      )
    }
  },
  /** Writes one key again and again until the Map has `size` other entries. Returns the longest time between two successes, ms. */
  async writeUntil(size: number) {
    let longest = 0
    for (let last = performance.now(); entries.size <= size; await sleep(10)) {
      await entries.insert('probe', 0, CALL)
      longest = Math.max(longest, performance.now() - last)
      last = performance.now()
    }
    return longest
  },
  term: async () => `${entries.group.lineage} ${network.groups.describe()[0]?.term}`,
}

export type Requests = typeof requests

process.on('disconnect', () => process.exit())
process.on('message', ([name, ...args]: [keyof Requests, ...never[]]) => {
  void (requests[name] as (...args: never[]) => Promise<unknown>)(...args).then((result) => process.send?.([result]))
})
process.send?.([])
