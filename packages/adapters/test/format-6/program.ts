import { issueJwt, jwtValidator, publicJwtKey } from '@mosaik/core/jwt'
import * as mosaik from '@mosaik/node'
import type { SimWorld } from '@mosaik/node/testing'
import { Queue } from 'bullmq'
import { bullmqBackend } from '../../src/bullmq.ts'

export const keptFile = (name: string): URL => new URL(`../../../raft/test/releases/format-6/${name}`, import.meta.url)
export const NAMES: readonly string[] = ['a', 'b', 'c']

const ISSUER = { alg: 'EdDSA', key: new Uint8Array(32).fill(7) } as const

export function ledger() {
  let lines: string[] = []
  return {
    name: 'ledger',
    rulesVersion: 2,
    apply: (text: string, { rulesVersion = 0 }: mosaik.ApplyContext) => void (text && lines.push(`${text} ${rulesVersion}`)),
    query: (_: null) => lines,
    snapshot: () => [...lines],
    install: (state: string[]) => void (lines = state),
  }
}

/** Starts the three replicas of a program that was written against 0.7.0, and returns the handles of the first. */
export async function startProgram(world: SimWorld, warnings: string[] = []) {
  const replicas = []
  const bootstrap: string[] = []
  const warn = (line: unknown): void => void warnings.push(String(line))
  for (const name of NAMES) {
    const disk = world.disk(name).mount()
    const network = await world.node('format 6', {
      replicas: 3,
      bootstrap: [...bootstrap],
      secretKey: mosaik.secretKey(`format 6, ${name}`),
      groups: { storage: (id) => mosaik.fileLog(`/data/groups/${id}`, { disk, segmentBytes: 16_384 }) },
      logger: { debug() {}, info() {}, warn, error: warn },
    })
    bootstrap.push(...network.local.addresses)
    network.discovery.addTicket(issueJwt({ key: ISSUER, peer: network.local.id, issuedAt: world.clock.now() }))
    const retention = { entries: 32, resubmitBytes: 0 }
    const shop = network.database('shop', { retention })
    const bank = network.database('bank', { retention, requireTicket: jwtValidator({ keys: [publicJwtKey(ISSUER)] }) })
    const group = network.groups.join({ key: mosaik.groupKey('ledger'), machine: ledger(), retention })
    replicas.push({ network, shop, bank, group })
  }
  await Promise.all(replicas.map(({ network }) => network.ready()))
  const { shop, bank, group } = replicas[0]!
  const backend = bullmqBackend(shop)
  return {
    ids: [shop.group.id, bank.group.id, group.id],
    group,
    backend,
    queue: new Queue('mail', { connection: {} }, backend),
    accounts: bank.writer(mosaik.defineMap<string, number>('accounts')),
    map: shop.writer(mosaik.defineMap<string, number>('map')),
    vec: shop.writer(mosaik.defineVec<string>('vec')),
    set: shop.writer(mosaik.defineSet<string>('set')),
    cell: shop.writer(mosaik.defineCell<string>('cell')),
    once: shop.writer(mosaik.defineOnce<string>('once')),
    ranks: shop.writer(mosaik.definePriorityQueue<number, string, string>('ranks')),
    locks: shop.writer(mosaik.defineLocks('locks')),
    jobs: shop.writer(mosaik.defineWorkQueue<string>('jobs')),
    topic: shop.writer(mosaik.defineTopic<string>('topic')),
  }
}
