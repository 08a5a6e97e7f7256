// A node on a host of the lab that streams a counter and consumes the counters of all other nodes. Started by
// `startProgram`.
import { format } from 'node:util'
import { createNetwork, defineStream } from '../../src/index.ts'

const line = (...args: unknown[]): void => {
  process.send?.({ line: format(...args.map((arg) => (arg instanceof Error ? arg.message : arg))) })
}
const network = await createNetwork('talkers', {
  secret: false,
  ...JSON.parse(process.argv[2] ?? '{}'),
  logger: { debug: line, info: line, warn: line, error: line },
})
process.on('disconnect', () => process.exit())
process.send?.({ id: network.local.id, addresses: network.local.addresses })

/** `heard`: the latest count of each other node. */
interface Count {
  readonly from: string
  readonly n: number
  readonly heard: Readonly<Record<string, number>>
}
const Counts = defineStream<Count>('counts', undefined, { producer: { lagging: 'wait' } })
const producer = network.streams.produce(Counts)
const consumer = network.streams.consume(Counts)
const own = network.local.id
const heard: Record<string, number> = {}
let next = 0
async function count(): Promise<void> {
  for (;;) {
    await producer.send({ from: own, n: next++, heard })
    await new Promise((resolve) => setTimeout(resolve, 10))
  }
}
void count()

/**
 * The first count that each node must have received. By then its subscription, which is a round trip older, survives
 * the loss of its connection.
 */
const awaited = new Map<string, number>()
for await (const { from, n, heard: theirs } of consumer) {
  const before = heard[from]
  if (before === undefined) awaited.set(from, next)
  if ((theirs[own] ?? -1) >= (awaited.get(from) ?? Infinity)) {
    awaited.delete(from)
    line('heard %s', from)
  }
  if (before !== undefined && n !== before + 1) line('missed %d of %s', n - before - 1, from)
  if (n % 10 === 0) line('hears %s', from)
  heard[from] = n
}
