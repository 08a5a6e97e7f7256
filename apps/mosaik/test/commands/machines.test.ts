import { sleep } from '@mosaik/core'
import { groupKey } from '@mosaik/node'
import { expect, it } from 'vitest'
import { simulate } from './simulated.ts'

it('doctor says that a group skips its snapshots, and where to read why', { tags: ['slow'] }, () =>
  simulate(async ({ node, mosaik }, world) => {
    const machine = { name: 'links', apply() {}, query() {}, snapshot: () => ({ home: new URL('https://example.com') }), install() {} }
    const group = (await node('ann')).groups.join({ key: groupKey('links'), machine, retention: { entries: 4 } })
    for (let n = 0; n < 10; n++) await group.execute(n)
    await sleep(world.clock, 2_000)
    const findings = []
    await expect(mosaik('doctor', { onValue: ({ text }) => findings.push(text) })).rejects.toThrow('1 problem')
    expect(findings).toContainEqual('links skips its snapshots on ann: its own log says why')
  }),
)
