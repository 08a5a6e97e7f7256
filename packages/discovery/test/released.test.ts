import { format } from 'node:util'
import { createTicket } from '@mosaik/core'
import { simWorld } from '@mosaik/core/testing'
import { expect, test } from 'vitest'
import { release } from '../../raft/test/releases/released.ts'
import { createDiscovery } from '../src/index.ts'
import { MAX_TICKETS } from '../src/wire/limits.ts'

test.each([
  { what: 'release 0.1.0', version: '0.1.0', warnings: 1 },
  { what: 'release 0.4.0', version: '0.4.0', mosaik: '0.1.0', warnings: 1 },
  { what: 'release 0.5.0', version: '0.5.0', mosaik: '0.5.0', warnings: 1 },
  { what: 'version 0.6.0', mosaik: '0.6.0', warnings: 0 },
  { what: 'no version', warnings: 0 },
  { what: '`about: false`', mosaik: '0.6.0', options: { about: false } as const, warnings: 0 },
  { what: 'no room for its version', mosaik: '0.6.0', tickets: MAX_TICKETS, warnings: 0 },
])(
  'a peer with $what stays in the catalog, and causes $warnings warnings',
  { tags: ['slow'] },
  async ({ version, mosaik, options, tickets = 0, warnings }) => {
    await using world = simWorld({ seed: 'released' })
    const logged: string[] = []
    const endpoint = await world.endpoint('net', {
      logger: { debug() {}, info() {}, error() {}, warn: (...args) => logged.push(format(...args)) },
    })
    const { catalog } = await createDiscovery(endpoint)
    const peer = Object.assign(await world.endpoint('net'), { program: { mosaik } })
    const program = version === undefined ? { createDiscovery } : release(version)
    const discovery = await program.createDiscovery(peer, { ...options, bootstrap: endpoint.addresses })
    await world.run('1m')
    discovery.addTags('changed')
    for (let i = 0; i < tickets; i++) discovery.addTicket(createTicket('filler', String(i)))
    await world.run('1m')
    expect(catalog.value.get(peer.id)?.tickets).toHaveLength(tickets)
    expect(logged).toHaveLength(warnings)
    for (const line of logged)
      expect(line).toMatch(new RegExp(`${peer.id} runs a release of Mosaik before 0.6.*upgrade it one release at a time`))
  },
)
