import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createNetwork, fileLog, groupKey, secretKey } from '@mosaik/node'
import type { Network } from '@mosaik/node'
import { counter } from './counter.ts'

const directory = await mkdtemp(join(tmpdir(), 'tutorial-'))

/** Starts three nodes, counts once on each, and stops all of them. */
async function run(): Promise<void> {
  const networks: Network[] = []
  for (const name of ['ann', 'bob', 'eve']) {
    const bootstrap = networks.flatMap(({ local }) => local.addresses)
    // The same secret key gives the same peer id, and a log belongs to one peer id.
    const options = { secretKey: secretKey(`tutorial ${name}`), listen: ['/ip4/127.0.0.1/udp/0/quic-v1'], discovery: { bootstrap } }
    networks.push(await createNetwork('tutorial', options))
  }
  const key = groupKey('a secret that the members share')
  const consensus = { preset: 'fast', minMembers: 3 } as const
  const groups = networks.map((network) =>
    network.groups.join({ key, machine: counter(), consensus, storage: fileLog(join(directory, network.local.id)) }),
  )
  for (const group of groups) console.log('counted to', (await group.execute(1)).reply)
  for (const network of networks) await network.close()
}

await run()
console.log('all have stopped')
await run()
await rm(directory, { recursive: true })
