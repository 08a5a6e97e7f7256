import { createNetwork, defineMap, type Group, type Network } from '@mosaik/node'
import { LISTEN } from '../listen.ts'
import { coordinated } from './coordinated.ts'
import { keyOf, rounds, valueOf } from './entries.ts'
import { type Calls, serveLoads } from './load.ts'
import { tell } from './role.ts'

const OPTIONS = { consensus: { preset: 'fast', minMembers: 3 } } as const

export type StoreName = 'Map' | keyof typeof coordinated

/** One of three nodes that keep a collection. */
export async function run({ bootstrap, store }: { bootstrap: readonly string[]; store: StoreName }): Promise<void> {
  const network = await createNetwork('bench', { listen: LISTEN, discovery: { bootstrap } })
  const { group, calls } = store === 'Map' ? mapStore(network) : coordinated[store](network, OPTIONS)
  tell({ type: 'listening', addresses: network.local.addresses })
  serveLoads({ leads: () => group.isLeader, write: () => calls.write() })
  await group.members.until((members) => members.filter(({ standing }) => standing === 'voter').length >= OPTIONS.consensus.minMembers)
  await group.when.leaderElected()
  tell({ type: 'ready', leads: group.isLeader })
}

function mapStore({ collections }: Network): {
  group: Pick<Group<never, never, never, never>, 'members' | 'when' | 'isLeader'>
  calls: Calls
} {
  const map = collections.writer(defineMap<string, string>('bench', undefined, OPTIONS))
  const next = rounds((n) => [keyOf(n), valueOf(n)] as const)
  return { group: map.group, calls: { write: () => map.insert(...next()) } }
}
