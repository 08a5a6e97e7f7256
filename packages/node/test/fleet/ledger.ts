/** A member of a group with its own machine, or without a disk a client that writes until it is told to finish. */
import { setTimeout } from 'node:timers/promises'
import { LOOPBACK } from '../../../../tools/test/transports.ts'
import { createNetwork, groupKey } from '../../src/index.ts'
import type { ReplicaArguments } from './replica.ts'

process.on('disconnect', () => process.exit(1))
const { dataDir } = JSON.parse(process.argv[2] as string) as ReplicaArguments
const network = await createNetwork('ledger', { zeroConfig: 'machine', listen: [LOOPBACK.tls], replicas: 3, dataDir, closeOnSignal: true })
let lines: string[] = []
const machine = {
  name: 'ledger',
  apply: (line: string) => lines.push(line),
  query: () => lines,
  snapshot: () => [...lines],
  install: (saved: string[]) => void (lines = [...saved]),
}
const group = network.groups.join({ key: groupKey('ledger'), machine, consensus: 'fast', copy: dataDir !== false })

/** Each acknowledged line, after its place in the ledger. */
const written: [number, string][] = []
const finished = new AbortController()
async function write(): Promise<typeof written> {
  while (!finished.signal.aborted) {
    const line = `${process.pid} ${written.length}`
    const [{ reply }] = await Promise.all([group.execute(line, { timeout: '2m' }), setTimeout(10)])
    written.push([reply, line])
  }
  return written
}
const writing = dataDir === false && write()

const commands = {
  status: () => ({ isReady: network.isReady, isLeader: group.leader === network.local.id, written: written.length }),
  finish: () => (finished.abort(), writing),
  lines: async () => (await group.query(null)).result,
}
process.on('message', ([id, name]: [number, keyof typeof commands]) => {
  void Promise.resolve(commands[name]()).then((result) => process.send?.([id, result]))
})
process.send?.([0])
