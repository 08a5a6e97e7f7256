import { createOutput } from '@mosaik/cli/internal'
import { sleep } from '@mosaik/core'
import { groupKey } from '@mosaik/node'
import { expect, it, vi } from 'vitest'
import { run } from '../typed.ts'
import { NETWORK } from './scene.ts'
import { simulate } from './simulated.ts'

it('group shows no figures for a group that has failed on all members', { tags: ['slow'] }, () =>
  simulate(async (_, world) => {
    const replica = await world.node(NETWORK, { logger: false })
    const machine = { name: 'book', apply: () => JSON.parse(''), query() {}, snapshot: () => 0, install() {} }
    await expect(replica.groups.join({ key: groupKey('key'), machine, replicas: 1 }).execute(1)).rejects.toThrow()
    await sleep(world.clock, 5_000)
    const me = await world.node(NETWORK, { bootstrap: replica.local.addresses })
    using write = vi.spyOn(process.stdout, 'write').mockReturnValue(true)
    await run(['group', 'book'], createOutput({ quiet: false, json: false }), { me, network: NETWORK })
    expect(write.mock.calls.map(([data]) => String(data)).join('')).toMatch(/^book .*failed\n\n→ /)
  }),
)
